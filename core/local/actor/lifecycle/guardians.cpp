#include "core/local/actor/lifecycle/guardians.h"

#include <algorithm>

#include "core/local/actor/cell.h"
#include "core/local/actor/lifecycle/drain.h"
#include "core/local/actor/lifecycle/terminate.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

// A guardian only supervises.
class Guardian final : public Behavior {
  public:
    Code receive(Context &, const Envelope &) override { return Code::UNHANDLED; }
};

// Returns why the actors have not stopped, as the end of a sentence; empty if that is not known.
std::string describe_delay(const std::vector<Ptr<Cell>> &busy, bool is_polled) {
    constexpr size_t kMostNamed = 3;
    if (busy.empty()) {
        return is_polled ? ""
                         : "; the event loop that runs their handlers is blocked or has ended: keep it running until "
                           "the system has closed, or close its dispatcher first";
    }
    std::string text = "; a handler still runs in ";
    for (size_t i = 0; i < std::min(busy.size(), kMostNamed); ++i) {
        text += (i == 0 ? "" : ", ") + ActorMonitor::id_of(*busy[i]).text();
    }
    return busy.size() > kMostNamed ? text + " and " + std::to_string(busy.size() - kMostNamed) + " more" : text;
}

}  // namespace

Guardians::Guardians(System &system) : system_(system) {}

Guardians::~Guardians() = default;

void Guardians::start() {
    auto props = make_counted<Props>();
    props->make_behavior = [](Context &) -> Result<std::unique_ptr<Behavior>> {
        return std::unique_ptr<Behavior>(new Guardian);
    };
    props->supervision.directive = Directive::escalate;
    auto make = [&](Cell *parent, const std::string &name) {
        auto cell = make_counted<Cell>(system_, parent, ActorName::of(name), *props, system_.dispatchers().internal(),
                                       MailboxSettings{.size = system_.mailboxes().size()});
        if (parent) {
            (void)parent->tree().family().add(*cell);
        }
        cell->start();
        return cell;
    };
    root_ = make(nullptr, "");
    user_ = make(root_.get(), "user");
    system_guardian_ = make(root_.get(), "system");
}

Ptr<Cell> Guardians::root() const {
    std::lock_guard lock(mutex_);
    return root_;
}

Ptr<Cell> Guardians::user() const {
    std::lock_guard lock(mutex_);
    return user_;
}

Ptr<Cell> Guardians::system() const {
    std::lock_guard lock(mutex_);
    return system_guardian_;
}

bool Guardians::begins_to_close() const {
    std::lock_guard lock(mutex_);
    return stopping_since_.has_value() || closing();
}

bool Guardians::has_failed() const {
    std::lock_guard lock(mutex_);
    return has_failed_;
}

void Guardians::request_close() const {
    if (close_request_) {
        close_request_();
    }
}

void Guardians::begin_stop_users(std::function<void()> stopped) {
    const Nanos now = system_.clock().mono();
    Ptr<Cell> catching_up;
    {
        std::lock_guard lock(mutex_);
        stopping_since_ = stopping_since_.value_or(now);
        if (user_ && !user_->stopped()) {
            users_stopped_ = std::exchange(stopped, nullptr);
            catching_up = has_failed_ ? nullptr : user_;
        }
    }
    system_.extensions().get<Drain>().begin_last(system_, std::move(catching_up), [this] { send_stop_to_users(); });
    if (stopped) {
        stopped();
    }
}

void Guardians::send_stop_to_users() {
    closing_.store(true);
    if (const Ptr<Cell> guardian = user()) {
        guardian->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    }
}

// The failure suspends all actors, and nothing resumes them. So they can no longer catch up with their messages.
void Guardians::on_root_failed() {
    bool is_stopping = false;
    {
        std::lock_guard lock(mutex_);
        has_failed_ = true;
        is_stopping = users_stopped_ != nullptr;
    }
    if (is_stopping) {
        send_stop_to_users();
    }
    request_close();
}

Status Guardians::stop_users(Nanos timeout) {
    constexpr Nanos kLeastStall = 10 * kMillisecond;  // a shorter one is the time between two polls
    Drain &drain = system_.extensions().get<Drain>();
    drain.cut_off(system_);
    closing_.store(true);
    PolledDispatchers &polled = system_.dispatchers().polled();
    (void)polled.stall_time(system_.clock().now().mono);  // starts the measurement
    const Ptr<Cell> guardian = user();
    const bool stopped = !guardian || stop_and_wait(*guardian, timeout);
    for (const Ref &ask : system_.asks().close()) {
        ask->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    }
    if (stopped) {
        return {};
    }
    drain.note_abandoned();
    const Nanos now = system_.clock().mono();
    const bool is_polled = polled.stall_time(now).value_or(0) < std::max(timeout / 2, kLeastStall);
    const std::string reason = describe_delay(system_.monitor().meters().busy_actors(), is_polled);
    const std::lock_guard lock(mutex_);
    const Nanos waited = std::max(timeout, now - stopping_since_.value_or(now));
    return Status(Code::TIMEOUT, "system \"" + system_.name() + "\": its actors had not stopped after " +
                                     std::to_string(waited / kMillisecond) + " ms" + reason);
}

void Guardians::stop_all(Nanos timeout) {
    if (const Ptr<Cell> guardian = root()) {
        stop_and_wait(*guardian, timeout);
    }
}

bool Guardians::stop_and_wait(Cell &guardian, Nanos timeout) {
    guardian.deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    std::unique_lock lock(mutex_);
    return system_.await_close(lock, terminated_, std::max<Nanos>(timeout, 0), [&] { return guardian.stopped(); });
}

void Guardians::abandon() {
    const Ptr<Cell> guardian = root();  // owns the system, so it is released after the lock
    if (guardian) {
        abandon_actor(*guardian);
    }
    std::lock_guard lock(mutex_);
    root_ = user_ = system_guardian_ = nullptr;
}

void Guardians::on_terminated(const Cell &guardian) {
    std::function<void()> stopped;
    {
        std::lock_guard lock(mutex_);
        if (&guardian == user_.get()) {
            stopped = std::exchange(users_stopped_, nullptr);
        }
    }
    terminated_.notify_all();
    if (stopped) {
        stopped();
    }
}

}  // namespace motet
