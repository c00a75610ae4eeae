#include "core/durable/writer/read/readers.h"

#include <algorithm>

#include "core/durable/step/row_reader.h"
#include "core/durable/step/stored_message.h"

namespace motet::durable {

namespace {

constexpr size_t kMaxRanges = 512;

bool is_lost(const Request &read) {
    return read.cell->stopped() || DurableActor::of(read.cell.get())->is_void(read.question->read->load);
}

}  // namespace

struct Readers::Work {
    using OfFollowers = std::vector<std::pair<PartitionId, Followers::Need>>;

    std::list<Request> reads;
    OfFollowers lists;
    OfFollowers states;

    std::vector<store::Claim> claims(const Hosted &all) const {
        std::set<const PartitionWriter *> met;
        std::vector<store::Claim> found;
        const auto add = [&](const PartitionId &id) {
            if (const PartitionWriter &hosted = all.at(id); met.insert(&hosted).second) {
                found.push_back(*hosted.claim);
            }
        };
        for (const Request &read : reads) {
            add(DurableActor::of(read.cell.get())->partition->id);
        }
        for (const OfFollowers *needs : {&lists, &states}) {
            for (const auto &[id, need] : *needs) {
                add(id);
            }
        }
        return found;
    }
};

void Readers::take(Request &request, Hosted &all, Nanos now) {
    Question &question = *request.question;
    if (question.read) {
        return reads_.push_back(std::move(request));
    }
    const auto found = all.find(question.partition);
    const bool is_here = found != all.end() && found->second.parent == request.cell;
    if (!question.message) {
        return is_here ? found->second.followers.fail_all("its partition moves to another node") : void();
    }
    if (!is_here) {
        return refuse(question, Code::STOPPED, "its partition does not run on this node");
    }
    followed_.insert(found->first);
    found->second.followers.take(std::move(request.question), now);
}

void Readers::confirmed(PartitionWriter &hosted, const std::string &key, const Step &step, store::LastCommit commit) {
    hosted.followers.confirmed(key, step, commit);
    if (hosted.followers.has_work()) {
        followed_.insert(hosted.partition->id);
    }
}

void Readers::tick(PartitionWriter &hosted, Nanos now) {
    if (hosted.followers.tick(now)) {
        followed_.insert(hosted.partition->id);
    }
}

bool Readers::is_locked(const store::Table &table, Nanos now) const {
    const auto found = locked_.find(table.name);
    return found != locked_.end() && now < found->second.until;
}

Nanos Readers::next_time() const {
    Nanos next = has_more_ ? 0 : INT64_MAX;
    for (const auto &[name, locked] : locked_) {
        next = locked.until > served_at_ ? std::min(next, locked.until) : next;
    }
    return next;
}

void Readers::add_waits(std::vector<StoreReport::TableWait> &waits) const {
    for (const auto &[name, locked] : locked_) {
        const std::string tables = "the table " + name;
        if (std::ranges::count(waits, tables, &StoreReport::TableWait::tables) == 0) {
            waits.push_back({tables, locked.actor, 0, "another session holds a lock", true, locked.since});
        }
    }
}

// Steps go before followers, which only catch up.
void Readers::serve(Round &round) {
    has_more_ = false;
    served_at_ = round.now;
    std::erase_if(locked_, [&](const auto &each) { return round.now >= each.second.until + kSecond; });
    if (reads_.empty() && followed_.empty()) {
        return;
    }
    const size_t most = jobs_.count() < Pool::kOfCallers ? kMaxRanges : 0;
    Work all;
    add_reads(round, all, most);
    add_followers(round, all, most);
    for (const size_t part = round.jobs.part_of(all.reads.size() + all.lists.size());
         !all.reads.empty() || !all.lists.empty();) {
        const auto work = std::make_shared<Work>();
        while (work->reads.size() < part && !all.reads.empty()) {
            work->reads.splice(work->reads.end(), all.reads, all.reads.begin());
        }
        for (; work->reads.size() + work->lists.size() < part && !all.lists.empty(); all.lists.pop_back()) {
            work->lists.push_back(std::move(all.lists.back()));
        }
        scan(round, work);
    }
    if (!all.states.empty()) {
        load_states(round, std::make_shared<Work>(std::move(all)));
    }
}

// The progress of a task depends on the earlier steps of its actor, so that read waits until they are stored.
void Readers::add_reads(Round &round, Work &work, size_t most) {
    for (auto each = reads_.begin(); each != reads_.end();) {
        DurableActor &actor = *DurableActor::of(each->cell.get());
        const RowRead &read = *each->question->read;
        PartitionWriter *hosted = round.partitions.find(actor.partition->id);
        if (!hosted || !hosted->claim || is_lost(*each)) {
            refuse(*each->question, Code::NOT_STORED, name_in_text(actor.id) + " has lost the step that reads");
        } else if (read.task.empty() ? is_locked(*read.range.table, round.now)
                                     : !actor.output().unconfirmed().empty()) {
            ++each;
            continue;
        } else if (!read.task.empty()) {
            each->question->key = actor.id.key;
            followed_.insert(actor.partition->id);
            hosted->followers.take(each->question, round.now);
        } else if (work.reads.size() == most) {
            has_more_ = most > 0;
            return;
        } else {
            work.reads.splice(work.reads.end(), reads_, each++);
            continue;
        }
        each = reads_.erase(each);
    }
}

void Readers::add_followers(Round &round, Work &work, size_t most) {
    for (auto each = followed_.begin(); each != followed_.end();) {
        PartitionWriter *hosted = round.partitions.find(*each);
        if (hosted && hosted->claim) {
            for (Followers::Need &need : hosted->followers.serve(round.now)) {
                if (!need.range || !is_locked(*need.range->table, round.now)) {
                    (need.range ? work.lists : work.states).emplace_back(*each, std::move(need));
                }
            }
        }
        each = hosted && hosted->followers.has_work() ? std::next(each) : followed_.erase(each);
    }
    // The store can answer only the first ones, so any can be the first.
    for (Work::OfFollowers *needs : {&work.lists, &work.states}) {
        if (!needs->empty()) {
            std::rotate(needs->begin(), needs->begin() + static_cast<ptrdiff_t>(Random::mix(++turn_) % needs->size()),
                        needs->end());
        }
        needs->resize(std::min(needs->size(), most));
    }
}

void Readers::scan(Round &round, const std::shared_ptr<Work> &work) {
    store::Scan request{work->claims(round.partitions.all()), {}, int64_t{1} << 20, round.last};
    for (const Request &read : work->reads) {
        request.ranges.push_back(read.question->read->range);
    }
    for (const auto &[id, need] : work->lists) {
        request.ranges.push_back(*need.range);
    }
    const auto take = [this, &round, work, repairs = round.repairs](const store::Scan &asked, auto found) {
        if (found.ok() && found.value().empty()) {
            round.doubt(asked.claims, repairs);
        } else if (found.ok()) {
            take_rows(round, *work, asked, found.value());
        }
        has_more_ = has_more_ || !work->reads.empty() || !work->lists.empty();
        reads_.splice(reads_.begin(), work->reads);
        return std::move(found.status());
    };
    round.jobs.add(Lane::callers, std::move(request), &store::StoreQueries::scan, take, jobs_.token());
}

// It leaves the reads that have no answer yet. A step that was lost meanwhile must not get rows that others have
// changed.
void Readers::take_rows(Round &round, Work &work, const store::Scan &request, std::span<store::FoundRows> found) {
    const size_t reads = work.reads.size();
    auto next_read = work.reads.begin();
    for (size_t at = 0; at < std::min(found.size(), request.ranges.size()); ++at) {
        const store::RowRange &range = request.ranges[at];
        if (found[at].is_locked) {
            Locked &locked = locked_.try_emplace(range.table->name, Locked{{}, round.now}).first->second;
            locked.actor = {range.table->path, range.key};
            locked.until = round.now + std::clamp((round.now - locked.since) / 4, 50 * kMillisecond, kSecond);
            return;
        }
        if (range.most > 0) {
            locked_.erase(range.table->name);
        }
        if (at >= reads) {
            const auto &[id, need] = work.lists[at - reads];
            if (PartitionWriter *hosted = round.partitions.find(id)) {
                hosted->followers.take_rows(need, found[at]);
            }
        } else if (const auto read = next_read++; !is_lost(*read)) {
            DurableActor::of(read->cell.get())->open_step().keep_rows(*read->question->read, found[at]);
            if (answer_read(*read->question, found[at])) {
                work.reads.erase(read);
            }
        }
    }
}

void Readers::load_states(Round &round, const std::shared_ptr<Work> &work) {
    store::Load request{work->claims(round.partitions.all()), {}, int64_t{1} << 20, round.last};
    for (const auto &[id, need] : work->states) {
        request.actors.push_back({id.first, need.feed.first});
    }
    const auto take = [this, &round, work, repairs = round.repairs](const store::Load &asked, auto states) {
        for (size_t at = 0; states.ok() && at < std::min(states.value().size(), work->states.size()); ++at) {
            const auto &[id, need] = work->states[at];
            if (PartitionWriter *hosted = round.partitions.find(id)) {
                hosted->followers.take_state(need, std::move(states.value()[at]));
            }
        }
        if (states.ok() && states.value().empty()) {
            round.doubt(asked.claims, repairs);
        }
        has_more_ = true;
        return std::move(states.status());
    };
    const auto ask = [](store::StoreQueries &store, const store::Load &load) { return store.load(load); };
    round.jobs.add(Lane::callers, std::move(request), ask, take, jobs_.token());
}

}  // namespace motet::durable
