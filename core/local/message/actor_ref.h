// ActorRef is a receiver of messages: a local or remote actor, a selection, an ask or a router.
#pragma once

#include <atomic>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"
#include "core/local/message/message.h"
#include "core/local/message/room.h"
#include "core/local/message/system_message.h"

namespace motet {

class Call;
class System;

// Appends "#17" to a path, unless the incarnation is 0.
inline std::string with_incarnation(std::string path, uint64_t incarnation) {
    if (incarnation != 0) {
        char text[21] = {'#'};
        path.append(text, static_cast<size_t>(std::to_chars(text + 1, text + sizeof text, incarnation).ptr - text));
    }
    return path;
}

// A node also has each entity at a path of its own, "/entities/rooms/a". That is the form of an entity in a frame.
constexpr std::string_view kEntitiesPrefix = "/entities/";

// A member that only sends to the entities "rooms" has its proxies below "/user/$entities-rooms". So the program can
// still host them later, below "/user/rooms".
constexpr std::string_view kSenderPrefix = "$entities-";

// In the tree, two actors of the engine stand between entities and their host: "/user/rooms/$proxy-6/instance/a". The
// name of the first begins with this prefix.
constexpr std::string_view kProxyPrefix = "$proxy-";

// Returns a path as errors, traces and the console show it, without those two actors, which no program has created. An
// entity or its descendant becomes "rooms/a" or "rooms/a/cart", and the two themselves become their host,
// "/user/rooms". Other paths stay as they are.
std::string without_proxies(std::string path);

// An ask is a ref too, to which its reply is sent. Until then, it counts the holders of its message. These are
// mailboxes in which the message waits, and actors that have handled it and can still reply.
class ActorRef : public RefCounted {
  public:
    // Sends an envelope, and always takes it. OK means that it was accepted. With any other code, the message is a dead
    // letter with this cause.
    virtual Code deliver(Envelope *envelope) MOTET_OUTWARD = 0;

    // Sends a message that has no envelope yet; some receivers need none. Keeps a reference to the sender. NO_MEMORY
    // means that the message is lost.
    virtual Code tell(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) MOTET_OUTWARD {
        Envelope *envelope = Envelope::make(type, payload, sender, trace);
        return envelope == nullptr ? Code::NO_MEMORY : deliver(envelope);
    }

    // Returns OK if a tell would be accepted now, and otherwise its code.
    virtual Code check_room(Room &) MOTET_OUTWARD { return Code::OK; }

    // Sends a message of the engine, and always takes it.
    virtual void deliver_system(SystemMessage *message) MOTET_OUTWARD = 0;

    // Returns the system in which this ref was created.
    virtual System &system() const = 0;

    // Returns the path without the incarnation, "motet.tcp://S@host:1/user/a".
    virtual std::string path() const = 0;

    // Returns a number that is different for each incarnation of a path; 0 if the ref stands for any incarnation.
    virtual uint64_t incarnation() const = 0;

    // Returns whether it is on a node for which messages are refused now.
    virtual bool is_cut_off() const { return false; }

    // For a descendant of a remote child of this node, returns the proxy of that child; otherwise nullptr.
    virtual ActorRef *ancestor_here() const { return nullptr; }

    // Returns the deadline and the state of an ask; nullptr for other refs, and for one that was made from a path.
    virtual Call *call() const { return nullptr; }

    // Returns the path with the incarnation, "motet.tcp://S@host:1/user/a#17". This is the form of a ref in a payload.
    std::string full_path() const { return with_incarnation(path(), incarnation()); }

    // Returns "rooms/a" for the ref of an entity, and for each of its instances. It is empty for all other refs.
    virtual std::string lasting_path() const { return {}; }

    // Returns the text by which a program finds this ref again: the lasting path of an entity, and otherwise
    // full_path(). The engine itself watches and supervises instances, so it keeps using their places in the tree.
    std::string resolvable_path() const {
        std::string lasting = lasting_path();
        return lasting.empty() ? full_path() : lasting;
    }

    // Return path() and full_path() for errors, traces and logs; see without_proxies().
    std::string public_path() const {
        std::string lasting = lasting_path();
        return lasting.empty() ? without_proxies(path()) : lasting;
    }
    std::string public_full_path() const { return without_proxies(resolvable_path()); }

    // Returns whether both name the same incarnation of the same actor.
    static bool same(const ActorRef &left, const ActorRef &right) {
        return &left == &right || (left.incarnation() == right.incarnation() && left.path() == right.path());
    }

    // Returns whether this ref stands for the given actor: for exactly this incarnation, or for any.
    bool means(const ActorRef &actor) const {
        return same(*this, actor) || (incarnation() == 0 && path() == actor.path());
    }

    bool is_ask() const { return holders_.load(std::memory_order_relaxed) != kNoAsk; }
    bool awaits_answer() const { return holders_.load(std::memory_order_relaxed) >= kNoHolder; }
    void add_holder() const { (void)change_holders(1); }

    // Returns the number of remaining holders. 0: no reply can come now. 1: the ask has its reply already, and needs no
    // holder.
    uint32_t remove_holder() const { return change_holders(UINT32_MAX); }

  protected:
    void await_answer() const { holders_.store(kNoHolder, std::memory_order_relaxed); }
    void answered() const { holders_.store(kAnswered, std::memory_order_relaxed); }

  private:
    static constexpr uint32_t kNoAsk = 0;
    static constexpr uint32_t kAnswered = 1;
    static constexpr uint32_t kNoHolder = 2;  // plus one for each holder

    uint32_t change_holders(uint32_t by) const {
        uint32_t before = holders_.load(std::memory_order_relaxed);
        do {
            if (before < kNoHolder) {
                return 1;
            }
        } while (!holders_.compare_exchange_weak(before, before + by, std::memory_order_acq_rel));
        return before + by - kNoHolder;
    }

    mutable std::atomic<uint32_t> holders_{kNoAsk};
};

using Ref = Ptr<ActorRef>;

inline Ref hold(const ActorRef *ref) { return Ref(const_cast<ActorRef *>(ref)); }

// The message of an ask may be refused anywhere on its way, because its caller learns of that.
inline bool is_tell(const Envelope &message) { return !message.sender() || !message.sender()->is_ask(); }

// Returns whether each queue must take a message, even beyond its limit.
inline bool is_accepted(const Envelope &message) { return message.accepted && is_tell(message); }

}  // namespace motet
