#include "core/store/sqlite/fair_lock.h"

#include <linux/futex.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <ctime>
#include <string>
#include <system_error>
#include <utility>

#include "core/store/rules.h"

namespace motet::store {

namespace {

// The kernel does not tell which process has an open file description lock, but it tells the range. So the length of
// the lock at kTurnByte is the pid of its holder.
constexpr int64_t kTurnByte = int64_t{1} << 48;
constexpr int64_t kTicketBytes = int64_t{1} << 56;  // plus the microseconds of the monotonic clock

int64_t new_ticket() { return kTicketBytes + SystemClock().mono() / kMicrosecond; }

}  // namespace

Status FairLock::lock(Nanos patience, const std::atomic<bool> &is_interrupted) {
    if (!header_) {
        header_ = file_.map(0, sizeof(uint32_t), PROT_READ);
        turn_ = {kTurnByte, getpid()};
    }
    int64_t ticket = new_ticket();
    is_held_ = is_held_ || (!ticket_before(ticket) && file_.set(LockableFile::Lock::exclusive, turn_));
    if (is_held_) {
        return {};
    }
    file_.set(LockableFile::Lock::shared, {ticket});
    Status status = wait_in_line(ticket, patience, is_interrupted);
    file_.set(LockableFile::Lock::none, {ticket});
    return status;
}

void FairLock::unlock() {
    if (!std::exchange(is_held_, false)) {
        return;
    }
    file_.set(LockableFile::Lock::none, turn_);
    if (ticket_before(INT64_MAX)) {
        syscall(SYS_futex, header_.get(), FUTEX_WAKE, INT_MAX, nullptr, nullptr, 0);
    }
}

std::optional<LockableFile::Range> FairLock::ticket_before(int64_t own) const {
    const int64_t first = std::max(first_ticket_, kTicketBytes);
    return own > first ? file_.obstacle(LockableFile::Lock::exclusive, {first, own - first}) : std::nullopt;
}

// The kernel names any lock in a range. Returns 0 if there is none.
int64_t FairLock::first_ticket_before(int64_t own) const {
    int64_t first = 0;
    while (const auto earlier = ticket_before(first == 0 ? own : first)) {
        first = std::max({earlier->start, first_ticket_, kTicketBytes});
    }
    return first;
}

Status FairLock::wait_in_line(int64_t &ticket, Nanos patience, const std::atomic<bool> &is_interrupted) {
    int64_t holder = 0;  // its pid, or 0 while the turn is free
    Nanos waited = 0;    // since that has changed
    int64_t front = 0;   // the first ticket in the line
    Nanos behind = 0;    // since that has changed
    Nanos before = SystemClock().mono();
    while (!is_interrupted) {
        const int64_t earlier = first_ticket_before(ticket);
        if (earlier == 0 && file_.set(LockableFile::Lock::exclusive, turn_)) {
            is_held_ = true;
            return {};
        }
        if (const int cause = errno; earlier == 0 && cause != EAGAIN) {
            return {Code::IO, "cannot lock the file: " + std::generic_category().message(cause)};
        }
        const auto turn = file_.obstacle(LockableFile::Lock::exclusive, turn_);
        const Nanos now = SystemClock().mono();
        const int64_t found = turn ? turn->length : 0;
        // If this process was frozen itself, the holder may have had many turns meanwhile, so a long gap does not
        // count.
        const Nanos gap = std::min(now - std::exchange(before, now), patience / 10);
        waited = std::exchange(holder, found) == found ? waited + gap : 0;
        behind = std::exchange(front, earlier) == earlier ? behind + gap : 0;
        if (turn && waited >= patience) {
            return {Code::IO, (turn->start == kTurnByte ? "process " + std::to_string(holder) : "another program") +
                                  " has been writing to the file for more than " +
                                  std::to_string(patience / kMillisecond) +
                                  " ms, and all other writers wait for it; if it is frozen, resume it or end it"};
        }
        if (behind >= patience / 4) {
            // Others may have taken this waiter for frozen. It would then never find the turn free.
            first_ticket_ = std::max(first_ticket_, earlier + 1);
            const int64_t old = std::exchange(ticket, new_ticket());
            file_.set(LockableFile::Lock::shared, {ticket});
            file_.set(LockableFile::Lock::none, {old});
            behind = 0;
        } else if (!turn && earlier != 0 && std::min(waited, behind) >= patience / 20) {
            first_ticket_ = earlier + 1;  // it may be frozen. The next waiter gets as much time, to notice that too
        } else if (turn || earlier != 0) {
            sleep(std::clamp(waited / 4, kMillisecond, 20 * kMillisecond));
        }
    }
    return store_is_interrupted();
}

// The futex only shortens the sleep. Its word is the start of the file, which never changes, so a wake-up can be lost,
// and a killed holder sends none. The kernel refuses the word while the file is still empty.
void FairLock::sleep(Nanos most) const {
    uint32_t start;
    std::memcpy(&start, "SQLite format 3", sizeof start);
    const timespec timeout = {0, most};
    if (syscall(SYS_futex, header_.get(), FUTEX_WAIT, start, &timeout, nullptr, 0) != 0 && errno != ETIMEDOUT) {
        nanosleep(&timeout, nullptr);
    }
}

}  // namespace motet::store
