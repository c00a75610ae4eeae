// RemoteDeathWatch is the death watch between the actors of this node and those of one peer, within one session.
//
// The notice of a terminated actor travels on the control lane, and must not overtake the messages of that actor. So
// it waits on the sending node until those have left, and on the receiving node until their frames have arrived.
//
// Pure: each input returns effects, in order.
// Knows: refs. Must never know: connections, frames, threads.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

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

    struct Watch {
        Ref watchee;
        Ref watcher;
        uint64_t sequence = 0;  // of the system message that tells the peer of it
    };

    // max_watchers: of actors here by actors of the peer.
    explicit RemoteDeathWatch(size_t max_watchers) : max_watchers_(max_watchers) {}

    // Whether both nodes know of a watch, in either direction. acknowledged: the last system message that the peer has.
    bool has_watches(uint64_t acknowledged) const;

    // Actors of this node watch actors of the peer.

    Effects watch(Watch watch, const TraceContext &trace);
    Effects unwatch(const Ref &watchee, const Ref &watcher, const TraceContext &trace);
    bool is_watching() const { return !watches_.empty() || !notices_.empty(); }

    // A notice of the peer. It is valid when these frames of the ordinary and the large lane have arrived.
    struct Notice {
        Ref watchee;
        Ref watcher;
        uint8_t flags;
        TraceContext trace;
        uint64_t after;
        uint64_t after_large;
    };
    void receive(Notice notice);

    // Delivers the notices, in order, that wait for no later frames than these.
    Effects deliver_notices(uint64_t ordinary, uint64_t large);

    // Removes the watches that the peer has not acknowledged, and returns them in order.
    std::vector<Watch> take_unacknowledged(uint64_t acknowledged);

    // Contact with the peer is lost, so all watchers are notified.
    Effects lose(uint64_t acknowledged);

    // Actors of the peer watch actors of this node.

    Effects add_watcher(const Ref &watchee, const Ref &watcher, const TraceContext &trace);
    Effects remove_watcher(const Ref &watchee, const Ref &watcher, const TraceContext &trace);

    // Forgets what the peer has sent: its watches end, and its notices report a lost contact.
    Effects forget_received();

    // An actor of this node has terminated. Returns a number for the notice, which waits until release() names that.
    uint64_t terminated(const Ref &watcher, const SystemMessage &message);
    // The large messages before a notice have left. frame: that of the ordinary lane which must leave before it too.
    void release(uint64_t notice, uint64_t frame);
    bool has_unsent() const { return !behind_large_.empty() || !behind_frames_.empty(); }
    Effects send_notices(const std::function<bool(uint64_t frame)> &is_sent);

    // Forgets everything without any effect.
    void clear();

  private:
    struct Unsent {
        Send notice;
        uint64_t frame;
    };

    std::vector<Watch> take_from(uint64_t sequence);
    void lose_notices(Effects &effects);
    void forget_watcher(const ActorRef &watchee, const ActorRef &watcher);

    size_t max_watchers_;
    // Both by the paths of the two actors. A watcher can watch several incarnations at one path.
    std::unordered_multimap<std::string, Watch> watches_;
    std::unordered_map<std::string, Watch> watchers_;
    std::list<Notice> notices_;  // each has taken the place of its watch
    std::map<uint64_t, Send> behind_large_;
    std::list<Unsent> behind_frames_;
    uint64_t last_notice_ = 0;
};

}  // namespace motet
