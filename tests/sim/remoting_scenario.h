// RemotingScenario tests actors on simulated nodes. They send messages ("letters"), watch each other and stop, while
// connections break or are slow, and nodes are killed and restarted. The seed decides all of this.
//
// The rules, by the name that a violation reports:
//
//  address      a letter is handled by the actor to which it was sent
//  order        letters between two actors are handled in order and once, including large ones
//  sum          each letter is handled or becomes a dead letter on one of the nodes. Exceptions: a process has ended,
//  was
//               given up by another node, or was forgotten before it could say what it had sent
//  kept         a broken connection loses no letter while the association lasts
//  terminated   a watcher gets at most one Terminated message, and none after it has cancelled the watch. It gets one
//               only if the actor has stopped or its node was unreachable for long, and then it always gets one
//  last words   letters that an actor sent before it stopped are handled before its Terminated message. They all
//               arrive while the association lasts
//  events       the events of a peer alternate between associated and not associated
//  company      at the end, all nodes can reach each other, unless they are members of different clusters
//
// Knows: whole nodes with actors, and the simulated network. Must never know: how remoting works.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/node/simulate/simulation.h"

namespace motet {

// Deliberate errors, each of which one of the checks must find.
enum class Forgery {
    none,
    another_reader,
    read_twice,
    unread,
    all_unread,
    lost_with_connection,
    end_told_twice,
    no_end_told,
    association_told_twice
};

struct RemotingScenarioSettings {
    uint64_t seed = 1;
    bool lives_end = false;         // nodes are killed, closed, or disconnected until the others give them up
    bool cluster = false;           // the nodes are members of a cluster, which decides which nodes have failed
    bool pauses = false;            // sometimes all nodes are silent for up to two hours; then no node watches another
    Nanos duration = 60 * kSecond;  // without these pauses
    Forgery forgery = Forgery::none;
};

class RemotingScenario {
  public:
    explicit RemotingScenario(const RemotingScenarioSettings &settings);
    ~RemotingScenario();

    // Returns the violations.
    std::vector<std::string> run();

    // Counters of what has happened.
    uint64_t sent = 0;
    uint64_t handled = 0;
    uint64_t dead = 0;
    uint64_t ends_told = 0;
    uint64_t quarantines = 0;
    uint64_t breaks = 0;  // of associations

  private:
    static constexpr uint8_t kPlaces = 3;
    static constexpr size_t kWriters = 4;  // on each node

    // One process of a node.
    struct Life {
        uint8_t place = 0;
        Ptr<Node> node;
        TypeId letter = 0;
        bool ended = false;
        std::map<std::string, bool> associated;  // by address
        Ptr<Cell> listener;
    };
    struct Writer {
        uint32_t number = 0;
        Life *life = nullptr;
        std::string path;
        Ptr<Cell> cell;
        bool ended = false;
        std::map<uint32_t, uint32_t> sent;     // the number of the last letter, by reader
        std::map<uint32_t, uint32_t> handled;  // by writer
        std::map<uint32_t, Ref> addresses;
        std::set<uint32_t> mourned;  // the writers of whose stop it was told
    };
    struct Watch {
        Writer *watcher;
        Writer *watched;
        Ref target;
        bool taken_back = false;
        int told = 0;
    };
    class Mind;
    class Listener;

    void start(uint8_t place);
    void spawn(Life &life, const std::string &name);
    void end(Life &life, bool killed);
    void see_who_closed();
    void act();
    void trouble();
    void write(Writer &writer, Writer &reader, size_t size);
    void watch(Writer &watcher, Writer &watched);
    void handle(Writer &reader, Bytes letter);
    void told_end(Writer &watcher, const std::string &path, bool node_is_gone);
    void told_event(Life &life, const Envelope &event);
    void add_up();
    void check_company();
    Writer &first_writer(const Life &life);
    void check_watches();
    bool strikes(Forgery forgery);
    void violated(const std::string &what);
    Writer &any_writer(bool also_dead);
    Life &life_at(uint8_t place) { return *present_.at(place); }

    const RemotingScenarioSettings settings_;
    Simulation simulation_;
    Random random_;
    std::deque<Life> lives_;
    std::map<uint8_t, Life *> present_;
    std::deque<Writer> writers_;
    std::deque<Watch> watches_;
    bool struck_ = false;
    std::vector<std::string> violations_;
};

}  // namespace motet
