// ProxyMachine decides what one node does about a singleton or partition: when its actor starts and stops here, and
// where messages go. It is pure. PartitionProxy gives it the facts, and carries out its effects in their order.
//
// It keeps its half of "never two at once": the actor starts only after the node has acquired the partition, and the
// node holds the partition from then until the actor has ended and its remaining messages have arrived. Handover has
// the other half: no node acquires a partition while another one holds it. See docs/internals/handover.md.
//
// Knows: assignments. Must never know: actors, messages, clocks.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/sharding/handover/mark.h"
#include "core/sharding/placement/allocation.h"

namespace motet {

class ProxyMachine {
  public:
    static constexpr Nanos kAskAgain = 200 * kMillisecond;
    static constexpr Nanos kStoppingTick = 500 * kMillisecond;  // while the actor stops
    static constexpr Nanos kInFlight = 100 * kMillisecond;      // for messages that the end of their node has overtaken
    static constexpr Nanos kPatience = 5 * kSecond;             // for an actor that must stop, until the log reports it
    static constexpr Nanos kSpread = 2 * kSecond;       // after which the owner knows the change that made it the owner
    static constexpr Nanos kLongestStay = 2 * kSecond;  // of a leaving node, for the start on the next owner

    // The actor on this node.
    enum class State {
        absent,     // it does not run
        running,    // it runs, and this node is the owner
        outgoing,   // another node is the owner, but some members still send messages here
        draining,   // all reachable members know that, and their last messages are on their way
        stopping,   // it stops after its running handlers and open calls
        lingering,  // a missing member or a busy entity holds up the move, so it serves all nodes again until then
        aborting,   // it stops after its present message, because the node has no more time
        finished,   // a singleton has stopped by itself, and never starts again
    };

    // Where messages go.
    enum class Route {
        wait,          // into the backlog
        local,         // to the actor on this node
        owner,         // to the actor on host()
        successor,     // to the proxy on successor(), because this node leaves and cannot wait
        stranded,      // into the backlog, but this node leaves without them: it reaches no other candidate
        incompatible,  // to the dead letters: this node has another layout than the cluster
        ended,         // to the dead letters: the singleton has stopped by itself on owner()
    };

    enum class Effect {
        acquire,       // ask all members, and start the actor if none holds it; then call on_started()
        reacquire,     // ask all members, and continue with the remaining entities; then call on_started()
        recall,        // ask the senders for their last messages
        find_senders,  // ask their nodes whether they still exist
        resume,       // continue with the whole partition, which no other node can have started; then call on_started()
        stop,         // the actor stops after its running handlers and open calls; then call on_stopped()
        interrupt,    // it has used up its grace period
        abort,        // the actor stops after its present message
        report_slow,  // log that the actor does not stop
        report_unowned,  // log if no member can run it for long
        reroute,         // route() or its node has changed
        transfer,        // forward the backlog to the proxy on successor()
        pass_on,         // forward only the inherited messages of the backlog to that proxy
        ask_arrival,     // send each of transfers() its secret; then call on_arrival()
        ask_owner,       // send question() to the proxy on owner(); then call on_answer()
        ask_keeper,      // send question_for(keeper()) to the proxy on keeper(); then call on_answer()
        release,         // the backlog takes route()
        finish,          // stop this proxy
    };

    // The messages that wait on this node.
    enum class Backlog {
        empty,
        own,
        inherited,  // some come from a previous owner, and are older than those that wait on other nodes
    };

    struct Facts {
        Nanos now = 0;
        Assignment assignment;
        Backlog backlog = Backlog::empty;
        bool hurries = false;         // the node leaves, and has no more time
        bool has_stragglers = false;  // only a few entities that do not stop are left here; the others may move
        bool has_senders = false;     // messages of other nodes can still be on their way to the actor
        uint64_t secret = 0;          // a new number that other nodes cannot guess
        bool is_held_up = false;      // a busy entity keeps the actor from stopping
        bool is_void = false;         // the actor is from an earlier term, so another node may have run it since
        bool is_adrift = false;       // this node may have been removed, in which case no member accepts its messages
        uint64_t reached_keeper = 0;  // the uid of keeper(), if that is another member and reachable
        Nanos grace_period = 30 * kSecond;
    };

    struct Effects {
        std::vector<Effect> list;  // in the order in which to carry them out
        Nanos check_in = 0;        // when to call on_change() again; 0: only after a change
    };

    // What other nodes, and the leave of this one, must wait for.
    struct Holds {
        bool actor = false;           // no other node may start it
        bool older_messages = false;  // no other node may start it before it has these
        bool leave = false;           // this node must not leave yet

        bool operator==(const Holds &) const = default;
    };

    ProxyMachine(UniqueAddress self, bool is_singleton) : self_(std::move(self)), is_singleton_(is_singleton) {}

    // A fact may have changed.
    Effects on_change(const Facts &facts);
    // The effect acquire, reacquire or resume has succeeded, and the actor runs. A refusal needs no call.
    Effects on_started(const Facts &facts);
    // The actor has stopped, for any reason.
    Effects on_stopped(const Facts &facts);
    // An answer to question() has come. Other marks change nothing.
    Effects on_answer(const HandoverMark &mark, const Facts &facts);

    // Returns the question for a previous owner that may still serve the partition. Its answer goes to on_answer().
    HandoverMark question_for(const UniqueAddress &keeper);

    // The node with this uid wants the last messages of this one.
    Effects on_recall(uint64_t node, const Facts &facts);

    // This node has become another member, of which no other node knows anything.
    void become(UniqueAddress self);

    // The connection to the host was given up. Messages wait until it has confirmed again that it runs the actor.
    Effects on_owner_lost(const Facts &facts);
    // The messages of one of transfers() have arrived, or never will because that node has ended.
    void on_arrival(uint64_t secret);

    State state() const { return state_; }
    Route route() const { return route_; }
    Holds holds(Backlog backlog) const;

    // Returns whether the answer to the question of another node is yes: the actor runs here, and stays.
    bool confirms(const HandoverMark &question, const Assignment &assignment) const;

    // Returns whether another node has confirmed that the actor runs there. The route can lead there only later.
    bool has_host() const { return host_.has_value(); }

    // Returns whether that node is a previous owner.
    bool sends_to_keeper() const { return host_ && !(*host_ == owner_); }

    // Returns whether this node may send further messages to the actor on the node with this uid.
    bool sends_to(uint64_t node) const { return host_ && host_->uid == node; }

    const UniqueAddress &self() const { return self_; }
    const UniqueAddress &owner() const { return owner_; }
    const UniqueAddress &keeper() const { return keeper_; }
    const UniqueAddress &host() const { return *host_; }  // REQUIRES: route() is owner
    const UniqueAddress &successor() const { return successor_; }
    HandoverMark question() const { return {owner_.uid, question_, question_state_}; }
    // Returns the nodes that have not confirmed forwarded messages yet, each with a secret. Some can be earlier
    // successors.
    const std::map<UniqueAddress, uint64_t> &transfers() const { return transfers_; }

  private:
    bool has_actor() const { return state_ != State::absent && state_ != State::finished; }
    bool is_ending() const { return state_ == State::stopping || state_ == State::aborting; }

    bool follow_nodes(const Facts &facts);
    void advance_actor(const Facts &facts, Effects &effects);
    void advance_stop(const Facts &facts, Effects &effects);
    void ask_senders(Nanos now, Effects &effects);
    Route route_to_local(const Facts &facts, Effects &effects) const;
    Route route_to_others(const Facts &facts, Effects &effects);
    void ask_keeper(const Facts &facts, Effects &effects) const;
    bool must_await_owner(const Facts &facts);
    void transfer(Effect how, const Facts &facts, Effects &effects);

    UniqueAddress self_;
    const bool is_singleton_;

    State state_ = State::absent;
    Nanos deadline_ = 0;   // draining, stopping, aborting: when to report that the actor is slow
    Nanos stop_at_ = 0;    // draining: at the earliest
    Nanos recall_at_ = 0;  // and when to ask the senders again
    Nanos find_at_ = 0;
    Nanos linger_until_ = 0;
    Nanos interrupt_at_ = 0;  // stopping
    Route route_ = Route::wait;

    UniqueAddress owner_;
    uint64_t question_ = 0;        // the secret of the question to the owner
    uint64_t question_state_ = 0;  // see HandoverMark::state
    Nanos owner_since_ = 0;
    UniqueAddress keeper_;               // the previous owner, or the last node of question_for()
    std::optional<UniqueAddress> host_;  // the one of these two that has answered that the actor runs there
    UniqueAddress successor_;
    std::map<UniqueAddress, uint64_t> transfers_;
    bool awaits_owner_ = false;        // this node leaves when the actor runs on the owner
    std::optional<Nanos> stay_until_;  // or at this time
};

}  // namespace motet
