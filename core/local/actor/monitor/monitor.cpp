#include "core/local/actor/monitor/monitor.h"

#include <endian.h>

#include <algorithm>
#include <unordered_set>

#include "core/base/segment.h"
#include "core/local/actor/ask/ask_watch.h"
#include "core/local/actor/ask/open_calls.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/monitor/diagnosis.h"
#include "core/local/actor/monitor/recent_calls.h"
#include "core/local/actor/monitor/waiting_handlers.h"
#include "core/local/actor/path.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

constexpr Nanos kMonitorTick = kSecond;
constexpr Nanos kTimeForStack = 2 * kMonitorTick;  // that a language gets

template <typename Item> void keep_first(std::vector<Item> &items, size_t most) {
    items.resize(std::min(items.size(), most));
}

// A source can name stuck handlers that run elsewhere, and so have no meter.
void add_ages_of_stuck(MonitorReport &report) {
    for (const Problem &problem : report.problems) {
        const auto group = std::ranges::find(report.groups, problem.actor.group, &GroupReport::name);
        if (problem.kind == ProblemKind::stuck && group != report.groups.end()) {
            group->oldest_handler = std::max(group->oldest_handler, problem.age);
        }
    }
}

// Returns the actors whose streams have sent an item within this time. A stream that holds up its actor, as that of a
// durable one does, is one handler however long it takes, and is not stuck while its items come.
std::unordered_set<const ActorRef *> find_streaming(System &system, const Meters::Sample &sample, Nanos within) {
    std::unordered_set<const ActorRef *> actors;
    const auto is_slow = [within](const Meters::Running &running) { return running.age >= within; };
    if (within > 0 && std::ranges::any_of(sample.running, is_slow)) {
        const Nanos now = system.clock().mono();
        for (const OpenCall &call : list_open_calls(system)) {
            if (call.last_item_at > 0 && now - call.last_item_at < within) {
                actors.insert(call.place.actor.get());
            }
        }
    }
    return actors;
}

// The calls of a durable actor are recorded by its steps, which also know whether they were stored.
bool is_entity_without_store(const Cell &actor) { return actor.entity_group() && !actor.output_gate(); }

}  // namespace

ActorMonitor::ActorMonitor(System &system, bool is_simulated)
    : system_(system), slow_after_(system.config().duration("actor.slow-handler-after")),
      meters_(make_counted<Meters>(is_simulated)), overruns_(system), asks_(std::make_unique<AskWatch>(system)),
      calls_(std::make_unique<RecentCalls>(!is_simulated)) {}

ActorMonitor::~ActorMonitor() = default;

void ActorMonitor::start() {
    ticked_at_ = system_.clock().mono();
    history_.emplace_back();
    schedule();
}

void ActorMonitor::schedule() {
    const auto run = [](RefCounted &system, int64_t, uint64_t) {
        ActorMonitor &monitor = static_cast<System &>(system).monitor();
        monitor.tick();
        monitor.system_.log().summarize(monitor.system_.clock().mono());
        monitor.schedule();
    };
    system_.timers().schedule(timer_, kMonitorTick, {run, Ptr<RefCounted>(&system_)});
}

void ActorMonitor::close() {
    meters_->close();
    top_actors_.close();
    std::vector<Awaiting> awaiting;  // these are freed after the lock is released
    std::vector<Source> sources;
    const std::lock_guard lock(mutex_);
    awaiting.swap(findings_.awaiting);
    sources.swap(sources_);
}

// All actors below one of the engine, such as a router, belong to the group of that one.
MonitorTag ActorMonitor::tag_of_child(const Cell &parent, const ActorName &name, const Props &props) {
    const MonitorTag above = parent.state().tag();
    MonitorTag tag{above.group, props.is_metered || props.has_program_handlers(), false,
                   static_cast<bool>(props.entities), props.class_type != 0};
    const bool is_user_guardian = parent.parent() && !parent.parent()->parent() && parent.tree().name().is("user");
    if (above.is_metered || is_user_guardian) {
        tag.group = groups_.below(above.group, name);
    } else if (above.group == 0 && tag.is_metered) {
        tag.group = groups_.named("/remote");
    } else {
        tag.is_entity = above.is_entity || above.has_entities;
    }
    return tag;
}

void ActorMonitor::note_start(const Cell &actor) {
    if (const MonitorTag tag = actor.state().tag(); tag.is_metered) {
        groups_.count_start(tag.group);
    }
}

void ActorMonitor::note_stop(const Cell &actor) {
    if (const MonitorTag tag = actor.state().tag(); tag.is_metered) {
        groups_.count_stop(tag.group);
        meters_->await_sample();
    }
}

// The failures of methods are judged by their runs.
void ActorMonitor::note_failure(const Cell &actor, std::string_view text, const Envelope *message) {
    if (const Group group = actor.state().tag().group; group != 0) {
        groups_.count_failure(group);
        if (!actor.state().tag().has_methods || !(actor.output_gate() || (message && runs_.find(message->type())))) {
            faults_.add_failure(id_of(actor), text, system_.clock().now());
        }
    }
}

void ActorMonitor::note_lost(Code cause, const std::string &target, const std::string &type) {
    const std::string own = system_.address().text() + "/";
    const size_t begin = target.starts_with(own) ? own.size() - 1 : 0;
    faults_.add_lost(cause, std::string_view(target).substr(begin), type, system_.clock().now());
}

// Output gates and the callers of attempts count their own runs, because those go on after the handler.
Runs::Method *ActorMonitor::method_without_store(const Cell &actor, TypeId type) const {
    Runs::Method *const method = actor.state().tag().has_methods && !actor.output_gate() ? runs_.find(type) : nullptr;
    return method && !Runs::runs_in_attempts(*method) ? method : nullptr;
}

void ActorMonitor::record(Meter &meter, Cell &actor, Nanos duration) {
    const Group group = actor.state().tag().group;
    const auto type = static_cast<TypeId>(meter.sequence.load(std::memory_order_relaxed));
    Runs::Method *const method = method_without_store(actor, type);
    const bool has_calls = is_entity_without_store(actor) && !system_.driver();
    const uint64_t messages = meter.plan_next(group, duration,
                                              (has_calls || actor.state().tag().has_methods) && !actor.output_gate() &&
                                                  meters_->count_timed_call(group));
    if (method) {
        Runs::count(*method, duration, -1, messages);
    }
    if (has_calls) {
        calls_->add_timed(RecentCalls::tag_of(actor), {system_.clock().mono() - duration, duration,
                                                       be64toh(meter.trace[0].load(std::memory_order_relaxed)),
                                                       be64toh(meter.trace[1].load(std::memory_order_relaxed)), type});
    }
    groups_.record(group, duration, messages);
    if (!system_.driver()) {
        top_actors_.record(actor, duration, messages);
    }
}

void ActorMonitor::note_error(const ActorRef &actor, const Envelope &message, Code code,
                              std::string_view text) noexcept {
    const Cell *cell = Cell::from(const_cast<ActorRef *>(&actor));
    const TraceContext &trace = message.trace();
    const bool has_run = cell && code != Code::UNHANDLED && code != Code::TYPE_MISMATCH;
    if (Runs::Method *method = has_run ? method_without_store(*cell, message.type()) : nullptr) {
        try {
            runs_.note(*method, {outcome_of_run(code), id_of(*cell), text, trace.none() ? "" : trace_id_hex(trace)},
                       system_.clock().mono());
        } catch (const std::bad_alloc &) {  // it then counts as a success
        }
    }
    if (cell && is_entity_without_store(*cell)) {
        calls_->add_error(RecentCalls::tag_of(*cell),
                          {system_.clock().mono(), -1, trace.trace_high, trace.trace_low, message.type(), code}, text,
                          meters_->times_all(cell->state().tag().group));
    }
}

void ActorMonitor::note_problem(const char *source, const std::string &subject, Problem problem, Nanos listed_for) {
    const Nanos now = system_.clock().mono();
    faults_.add_note(source, subject, {std::move(problem).about(subject), now, now + listed_for});
}

void ActorMonitor::add_source(Source source) {
    const std::lock_guard lock(mutex_);
    sources_.push_back(std::move(source));
}

void ActorMonitor::allow_slow_handlers(const Cell &actor) {
    std::string group = id_of(actor).group;
    const std::lock_guard lock(mutex_);
    slow_groups_.insert(std::move(group));
}

ActorId ActorMonitor::id_of(const Cell &actor) {
    const MonitorTag tag = actor.state().tag();
    const Cell *entity = &actor;  // it can be a router, whose routees have its key
    while (entity->parent() && entity->parent()->state().tag().is_entity) {
        entity = entity->parent();
    }
    return {without_proxies(actor.tree().local_path()),
            tag.group == 0 ? "" : actor.system().monitor().groups_.name(tag.group),
            tag.is_entity ? unescape_name(entity->name()) : ""};
}

std::vector<GroupReport> ActorMonitor::count_groups() const {
    std::vector<GroupReport> groups = groups_.report();
    meters_->add_counts(groups);
    return groups;
}

void ActorMonitor::add_rates(MonitorReport &report) {
    constexpr size_t kTicksOfRate = 3;
    report.groups = count_groups();
    history_.push_back({time_, report.groups, faults_.lost(), system_.asks().counts()});
    if (history_.size() > kTicksOfRate + 1) {
        history_.pop_front();
    }
    Totals &before = history_.front();
    before.groups.resize(report.groups.size());
    const auto rate = [&](uint64_t count) {
        return static_cast<double>(count) * kSecond / static_cast<double>(time_ - before.time);
    };
    for (size_t i = 0; i < report.groups.size(); ++i) {
        GroupReport &group = report.groups[i];
        group.message_rate = rate(group.messages - before.groups[i].messages);
        group.failure_rate = rate(group.failures - before.groups[i].failures);
        group.p99 = p99_between(before.groups[i].durations, group.durations);
    }
    report.lost_rate = rate(history_.back().lost - before.lost);
    report.asks =
        AskCounts::rates(time_ - before.time, before.asks, history_.back().asks, before.groups, report.groups);
}

// Returns whether a handler is a method or hook of an entity. Attempts and plain actors have rules of their own.
bool ActorMonitor::is_method(const Meters::Running &running, const std::set<std::string> &slow_groups) const {
    return running.actor->state().tag().has_methods &&
           !slow_groups.contains(groups_.name(running.actor->state().tag().group));
}

void ActorMonitor::add_handlers(const Meters::Sample &sample, const std::set<std::string> &slow_groups,
                                Findings &findings) {
    constexpr size_t kMaxOfKind = 50;  // that block, and that await
    constexpr size_t kMaxAwaiting = 1000;
    std::array<size_t, 2> listed = {};
    const std::unordered_set<const ActorRef *> streaming = find_streaming(system_, sample, slow_after_);
    std::map<std::string, Nanos> stalls;
    if (!slow_groups.empty() && !sample.running.empty()) {
        stalls = system_.dispatchers().stall_times(system_.clock().mono());
    }
    for (const Meters::Running &running : sample.running) {
        if ((running.actor->output_gate() || running.actor->inbox().awaits()) &&
            streaming.contains(running.actor.get())) {
            continue;
        }
        const bool waits = running.waits != 0;
        if (const InputGate *gate = running.actor->input_gate(); waits && gate && !gate->describe_wait(false).empty()) {
            continue;  // its gate holds the ask back, and the owner of the gate reports that
        }
        const std::string dispatcher =
            running.dispatcher ? "polled" : system_.dispatchers().name_of(running.actor->dispatcher());
        const bool blocks = !waits && dispatcher != "blocking" && dispatcher != "pinned";
        if (slow_groups.contains(groups_.name(running.actor->state().tag().group)) &&
            (!blocks || stalls[dispatcher] < kMonitorTick)) {
            continue;
        }
        if (blocks && !is_method(running, slow_groups)) {
            findings.hang_time = std::max(findings.hang_time, std::min(running.age, time_ - progress_at_));
        }
        if (waits && running.waits != Meter::kWaiting && findings.awaiting.size() < kMaxAwaiting) {
            findings.awaiting.push_back({running.actor, running.dispatcher, running.waits, running.age});
        }
        GroupReport &group = findings.report.groups[running.actor->state().tag().group];
        group.oldest_handler = std::max(group.oldest_handler, running.age);
        if (++listed[waits] <= kMaxOfKind) {
            const std::string type = runs_.spell(static_cast<TypeId>(running.sequence));
            findings.report.handlers.push_back({id_of(*running.actor), type.empty() ? "a message" : type, running.trace,
                                                dispatcher, running.age, top_actors_.waiting(*running.actor), waits,
                                                running.stack});
        }
    }
}

void ActorMonitor::cancel_overdue(const Meters::Sample &sample, const std::set<std::string> &slow_groups) {
    const Nanos limit = overruns_.limit;
    const std::unordered_set<const ActorRef *> streaming = find_streaming(system_, sample, limit);
    std::vector<Meters::Running> slow;
    for (const Meters::Running &running : sample.running) {
        if (limit > 0 && running.age >= limit / 2 && is_method(running, slow_groups) &&
            !streaming.contains(running.actor.get())) {
            slow.push_back(running);
        }
    }
    overruns_.review(slow);
}

void ActorMonitor::add_actors(const Meters::Sample &sample, Nanos elapsed, MonitorReport &report) {
    constexpr size_t kMaxActors = 20;
    std::vector<TopActors::Entry> entries = top_actors_.take(elapsed);
    const auto count_waiting = [&report](const Cell &actor, int64_t waiting) {
        if (const Group number = actor.state().tag().group; number < report.groups.size()) {
            report.groups[number].waiting += waiting;
            report.groups[number].longest = std::max(report.groups[number].longest, waiting);
        }
    };
    for (const TopActors::Entry &entry : entries) {
        count_waiting(*entry.actor, entry.waiting);
    }
    for (const Meters::Running &running : sample.running) {
        const auto is_counted = [&running](const TopActors::Entry &entry) {
            return entry.actor.get() == running.actor.get() && entry.waiting > 0;
        };
        if (std::none_of(entries.begin(), entries.end(), is_counted)) {
            count_waiting(*running.actor, top_actors_.waiting(*running.actor));
        }
    }
    // The first half has the longest backlogs, and the second the busiest of the others.
    std::sort(entries.begin(), entries.end(),
              [](const auto &a, const auto &b) { return std::pair(a.waiting, a.busy) > std::pair(b.waiting, b.busy); });
    std::sort(entries.begin() + static_cast<ptrdiff_t>(std::min(entries.size(), kMaxActors / 2)), entries.end(),
              [](const auto &a, const auto &b) { return a.busy > b.busy; });
    keep_first(entries, kMaxActors);
    for (const TopActors::Entry &entry : entries) {
        const Group group = entry.actor->state().tag().group;
        const bool is_pool = entry.actor->routing() && group < report.groups.size();  // its routees do the work
        const double rate = is_pool ? report.groups[group].message_rate : entry.message_rate;
        report.actors.push_back(
            {id_of(*entry.actor), entry.waiting, rate, std::min(entry.busy, 1.0), entry.backlog_age});
    }
}

void ActorMonitor::log_slow_handlers(const std::vector<HandlerReport> &handlers) {
    constexpr int64_t kLinesOfGroup = 5;  // in a minute
    std::map<std::string, HandlerReport> slow;
    for (const HandlerReport &handler : handlers) {
        const auto before = logged_.find(handler.id.path);
        if (before != logged_.end() && before->second.age < handler.age) {
            slow[handler.id.path] = handler;
            logged_.erase(before);
        } else if (handler.age >= slow_after_ &&
                   (!handler.stack.empty() || handler.age >= slow_after_ + kTimeForStack)) {
            const std::string kind = (handler.waits ? "waiting handlers of " : "slow handlers of ") + handler.id.group;
            if (const auto more = system_.log().admit(kind, system_.clock().mono(), kLinesOfGroup)) {
                system_.log().warning("slow handler: " + handler.id.text() + " " + describe_handler(handler) +
                                      (handler.trace.empty() ? "" : ", in trace " + handler.trace) + *more +
                                      (handler.stack.empty() ? "" : "\n" + handler.stack));
                slow[handler.id.path] = handler;
            }
        }
    }
    for (const auto &[path, handler] : logged_) {
        system_.log().info("the slow handler of " + handler.id.text() + " for " + handler.type + " has ended after " +
                           std::to_string(handler.age / kSecond) + " s or more");
    }
    logged_ = std::move(slow);
}

void ActorMonitor::tick() {
    constexpr Nanos kLeastPause = 2 * kSecond;
    constexpr Nanos kPauseIsShown = 30 * kSecond;
    constexpr Nanos kSegmentsStayFree = 10 * kSecond;
    const Nanos now = system_.clock().mono();
    const Nanos elapsed = std::max<Nanos>(now - std::exchange(ticked_at_, now), 1);
    const Nanos pause = elapsed - kMonitorTick >= kLeastPause ? elapsed - kMonitorTick : 0;
    time_ += elapsed - pause;
    if (pause > 0) {
        paused_ += last_pause_ = pause;
        last_pause_at_ = now;
    }

    release_free_segments(kSegmentsStayFree);

    Meters::Sample sample =
        meters_->sample(time_, slow_after_ > 0 ? slow_after_ - kTimeForStack : INT64_MAX, groups_.size());
    progress_at_ = sample.has_progress ? time_ : progress_at_;
    Findings findings;
    MonitorReport &report = findings.report;
    report.paused = paused_;
    add_rates(report);
    std::set<std::string> slow_groups;
    {
        const std::lock_guard lock(mutex_);
        slow_groups = slow_groups_;
    }
    cancel_overdue(sample, slow_groups);  // a method that waits without a thread has a timer for this
    system_.extensions().get<WaitingHandlers>().add_to(sample, time_);
    add_handlers(sample, slow_groups, findings);
    add_actors(sample, elapsed, report);
    diagnose(report, slow_after_);
    runs_.tick(now, report.problems);
    faults_.report(now, report);
    if (last_pause_ > 0 && now - last_pause_at_ < kPauseIsShown) {
        report.problems.push_back({ProblemKind::paused,
                                   "the process has not run for " + std::to_string(last_pause_ / kSecond) + " s",
                                   {},
                                   now - last_pause_at_});
    }
    std::vector<Source> sources;
    {
        const std::lock_guard lock(mutex_);
        sources = sources_;
        findings_.awaiting.swap(findings.awaiting);
    }
    for (const Source &source : sources) {
        source(report.problems);
    }
    asks_->tick(report);
    add_ages_of_stuck(report);
    if (slow_after_ > 0) {
        log_slow_handlers(report.handlers);
    }
    const std::lock_guard lock(mutex_);
    findings_.report = std::move(report);
    findings_.hang_time = findings.hang_time;
}

MonitorReport ActorMonitor::report() const {
    std::vector<GroupReport> groups = count_groups();
    std::vector<MethodReport> methods = runs_.report(system_.clock().mono());
    const std::lock_guard lock(mutex_);
    MonitorReport report = findings_.report;
    report.methods = std::move(methods);
    for (size_t i = 0; i < std::min(groups.size(), report.groups.size()); ++i) {
        const GroupReport &seen = report.groups[i];
        groups[i].waiting = seen.waiting;
        groups[i].longest = seen.longest;
        groups[i].oldest_handler = seen.oldest_handler;
        groups[i].message_rate = seen.message_rate;
        groups[i].failure_rate = seen.failure_rate;
        groups[i].p99 = seen.p99;
    }
    report.groups.assign(groups.begin() + 1, groups.end());  // the first stands for no group
    return report;
}

std::vector<ActorMonitor::Awaiting> ActorMonitor::awaiting() const {
    const std::lock_guard lock(mutex_);
    return findings_.awaiting;
}

Nanos ActorMonitor::hang_time() const {
    const std::lock_guard lock(mutex_);
    return findings_.hang_time;
}

std::string ActorMonitor::describe(const Cell &actor) const {
    const std::string path = without_proxies(actor.tree().local_path());
    const int64_t waiting = top_actors_.waiting(actor);
    const std::lock_guard lock(mutex_);
    for (const HandlerReport &seen : findings_.report.handlers) {
        if (seen.id.path == path) {
            HandlerReport handler = seen;
            handler.waiting = waiting;
            return describe_handler(handler);
        }
    }
    return waiting > 1 ? "has " + std::to_string(waiting) + " messages that wait" : "";
}

}  // namespace motet
