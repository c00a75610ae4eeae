#include "core/durable/writer/read/loader.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/durable/report/actor_names.h"
#include "core/durable/writer/read/unknown_collections.h"
#include "core/local/actor/system.h"

namespace motet::durable {

constexpr size_t kMaxLoadJobs = 2 * Pool::kOfCallers;
constexpr size_t kMaxLoaded = 1024;  // in one round

struct Loader::Query {
    store::Load load;
    const Clock &clock;
};

struct Loader::Answer {
    std::vector<std::shared_ptr<const store::State>> states;  // of the first actors; none if a claim is in doubt
    std::vector<store::LoadedExtra> extras = {};
    Nanos time = 0;
};

Result<Loader::Answer> Loader::ask(store::StoreQueries &store, const Query &query) {
    const Nanos begin = query.clock.mono();
    Answer answer;
    auto states = store.load(query.load, &answer.extras);
    if (!states.ok()) {
        return std::move(states.status());
    }
    answer.states = std::move(states.value());
    answer.states.resize(std::min(answer.states.size(), query.load.actors.size()));
    answer.time = query.clock.mono() - begin;
    return answer;
}

// Slow loads read from the disk. If they ran far ahead of the commits, a server with little memory would drop their
// pages again, and the one connection of the commits would have to read them in turn. So jobs
// begin small, and grow only while they are quick.
void Loader::adapt(size_t loaded, Nanos time) {
    constexpr Nanos kQuickLoad = 10 * kMillisecond;
    fastest_ = std::min(fastest_, time);
    if (time - fastest_ > 2 * kQuickLoad) {
        most_of_job_ = std::max(std::min(most_of_job_, loaded / 2), kLeastOfJob);
    } else if (time - fastest_ < kQuickLoad) {
        most_of_job_ = std::max(most_of_job_, 2 * loaded);
    }
}

// After an error, each actor of that load is tried alone. So a state that cannot be loaded blocks no other one, and
// neither does a load that was too large for a slow server or link.
void Loader::load(Round &round) {
    std::erase_if(failed_, [&](const auto &each) { return round.now - each.second.retry_at > 600 * kSecond; });
    const size_t room = kMaxLoadJobs - std::min(jobs_.count(), kMaxLoadJobs);
    const size_t most = std::min(round.jobs.part_of(kMaxLoaded), most_of_job_);
    std::vector<Waiter> waiters = take_waiters(round, std::min(room * most, kMaxLoaded));
    const auto alone = std::stable_partition(waiters.begin(), waiters.end(), [this](const Waiter &each) {
        return !failed_.contains(DurableActor::of(each.cell.get())->id);
    });
    const std::span<const Waiter> together(waiters.begin(), alone);
    const size_t part = std::min(round.jobs.part_of(together.size()), most);
    for (size_t at = 0; at < together.size(); at += part) {
        send(round, together.subspan(at, std::min(part, together.size() - at)), part >= together.size());
    }
    for (auto each = alone; each != waiters.end(); ++each) {
        send(round, {each, 1}, false);
    }
}

// The store can return only the first states. So the partitions take turns, and any can be the first.
std::vector<Loader::Waiter> Loader::take_waiters(Round &round, size_t most) {
    std::vector<std::pair<PartitionWriter *, size_t>> waiting;  // with the number of actors that it has not looked at
    for (PartitionWriter *hosted : partitions_.active()) {
        if (!hosted->unloaded.empty() && hosted->is_over()) {  // another node may have its claim by now
            hosted->unloaded.clear();
        } else if (hosted->claim && !hosted->unloaded.empty()) {
            waiting.emplace_back(hosted, hosted->unloaded.size());
        }
    }
    if (!waiting.empty()) {
        const auto first = static_cast<ptrdiff_t>(system_.secret_number() % waiting.size());
        std::rotate(waiting.begin(), waiting.begin() + first, waiting.end());
    }
    std::vector<Waiter> taken;
    next_time_ = INT64_MAX;
    while (!waiting.empty() && taken.size() < most) {
        for (auto each = waiting.begin(); each != waiting.end() && taken.size() < most; ++each) {
            std::deque<Ptr<Cell>> &unloaded = each->first->unloaded;
            Ptr<Cell> cell = std::move(unloaded.front());
            unloaded.pop_front();
            --each->second;
            DurableActor &actor = *DurableActor::of(cell.get());
            if (const auto failure = failed_.find(actor.id);
                failure != failed_.end() && round.now < failure->second.retry_at) {
                next_time_ = std::min(next_time_, failure->second.retry_at);
                unloaded.push_back(std::move(cell));
            } else {
                taken.push_back({std::move(cell), actor.open_step().load()});
            }
        }
        std::erase_if(waiting, [](const auto &each) { return each.second == 0; });
    }
    has_left_some_ = !waiting.empty();
    next_time_ = has_left_some_ && most > 0 ? 0 : next_time_;
    return taken;
}

void Loader::send(Round &round, std::span<const Waiter> waiters, bool is_the_only) {
    Query query{{{}, {}, int64_t{is_the_only ? 4 : 1} << 20, round.last}, system_.clock()};
    std::set<const PartitionWriter *> owners;
    for (const Waiter &waiter : waiters) {
        const PartitionWriter &hosted = *partitions_.find(*waiter.cell);
        const Layout &layout = *hosted.partition->layout;
        if (owners.insert(&hosted).second) {
            query.load.claims.push_back(*hosted.claim);
        }
        const store::ActorId &actor = query.load.actors.emplace_back(DurableActor::of(waiter.cell.get())->id);
        query.load.extras.push_back(
            {{layout.tables.begin(), layout.tables.begin() + std::ssize(layout.settings.row_lists)},
             hosted.awaited_id(actor.key)});
    }
    const auto take_answer = [this, &round, repairs = round.repairs, own = std::vector(waiters.begin(), waiters.end())](
                                 const Query &asked, Result<Answer> answer) {
        if (answer.ok() && answer.value().states.empty()) {
            round.doubt(asked.load.claims, repairs);
        }
        return take(asked, own, std::move(answer));
    };
    round.jobs.add(Lane::callers, std::move(query), ask, take_answer, jobs_.token());
}

// Only a key with a state can have rows.
void Loader::finish(PartitionWriter &hosted, DurableActor &actor, KnownState state) {
    if (!hosted.unknown_tables) {
        hosted.unknown_tables = unknown_tables_of(actor);
    }
    if (!state.value || hosted.unknown_tables->empty()) {
        return actor.loaded(std::move(state));
    }
    const auto waiting = std::make_shared<KnownState>(std::move(state));
    find_unknown_rows(actor, *hosted.unknown_tables, [&actor, waiting](std::string collection) {
        waiting->unknown_collection = std::move(collection);
        actor.loaded(std::move(*waiting));
    });
}

Status Loader::take(const Query &query, std::span<const Waiter> waiters, Result<Answer> answer) {
    const Nanos now = system_.clock().mono();
    const size_t loaded = answer.ok() ? answer.value().states.size() : 0;
    if (loaded > 0) {
        adapt(loaded, answer.value().time);
    }
    for (size_t at = 0; at < waiters.size(); ++at) {
        const auto &[cell, load] = waiters[at];
        DurableActor &actor = *DurableActor::of(cell.get());
        PartitionWriter *hosted = partitions_.find(*cell);
        if (!hosted || actor.is_void(load)) {  // it has left, or asks anew
            continue;
        }
        if (!answer.ok()) {
            Failure &failure = failed_[actor.id];
            failure = {now + (failure.was_alone ? kSecond : 0), waiters.size() == 1};
        }
        const store::Load::Extra &wanted = query.load.extras[at];
        if (hosted->awaits_ids() || !wanted.once.empty()) {
            partitions_.change(*hosted).loaded(cell, wanted.once, at < loaded ? &answer.value().extras[at] : nullptr);
        }
        if (at >= loaded) {
            partitions_.change(*hosted).unloaded.push_back(cell);
            continue;
        }
        failed_.erase(actor.id);
        const std::vector<store::Counter> &found = answer.value().extras[at].counters;
        auto counters = wanted.lists.empty() ? nullptr : std::make_unique<store::Counter[]>(wanted.lists.size());
        std::copy_n(found.begin(), std::min(found.size(), wanted.lists.size()), counters.get());
        if (!upkeep_.delays_load(cell)) {
            finish(*hosted, actor, {.value = std::move(answer.value().states[at]), .counters = std::move(counters)});
        }
    }
    if (has_left_some_ || loaded < waiters.size()) {
        next_time_ = 0;
        partitions_.hurry();
    }
    const Status &error = answer.status();
    const std::string which = waiters.size() > 1 ? "" : ", for the state of " + name_in_text(query.load.actors[0]);
    return error.ok() ? Status() : Status(error.code(), error.message() + which);
}

}  // namespace motet::durable
