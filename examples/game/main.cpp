// A small game server. Each room and each player is a durable entity. Two nodes share one SQLite file, and a match
// goes on at the second node when the first one closes.
#include <motet/motet.hpp>

#include <filesystem>
#include <functional>
#include <iostream>
#include <map>
#include <string>
#include <thread>

using namespace std::chrono_literals;

struct Match {  // the state of a room, and its reply to a shot
    std::map<std::string, int> points;
    std::int64_t ticks = 0;
    std::string winner;
    MOTET_FIELDS(points, ticks, winner)
};
struct Record {  // the state of a player
    int wins = 0;
    MOTET_FIELDS(wins)
};
struct Shot {
    std::string player;
    MOTET_FIELDS(player)
};
struct GetRecord {};
struct Tick {};
struct Win {};

// These names are stored with the data, so they must stay the same when a struct is renamed.
MOTET_MESSAGE(Match, "game.Match");
MOTET_MESSAGE(Record, "game.Record");
MOTET_MESSAGE(Shot, "game.Shot");
MOTET_MESSAGE(GetRecord, "game.GetRecord");
MOTET_MESSAGE(Tick, "game.Tick");
MOTET_MESSAGE(Win, "game.Win");

// A room changes twenty times a second, which is too often to write each change to the database. So it keeps the match
// in a field, and saves it only when it stops. The price is that a crash loses the points since the last save.
class Room {
  public:
    using Messages = motet::Messages<motet::PreStart, Tick, Shot, motet::PostStop>;

    void receive(motet::Context &context, const motet::PreStart &) {
        match_ = context.state<Match>().value_or(Match{});
        // A timer ends with its instance, so each new one starts its own. Ticks do not count as activity: a room
        // whose players have left is still passivated.
        context.fixed_rate_timer(tick_timer, 50ms, 50ms, Tick{});
    }

    // A real game would move its world here.
    void receive(motet::Context &, const Tick &) { ++match_.ticks; }

    Match receive(motet::Context &context, const Shot &shot) {
        if (++match_.points[shot.player] == points_to_win) {
            match_.winner = shot.player;
            // The post and the deletion are stored in one transaction. So no crash can leave a match that is over
            // without its win, or one that can be won a second time.
            context.post(context.system().entity("players", shot.player), Win{});
            context.delete_state();
            context.stop();  // the next shot at this key begins a new match
        }
        return match_;
    }

    // The last step runs before a move, a passivation or a close, and the next instance waits until it is stored.
    void receive(motet::Context &context, const motet::PostStop &) {
        if (match_.winner.empty()) {  // saving a finished match would bring it back
            context.save(match_);
        }
    }

  private:
    static constexpr std::int64_t tick_timer = 1;
    static constexpr int points_to_win = 3;
    Match match_;
};

// Wins are rare and must never be lost, so a player saves each one at once, and needs no fields.
struct Player {
    using Messages = motet::Messages<Win, GetRecord>;

    // This handler may run twice after a crash. It still counts once, because the save and the removal of the post are
    // one transaction.
    void receive(motet::Context &context, const Win &) { context.save(Record{record(context).wins + 1}); }

    Record receive(motet::Context &context, const GetRecord &) { return record(context); }

    static Record record(const motet::Context &context) { return context.state<Record>().value_or(Record{}); }
};

void host_game(const motet::System &node) {
    node.host("players", motet::durable(motet::actor<Player>()), {.passivate_after = 1min});
    node.host("rooms", motet::durable(motet::actor<Room>()), {.passivate_after = 30s});
}

void shoot(const motet::Ref &room, const std::string &player) {
    // An ask waits while its room has no host or is moving, so a generous timeout is all that the caller needs.
    const Match match = room.ask<Match>(Shot{player}, 30s).get();
    std::cout << player << " scores:";
    for (const auto &[name, points] : match.points) {
        std::cout << " " << name << "=" << points;
    }
    std::cout << (match.winner.empty() ? "" : ", and wins") << "\n";
}

// Only a player with a win has a stored state, so the stored keys are the names on the leaderboard.
void print_leaderboard(const motet::System &node) {
    std::multimap<int, std::string, std::greater<>> ranking;
    motet::store::ListKeys request;
    do {
        const motet::store::KeyPage page = node.stored_keys("players", request, 30s).get();
        for (const std::string &name : page.keys) {
            ranking.emplace(node.entity("players", name).ask<Record>(GetRecord{}, 30s).get().wins, name);
        }
        request.page_token = page.next_page_token;
    } while (!request.page_token.empty());

    for (const auto &[wins, name] : ranking) {
        std::cout << "leaderboard: " << name << " has " << wins << (wins == 1 ? " win\n" : " wins\n");
    }
}

int main() try {
    // A real server keeps its file. This one starts afresh, so that each run prints the same.
    for (const char *file : {"game.db", "game.db-wal", "game.db-shm", "game.db-members"}) {
        std::filesystem::remove(file);
    }
    // The file is both the store and the place where the nodes find each other.
    const auto config = motet::Config().set("cluster.url", "sqlite:game.db").set("log.level", "error");
    motet::System first(config);
    host_game(first);
    first.cluster().wait_up(30s);
    motet::System second(config);

    // The reference names a key and no node, so it stays valid when the room moves.
    const motet::Ref room = second.entity("rooms", "arena");
    for (const char *player : {"Ada", "Bob", "Ada"}) {
        shoot(room, player);
    }

    // Until now only the first node was a host, so the room has certainly run there.
    host_game(second);
    first.close();
    std::cout << "the first node has closed\n";
    for (const char *player : {"Bob", "Ada"}) {
        shoot(room, player);
    }

    // The room's reply proves that the win is stored as a post, but not that Ada has handled it yet. An ask can
    // overtake that post, so wait until the win shows.
    const motet::Ref ada = second.entity("players", "Ada");
    while (ada.ask<Record>(GetRecord{}, 30s).get().wins == 0) {
        std::this_thread::sleep_for(10ms);
    }
    print_leaderboard(second);
} catch (const motet::Error &error) {
    std::cerr << error.name() << ": " << error.what() << "\n";
    return 1;
}
