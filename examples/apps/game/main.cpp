// A small game server. Each room and each player is an entity. Two nodes share one SQLite file, and a match goes on at
// the second node when the first one closes.
#include <motet/motet.hpp>

#include <filesystem>
#include <map>
#include <print>
#include <string>
#include <utility>

using namespace std::chrono_literals;

struct Player : motet::Entity {
    int wins = 0;
    MOTET_FIELDS(wins)

    void win() { ++wins; }

    MOTET_METHODS(Player, "players", (win))
    MOTET_OPTIONS(Player, .followed = {"state"})
};

struct Match {
    std::map<std::string, int> points;
    std::int64_t ticks = 0;
    std::string winner;
    MOTET_FIELDS(points, ticks, winner)
};

struct Tick {};
MOTET_MESSAGE(Tick, "game.Tick");

struct Room : motet::Entity {
    Match live;   // changes twenty times a second, which is too often for the database
    Match saved;  // the copy from which the room starts
    MOTET_NOT_SENT(live)
    MOTET_FIELDS(saved)

    Match shoot(const std::string &player) {
        if (++live.points[player] < 3) {
            return live;
        }
        live.winner = player;
        context().post(context().entity<Player>(player).call<&Player::win>());
        saved = {};
        return std::exchange(live, {});  // the next shot begins a new match
    }

    MOTET_METHODS(Room, "rooms", (shoot, player))

    using Messages = motet::Messages<motet::PreStart, Tick, motet::PostStop>;

    void receive(const motet::PreStart &) {
        live = saved;
        context().actor().fixed_rate_timer(/*key=*/1, 50ms, 50ms, Tick{});
    }

    void receive(const Tick &) { ++live.ticks; }  // a real game moves its world here

    void receive(const motet::PostStop &) { saved = live; }
};

void host_game(const motet::System &node) {
    node.host<Player>();
    node.host<Room>({.passivate_after = 30s});
}

void shoot(const motet::RefTo<Room> &room, const std::string &player) {
    const Match match = room.call<&Room::shoot>(player).ask().get();
    std::print("{} scores:", player);
    for (const auto &[name, points] : match.points) {
        std::print(" {}={}", name, points);
    }
    std::println("{}", match.winner.empty() ? "" : ", and wins");
}

int main() {
    // A real server keeps its files. This one starts afresh, so that each run prints the same.
    for (const char *file : {"game.db", "game.db-wal", "game.db-shm", "game.db-members"}) {
        std::filesystem::remove(file);
    }
    const auto config = motet::Config().set("cluster.url", "sqlite:game.db").set("log.level", "error");
    motet::System first(config), second(config);

    // The reference names a key and no node, so it stays valid when the room moves.
    const auto room = second.entity<Room>("arena");
    host_game(first);
    for (const char *player : {"Ada", "Bob", "Ada"}) {
        shoot(room, player);
    }

    host_game(second);
    first.close();
    std::println("the first node has closed");
    for (const char *player : {"Bob", "Ada"}) {
        shoot(room, player);
    }

    auto ada = motet::follow_state<Player>(second.entity<Player>("Ada"));
    int wins = 0;
    while (wins == 0) {  // the post arrives a moment after the winning shot
        wins = ada.next().get()->wins;
    }
    std::println("Ada has won {} match", wins);
}
