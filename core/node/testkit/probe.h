// Probe is an actor whose messages a test checks. An expectation waits on the clock of the system. If it fails, it
// takes no message. Its error says what was expected, how long it has waited, and what has arrived.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/system.h"
#include "core/node/testkit/kept_message.h"

namespace motet {

class Probe {
  public:
    using Kept = std::shared_ptr<KeptMessage>;

    // Creates the actor below /user, with this name or a generated one. Errors: those of System::spawn().
    static Result<std::unique_ptr<Probe>> start(System &system, const std::string &name, bool named);

    // Stops the actor. Later messages become dead letters.
    ~Probe();

    Cell &actor() const { return *actor_; }

    // A handler that is called for each message, in addition to keeping it, on the thread that runs the actor. Empty:
    // none. auto_reply() returns when the previous handler is no longer called.
    using Pilot = std::function<Code(Context &, const Envelope &)>;
    void set_pilot(Pilot pilot);

    // Expectations about the next messages in the order of arrival. Matching messages are taken. Errors:
    // ASSERTION_FAILED.
    Status expect(TypeId type, std::optional<Bytes> payload, Nanos within);  // no payload: any
    Status expect_any_of(std::span<const TypeId> types, Nanos within);
    Status expect_in_order(std::span<const TypeId> types, Nanos within);
    Status expect_all_of(std::span<const TypeId> types, Nanos within);  // in any order
    Status expect_terminated(const ActorRef &actor, Nanos within);
    Status expect_none(Nanos during);

    // Returns the messages that the last expectation took, until the next one.
    const std::vector<Kept> &taken() const { return taken_; }

    // Replies to the last message that was taken, or forwards it with its sender. Errors: INVALID_STATE (none was
    // taken).
    Code reply(TypeId type, Bytes payload);
    Code forward(ActorRef &target);

  private:
    class Receiver;

    // Shared by the actor and the probe, because the actor can exist longer than the probe.
    struct Inbox final : RefCounted {
        std::mutex mutex;
        std::condition_variable changed;
        std::deque<Kept> untaken MOTET_GUARDED_BY(mutex);
        std::deque<Kept> latest MOTET_GUARDED_BY(mutex);  // also taken ones, for error messages
        uint64_t all MOTET_GUARDED_BY(mutex) = 0;         // the number of all received messages
        Pilot pilot MOTET_GUARDED_BY(mutex);
        std::thread::id
            pilot_runs MOTET_GUARDED_BY(mutex);  // the thread that runs the handler now; none: it does not run
    };

    // Returns whether a message matches the expectation with this index.
    using Fits = std::function<bool(size_t index, const Envelope &)>;

    Probe(Ptr<Inbox> inbox, Ptr<Cell> actor) : inbox_(std::move(inbox)), actor_(std::move(actor)) {}
    Status take(size_t count, Nanos within, const std::string &expected, const Fits &fits);
    Status unexpected(std::string sentence) const MOTET_REQUIRES(inbox_->mutex);
    std::string names(std::span<const TypeId> types, const char *separator) const;
    System &system() const { return actor_->system(); }

    const Ptr<Inbox> inbox_;
    const Ptr<Cell> actor_;
    std::vector<Kept> taken_;
};

}  // namespace motet
