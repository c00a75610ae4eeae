#include "core/local/actor/spawn/dispatchers.h"

#include <algorithm>
#include <thread>

#include "core/base/text.h"
#include "core/local/dispatch/event_loop.h"
#include "core/local/dispatch/thread_pool.h"

namespace motet {

static constexpr Nanos kPinnedEnd = 10 * kSecond;

// The thread of one actor. It cannot join itself, so the internal dispatcher ends it.
struct Dispatchers::Pinned final : Runnable {
    Pinned(Dispatchers &owner, std::unique_ptr<Dispatcher> own) : dispatchers(owner), watched{std::move(own)} {}

    bool run(int) override {
        dispatchers.end(*this);
        return false;
    }

    Dispatchers &dispatchers;
    Watched watched;
};

Dispatchers::Dispatchers(const Config &config, Maker maker) : config_(config), maker_(std::move(maker)) {}
Dispatchers::~Dispatchers() = default;

Status Dispatchers::start() {
    for (auto [name, slot] : {std::pair("default", &default_), std::pair("internal", &internal_)}) {
        Result<Dispatcher *> made = get(name);
        if (!made.ok()) {
            return std::move(made.status());
        }
        *slot = made.value();
    }
    return {};
}

Status Dispatchers::check(const std::string &name) const {
    std::vector<std::string> names = {"default", "blocking", "pinned"};
    for (std::string &configured : config_.names("actor.dispatcher")) {
        names.push_back(std::move(configured));
    }
    if (name == "internal" || std::find(names.begin(), names.end(), name) != names.end()) {
        return {};
    }
    return {Code::BAD_VALUE, "dispatcher \"" + name + "\" is not configured; there are: " + joined(names)};
}

Slice Dispatchers::usual_slice() const {
    return {static_cast<int>(config_.integer("actor.throughput")), config_.duration("actor.throughput-deadline")};
}

Result<std::unique_ptr<Dispatcher>> Dispatchers::make(const std::string &name) {
    int64_t threads = 1;
    Slice slice = usual_slice();
    if (name == "default") {
        threads = config_.integer("actor.threads");
    } else if (name == "blocking") {
        threads = config_.integer("actor.blocking-threads");
        slice = {1, 0};
    } else if (name != "internal" && name != "pinned") {
        threads = config_.integer("actor.dispatcher.<name>.threads", name);
        slice = {static_cast<int>(config_.integer("actor.dispatcher.<name>.throughput", name)),
                 config_.duration("actor.dispatcher.<name>.throughput-deadline", name)};
    }
    auto count = static_cast<int>(threads > 0 ? threads : std::max(1u, std::thread::hardware_concurrency()));
    if (maker_) {
        return maker_(name, count, slice);
    }
    const auto owner = name == "internal" ? ThreadPool::Owner::engine : ThreadPool::Owner::program;
    Result<std::unique_ptr<ThreadPool>> pool = ThreadPool::start("motet-" + name, count, slice, owner);
    if (!pool.ok()) {
        return std::move(pool.status());
    }
    return std::unique_ptr<Dispatcher>(std::move(pool.value()));
}

Result<Dispatcher *> Dispatchers::get(const std::string &name) {
    std::lock_guard lock(mutex_);
    if (closed_) {
        return Status(Code::CLOSED, "the system is closed");
    }
    auto known = named_.find(name);
    if (known != named_.end()) {
        return known->second.dispatcher.get();
    }
    if (Status valid = check(name); !valid.ok()) {
        return valid;
    }
    Result<std::unique_ptr<Dispatcher>> made = make(name);
    if (!made.ok()) {
        return std::move(made.status());
    }
    if (name == "pinned") {
        pinned_.push_back(std::make_unique<Pinned>(*this, std::move(made.value())));
        return pinned_.back()->watched.dispatcher.get();
    }
    return (named_[name].dispatcher = std::move(made.value())).get();
}

Result<int> Dispatchers::add_loop(const std::string &name, Driver *driver, uint64_t seed) {
    if (name.empty()) {
        return Status(Code::BAD_NAME, "an event loop needs a name, by which actors choose it as their dispatcher");
    }
    auto loop = std::make_unique<EventLoop>(usual_slice(), driver, seed);
    Result<int> descriptor = loop->descriptor();
    const std::lock_guard lock(mutex_);
    if (closed_) {
        return Status(Code::CLOSED, "the system is closed");
    }
    if (name == "polled" || named_.contains(name) || check(name).ok()) {
        return Status(Code::ALREADY_EXISTS, "event loop \"" + name + "\": a dispatcher has this name; choose another");
    }
    if (descriptor.ok()) {
        named_[name].dispatcher = std::move(loop);
    }
    return descriptor;
}

EventLoop *Dispatchers::find_loop(const std::string &name) const {
    const std::lock_guard lock(mutex_);
    const auto found = named_.find(name);
    return found == named_.end() ? nullptr : dynamic_cast<EventLoop *>(found->second.dispatcher.get());
}

std::vector<EventLoop *> Dispatchers::loops_of_caller() const {
    std::vector<EventLoop *> loops;
    const std::lock_guard lock(mutex_);
    for (const auto &[name, named] : named_) {
        if (auto *loop = dynamic_cast<EventLoop *>(named.dispatcher.get()); loop && loop->depends_on_caller()) {
            loops.push_back(loop);
        }
    }
    return loops;
}

void Dispatchers::release(Dispatcher &pinned) {
    std::lock_guard lock(mutex_);
    for (const std::unique_ptr<Pinned> &each : pinned_) {
        if (each->watched.dispatcher.get() == &pinned && !closed_) {
            internal_->schedule(each.get());
        }
    }
}

void Dispatchers::end(const Pinned &pinned) {
    if (!pinned.watched.dispatcher->shut_down(kPinnedEnd)) {
        return;  // it is kept, because its thread still runs
    }
    std::unique_ptr<Pinned> ended;  // destroyed after the lock is released
    std::lock_guard lock(mutex_);
    for (auto each = pinned_.begin(); each != pinned_.end(); ++each) {
        if (each->get() == &pinned) {
            ended = std::move(*each);
            pinned_.erase(each);
            return;
        }
    }
}

std::map<std::string, Nanos> Dispatchers::stall_times(Nanos now) {
    std::map<std::string, Nanos> ages;
    if (const std::optional<Nanos> longest = polled_.stall_time(now)) {
        ages["polled"] = *longest;
    }
    std::lock_guard lock(mutex_);
    for (auto &[name, named] : named_) {
        ages[name] = named.watch.age(*named.dispatcher, now);
    }
    for (const std::unique_ptr<Pinned> &each : pinned_) {
        Nanos &longest = ages["pinned"];
        longest = std::max(longest, each->watched.watch.age(*each->watched.dispatcher, now));
    }
    return ages;
}

std::string Dispatchers::name_of(const Dispatcher &dispatcher) const {
    const std::lock_guard lock(mutex_);
    for (const auto &[name, named] : named_) {
        if (named.dispatcher.get() == &dispatcher) {
            return name;
        }
    }
    return "pinned";
}

static bool shut_down_all(const std::vector<Dispatcher *> &dispatchers, const Clock &clock, Nanos deadline) {
    bool ended = true;
    for (Dispatcher *dispatcher : dispatchers) {
        ended = dispatcher->shut_down(std::max<Nanos>(deadline - clock.now().mono, 0)) && ended;
    }
    return ended;
}

bool Dispatchers::shut_down(const Clock &clock, Nanos deadline) {
    std::vector<Dispatcher *> running;
    {
        std::lock_guard lock(mutex_);
        closed_ = true;
        for (auto &[name, named] : named_) {
            running.push_back(named.dispatcher.get());
        }
    }
    bool ended = shut_down_all(running, clock, deadline);
    running.clear();
    {
        std::lock_guard lock(mutex_);  // the internal dispatcher can no longer end these
        for (auto &pinned : pinned_) {
            running.push_back(pinned->watched.dispatcher.get());
        }
    }
    return shut_down_all(running, clock, deadline) && ended;
}

}  // namespace motet
