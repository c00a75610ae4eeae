// The detector in a model of a balancing pool, with simulated time.
#include "core/features/worker/outlier_detector.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

namespace motet::outlier_detector_test {

struct Scenario {
    std::vector<double> broken = {0, 0, 0, 0};  // for each worker, the share of good requests that it fails
    std::function<bool(int, Random &)> is_bad = [](int, Random &) { return false; };
    int requests = 1000;
    Nanos interval = 10 * kMillisecond;  // between two requests
    Nanos to_succeed = 20 * kMillisecond;
    Nanos to_fail = kMillisecond;
    int room = 1;                           // jobs of one worker at a time
    bool takes_turns = false;               // instead of the choice by the least work
    bool on_probation = false;              // the first worker
    std::function<uint64_t(int)> key = {};  // of a request, which then has to go to the worker of the key
};

class PoolModel {
  public:
    PoolModel(Scenario scenario, uint64_t seed)
        : scenario_(std::move(scenario)), random_(seed), detector_(seed), workers_(scenario_.broken.size()) {
        for (size_t id = 0; id < workers_.size(); ++id) {
            detector_.renew(id, id == 0 && scenario_.on_probation);
            update(id, {});
        }
        while (next_ < scenario_.requests || !ends_.empty()) {
            step();
        }
    }

    std::set<size_t> ejected;
    int lost = 0;  // good requests

  private:
    struct Worker {
        int64_t given = 0;
        int open = 0;
        OutlierDetector::Standing standing;
    };

    void update(size_t id, std::vector<JobOutcome> outcomes) {
        Worker &worker = workers_[id];
        worker.standing = detector_.update(
            id, {!ejected.contains(id), worker.open < scenario_.room, worker.given, std::move(outcomes)}, now_);
        if (!worker.standing.evidence.empty()) {
            ejected.insert(id);
        }
        for (const size_t other : detector_.outdated(now_)) {
            update(other, {});
        }
    }

    // Among equals, the first worker is chosen, so that it gets as much as it can.
    std::optional<size_t> choose() const {
        if (scenario_.key) {
            const size_t owner = scenario_.key(next_) % workers_.size();
            return ejected.contains(owner) ? (owner + 1) % workers_.size() : owner;
        }
        std::optional<size_t> best;
        const auto rank = [&](size_t id) {
            const size_t turn = (id + workers_.size() - static_cast<size_t>(next_) % workers_.size()) % workers_.size();
            return std::pair(workers_[id].standing.preference != Preference::next,
                             scenario_.takes_turns ? turn : static_cast<size_t>(workers_[id].open));
        };
        for (size_t id = 0; id < workers_.size(); ++id) {
            const Worker &worker = workers_[id];
            if (!ejected.contains(id) && worker.standing.preference != Preference::avoided &&
                worker.open < scenario_.room && (!best || rank(id) < rank(*best))) {
                best = id;
            }
        }
        return best;
    }

    void give(size_t id) {
        const bool is_bad = scenario_.is_bad(next_, random_);
        const bool fails = is_bad || random_.unit() < scenario_.broken[id];
        lost += fails && !is_bad ? 1 : 0;
        JobOutcome job{++workers_[id].given, fails ? CallOutcome::failure : CallOutcome::success};
        if (scenario_.key) {
            job.key = scenario_.key(next_);
        }
        ends_.emplace(now_ + (fails ? scenario_.to_fail : scenario_.to_succeed), std::pair(id, job));
        ++workers_[id].open;
        ++next_;
        update(id, {});
    }

    void step() {
        const Nanos arrival =
            next_ < scenario_.requests ? kSecond + next_ * scenario_.interval : OutlierDetector::kNever;
        if (const std::optional<size_t> id = arrival <= now_ ? choose() : std::nullopt) {
            return give(*id);
        }
        Nanos at = ends_.empty() ? OutlierDetector::kNever : ends_.begin()->first;
        at = arrival > now_ ? std::min(at, arrival) : at;
        for (const Worker &worker : workers_) {
            at = std::min(at, worker.standing.review_at);
        }
        if (at == OutlierDetector::kNever) {
            ADD_FAILURE() << "requests wait, and no worker will take them";
            next_ = scenario_.requests;
            return;
        }
        now_ = at;
        if (!ends_.empty() && ends_.begin()->first == now_) {
            const auto [id, job] = ends_.extract(ends_.begin()).mapped();
            --workers_[id].open;
            update(id, {job});
        }
        for (size_t id = 0; id < workers_.size(); ++id) {
            if (workers_[id].standing.review_at <= now_) {
                update(id, {});
            }
        }
    }

    const Scenario scenario_;
    Random random_;
    OutlierDetector detector_;
    std::vector<Worker> workers_;
    std::multimap<Nanos, std::pair<size_t, JobOutcome>> ends_;
    Nanos now_ = kSecond;
    int next_ = 0;
};

constexpr uint64_t kSeeds = 2;

// Runs a scenario with a light load, a backlog of long jobs, long streams, and failures that take their time.
static void under_each_load(const Scenario &base, const std::function<void(const PoolModel &)> &check) {
    struct Load {
        Nanos interval, to_succeed, to_fail;
        int room;
    };
    for (const Load &load : {Load{100, 20, 1, 1}, Load{10, 20, 1, 1}, Load{0, 1000, 1, 1}, Load{150, 1000, 1, 1000},
                             Load{20, 5000, 1, 1000}, Load{20, 300, 300, 1000}}) {
        for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
            SCOPED_TRACE("seed " + std::to_string(seed) + ", a request in " + std::to_string(load.interval) +
                         " ms that takes " + std::to_string(load.to_succeed) + " ms");
            Scenario scenario = base;
            scenario.interval = load.interval * kMillisecond;
            scenario.to_succeed = load.to_succeed * kMillisecond;
            scenario.to_fail = load.to_fail * kMillisecond;
            scenario.room = load.room;
            check(PoolModel(scenario, seed));
        }
    }
}

static auto ejects(std::set<size_t> workers, int most_lost) {
    return [=](const PoolModel &pool) {
        EXPECT_EQ(pool.ejected, workers);
        EXPECT_LE(pool.lost, most_lost);
    };
}

static auto at_random(double share) {
    return [share](int, Random &random) { return random.unit() < share; };
}

TEST(OutlierDetection, EjectsABrokenWorkerBeforeOneRequestInTwentyHasFailed) {
    under_each_load({.broken = {1, 0, 0, 0}}, ejects({0}, 30));
    under_each_load({.broken = {1, 0, 0, 0}, .is_bad = at_random(0.1)}, ejects({0}, 49));
    under_each_load({.broken = {1, 1, 0, 0}}, ejects({0, 1}, 99));
}

TEST(OutlierDetection, EjectsAWorkerThatFailsEveryOtherJob) {
    under_each_load({.broken = {0.5, 0, 0, 0}}, ejects({0}, 99));
}

TEST(OutlierDetection, NeedsLessEvidenceAgainstTheSuccessorOfASickWorker) {
    const PoolModel first({.broken = {1, 0, 0, 0}}, 1);
    ejects({0}, first.lost / 2)(PoolModel({.broken = {1, 0, 0, 0}, .on_probation = true}, 1));
    under_each_load({.is_bad = at_random(0.1), .on_probation = true}, ejects({}, 0));
}

TEST(OutlierDetection, EjectsNoWorkerForRequestsThatFailEverywhere) {
    under_each_load({.is_bad = at_random(1)}, ejects({}, 0));
    under_each_load({.is_bad = at_random(0.3)}, ejects({}, 0));
    for (const int period : {2, 4, 5, 8}) {
        SCOPED_TRACE("period " + std::to_string(period));
        const auto is_bad = [period](int number, Random &) { return number % period == 0; };
        under_each_load({.is_bad = is_bad}, ejects({}, 0));
        under_each_load({.is_bad = is_bad, .takes_turns = true}, ejects({}, 0));
    }
    for (const int burst : {6, 50}) {
        under_each_load({.broken = {0, 0}, .is_bad = [burst](int number, Random &) { return number % 200 < burst; }},
                        ejects({}, 0));
    }
}

TEST(OutlierDetection, NeverHoldsBackTheOnlyWorker) { under_each_load({.broken = {1}}, ejects({}, 1000)); }

TEST(OutlierDetection, CountsTheFailuresOfOneKeyOnce) {
    const auto has_bad_key = [](int number, Random &) { return number % 4 == 0; };
    ejects({}, 0)(PoolModel({.is_bad = has_bad_key, .key = [](int number) { return number % 4; }}, 1));
    ejects({0}, 49)(PoolModel({.broken = {1, 0, 0, 0}, .key = [](int number) { return number % 100; }}, 1));
}

TEST(OutlierDetection, EjectsABrokenWorkerThatHasOnlyAFewKeys) {
    ejects({0}, 49)(PoolModel({.broken = {1, 0, 0, 0}, .key = [](int number) { return number % 12; }}, 1));
}

}  // namespace motet::outlier_detector_test
