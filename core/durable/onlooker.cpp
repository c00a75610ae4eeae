#include "core/durable/onlooker.h"

#include "core/base/text.h"
#include "core/cluster/state/available_nodes.h"

namespace motet::durable {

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
    const std::string deed = "has blocked the commits to the store " + of_writer.name + " for " +
                             std::to_string(of_writer.wait(now) / kSecond) + " s";
    of_writer.add_problems(now, problems, is_blocked ? describe_blockers(blockers_, deed) : "");
    if (surveys) {
        surveyed_.add_problems(now, problems);
    } else {
        surveyed_ = {};
    }
    const bool is_survey_due = surveys && now >= survey_at_;
    const bool is_due = is_survey_due || (of_writer.wait(now) >= kSuspiciousWait && now >= blockers_at_);
    if (!is_due || !pool_ || looks_.any()) {
        return;
    }
    const auto look = [this, is_survey_due, token = looks_.token()](store::Store *store) {
        try {
            !store ? void() : is_survey_due ? survey(*store) : find_blockers(*store);
        } catch (const std::bad_alloc &) {  // the next look may have more
        }
        return true;
    };
    lock.unlock();
    pool_->add({Lane::watch, look});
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
        surveyor_.survey(jobs, true, [](const PartitionId &) { return false; }, report);
    }
    const bool has_looked = is_own && jobs.run_all(store).ok();
    lock.lock();
    surveyed_ = has_looked ? std::move(report) : StoreReport();
    survey_at_ = system_.clock().mono() + (has_looked && !surveyor_.is_idle() ? 10 : 30) * kSecond;
}

}  // namespace motet::durable
