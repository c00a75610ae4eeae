#include "core/durable/writer/upkeep/surveyor.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/durable/step/stored_message.h"
#include "core/local/actor/entity_ref.h"

namespace motet::durable {

namespace {

struct CountQuery {
    std::vector<store::Claim> claims;
    store::Millis now = 0;
};

struct InspectionQuery {
    std::vector<std::string> paths;
    store::Millis now = 0;
    std::vector<store::ActorId> unreadable;  // an operator may have mended their states
};

struct Inspected {
    store::Inspection inspection;
    std::vector<std::pair<store::ActorId, std::shared_ptr<const store::State>>> states = {};
};

Result<Inspected> inspect_and_load(store::StoreQueries &store, const InspectionQuery &query) {
    Result<store::Inspection> found = store.inspect(query.paths, query.now);
    if (!found.ok()) {
        return std::move(found.status());
    }
    Inspected all{std::move(found.value())};
    for (const store::ActorId &actor : query.unreadable) {
        auto states = store.load({{}, {actor}});
        if (!states.ok()) {
            return std::move(states.status());
        }
        if (!states.value().empty()) {
            all.states.emplace_back(actor, std::move(states.value()[0]));
        }
    }
    return all;
}

// Only a claim checks the tables, so a class goes on beside an addition that is made later. A path that a claim has
// refused is a problem already.
void judge_tables(const WriterQueue &queue, const std::map<std::string, std::string> &faults, StoreReport &report) {
    for (const std::shared_ptr<const Layout> &layout : queue.layouts()) {
        for (const store::TableRef &table : layout->tables) {
            if (faults.contains(table->name) && layout->can_run && !queue.refusals().contains(layout->path)) {
                report.findings.push_back({ProblemKind::store,
                                           layout->path +
                                               " cannot start again or move to another node, because one of its tables "
                                               "is no longer safe to use: " +
                                               faults.at(table->name),
                                           id_in_console({layout->path, ""})});
                report.findings.back().subject = table->name;
            }
        }
    }
}

// IndexUpkeep replaces an invalid index that is declared.
void judge_indexes(const WriterQueue &queue, const std::multimap<std::string, std::string> &invalid,
                   StoreReport &report) {
    for (const std::shared_ptr<const Layout> &layout : queue.layouts()) {
        for (const store::TableRef &table : layout->tables) {
            for (auto [each, end] = invalid.equal_range(table->name); each != end; ++each) {
                const std::string &name = each->second;
                if (std::ranges::none_of(table->indexes,
                                         [&](const auto &index) { return name.ends_with(index.tag); })) {
                    report.findings.push_back({ProblemKind::store,
                                               "the index " + name + " of " + table->name +
                                                   " is invalid, because its build has not finished, so no query uses "
                                                   "it; drop it, and create it again if you need it",
                                               id_in_console({layout->path, ""})});
                    report.findings.back().subject = name;
                }
            }
        }
    }
}

}  // namespace

bool Surveyor::is_due(const Pace &pace, Nanos longer_if_idle) const {
    return system_.clock().mono() >= std::max(pace.at + (is_idle_ ? longer_if_idle : 0), pace.not_before);
}

// A pass that fails does not reach its end, and so leaves the node not idle.
void Surveyor::survey(Jobs &jobs, bool is_quiet, const IsEmpty &is_empty, StoreReport &report) {
    if (passes_.any()) {
        return;
    }
    const bool counts = is_due(count_, 25 * kSecond);
    if (const bool inspects = is_due(inspection_, 20 * kSecond); counts || inspects) {
        const Pass pass{jobs, report, is_quiet, inspects, passes_.token()};
        is_idle_ = false;
        counts ? count(pass, is_empty) : go_on(pass);
    }
}

// Follows the count, and again the inspection.
void Surveyor::go_on(Pass pass) {
    if (std::exchange(pass.inspects, false)) {
        return list_paths(pass);
    }
    is_idle_ = pass.is_quiet && pass.report.waiting.count == 0 && !has_open_tasks_ && unhosted_.empty() &&
               inbox_.empty() && pass.report.findings.empty() && queue_.faults().unreadable().empty();
}

// By this request, a node without partitions also detects that its store is away.
void Surveyor::count(Pass pass, const IsEmpty &is_empty) {
    constexpr Nanos kPauseForEachRow = 100'000;
    const Nanos begin = system_.clock().mono();
    std::vector<store::Claim> claims;
    std::vector<std::shared_ptr<const Layout>> layouts;
    for (const std::shared_ptr<const Layout> &layout : queue_.layouts()) {
        for (int32_t number = 0; layout->can_run && number < layout->count; ++number) {
            // Also if its actor has ended, or the partition has no owner.
            if (!is_empty({layout->path, number}) &&
                (layout->is_plain() || layout->owner_of(number).value_or(system_.address()) == system_.address())) {
                claims.push_back({layout->path, number});
                layouts.push_back(layout);
            }
        }
    }
    const auto ask = [](store::StoreQueries &store, const CountQuery &query) {
        return store.survey(query.claims, query.now);
    };
    count_ = {begin + 5 * kSecond, 0};  // also if it fails. hasten() can come before the answer
    const auto take = [this, pass, begin, layouts = std::move(layouts)](const CountQuery &query,
                                                                        Result<store::Survey> found) {
        if (!found.ok()) {
            return std::move(found.status());
        }
        const store::Survey &survey = found.value();
        WaitingMessages waiting;
        for (size_t i = 0; i < std::min(layouts.size(), survey.partitions.size()); ++i) {
            waiting.add(*layouts[i], survey.partitions[i], query.now);
        }
        waiting.write_to(pass.report);
        tasks_.add(survey.tasks, query.now, pass.report);
        has_open_tasks_ = std::ranges::any_of(survey.tasks, [](const store::TasksOfKind &kind) {
            return kind.waiting + kind.running + kind.failing > 0;
        });
        count_.not_before = begin + (survey.cost + std::ssize(layouts)) * kPauseForEachRow;
        survey.parked == pass.report.parked ? go_on(pass) : name_parked(pass, survey.parked);
        return Status();
    };
    pass.jobs.add(Lane::operators, CountQuery{std::move(claims), wall_time(system_)}, ask, take);
}

void Surveyor::name_parked(Pass pass, int64_t count) {
    store::MessageQuery first;
    first.only_parked = true;
    first.most = 1;
    pass.jobs.add(Lane::operators, std::move(first), &store::StoreAdmin::list_messages,
                  [this, pass, count](const store::MessageQuery &, auto found) {
                      if (found.ok()) {
                          pass.report.parked = count;
                          pass.report.first_parked =
                              found.value().empty() ? ActorId() : id_in_console(found.value()[0].message.actor);
                          go_on(pass);
                      }
                      return std::move(found.status());
                  });
}

// A path that this node can run is left to count().
void Surveyor::list_paths(Pass pass) {
    inspection_.at = system_.clock().mono() + 10 * kSecond;  // also if it fails
    const auto take = [this, pass, begin = system_.clock().mono()](const store::PathQuery &,
                                                                   Result<std::vector<store::StoredPath>> listed) {
        if (!listed.ok()) {
            return std::move(listed.status());
        }
        std::vector<std::string> paths;
        for (store::StoredPath &each : listed.value()) {
            if (const auto layout = queue_.find_layout(each.path); !layout || !layout->can_run) {
                paths.push_back(std::move(each.path));
            }
        }
        inspect(pass, std::move(paths), begin);
        return Status();
    };
    // Only the paths below /user can be durable.
    pass.jobs.add(Lane::operators, store::PathQuery{wall_time(system_), "/user", true}, &store::StoreAdmin::list_paths,
                  take);
}

void Surveyor::inspect(Pass pass, std::vector<std::string> paths, Nanos begin) {
    constexpr Nanos kPauseForItsTime = 100;
    const auto take = [this, pass, begin](const InspectionQuery &query, Result<Inspected> found) {
        if (!found.ok()) {
            return std::move(found.status());
        }
        for (const auto &[actor, state] : found.value().states) {
            queue_.faults().recheck(actor, state.get());
        }
        pass.report.findings.clear();
        judge_paths(query.paths, found.value().inspection.paths, pass.report);
        judge_inbox(found.value().inspection.inbox, pass.report);
        judge_snapshot(found.value().inspection.snapshot, pass.report);
        judge_tables(queue_, found.value().inspection.faulty_tables, pass.report);
        judge_indexes(queue_, found.value().inspection.invalid_indexes, pass.report);
        // One slow answer must not end the search for long, since it may only have waited for a lock.
        const Nanos pause = std::min(system_.clock().mono() - begin, kSecond) * kPauseForItsTime;
        inspection_ = {begin + 10 * kSecond, begin + pause};
        go_on(pass);
        return Status();
    };
    pass.jobs.add(Lane::operators, InspectionQuery{std::move(paths), wall_time(system_), queue_.faults().unreadable()},
                  inspect_and_load, take);
}

// A path has no node for a moment while a cluster starts, or while its only node restarts. So its messages are reported
// after 10 s, and its states after a minute. These times are counted in inspections, because no node can send
// heartbeats while the store is away.
void Surveyor::judge_paths(std::span<const std::string> paths, std::span<const store::DueOfPath> due,
                           StoreReport &report) {
    constexpr int kUntilMessages = 2, kUntilStates = 7;
    constexpr size_t kNamed = 3, kMaxProblems = 10;
    std::map<std::string, int> unhosted;
    std::vector<std::string> quiet;
    bool has_news = false;
    for (size_t i = 0; i < std::min(paths.size(), due.size()); ++i) {
        const auto &[count, since, key] = due[i];
        const int times = unhosted[paths[i]] = std::min(unhosted_[paths[i]], kUntilStates) + 1;
        const Nanos age = count > 0 ? (wall_time(system_) - since) * kMillisecond : 0;
        has_news = has_news || times == kUntilStates;
        if (times >= kUntilMessages && age >= 10 * kSecond && report.findings.size() < kMaxProblems) {
            const ActorId oldest = id_in_console({paths[i], key});
            report.findings.push_back({ProblemKind::unhosted,
                                       (count == store::DueOfPath::kMaxCounted ? "at least " : "") +
                                           describe_waiting(count, oldest, age, ", which no node hosts") +
                                           "; start its host, or give a renamed class its stored name again",
                                       oldest, age});
        } else if (times >= kUntilStates) {
            quiet.push_back(printable(paths[i]));
        }
    }
    unhosted_.swap(unhosted);
    if (const size_t all = quiet.size(); all > 0) {
        quiet.resize(std::min(all, kNamed));
        report.findings.push_back(
            {ProblemKind::unhosted, "the store " + report.name + " has states or stored calls under " + joined(quiet) +
                                        (all > kNamed ? " and " + std::to_string(all - kNamed) + " more" : "") +
                                        ", which no node hosts; give a renamed class its stored name again, or erase "
                                        "the keys of a removed one"});
    }
    for (size_t i = 0; has_news && i < report.findings.size(); ++i) {
        system_.log().warning(report.findings[i].text);
    }
}

// Only rows that stand still are reported, because a backfill may take hours.
void Surveyor::judge_inbox(std::span<const store::InboxRows> queues, StoreReport &report) {
    constexpr int kUntilReported = 3;
    constexpr size_t kMaxProblems = 20;
    const Nanos now = system_.clock().mono();
    decltype(inbox_) seen;
    for (const auto &[entity, is_background, first_id, count] : queues) {
        auto &[times, since] = seen[first_id] = inbox_.try_emplace(first_id, 0, now).first->second;
        times = std::min(times + 1, kUntilReported);
        if (times == kUntilReported && report.findings.size() < kMaxProblems) {
            const std::string name = printable(entity);
            report.findings.push_back(
                {ProblemKind::unhosted,
                 std::string("no node takes the ") + (is_background ? "background " : "") + "rows of the inbox for " +
                     name + " (" + (count == store::DueOfPath::kMaxCounted ? "at least " : "") + std::to_string(count) +
                     "); " + (is_background ? "unless they wait for their earlier posts, " : "") +
                     "check that name, and host its class with the option open_to_sql",
                 id_in_console({host_path(name), ""}), now - since});
            report.findings.back().subject = (is_background ? "background " : "inbox ") + name;
        }
    }
    inbox_.swap(seen);
}

// A snapshot costs nothing while nothing changes. If the database hides its age, this node times it.
void Surveyor::judge_snapshot(const std::optional<store::OldestSnapshot> &snapshot, StoreReport &report) {
    constexpr Nanos kLong = 60 * kSecond;
    constexpr int64_t kFewestChanges = 100;
    const Nanos now = system_.clock().mono();
    if (const std::string id = snapshot ? snapshot->id : ""; std::exchange(snapshot_, id) != id) {
        snapshot_since_ = now;
    }
    const Nanos age = snapshot ? std::max(now - snapshot_since_, snapshot->holder.age * kMillisecond) : 0;
    if (age >= kLong && snapshot->changes >= kFewestChanges) {
        report.findings.push_back({ProblemKind::slow_store,
                                   snapshot->holder.name + " has kept a snapshot of the store " + report.name +
                                       " open for " + (snapshot->holder.age > 0 ? "" : "at least ") +
                                       std::to_string(age / kSecond) + " s, so " + snapshot->effect + "; " +
                                       snapshot->holder.remedy,
                                   {},
                                   age});
        report.findings.back().subject = "snapshot";
    }
}

}  // namespace motet::durable
