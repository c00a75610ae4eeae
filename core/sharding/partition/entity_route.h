// EntityRoute leads the messages of this node to the entities with one name. It has a way to them, or keeps the
// messages in their order until the directory has found one.
//
// Senders read the way without a lock. They use it only while the route is open, and it opens only when nothing waits.
// So no message overtakes an earlier one of its sender.
//
// Knows: the present way. Must never know: how a way is found.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/snapshot.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/entity_ref.h"
#include "core/sharding/handover/peer_session.h"

namespace motet {

class EntityRoute final : public EntityGroup {
  public:
    // A member has its own proxies for the partitions. A client sends through one host, its gateway.
    struct Way {
        Ptr<Cell> router = {};  // the parent of the proxies
        std::span<const Ptr<Cell>> proxies = {};
        PeerSession gateway = {};
        std::shared_ptr<const std::vector<Ptr<Cell>>> memory = nullptr;  // of the proxies, so that a copy is cheap

        bool is_empty() const { return !router && !gateway.peer(); }
        bool is_usable(uint64_t hash) const {
            return router ? !proxies[hash % proxies.size()]->stopped() : gateway.peer() && !gateway.has_ended();
        }
    };

    // What all routes of a node share. It lasts as long as the system.
    struct Shared {
        System *system = nullptr;
        std::function<void()> wake;       // a route needs a way
        bool can_have_cluster = true;     // otherwise no message waits
        std::atomic<int64_t> waiting{0};  // bytes
    };

    EntityRoute(std::string name, Shared &shared) : EntityGroup(std::move(name)), shared_(shared) {}

    // EntityGroup
    Code deliver(Envelope *envelope, uint64_t hash) MOTET_OUTWARD override;
    Code check_room(Room &room, std::string_view escaped_key) MOTET_OUTWARD override;
    Ref next_receiver(std::string_view escaped_key) const override;
    Ptr<Cell> local_instance(std::string_view escaped_key) const override;
    void look_up() MOTET_OUTWARD override;

    // Puts messages that a proxy has not sent before those that wait here. Empties the list. Any thread can call it.
    void take_back(std::vector<Envelope *> &messages);

    // Return whether messages wait, and whether the directory should look for a way. Any thread can call them.
    bool has_waiting() const;
    bool needs_way(Nanos now) const { return has_waiting() || now < look_up_until_.load(); }

    bool is_open() const { return is_open_.load(); }
    Way way() const;

    // ---- For the directory, on one thread at a time

    // Replaces the way, and leaves the route shut. No sender uses the old way afterwards.
    void set_way(Way way);

    // Opens the route if no message waits, and returns whether it is open.
    bool open_if_idle();

    // Sends waiting messages as long as the way is usable, and then opens the route. Returns true if it has only
    // paused, to let other actors run.
    bool flush() MOTET_OUTWARD;

    // Makes dead letters of the asks that have ended while they waited.
    void drop_ended_asks() MOTET_OUTWARD;

    // Makes dead letters of all waiting and later messages.
    void close() MOTET_OUTWARD;

  private:
    Code send(const Way &way, Envelope *envelope, uint64_t hash) MOTET_OUTWARD;
    Code refuse(Envelope *envelope, Code cause, std::string_view why = {}) MOTET_OUTWARD;
    Envelope *pop() MOTET_REQUIRES(mutex_);
    bool is_full() const MOTET_REQUIRES(mutex_);
    void count(int64_t bytes) MOTET_REQUIRES(mutex_);

    Shared &shared_;
    Snapshot<Way> way_;
    std::atomic<bool> is_open_{false};  // becomes true only under the lock
    std::atomic<Nanos> look_up_until_{0};
    mutable std::mutex mutex_;
    EnvelopeList waiting_ MOTET_GUARDED_BY(mutex_);
    int64_t bytes_ MOTET_GUARDED_BY(mutex_) = 0;  // of these
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
    bool waits_since_close_ MOTET_GUARDED_BY(mutex_) = false;  // nothing has waited when the node began to close
};

}  // namespace motet
