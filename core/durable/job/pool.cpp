#include "core/durable/job/pool.h"

#include <algorithm>

#include "core/base/thread.h"

namespace motet::durable {

namespace {

constexpr Nanos kWaitBeforeOpening = 10 * kMillisecond;
constexpr Nanos kIdleTime = 60 * kSecond;
constexpr Nanos kPauseAfterError = 200 * kMillisecond;

size_t place_of(Lane lane) { return static_cast<size_t>(lane); }

// The other lanes are rarely used, and can then keep a connection for so long that a small pool would stand still.
bool counts_for_size(Lane lane) { return lane != Lane::retries && lane != Lane::watch && lane != Lane::builds; }

}  // namespace

struct Pool::Simulated final : RefCounted {
    std::weak_ptr<Pool> pool;
    Work work;
    Connections::iterator connection;
    Timer timer;
    bool has_run = false;
    bool has_failed = false;

    void go_on_after(Pool &own, Nanos delay) {
        const auto due = [](RefCounted &object, int64_t, uint64_t) { static_cast<Simulated &>(object).go_on(); };
        own.simulated_->schedule(timer, delay + connection->store->delay(), {due, Ptr<RefCounted>(this)});
    }

    void go_on() {
        const std::shared_ptr<Pool> own = pool.lock();
        if (!own || own->is_closed()) {
            return;
        }
        if (!std::exchange(has_run, true)) {
            has_failed = !own->run(work, connection);
            go_on_after(*own, has_failed ? kPauseAfterError : 0);
        } else {
            own->give_back(connection, has_failed);
            work.then ? work.then() : void();
        }
    }
};

void Pool::add(Work work) {
    if (simulated_) {
        const Ptr<Simulated> simulated = make_counted<Simulated>();
        simulated->pool = weak_from_this();
        simulated->connection = borrow(work.lane);
        simulated->work = std::move(work);
        return simulated->go_on_after(*this, 0);
    }
    {
        const std::lock_guard lock(mutex_);
        const size_t most_threads = full_size_ + 4;  // with the lanes that do not count for the size
        if (!is_closed_ && idle_threads_ <= waiting_.size() && threads_.size() < most_threads) {
            threads_.reserve(most_threads);
            if (Result<std::thread> thread = start_thread("motet-pool", [this] { serve(); }); thread.ok()) {
                threads_.push_back(std::move(thread.value()));
                ++idle_threads_;
            }
        }
        if (!threads_.empty()) {
            waiting_.push_back({std::move(work), SystemClock().mono()});
            return changed_.notify_one();
        }
    }
    work.run(nullptr);
    work.then ? work.then() : void();
}

void Pool::renew(const std::string &store_id) {
    const std::lock_guard lock(mutex_);
    store_id_ = store_id;
    ++renewals_;
    refused_at_.reset();
    idle_.clear();
}

void Pool::close() {
    std::vector<std::thread> threads;
    std::deque<Waiting> left;
    {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
        threads.swap(threads_);
        left.swap(waiting_);
        idle_.clear();
        for (const Connection &each : busy_) {
            each.store ? each.store->interrupt() : void();
        }
    }
    changed_.notify_all();
    closed_.notify_all();
    for (std::thread &thread : threads) {
        thread.join();
    }
    for (const auto &[work, since] : left) {
        work.run(nullptr);
        work.then ? work.then() : void();
    }
}

bool Pool::is_closed() {
    const std::lock_guard lock(mutex_);
    return is_closed_;
}

size_t Pool::size() const {
    return refused_at_ && SystemClock().mono() - *refused_at_ < kIdleTime ? reduced_size_ : full_size_;
}

size_t Pool::count_connections() const {
    const auto counts = [](const Connection &each) { return counts_for_size(each.lane); };
    return idle_.size() + static_cast<size_t>(std::ranges::count_if(busy_, counts));
}

// If the size allows it, one connection is left for the routine, and one for the callers. There are two rehearsals, so
// that the quick first tries of a table never wait for its slow ones.
bool Pool::has_room(Lane lane, size_t size) const {
    const auto leave_room = [this](std::initializer_list<Lane> lanes, size_t most) MOTET_REQUIRES(mutex_) {
        size_t running = 0;
        for (const Lane each : lanes) {
            running += running_[place_of(each)];
        }
        return running < std::max<size_t>(most, 1);
    };
    using enum Lane;
    const size_t rest = size - std::min<size_t>(size, 2);
    const bool is_one_free = leave_room({callers, rehearsals, operators, routine}, size);
    const bool spares_routine = is_one_free && leave_room({callers, rehearsals, operators}, size - 1);
    const bool spares_callers = spares_routine && leave_room({rehearsals, operators}, rest);
    switch (lane) {
    case callers:
        return spares_routine;
    case rehearsals:
        return spares_callers && leave_room({lane}, 2);
    case operators:
        return spares_callers && leave_room({lane}, rest / 2);
    case routine:
        return is_one_free && leave_room({lane}, 1);
    default:
        return leave_room({lane}, lane == retries ? 2 : 1);
    }
}

std::deque<Pool::Waiting>::iterator Pool::find_next() {
    const size_t present = size();
    auto each = waiting_.begin();
    while (each != waiting_.end() && !has_room(each->work.lane, present)) {
        ++each;
    }
    return each;
}

// Most requests are short, so a busy connection is usually free again sooner than a new one would be open.
Nanos Pool::start_time(const Waiting &waiting) const {
    return idle_.empty() && !busy_.empty() && waiting.work.lane != Lane::watch ? waiting.since + kWaitBeforeOpening : 0;
}

MOTET_UNANALYZED void Pool::serve() {
    std::unique_lock lock(mutex_);
    while (!is_closed_) {
        const Nanos now = SystemClock().mono();
        idle_.remove_if([now](const Connection &each) { return now - each.idle_since >= kIdleTime; });
        const auto next = find_next();
        if (const Nanos start = next == waiting_.end() ? now + kIdleTime / 2 : start_time(*next); start > now) {
            changed_.wait_for(lock, std::chrono::nanoseconds(start - now));
            continue;
        }
        Work work = std::move(next->work);
        const Lane lane = work.lane;
        waiting_.erase(next);
        ++running_[place_of(lane)];
        --idle_threads_;
        if (!waiting_.empty()) {
            changed_.notify_one();
        }
        lock.unlock();
        const auto connection = borrow(lane);
        const bool has_failed = !run(work, connection);
        give_back(connection, has_failed);
        lock.lock();
        if (has_failed) {
            closed_.wait_for(lock, std::chrono::nanoseconds(kPauseAfterError),
                             [this]() MOTET_REQUIRES(mutex_) { return is_closed_; });
        }
        ++idle_threads_;  // before the answer, which often leads to the next request
        --running_[place_of(lane)];
        lock.unlock();
        work.then ? work.then() : void();
        work = {};
        lock.lock();
    }
}

Pool::Connections::iterator Pool::borrow(Lane lane) {
    {
        const std::lock_guard lock(mutex_);
        if (lane != Lane::watch && !idle_.empty()) {
            busy_.splice(busy_.begin(), idle_, std::prev(idle_.end()));
            busy_.front().lane = lane;
            return busy_.begin();
        }
    }
    std::shared_ptr<store::Store> store = connect_();
    const std::lock_guard lock(mutex_);
    if (is_closed_) {
        store->interrupt();
    }
    return busy_.insert(busy_.end(), {.store = std::move(store), .renewals = renewals_, .lane = lane});
}

// Returns false after an error. A server that has refused a connection is not asked for another one for a second.
// If it is only away, the writer connects again too, and renew() then restores the size.
bool Pool::run(const Work &work, Connections::iterator connection) {
    store::Store &store = *connection->store;
    if (work.lane == Lane::watch) {
        work.run(&store);
        return true;
    }
    if (!connection->is_open) {
        std::unique_lock lock(mutex_);
        const std::string wanted = store_id_;
        const bool may_open = !refused_at_ || SystemClock().mono() - *refused_at_ >= kSecond;
        lock.unlock();
        const Result<std::string> id = may_open ? store.open("") : Status(Code::IO);
        connection->is_open = id.ok() && id.value() == wanted;
        lock.lock();
        if (may_open && !connection->is_open && connection->renewals == renewals_ && !simulated_) {
            const size_t others = count_connections() - (counts_for_size(work.lane) ? 1 : 0);
            reduced_size_ = std::clamp<size_t>(others / 2, 1, size());
            refused_at_ = SystemClock().mono();
        }
    }
    if (!connection->is_open) {
        work.run(nullptr);
        return true;
    }
    const bool has_passed = work.run(&store);
    connection->is_open = has_passed && work.lane != Lane::builds;
    return has_passed;
}

// What has broken one connection has often broken the idle ones too, and each would take its time to show that.
void Pool::give_back(Connections::iterator connection, bool has_failed) {
    const std::lock_guard lock(mutex_);
    if (has_failed) {
        idle_.clear();
    }
    if (connection->is_open && connection->renewals == renewals_ && !is_closed_) {
        connection->idle_since = SystemClock().mono();
        idle_.splice(idle_.end(), busy_, connection);
    } else {
        busy_.erase(connection);
    }
    while (!simulated_ && !idle_.empty() && count_connections() > size()) {
        idle_.pop_front();
    }
}

}  // namespace motet::durable
