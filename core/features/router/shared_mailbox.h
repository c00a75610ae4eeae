// SharedMailbox holds the messages of a balancing pool. The next idle routee takes the next message.
//
// A routee gets one message at a time into its own mailbox. So supervision, spans and dead letters work as for other
// actors. All routees share one lock, which is held only briefly.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/spin_lock.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/mailbox/locked_mailbox.h"

namespace motet {

class SharedMailbox : public std::enable_shared_from_this<SharedMailbox> {
  public:
    // settings: those of the mailbox of a routee. Their order and limits apply to the shared messages. If it is full,
    // the new message is refused or the oldest one is dropped.
    explicit SharedMailbox(MailboxSettings settings) : queue_(std::move(settings)) {}

    // Returns props of routees that take messages from here.
    Ptr<const Props> for_routees(const Props &props);

    // Adds a message for the next idle routee. Always takes it. Returns OK; or MAILBOX_FULL or STOPPED: then it is a
    // dead letter.
    Code put(Envelope *envelope, Cell &router);

    // Answers ActorRef::check_room() for put().
    Code check_room(Room &room, Cell &router) const;

    // Returns the number of messages that wait for a routee.
    int64_t waiting() const { return queue_.waiting(); }

    // Returns whether no message waits. After false, the pool gets a Check when a routee has found none.
    bool is_empty_or_notify();

    // A routee gets no further messages, also if it has yet to start, or restarts later. Those that it has already are
    // in its own mailbox.
    void leave(Cell &routee);

    // Waiting and later messages become dead letters.
    void close(Cell &router);

  private:
    class Taker;

    // One instance of a routee, in any language.
    struct RouteeSlot {
        explicit RouteeSlot(Cell &routee) : cell(&routee) {}

        Cell *const cell;                              // owns the instance
        std::atomic<const Envelope *> given{nullptr};  // a message that it has received but not begun
        std::atomic<int> in_flight{0};                 // messages in flight to its mailbox; started under lock_
        bool left = false;                             // under lock_
    };

    void join(const std::shared_ptr<RouteeSlot> &slot);
    void leave(const std::shared_ptr<RouteeSlot> &slot);
    void take_next(const std::shared_ptr<RouteeSlot> &slot, bool has_new_stream);
    Code give(Envelope *envelope, const std::shared_ptr<RouteeSlot> &slot, Ptr<Cell> routee);

    SpinLock lock_;
    LockedMailbox queue_;  // changed under lock_, so that a message and an idle routee find each other
    std::vector<std::shared_ptr<RouteeSlot>> slots_ MOTET_GUARDED_BY(lock_);  // all
    std::vector<std::shared_ptr<RouteeSlot>> free_ MOTET_GUARDED_BY(lock_);   // idle ones
    std::vector<Ptr<Cell>> removed_ MOTET_GUARDED_BY(lock_);  // routees that have left, until they have stopped
    bool notifies_ MOTET_GUARDED_BY(lock_) = false;
};

}  // namespace motet
