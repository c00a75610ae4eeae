// LargeSender is the queue of the large lane to one peer. It cuts messages into pieces only when they are sent, so they
// need no memory twice. Up to eight messages are in flight at the same time, and take turns with their pieces. Messages
// to the same actor are sent one after the other.
//
// A message with large arrays is first offered to a peer on this machine (shared_payload.h). Its pieces follow only if
// the peer does not take it, or does not reply in time.
//
// After a large message to an actor, all later messages to it use this lane too, which preserves their order.
// Knows: the wire grammar, bytes that wait. Must never know: connections, whether the peer can be reached.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/base/block_pool.h"
#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/remote/lane/barriers.h"
#include "core/remote/lane/outbound_lane.h"

namespace motet {

class LargeSender {
  public:
    struct Settings {
        size_t large;                                    // larger payloads use this lane
        size_t max_message;                              // larger ones are refused
        size_t max_queued;                               // bytes that wait, and of those in flight
        size_t max_frame;                                // of bytes after the header
        std::shared_ptr<SharedBuffer> buffer = nullptr;  // for what waits for all peers; nullptr: no limit
    };

    // own: the text of this node's address, with which the paths of its actors begin.
    LargeSender(const Settings &settings, std::string own)
        : settings_(settings), own_(std::move(own)), queue_(settings.buffer) {}
    ~LargeSender();
    LargeSender(const LargeSender &) = delete;
    LargeSender &operator=(const LargeSender &) = delete;

    // Any thread.

    // A sender caches here whether its target uses this lane. It is valid for one target and one LargeSender.
    using TargetCache = std::atomic<uint64_t>;

    // Returns whether a message to the actor with this path, without incarnation, must use this lane.
    bool wants(std::string_view path, size_t payload, TargetCache &cache) const {
        if (payload > settings_.large) {
            return true;
        }
        const uint64_t version = version_.load(std::memory_order_acquire);
        const uint64_t cached = cache.load(std::memory_order_relaxed);
        return version != 0 && (cached >> 1 == version ? (cached & 1) != 0 : look_up(path, cache));
    }

    // Takes the envelope if the result is OK. Other results: TOO_LARGE, QUEUE_FULL. message: as for OutboundLane. The
    // memory of message and path belongs to target or to the envelope, except for the hops and the baggage. The path of
    // an ask is empty.
    Code append(const Ref &target, std::string_view path, const OutboundMessage &message, Envelope *envelope);
    const Settings &settings() const { return settings_; }
    size_t queued() const;  // bytes of payload and baggage that wait or are in flight

    void set_client(bool is_client);  // see SharedBuffer

    // Returns whether a message of this size fits. path: of its actor; empty: whichever actor it is for.
    bool has_space(size_t size, std::string_view path = {}) const;

    // One thread.

    // Takes the next piece as a frame. Returns false if none waits. after: the frame of the ordinary lane with the last
    // message that was sent before. No other piece can be taken until sent() or drop(). reply_by: until when an offer
    // waits for its reply; 0: there are no offers.
    bool take(uint64_t after, OutboundLane::Frame &frame, Nanos reply_by = 0);
    void sent();  // may also follow an empty frame, while no message is in flight

    void on_reply(const wire::OfferReply &reply);

    // The actor with this path, without incarnation, takes no heavy messages until then; 0: it does again. Meanwhile,
    // the messages to others pass those to this actor.
    void hold(std::string_view path, Nanos until);

    // Ends each hold() and offer that has expired. Returns when to call it again.
    Nanos release(Nanos now);

    bool is_empty() const;  // no message waits, is held back or is in flight

    // Sets a barrier behind the messages of a sender, and behind those to the actor with this path. It is passed when
    // these were sent or dropped.
    void set_barrier(uint64_t id, const ActorRef &sender, std::string_view path);
    std::vector<uint64_t> take_passed_barriers();

    using DropMessage = std::function<void(Envelope *, const ActorRef &target)>;

    // Removes the asks that have not begun, also those that are held back.
    void withdraw(QueuedAsks::Which which, const DropMessage &each);

    // Removes the message whose first piece was taken as this frame, and makes the frame empty. sent() follows as
    // usual.
    void withdraw(OutboundLane::Frame &taken, const DropMessage &each);

    // Removes everything that waits, and forgets which actors get large messages. offered: if set, it gets the messages
    // that the peer may have taken from shared memory. The others have certainly not arrived.
    void drop(const DropMessage &each, const DropMessage &offered = nullptr);

  private:
    struct Item {
        Ref target;
        std::string_view path;
        Envelope *envelope;  // nullptr: it was withdrawn
        OutboundMessage message;
        std::string type;
        std::string hops;
        std::string baggage;
        uint64_t count;  // of append()
        Barriers::Actors actors = {};
        uint32_t number = 0;  // on the wire; 0: has not begun
        size_t sent = 0;
        Nanos reply_by = 0;  // of its offer; 0: it waits for no reply
        bool is_taken = false;
        bool is_offered = false;  // and the peer has not declined it
        std::unique_ptr<ReservedBlock> memory =
            nullptr;  // so that a slow peer does not fill the limit of all mailboxes
    };

    struct HeldMessages {
        Nanos until = 0;
        std::list<Item> items;
    };

    bool look_up(std::string_view path, TargetCache &cache) const;
    bool fits(size_t size, std::string_view path) const MOTET_REQUIRES(mutex_);
    void forget(const Item &item) MOTET_REQUIRES(mutex_);
    void add_target(std::string_view path) MOTET_REQUIRES(mutex_);
    void count(std::string_view path, size_t size, bool more = true) MOTET_REQUIRES(mutex_);
    void release(std::map<std::string, HeldMessages, std::less<>>::iterator held) MOTET_REQUIRES(mutex_);
    void begin_more();
    bool may_begin(const Item &item) const;
    void write(Item &item, uint64_t after, Nanos reply_by, OutboundLane::Frame &frame);
    void finish(size_t index);
    wire::Envelope describe(const Item &item, uint8_t *trace, std::string &sender) const;

    static constexpr size_t kMaxLargeTargets = 65'536;    // kept by name; if there are more, every actor is one
    static constexpr size_t kMaxNames = size_t{4} << 20;  // bytes of their names, with the same effect

    const Settings settings_;
    const std::string own_;

    mutable std::mutex mutex_;
    std::list<Item> waiting_ MOTET_GUARDED_BY(mutex_);
    std::map<std::string, HeldMessages, std::less<>> held_ MOTET_GUARDED_BY(mutex_);  // by path
    std::unordered_map<std::string, size_t>
        targets_ MOTET_GUARDED_BY(mutex_);        // actors with large messages; the bytes that wait
    size_t names_ MOTET_GUARDED_BY(mutex_) = 0;   // bytes of their names
    bool full_ MOTET_GUARDED_BY(mutex_) = false;  // there are more than are kept
    uint64_t appended_ MOTET_GUARDED_BY(mutex_) = 0;
    Barriers barriers_ MOTET_GUARDED_BY(mutex_);
    std::atomic<uint64_t> version_{0};                   // of targets_; changed under mutex_
    SharedBuffer::Part queue_ MOTET_GUARDED_BY(mutex_);  // the size of what waits or is in flight

    // One thread.
    std::vector<Item> open_;  // in flight
    size_t open_bytes_ = 0;
    size_t turn_ = 0;
    uint32_t last_number_ = 0;
};

}  // namespace motet
