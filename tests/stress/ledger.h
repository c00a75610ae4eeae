// Ledger: the rules for every run of actors. It checks them during the run, and the sums at the end.
//
//  order        messages from one sender to one actor are handled in order
//  one          no actor handles two messages at a time
//  stash        stashed messages come back before all others, in their original order
//  life         no message is handled before pre-start, after post-stop, or by a previous behavior
//  timer        only the instance that has started a timer gets its messages
//  terminated   a watcher gets exactly one Terminated message when the actor stops, and none before
//  sum          each message is handled or becomes a dead letter; so a restart keeps the mailbox and a stop drains it
//  ask          every ask ends once
//  leak         no memory of the run remains in use
//
// Knows: the messages of the scenario. Must never know: what runs the actors.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <tuple>
#include <vector>

#include <motet/motet.h>

namespace motet::stress {

// Deliberate errors in a run, each of which one of the checks must find.
enum class Mutant {
    none,
    order,
    one,
    stash,
    late,
    left_handler,
    timer,
    terminated_twice,
    terminated_living,
    terminated_never,
    lost,
    lost_at_restart,
    twice,
    ask,
    leak
};

// The payload of a counted message.
struct Work {
    uint32_t from = 0;    // number of the sender
    uint32_t to = 0;      // number of the first receiver
    uint32_t number = 0;  // among the messages from this sender to this receiver, from 1
    uint16_t action = 0;
    uint8_t hops = 0;  // how many generations of further messages it may cause
    uint8_t to_pool = 0;
    uint32_t argument = 0;
};

struct Actor;

// A sender; used by one thread at a time.
struct Sender {
    uint32_t number = 0;
    std::map<uint32_t, uint32_t> last;  // by receiver

    Work next(const Actor &to);
};

class Ledger;

// One running actor. Only its thread uses this, except for the marked members.
struct Body {
    Body(Ledger &owner, Actor &of, uint32_t number) : ledger(owner), actor(of) { sender.number = number; }

    Ledger &ledger;
    Actor &actor;
    Sender sender;
    std::atomic<bool> running{false};
    std::atomic<bool> ended{false};       // its last instance has ended
    std::atomic<bool> is_between{false};  // a restart has ended one instance, and has not created the next one
    int instances = 0;
    int32_t last_signal = 0;
    int depth = 0;                                                     // of the behavior stack
    std::map<std::tuple<uint32_t, uint32_t, int32_t>, uint32_t> seen;  // sender, receiver, priority: the last number
    std::deque<Work> stashed;
    std::deque<Work> returned;
    std::mutex mutex;
    std::map<const motet_ref_t *, Actor *> watched;  // under mutex

    // Called at the steps of handling one message.
    void enter();
    void leave() { running.store(false); }
    void begins();  // an instance was created
    void ends();    // an instance was destroyed
    void fails_to_begin() {
        is_between.store(false);
        ended.store(true);
    }
    void signal(int32_t type);
    void arrives(const Work &work, int32_t priority);
    void stash(const Work &work) { stashed.push_back(work); }
    void unstash();
    void handled();
    void acts(int handler_depth);

    void watch(const motet_ref_t *target, Actor &who);
    void unwatch(const motet_ref_t *target);
    void unwatch_if(const std::function<bool(const motet_ref_t *)> &condition);
    void terminated(const motet_ref_t *target, bool stopped);
};

// The result of a spawn: an actor, or a router with its routees.
struct Actor {
    Actor(Ledger &owner, uint32_t its_number, const char *its_kind, bool is_pool)
        : ledger(owner), number(its_number), kind(its_kind), pool(is_pool) {}

    Body &body(const motet_ref_t *self);
    bool lives_after_terminated();  // whether one of its bodies runs, although a watcher was told of its end
    bool has_ended();               // whether it has run and all its bodies have ended
    std::string name() const { return std::to_string(number) + " (" + kind + ")"; }
    std::string missing();  // the watched actors that have stopped without a Terminated message

    Ledger &ledger;
    const uint32_t number;
    const char *const kind;
    const bool pool;
    std::atomic<bool> observed{false};  // the observer watches it
    std::atomic<int> announced{0};      // how many Terminated messages the observer has got

  private:
    std::mutex mutex_;
    std::vector<std::pair<const motet_ref_t *, std::unique_ptr<Body>>> bodies_;  // under mutex_
};

class Ledger {
  public:
    explicit Ledger(Mutant mutant) : mutant_(mutant) {}

    Actor &add(const char *kind, bool pool);
    uint32_t new_number() { return numbers_.fetch_add(1) + 1; }

    // Whether the mutant must make its error now. Returns true once.
    bool strikes(Mutant mutant);

    void violated(const std::string &check, const std::string &what);
    std::vector<std::string> violations();

    // Each watcher must have got its Terminated message. Returns the missing ones.
    std::string not_yet_announced();

    // Checks the sums when all actors have stopped. dead: the number of dead letters of each type.
    void close(const std::map<std::string, uint64_t> &dead);

    std::atomic<uint64_t> sent{0};
    std::atomic<uint64_t> handled{0};
    std::atomic<uint64_t> answers{0};
    std::atomic<uint64_t> answers_taken{0};
    std::atomic<uint64_t> asks{0};
    std::atomic<uint64_t> asks_ended{0};
    std::atomic<uint64_t> props_made{0};
    std::atomic<uint64_t> props_released{0};
    std::atomic<uint64_t> restarts{0};
    std::atomic<uint64_t> stashes{0};
    std::atomic<uint64_t> ends{0};
    std::atomic<uint64_t> ticks{0};

  private:
    const Mutant mutant_;
    std::atomic<bool> struck_{false};
    std::atomic<uint32_t> numbers_{0};
    std::mutex mutex_;
    std::deque<Actor> actors_;             // under mutex_
    std::vector<std::string> violations_;  // under mutex_
};

}  // namespace motet::stress
