// RemoteDeathWatch is the death watch between the actors of this node and those of one peer. It also keeps notices of
// terminated actors until the earlier messages of those actors have arrived.
//
// Pure: each input returns effects, in order.
// Knows: refs. Must never know: connections, frames, threads.
#pragma once

#include <functional>
#include <list>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <variant>
#include <vector>

#include "core/base/clock.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/wire.h"

namespace motet {

class RemoteDeathWatch {
  public:
    // What the owner must do.
    struct Deliver {
        Ref receiver;
        SystemMessage message;
    };
    struct Send {  // to the peer; one of the two actors is on this node
        wire::SystemKind kind;
        Ref watchee;
        Ref watcher;
        uint8_t flags = 0;
        TraceContext trace;
    };
    struct Refuse {  // a watch, because the peer watches too many actors; the watcher is notified separately
        Ref watchee;
        Ref watcher;
    };
    using Effect = std::variant<Deliver, Send, Refuse>;
    using Effects = std::vector<Effect>;

    // max_watchers: of actors here by actors of the peer.
    explicit RemoteDeathWatch(size_t max_watchers) : max_watchers_(max_watchers) {}

    // Actors of this node watch actors of the peer.

    // quarantined: the peer is quarantined, so the watcher is notified at once.
    Effects watch(const Ref &watchee, const Ref &watcher, const TraceContext &trace, bool quarantined);
    Effects unwatch(const Ref &watchee, const Ref &watcher, const TraceContext &trace);
    bool is_watching() const { return !watches_.empty(); }

    // A notice of the peer. It is valid when these frames of the ordinary and the large lane have arrived, or after a
    // minute.
    struct Notice {
        Ref watchee;
        Ref watcher;
        uint8_t flags;
        TraceContext trace;
        uint64_t after;
        uint64_t after_large;
    };
    // Returns false if there are more notices than watches.
    bool receive(Now now, Notice notice);

    // Delivers the notices, in order, that wait for no later frames than these.
    Effects deliver_notices(Now now, uint64_t ordinary, uint64_t large);

    // Returns when to try again, if no frame arrives before.
    Nanos deadline() const { return notices_.empty() ? INT64_MAX : notices_.front().deadline; }

    // The node of the peer is lost.
    Effects lose();

    // The peer is another instance, in which the actors do not exist. It gets only the watches that the previous
    // instance has not received. unreceived: their names, as name() returns them. restarted: if false, it is the same
    // process, which has forgotten this node, and gets all watches.
    Effects restart(const std::unordered_set<std::string> &unreceived, bool restarted);
    static std::string name(const std::string &watchee, const std::string &watcher) { return watchee + " " + watcher; }

    // Actors of the peer watch actors of this node.

    Effects add_watcher(const Ref &watchee, const Ref &watcher, const TraceContext &trace);
    Effects remove_watcher(const Ref &watchee, const Ref &watcher, const TraceContext &trace);

    // Forgets what the peer has sent: its watches end, and its notices are dropped.
    Effects forget_received();

    // An actor of this node has terminated. after: how many large messages must leave before the notice for its
    // watcher.
    void terminated(const Ref &watcher, const SystemMessage &message, uint64_t after);
    bool has_unsent() const { return !unsent_.empty(); }
    Effects send_notices(const std::function<bool(uint64_t after)> &is_sent);

    // Forgets everything without any effect.
    void clear();

  private:
    static constexpr size_t kMaxUnexpected = 1'024;  // notices for which there is no watch
    static constexpr Nanos kMaxDelay = 60 * kSecond;

    struct Watch {
        Ref watchee;
        Ref watcher;
    };
    struct Received {
        Notice notice;
        Nanos deadline;
    };
    struct Unsent {
        Send notice;
        uint64_t after;
    };

    void forget_watcher(const ActorRef &watchee, const ActorRef &watcher);

    size_t max_watchers_;
    std::unordered_multimap<std::string, Watch> watches_;  // by the path of the watchee, without incarnation
    std::list<Received> notices_;
    std::unordered_map<std::string, Watch> watchers_;  // by the paths of both
    std::list<Unsent> unsent_;
};

}  // namespace motet
