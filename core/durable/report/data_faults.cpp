#include "core/durable/report/data_faults.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/durable/report/actor_names.h"

namespace motet::durable {

namespace {

constexpr size_t kMaxFaultText = 500;

uint64_t digest_of_state(const store::State &state) {
    return stable_hash(state.data) + stable_hash(state.type) * 3 + static_cast<uint64_t>(state.version);
}

}  // namespace

bool DataFaults::note_unreadable(const store::ActorId &actor, const store::State &state, std::string_view why,
                                 Nanos now) {
    constexpr size_t kMaxStates = 10 * kMaxProblemsOfGroup;
    const std::lock_guard lock(mutex_);
    const size_t of_path = std::ranges::count(states_, actor.path, [](const auto &each) { return each.first.path; });
    const bool is_new = !states_.contains(actor);
    if (is_new && (states_.size() >= kMaxStates || of_path >= kMaxProblemsOfGroup)) {
        return false;
    }
    Unreadable &known = states_.try_emplace(actor, Unreadable{0, {}, {}, now}).first->second;
    known = {digest_of_state(state), printable(state.type), printable(why.substr(0, kMaxFaultText)), known.first, now};
    return is_new;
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

void DataFaults::forget(const std::string &path) {
    const std::lock_guard lock(mutex_);
    std::erase_if(states_, [&path](const auto &each) { return each.first.path == path; });
}

void DataFaults::add_problems(Nanos now, std::vector<Problem> &problems) {
    constexpr Nanos kStateIsShown = 24 * 3600 * kSecond;
    const std::lock_guard lock(mutex_);
    std::erase_if(states_, [oldest = now - kStateIsShown](const auto &each) { return each.second.last <= oldest; });
    for (const auto &[actor, known] : states_) {
        problems.push_back({ProblemKind::mismatch,
                            known.why + "; deploy a release that reads it, or correct it with `motet put`",
                            id_in_console(actor), now - known.first, known.type});
    }
}

}  // namespace motet::durable
