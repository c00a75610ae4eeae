#include "core/local/actor/mailbox/local_writable.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

constexpr Nanos kRetryPause = 1 * kMillisecond;

// Polls the mailbox, so that handling a message needs no check for waiting senders.
class WritableWatch final : public RefCounted {
  public:
    WritableWatch(Ptr<Cell> actor, size_t size, std::function<void(Code)> done)
        : actor_(std::move(actor)), size_(size), done_(std::move(done)) {}

    void check() {
        if (actor_->stopped() || MailboxLoad(*actor_).is_writable(size_)) {
            done_(actor_->stopped() ? Code::STOPPED : Code::OK);
            return;
        }
        const auto again = [](RefCounted &watch, int64_t, uint64_t) { static_cast<WritableWatch &>(watch).check(); };
        actor_->system().timers().schedule(timer_, kRetryPause, {again, Ptr<RefCounted>(this)});
    }

  private:
    const Ptr<Cell> actor_;
    const size_t size_;
    const std::function<void(Code)> done_;
    Timer timer_;
};

}  // namespace

void notify_writable(const Ptr<Cell> &actor, size_t size, std::function<void(Code)> done) {
    make_counted<WritableWatch>(actor, size, std::move(done))->check();
}

Code wait_writable(const Cell &actor, size_t size, Nanos timeout) {
    const auto due = [&] { return actor.stopped() || MailboxLoad(actor).is_writable(size); };
    if (Driver *driver = actor.system().driver()) {
        driver->run_until(std::max<Nanos>(timeout, 0), due);
    } else {
        const Nanos start = actor.system().clock().mono();
        while (!due() && (timeout < 0 || actor.system().clock().mono() - start < timeout)) {
            std::this_thread::sleep_for(std::chrono::nanoseconds(kRetryPause));
        }
    }
    return actor.stopped() ? Code::STOPPED : MailboxLoad(actor).is_writable(size) ? Code::OK : Code::TIMEOUT;
}

}  // namespace motet
