#include "core/entity/report/data_faults.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/entity/report/actor_names.h"

namespace motet::durable {

namespace {

constexpr size_t kMaxFaultText = 500;
constexpr size_t kKeysOfRejections = 3;

uint64_t digest_of_state(const store::State &state) {
    return stable_hash(state.data) + stable_hash(state.type) * 3 + static_cast<uint64_t>(state.version);
}

}  // namespace

void DataFaults::note_unreadable(const store::ActorId &actor, const store::State &state, std::string_view why,
                                 Nanos now) {
    constexpr size_t kMaxStates = 10 * kMaxProblemsOfGroup;
    const std::lock_guard lock(mutex_);
    const size_t of_path = std::ranges::count(states_, actor.path, [](const auto &each) { return each.first.path; });
    if (states_.contains(actor) || (states_.size() < kMaxStates && of_path < kMaxProblemsOfGroup)) {
        Unreadable &known = states_.try_emplace(actor, Unreadable{0, {}, {}, now}).first->second;
        known = {digest_of_state(state), printable(state.type), printable(why.substr(0, kMaxFaultText)), known.first,
                 now};
    }
}

std::vector<store::ActorId> DataFaults::unreadable() const {
    std::vector<store::ActorId> actors;
    const std::lock_guard lock(mutex_);
    for (const auto &[actor, known] : states_) {
        actors.push_back(actor);
    }
    return actors;
}

void DataFaults::recheck(const store::ActorId &actor, const store::State *state) {
    const std::optional<uint64_t> digest = state ? std::optional(digest_of_state(*state)) : std::nullopt;
    const std::lock_guard lock(mutex_);
    if (const auto known = states_.find(actor); known != states_.end() && known->second.digest != digest) {
        states_.erase(known);
    }
}

void DataFaults::note_rejected(const store::Table &table, const std::string &key, const Status &why, Nanos now) {
    const std::lock_guard lock(mutex_);
    Rejections &known = tables_[table.name];
    if (known.periods.empty()) {
        known.periods.push_back({now});
        known.first = now;
    }
    known.last = now;
    Period &period = known.periods.back();
    ++period.rejected;
    if (period.keys.size() < kKeysOfRejections) {
        period.keys.insert(key);
    }
    known.is_broken = why.code() != Code::REFUSAL;
    known.actor = {table.path, key};
    known.why = printable(std::string_view(why.message()).substr(0, kMaxFaultText));
    has_rejections_ = true;
}

void DataFaults::note_written(const store::Table &table) {
    const std::lock_guard lock(mutex_);
    if (const auto known = tables_.find(table.name); known != tables_.end()) {
        ++known->second.periods.back().written;
        known->second.is_broken = false;
    }
}

constexpr Nanos kStateIsShown = 24 * 3600 * kSecond;
constexpr Nanos kTableIsShown = 60 * kSecond;

DataFaults::Period DataFaults::Rejections::advance(Nanos now) {
    constexpr Nanos kPeriod = 5 * kSecond;
    if (now - periods.back().begin >= kPeriod) {
        periods.push_back({now});
    }
    while (now - periods.front().begin >= kTableIsShown) {
        periods.pop_front();
    }
    Period sum;
    for (const Period &period : periods) {
        sum.rejected += period.rejected;
        sum.written += period.written;
        sum.keys.insert(period.keys.begin(), period.keys.end());
    }
    return sum;
}

// A constraint is there to reject some steps, and a customer may well try the same address a few times. So a table is
// a problem only if it rejects a third of its steps. The others can well succeed, as when one partition is missing.
void DataFaults::add_problems(Nanos now, std::vector<Problem> &problems) {
    constexpr int64_t kOfSeveralKeys = 5, kOfOneKey = 20;
    const std::lock_guard lock(mutex_);
    std::erase_if(states_, [now](const auto &each) { return now - each.second.last >= kStateIsShown; });
    std::erase_if(tables_, [now](const auto &each) { return now - each.second.last >= kTableIsShown; });
    has_rejections_ = !tables_.empty();
    for (const auto &[actor, known] : states_) {
        problems.push_back({ProblemKind::mismatch,
                            known.why + "; deploy a release that reads it, or correct it with `motet put`",
                            id_in_console(actor), now - known.first, known.type});
    }
    for (auto &[name, known] : tables_) {
        const Period minute = known.advance(now);
        const int64_t steps = minute.rejected + minute.written;
        const int64_t fewest = minute.keys.size() >= kKeysOfRejections ? kOfSeveralKeys : kOfOneKey;
        const std::string last = ", last for " + name_in_text(known.actor) + ": " + known.why;
        if (known.is_broken) {
            problems.push_back({ProblemKind::failures, "the table " + name + " cannot be used" + last,
                                id_in_console(known.actor), now - known.first});
        } else if (minute.rejected >= fewest && 3 * minute.rejected >= steps) {
            problems.push_back({ProblemKind::failures,
                                "the table " + name + " has refused " + std::to_string(minute.rejected) +
                                    " of its last " + std::to_string(steps) + " steps" + last,
                                id_in_console(known.actor), now - known.first});
        }
    }
}

}  // namespace motet::durable
