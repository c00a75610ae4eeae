#include "core/entity/writer/loader.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/local/actor/system.h"

namespace motet::durable {

struct Loader::Query {
    store::Load load;
    std::vector<std::vector<store::TableRef>> lists = {};  // of each actor
};

struct Loader::Answer {
    std::vector<std::shared_ptr<const store::State>> states;  // of the first actors; none if a claim is in doubt
    // Those of all their lists, in order. The error is apart, because it says nothing about the size of a load.
    Result<std::vector<store::FoundRows>> counters;
};

Result<Loader::Answer> Loader::ask(store::StoreQueries &store, const Query &query) {
    auto states = store.load(query.load);
    if (!states.ok()) {
        return std::move(states.status());
    }
    Answer answer{std::move(states.value()), std::vector<store::FoundRows>()};
    answer.states.resize(std::min(answer.states.size(), query.load.actors.size()));
    store::Scan scan{.claims = {}, .ranges = {}, .last = query.load.last};
    for (size_t at = 0; at < answer.states.size(); ++at) {
        for (const store::TableRef &list : query.lists[at]) {
            scan.ranges.push_back({list, query.load.actors[at].key});
        }
    }
    if (!scan.ranges.empty()) {
        scan.claims = query.load.claims;
        answer.counters = store.scan(scan);
        if (answer.counters.ok() && answer.counters.value().size() != scan.ranges.size()) {
            answer.states.clear();
        }
    }
    return answer;
}

// The store can return only the first states. So the partitions take turns in the request, and any can be the first.
void Loader::load(Round &round) {
    std::vector<PartitionWriter *> waiting;
    for (auto &[id, hosted] : round.hosted) {
        if (hosted.is_over()) {  // another node may have its claim by now
            hosted.unloaded.clear();
        } else if (hosted.claim && !hosted.unloaded.empty()) {
            waiting.push_back(&hosted);
        }
    }
    if (waiting.empty() || round.now < limit_.next_time()) {
        return;
    }
    const auto first = static_cast<ptrdiff_t>(system_.secret_number() % waiting.size());
    std::rotate(waiting.begin(), waiting.begin() + first, waiting.end());
    Query query{{{}, {}, limit_.bytes(), round.last}};
    std::vector<PartitionWriter *> owners;
    for (size_t turn = 0; !waiting.empty(); ++turn) {
        waiting.resize(std::min(waiting.size(), limit_.states() - owners.size()));
        for (PartitionWriter *hosted : waiting) {
            if (turn == 0) {
                query.load.claims.push_back(*hosted->claim);
            }
            const Layout &layout = *hosted->partition->layout;
            query.load.actors.push_back(DurableActor::of(hosted->unloaded[turn].get())->id);
            query.lists.emplace_back(layout.tables.begin(),
                                     layout.tables.begin() + std::ssize(layout.settings.row_lists));
            owners.push_back(hosted);
        }
        std::erase_if(waiting, [&](const PartitionWriter *hosted) { return hosted->unloaded.size() == turn + 1; });
    }
    const Nanos begin = system_.clock().mono();
    round.jobs.add(std::move(query), ask,
                   [this, &round, begin, owners = std::move(owners)](const Query &asked, Result<Answer> answer) {
                       if (!answer.ok()) {
                           return fail(asked.load.actors[0], *owners[0], answer.status(), begin);
                       }
                       limit_.succeeded(begin);
                       return take(round, asked, owners, std::move(answer.value()));
                   });
}

// The first actor moves to the end, because a state that cannot be loaded must not block the rest.
Status Loader::fail(const store::ActorId &first, PartitionWriter &owner, const Status &why, Nanos begin) {
    const std::string which =
        limit_.states() > 1 ? "" : ", for the state of " + first.path + " " + printable(first.key);
    limit_.failed(begin, system_.clock().mono());
    std::rotate(owner.unloaded.begin(), owner.unloaded.begin() + 1, owner.unloaded.end());
    return {why.code(), why.message() + which};
}

// owners: the partition of each actor.
Status Loader::take(Round &round, const Query &query, std::span<PartitionWriter *const> owners, Answer answer) {
    if (answer.states.empty()) {
        round.doubted = query.load.claims;
    }
    for (size_t at = 0, next_counter = 0; answer.counters.ok() && at < answer.states.size(); ++at) {
        const size_t lists = query.lists[at].size();
        auto counters = lists > 0 ? std::make_unique<store::Counter[]>(lists) : nullptr;
        for (size_t list = 0; list < lists; ++list) {
            counters[list] = answer.counters.value()[next_counter++].counter;
        }
        if (const Ptr<Cell> &cell = owners[at]->unloaded.front(); !upkeep_.delays_load(cell)) {
            DurableActor::of(cell.get())->loaded(std::move(answer.states[at]), std::move(counters));
        }
        owners[at]->unloaded.pop_front();
    }
    return std::move(answer.counters.status());
}

}  // namespace motet::durable
