// An Offload runs the handlers of an actor outside of this system. The actor only passes its messages on, and they wait
// in its mailbox until the offload accepts them. So it is the input gate of the actor. Routers and the close of a
// system see the unfinished work through this interface, and must never know where the work is done.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "core/local/actor/gates.h"
#include "core/local/actor/preference.h"

namespace motet {

class LockedMailbox;

// The hop of a router that has chosen an offload by the key of a message. The offload needs the key to tell one bad
// caller from a fault of its own, and the router needs it if it takes the message back.
class KeyedHop final : public Hop {
  public:
    KeyedHop(Ptr<const Hop> router, const Envelope &message, uint64_t key)
        : Hop(std::move(router), Ptr<const Hop>(message.last_hop()).detach()), key_(key) {}

    // Returns the hash of the key; nothing if the last hop of the message is of another kind.
    static std::optional<uint64_t> key_of(const Envelope &message) {
        const auto *hop = dynamic_cast<const KeyedHop *>(message.last_hop());
        return hop ? std::optional(hop->key_) : std::nullopt;
    }

  private:
    const uint64_t key_;
};

// Any thread can call these functions. The const ones take no lock.
class Offload : public InputGate {
  public:
    enum class State : uint8_t {
        running,
        dormant,   // the next message starts it
        starting,  // for the first time, or after it was dormant
        failed,    // it has failed or is sick, and does not run again yet
    };

    virtual State state() const = 0;
    bool is_available() const { return state() <= State::dormant; }

    virtual Preference preference() const = 0;
    bool is_avoided() const { return preference() == Preference::avoided; }
    bool wants_work() const { return is_available() && !is_avoided(); }

    // Returns the number of messages that have left the mailbox, and whose handlers or streams have not ended.
    virtual int64_t unfinished() const = 0;

    // Returns whether the actor can pass on a message now.
    virtual bool accepts() const = 0;
    bool allows_handlers() const final { return accepts(); }

    // Takes a message that fills up the batch which the offload has begun to receive; nullptr if there is none.
    virtual Envelope *continue_batch(LockedMailbox &queue) const = 0;

    // Sets the function that is called, on any thread, after the offload has begun to accept messages. Empty: none.
    virtual void on_accepting(std::function<void()> listener) = 0;

    // The actor will stop when it has caught up with its messages; see CatchUp. From now on, the offload accepts a
    // message only if none is unfinished. It stops the actor if it cannot run soon.
    virtual void catch_up() = 0;
};

}  // namespace motet
