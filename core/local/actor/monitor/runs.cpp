#include "core/local/actor/monitor/runs.h"

#include <algorithm>
#include <numeric>
#include <optional>

#include "core/base/text.h"
#include "core/local/message/message.h"
#include "core/local/message/type_table.h"

namespace motet {

namespace {

constexpr Nanos kRunsWindow = 60 * kSecond;
constexpr Nanos kLongestRunsWindow = 300 * kSecond;
constexpr Nanos kBetweenReadings = 5 * kSecond;

// So many setbacks are no longer bad luck.
constexpr uint64_t kRepeatedly = 3;

// A constraint is there to refuse some steps, and a customer may well try the same address a few times.
constexpr uint64_t kManyRefusals = 10;

// A little more than the longest pause between two attempts of stored work, so that its problem has no gaps.
constexpr Nanos kRepetitionIsShown = 75 * kSecond;

}  // namespace

struct SharedTimes {
    void add(Nanos time, uint64_t runs) {
        if (time >= 0) {
            buckets[bucket_of_time(time)].fetch_add(runs, std::memory_order_relaxed);
            microseconds.fetch_add(static_cast<uint64_t>(time + kMicrosecond / 2) / kMicrosecond * runs,
                                   std::memory_order_relaxed);
        }
    }
    RunTimes read() const {
        RunTimes times{.seconds = static_cast<double>(microseconds.load()) / 1e6};
        std::ranges::copy(buckets, times.buckets.begin());
        return times;
    }

    std::array<std::atomic<uint64_t>, kDurationBounds.size() + 1> buckets = {};
    std::atomic<uint64_t> microseconds{0};  // a backlog of a million calls that have waited for hours overflows Nanos
};

// The counters of a method at one time.
struct RunReading {
    uint64_t operator[](RunOutcome outcome) const { return runs[static_cast<size_t>(outcome)]; }

    Nanos at = 0;
    RunCounts runs = {};
    uint64_t refused_by_database = 0;
    RunTimes durations = {};
    RunTimes waits = {};
};

// The last setback of some sort.
struct LastSetback {
    ActorId actor;
    std::string error;
    std::string trace;
    int32_t times = 0;
    Nanos at = 0;
};

// What a method has to show for one kind of problem.
struct RunTrouble {
    LastSetback last;
    LastSetback repeated;  // of stored work that has had kRepeatedly such setbacks
    std::optional<Nanos> since;
};

class Runs::Method {
  public:
    Method(TypeId its_type, std::string_view its_class, std::string_view its_name, bool in_attempts)
        : type(its_type), of_class(its_class), name(its_name), runs_in_attempts(in_attempts) {}

    // A setback is noted before its run is counted, or just after. So the successes are what remains, and never fall.
    const RunReading &read(Nanos now) {
        const uint64_t ended = all.load();
        const uint64_t setbacks = std::accumulate(present.runs.begin() + 1, present.runs.end(), uint64_t{0});
        present.runs[0] = std::max(present.runs[0], ended - std::min(ended, setbacks));
        present.durations = durations.read();
        present.waits = waits.read();
        present.at = now;
        return present;
    }

    // Returns the counters as they were at that time.
    std::deque<RunReading>::const_iterator at(Nanos time) const {
        return std::prev(std::ranges::upper_bound(readings.begin() + 1, readings.end(), time, {}, &RunReading::at));
    }

    // The recent runs are those of the last minute. So that a rare method is judged too, they reach further back while
    // none has succeeded.
    const RunReading &before_recent_runs() const {
        auto first = at(present.at - kRunsWindow);
        while (first != readings.begin() && (*std::prev(first))[RunOutcome::ok] == present[RunOutcome::ok]) {
            --first;
        }
        return *first;
    }

    void judge(Nanos now, std::vector<Problem> &problems);

    const TypeId type;
    const std::string of_class;
    const std::string name;
    const bool runs_in_attempts;

    alignas(64) std::atomic<uint64_t> all{0};
    SharedTimes durations;
    SharedTimes waits;

    // Under the lock of Runs.
    RunReading present;
    std::deque<RunReading> readings = {{}};  // the oldest first, and none without a change
    RunTrouble failing;
    RunTrouble put_off;
};

void Runs::Method::judge(Nanos now, std::vector<Problem> &problems) {
    using enum RunOutcome;
    const RunReading &before = before_recent_runs();
    const auto recent = [&](RunOutcome outcome) { return present[outcome] - before[outcome]; };
    const uint64_t runs =
        recent(ok) + recent(refused) + recent(failed) + recent(timed_out) + recent(RunOutcome::put_off);
    const std::string title = of_class + (name == kOther ? " " : ".") + name;
    const auto report = [&](ProblemKind kind, RunTrouble &trouble, uint64_t count, const std::string &verb) {
        const bool is_common = count >= kRepeatedly && 3 * count >= runs;
        const bool is_repeated = trouble.repeated.times > 0 && now - trouble.repeated.at < kRepetitionIsShown;
        trouble.since = is_common || is_repeated ? trouble.since.value_or(now) : std::optional<Nanos>();
        if (!trouble.since) {
            return;
        }
        const LastSetback &shown = is_repeated ? trouble.repeated : trouble.last;
        const std::string share = " in " + std::to_string(count) + " of its last " + std::to_string(runs) + " runs";
        const std::string whose = (is_repeated ? std::to_string(shown.times) + " times" : "last") + " for ";
        problems.push_back({kind,
                            title + verb + (is_common ? share + ", " : " ") + whose + printable(shown.actor.text()) +
                                (shown.error.empty() ? "" : ": " + shown.error),
                            shown.actor, now - *trouble.since, title, shown.trace});
    };
    const uint64_t rejected = present.refused_by_database - before.refused_by_database;
    const uint64_t failures = recent(failed) + (rejected >= kManyRefusals ? rejected : 0);
    report(ProblemKind::failing, failing, failures + recent(timed_out),
           recent(timed_out) > failures ? " has timed out" : " has failed");
    report(ProblemKind::put_off, this->put_off, recent(RunOutcome::put_off), " was put off");
}

RunOutcome outcome_of_run(Code error) {
    return error == Code::REFUSAL    ? RunOutcome::refused
           : error == Code::TIMEOUT  ? RunOutcome::timed_out
           : error == Code::CANCELED ? RunOutcome::canceled
                                     : RunOutcome::failed;
}

Runs::Runs() = default;
Runs::~Runs() = default;

void Runs::add(TypeId type, std::string_view of_class, std::string_view name, bool runs_in_attempts) {
    const std::lock_guard lock(mutex_);
    if (type == 0 || find(type) || methods_.size() == kMaxMethods) {
        return;
    }
    auto slot = static_cast<size_t>(type);
    while (slots_[slot % slots_.size()].load()) {
        ++slot;
    }
    slots_[slot % slots_.size()].store(&methods_.emplace_back(type, of_class, name, runs_in_attempts));
}

Runs::Method *Runs::find(TypeId type) const {
    for (auto slot = static_cast<size_t>(type);; ++slot) {
        if (Method *method = slots_[slot % slots_.size()].load(); !method || method->type == type) {
            return method;
        }
    }
}

Runs::Method *Runs::find(TypeId type, TypeId of_class) const {
    Method *const method = find(type);
    return method ? method : find(of_class);
}

std::string Runs::spell(TypeId type) const {
    if (const Method *method = find(type); method && method->name != kOther) {
        return method->of_class + '.' + method->name;
    }
    const char *name = type == 0 ? nullptr : TypeTable::of_process().name(type);
    return name ? name : "";
}

bool Runs::runs_in_attempts(const Method &method) { return method.runs_in_attempts; }

void Runs::count(Method &method, Nanos duration, Nanos waited, uint64_t runs) {
    method.durations.add(duration, runs);
    method.waits.add(waited, runs);
    method.all.fetch_add(runs, std::memory_order_release);
}

void Runs::note(Method &method, Setback setback, Nanos now) {
    constexpr size_t kLongestError = 500;
    const RunOutcome outcome = setback.outcome;
    const std::lock_guard lock(mutex_);
    ++method.present.runs[static_cast<size_t>(outcome)];
    method.present.refused_by_database += setback.is_of_database ? 1 : 0;
    if (outcome == RunOutcome::canceled || (outcome == RunOutcome::refused && !setback.is_of_database)) {
        return;
    }
    RunTrouble &trouble = outcome == RunOutcome::put_off ? method.put_off : method.failing;
    trouble.last = {std::move(setback.actor),
                    printable(setback.error.substr(0, std::min(setback.error.find('\n'), kLongestError))),
                    std::move(setback.trace), setback.times, now + skipped_};
    if (std::cmp_greater_equal(setback.times, kRepeatedly)) {
        trouble.repeated = trouble.last;
    }
}

void Runs::tick(Nanos now, std::vector<Problem> &problems) {
    now += skipped_;
    const std::lock_guard lock(mutex_);
    for (Method &method : methods_) {
        std::deque<RunReading> &readings = method.readings;
        const RunReading &present = method.read(now);
        if (present.runs != readings.back().runs && now - readings.back().at >= kBetweenReadings) {
            readings.push_back(present);
        }
        readings.erase(readings.begin(), method.at(now - kLongestRunsWindow));
        method.judge(now, problems);
    }
}

std::vector<MethodReport> Runs::report(Nanos now) const {
    now += skipped_;
    std::vector<MethodReport> reports;
    const std::lock_guard lock(mutex_);
    for (Method &method : methods_) {
        const RunReading &present = method.read(now), &before = *method.at(now - kRunsWindow);
        if (method.name == kOther && present.runs == RunCounts()) {
            continue;
        }
        MethodReport &report = reports.emplace_back(MethodReport{method.of_class, method.name, method.runs_in_attempts,
                                                                 present.runs, present.durations, present.waits});
        std::ranges::transform(present.runs, before.runs, report.of_last_minute.begin(), std::minus());
        report.p99 = p99_between(before.durations.buckets, present.durations.buckets);
        report.wait_p99 = p99_between(before.waits.buckets, present.waits.buckets);
        const LastSetback &last =
            method.put_off.last.at > method.failing.last.at ? method.put_off.last : method.failing.last;
        report.error = now - last.at < kLongestRunsWindow ? last.error : "";
    }
    return reports;
}

}  // namespace motet
