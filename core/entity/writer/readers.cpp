#include "core/entity/writer/readers.h"

#include <algorithm>

#include "core/entity/step/stored_message.h"
#include "core/entity/step/unknown_fields.h"
#include "core/features/contract/contracts.h"

namespace motet::durable {

namespace {

constexpr size_t kMaxRanges = 512;

// The reader of NAME.page has its rows as NAME.row. Returns nullptr if it has declared no such type.
const contract::Schema *row_schema_of(const Question &question) {
    constexpr std::string_view kPage = ".page";
    const char *name = TypeTable::of_process().name(question.message->type());
    const std::string_view page = name ? name : "";
    return question.read->unknown && page.ends_with(kPage)
               ? Contracts::of(question.message->sender()->system())
                     .reader_of(std::string(page.substr(0, page.size() - kPage.size())) + ".row")
               : nullptr;
}

// Replaces the stored rows by those of the step itself, and sends the page.
void answer_read(const Question &question, const store::FoundRows &found) {
    const RowRead &read = *question.read;
    const std::string name =
        "the " + read.range.table->collection + " of " + name_in_text({read.range.table->path, read.range.key});
    if (!found.error.empty()) {
        return refuse(question, Code::FAILED, name + " cannot be read: " + found.error);
    }
    std::map<store::RowId, std::string_view> rows;
    int64_t stored = 0;
    for (const auto &[id, data] : found.rows) {
        rows.emplace(id, data);
        stored += std::ssize(data);
    }
    for (const auto &[id, row] : read.own) {
        row ? void(rows[id] = row->data) : void(rows.erase(id));
    }
    while (std::ssize(rows) > read.limit) {
        rows.erase(read.range.is_reversed ? rows.begin() : std::prev(rows.end()));
    }
    if (stored >= read.range.most_bytes && std::ssize(found.rows) < read.range.most) {
        return refuse(question, Code::TOO_LARGE, name + ": these rows have more than 16 MiB; read fewer at once");
    }
    const contract::Schema *schema = row_schema_of(question);
    std::vector<std::string> items;
    for (const auto &[id, data] : rows) {
        items.push_back(make_item(id, data));
        if (schema) {
            read.unknown->note(*read.range.table, id, *schema, data);
        }
    }
    answer(question, question.message->type(), make_page(items));
}

}  // namespace

struct Readers::Work {
    using OfFollowers = std::vector<std::pair<PartitionWriter *, Followers::Need>>;

    std::set<const PartitionWriter *> partitions;
    std::vector<std::list<Request>::iterator> reads;
    OfFollowers lists;
    OfFollowers states;

    std::vector<store::Claim> claims() const {
        std::vector<store::Claim> all;
        for (const PartitionWriter *hosted : partitions) {
            all.push_back(*hosted->claim);
        }
        return all;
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

void Readers::confirmed(PartitionWriter &hosted, const std::string &key, const Step &step) {
    hosted.followers.confirmed(key, step);
    if (hosted.followers.has_work()) {
        followed_.insert(hosted.partition->id);
    }
}

void Readers::tick(PartitionWriter &hosted, Nanos now) {
    if (hosted.followers.tick(now)) {
        followed_.insert(hosted.partition->id);
    }
}

void Readers::serve(Round &round) {
    has_more_ = false;
    if (reads_.empty() && followed_.empty()) {
        return;
    }
    const auto work = std::make_shared<Work>();
    add_reads(round, *work);
    add_followers(round, *work);
    scan(round, work);
    load_states(round, work);
}

// A read waits until the earlier steps of its actor are stored, so only its own step is missing in the store.
void Readers::add_reads(Round &round, Work &work) {
    for (auto each = reads_.begin(); each != reads_.end();) {
        DurableActor &actor = *DurableActor::of(each->cell.get());
        const RowRead &read = *each->question->read;
        const auto found = round.hosted.find(actor.partition->id);
        const auto matters = [&](const auto &step) { return step->rows || !read.task.empty(); };
        if (found == round.hosted.end() || !found->second.claim || each->cell->stopped() || actor.is_void(read.load)) {
            refuse(*each->question, Code::NOT_STORED, name_in_text(actor.id) + " has lost the step that reads");
        } else if (std::ranges::any_of(actor.output().unconfirmed(), matters) ||
                   (read.range.most > 0 && locks_.is_locked(*read.range.table, TableLocks::Use::read))) {
            ++each;
            continue;
        } else if (!read.task.empty()) {
            each->question->key = actor.id.key;
            followed_.insert(found->first);
            found->second.followers.take(each->question, round.now);
        } else if (read.range.most == 0) {
            answer_read(*each->question, {});
        } else {
            has_more_ = work.reads.size() == kMaxRanges;
            if (has_more_) {
                return;
            }
            work.partitions.insert(&found->second);
            work.reads.push_back(each++);
            continue;
        }
        each = reads_.erase(each);
    }
}

void Readers::add_followers(Round &round, Work &work) {
    for (auto each = followed_.begin(); each != followed_.end();) {
        const auto found = round.hosted.find(*each);
        PartitionWriter *hosted = found == round.hosted.end() ? nullptr : &found->second;
        if (hosted && hosted->claim) {
            for (Followers::Need &need : hosted->followers.serve(round.now)) {
                if (!need.range || !locks_.is_locked(*need.range->table, TableLocks::Use::read)) {
                    (need.range ? work.lists : work.states).emplace_back(hosted, std::move(need));
                    has_more_ = true;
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
        needs->resize(std::min(needs->size(), kMaxRanges));
        for (const auto &[hosted, need] : *needs) {
            work.partitions.insert(hosted);
        }
    }
}

// The next commit waits for this request, so it is small. Steps go before followers, which only catch up.
void Readers::scan(Round &round, const std::shared_ptr<const Work> &work) {
    store::Scan request{work->claims(), {}, int64_t{1} << 20, round.last};
    for (const auto &read : work->reads) {
        request.ranges.push_back(read->question->read->range);
    }
    for (const auto &[hosted, need] : work->lists) {
        request.ranges.push_back(*need.range);
    }
    if (request.ranges.empty()) {
        return;
    }
    round.jobs.add(std::move(request), &store::StoreQueries::scan,
                   [this, &round, work](const store::Scan &asked, auto found) {
                       if (found.ok()) {
                           take_rows(round, *work, asked, found.value());
                       }
                       return std::move(found.status());
                   });
}

void Readers::take_rows(Round &round, const Work &work, const store::Scan &request, std::span<store::FoundRows> found) {
    for (size_t at = 0; at < std::min(found.size(), request.ranges.size()); ++at) {
        if (found[at].is_locked) {
            locks_.note(*request.ranges[at].table, TableLocks::Use::read);
            continue;
        }
        if (const std::string &error = found[at].error; !error.empty()) {
            faults_.note_rejected(*request.ranges[at].table, request.ranges[at].key, {Code::INVALID, error}, round.now);
        }
        if (at < work.reads.size()) {
            answer_read(*work.reads[at]->question, found[at]);
            reads_.erase(work.reads[at]);
        } else {
            const auto &[hosted, need] = work.lists[at - work.reads.size()];
            hosted->followers.take_rows(need, found[at]);
        }
    }
    has_more_ = has_more_ || found.size() < request.ranges.size();
    if (found.empty()) {
        round.doubted = request.claims;
    }
}

void Readers::load_states(Round &round, const std::shared_ptr<const Work> &work) {
    if (work->states.empty()) {
        return;
    }
    store::Load request{work->claims(), {}, int64_t{1} << 20, round.last};
    for (const auto &[hosted, need] : work->states) {
        request.actors.push_back({hosted->partition->id.first, need.feed.first});
    }
    round.jobs.add(
        std::move(request), &store::StoreQueries::load, [&round, work](const store::Load &asked, auto states) {
            for (size_t at = 0; states.ok() && at < std::min(states.value().size(), work->states.size()); ++at) {
                work->states[at].first->followers.take_state(work->states[at].second, std::move(states.value()[at]));
            }
            if (states.ok() && states.value().empty()) {
                round.doubted = asked.claims;
            }
            return std::move(states.status());
        });
}

}  // namespace motet::durable
