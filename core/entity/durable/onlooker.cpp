#include "core/entity/durable/onlooker.h"

#include "core/base/text.h"
#include "core/base/thread.h"
#include "core/cluster/state/available_nodes.h"

namespace motet::durable {

// The first blocker is the one that waits for no other.
static std::string describe_blockers(const std::vector<store::Holder> &blockers, const StoreReport &report, Nanos now) {
    const store::Holder &first = blockers.front();
    const std::string others = joined(std::span(blockers).subspan(1), " and ", std::mem_fn(&store::Holder::name));
    const bool is_table = report.trouble(now).empty();
    return first.name + " has blocked the commits to the " +
           (is_table ? "table " + report.locked.name : "store " + report.name) + " for " +
           std::to_string((is_table ? report.locked.wait(now) : report.wait(now)) / kSecond) + " s" +
           (first.age > 0 ? ", in a transaction that is " + std::to_string(first.age / 1000) + " s old" : "") + "; " +
           first.remedy + (others.empty() ? "" : "; also in the way: " + others);
}

bool Onlooker::is_first_member() const {
    const AvailableNodes::Nodes nodes = AvailableNodes::of(system_).all();
    return !nodes.empty() && nodes.begin()->first == UniqueAddress{system_.address(), system_.uid()};
}

// A look can fall between two attempts of the writer, and then finds no blocker. So a finding outlasts the next look.
void Onlooker::tick(const StoreReport &of_writer, std::vector<Problem> &problems) {
    constexpr Nanos kSuspiciousWait = 3 * kSecond;
    constexpr Nanos kBlockerIsShown = 10 * kSecond;
    constexpr Nanos kTimeToSpawn = 10 * kSecond;  // most programs have a writer by then
    const Nanos now = system_.clock().mono();
    const bool surveys = of_writer.name.empty() && now - started_at_ >= kTimeToSpawn && is_first_member();
    std::unique_lock lock(mutex_);
    const bool is_blocked = !blockers_.empty() && now - blockers_seen_at_ < kBlockerIsShown;
    of_writer.add_problems(now, problems, is_blocked ? describe_blockers(blockers_, of_writer, now) : "");
    if (surveys) {
        surveyed_.add_problems(now, problems);
    } else {
        surveyed_ = {};
    }
    const bool is_survey_due = surveys && now >= survey_at_;
    const Nanos wait = std::max(of_writer.wait(now), of_writer.locked.wait(now));
    const bool is_due = is_survey_due || (wait >= kSuspiciousWait && now >= blockers_at_);
    if (is_due && !is_closed_ && !store_ && connect_) {
        lock.unlock();
        begin(is_survey_due ? &Onlooker::survey : &Onlooker::find_blockers);
    }
}

void Onlooker::begin(void (Onlooker::*look)(store::Store &)) {
    const std::shared_ptr<store::Store> unopened = connect_();
    const std::lock_guard held(mutex_);
    if (is_closed_ || store_) {
        return;
    }
    if (thread_.joinable()) {
        thread_.join();  // it has nothing left to do
    }
    store_ = unopened;
    Result<std::thread> thread = start_thread("motet-onlooker", [this, look, store = store_]() mutable {
        try {
            (this->*look)(*store);
        } catch (const std::bad_alloc &) {  // the next look may have more
        }
        std::unique_lock lock(mutex_);
        store_.reset();
        lock.unlock();
        store.reset();
    });
    if (thread.ok()) {
        thread_ = std::move(thread.value());
    } else {
        store_.reset();
    }
}

void Onlooker::find_blockers(store::Store &store) {
    Result<std::vector<store::Holder>> found = store.queries().find_blockers();
    const Nanos now = system_.clock().mono();
    const std::lock_guard lock(mutex_);
    blockers_at_ = now + (found.ok() ? 2 : 10) * kSecond;
    if (found.ok() && !found.value().empty()) {
        blockers_ = std::move(found.value());
        blockers_seen_at_ = now;
    }
}

// An error is not a problem here: most clusters without durable actors have no store, and the table of members tells if
// the database is away. Another system can have its store in the same database.
void Onlooker::survey(store::Store &store) {
    std::unique_lock lock(mutex_);
    StoreReport report = surveyed_;
    lock.unlock();
    report.name = store.name();
    Result<store::Inspection> found = store.open("").ok() ? store.queries().inspect({}, 0) : Status(Code::IO);
    const bool is_own = found.ok() && found.value().system == system_.name();
    Jobs jobs;
    if (is_own) {
        surveyor_.survey(jobs, true, report);
    }
    const bool has_looked = is_own && jobs.run_all(store).ok();
    lock.lock();
    surveyed_ = has_looked ? std::move(report) : StoreReport();
    survey_at_ = system_.clock().mono() + (has_looked && !surveyor_.is_idle() ? 10 : 30) * kSecond;
}

void Onlooker::close() {
    std::thread thread;
    {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
        thread.swap(thread_);
        if (store_) {
            store_->interrupt();
        }
    }
    if (thread.joinable()) {
        thread.join();
    }
}

}  // namespace motet::durable
