#include "core/entity/writer/committer.h"

#include <algorithm>

#include "core/base/assertion.h"
#include "core/base/hash.h"
#include "core/entity/step/origin.h"
#include "core/entity/step/stored_message.h"

namespace motet::durable {

// Returns the tables of the first steps that an error of the store is about. It begins with the name of the table,
// unless a deferred constraint has failed.
static std::set<const store::Table *> tables_to_blame(const std::deque<Request> &steps, size_t count,
                                                      const Status &why) {
    std::set<const store::Table *> tables;
    for (size_t at = 0; at < count; ++at) {
        tables.merge(tables_written_by(steps[at]));
    }
    const auto is_named = [&why](const store::Table *table) { return why.message().starts_with(table->name + ":"); };
    const auto named = std::ranges::find_if(tables, is_named);
    return named == tables.end() ? tables : std::set{*named};
}

void Committer::add(Request step) {
    awaited_steps_ -= awaited_steps_ > 0 && step.step->handled && is_unstored(*step.step->handled) ? 1 : 0;
    steps_.push_back(std::move(step));
}

Status Committer::commit(Nanos now) {
    if (!open_) {
        build_batch(now);
    }
    if (!open_) {
        return {};
    }
    store::Batch &batch = open_->batch;
    batch.nonce = static_cast<int64_t>(system_.secret_number());  // an earlier request may have used the same ids
    bool has_repeats = false;
    Result<bool> stored = store_.commit(batch, &has_repeats);
    if (const Code code = stored.status().code();
        code == Code::REFUSAL || code == Code::INVALID || (code == Code::NOT_BEGUN && !open_->is_in_doubt)) {
        return reject(stored.status(), now);
    }
    if (!stored.ok()) {
        open_->is_in_doubt = true;
        for (store::Save &save : batch.saves) {  // their uploads may be gone
            save.upload = 0;
        }
        return std::move(stored.status());
    }
    if (!stored.value()) {
        return settle(now);
    }
    confirm(has_repeats, now);
    return {};
}

Status Committer::commit_upkeep(store::Batch batch, Nanos now) {
    MOTET_ASSERT(!open_);
    batch.now = wall_time(system_);
    batch.last = parts_.fence.last();
    open_ = OpenBatch{.batch = std::move(batch), .is_upkeep = true};
    return commit(now);
}

void Committer::begin_anew(const std::string &why) {
    open_.reset();
    parts_.fence.begin_anew(why);
}

// ---- Building a batch

// Returns the partitions that have added something. bytes: for the posts from outside.
std::set<const PartitionWriter *> Committer::add_changes(store::Batch &batch, int64_t bytes, Nanos now) {
    if (!parts_.partitions.is_due(now)) {
        return {};
    }
    std::vector<PartitionWriter *> changed;
    for (auto &[id, hosted] : parts_.partitions.all()) {
        if (hosted.has_changes()) {
            changed.push_back(&hosted);
        }
    }
    std::set<const PartitionWriter *> touched;
    for (PartitionWriter *hosted : changed) {
        if (hosted->add_changes(system_, batch, bytes / std::ssize(changed) + 1, stable_hash(report_.id))) {
            touched.insert(hosted);
        }
        awaited_steps_ += std::exchange(hosted->started, 0);
    }
    return touched;
}

// Returns whether the next batch waits. The posts that came during the last commit have only just begun, and most
// handlers take far less time than a commit. Without a moment for them, each would wait for two commits.
bool Committer::gathers(bool has_changes, Nanos now) {
    if (awaited_steps_ > 0 && awaited_until_ == 0) {
        awaited_until_ = now + std::min(last_duration_ / 8, 2 * kMillisecond);
    }
    if (has_changes || awaited_steps_ == 0 || now >= awaited_until_) {
        awaited_steps_ = 0;
        awaited_until_ = 0;
    }
    return !has_changes && (steps_.empty() || awaited_steps_ > 0);
}

// The store frees an id before it adds posts. So in one batch, a mere repetition of the failed post would run again.
static bool repeats_id(const store::Batch &batch, const store::Message &failed) {
    const std::string once = Origin::of(failed).id;
    return std::ranges::any_of(
        batch.posts, [&](const store::Post &each) { return each.once == once && each.message.actor == failed.actor; });
}

// A batch is what has gathered while the last one ran. The changes of the partitions come first, because a step that
// fails must replace what they say about its key.
void Committer::build_batch(Nanos now) {
    constexpr size_t kMaxSteps = 4096;
    constexpr size_t kMaxBytes = size_t{4} << 20;
    parts_.locks.advance(steps_, now);
    std::erase_if(steps_, [](const Request &each) {
        return DurableActor::of(each.cell.get())->is_void(each.step->load) || each.cell->stopped();
    });
    parts_.locks.set_aside(steps_);
    BatchBuilder builder(wall_time(system_));
    std::set<const PartitionWriter *> touched = add_changes(builder.batch(), kMaxBytes, now);
    if (gathers(!touched.empty(), now)) {
        return;
    }
    std::set<const ClaimGroup *> partitions;
    size_t steps = 0;
    size_t bytes = 0;
    suspects_ = std::min(suspects_, steps_.size());
    const size_t most = suspects_ > 0 ? (suspects_ + 1) / 2 : std::min(steps_.size(), kMaxSteps);
    for (; steps < most && bytes < kMaxBytes; ++steps) {
        const Request &next = steps_[steps];
        const DurableActor &actor = *DurableActor::of(next.cell.get());
        MOTET_ASSERT(!next.step->handled || next.step->handled->actor == actor.id);  // invariant 3 of DurableActor
        if (next.step->frees_id && repeats_id(builder.batch(), *next.step->handled)) {
            break;
        }
        builder.add(actor.id, actor.partition->id.second, *next.step, next.upload);
        builder.add_rows(actor.id, *actor.partition->layout, *next.step);
        if (partitions.insert(actor.partition.get()).second) {
            touched.insert(parts_.partitions.find(*next.cell));
        }
        bytes += next.step->bytes;
    }
    store::Batch &batch = builder.batch();
    batch.last = parts_.fence.last();
    MOTET_ASSERT(!touched.contains(nullptr));  // no step is written without a claim
    touched.erase(nullptr);
    for (const PartitionWriter *hosted : touched) {
        MOTET_ASSERT(hosted->claim);  // without one, its steps would be void
        batch.claims.push_back(*hosted->claim);
        if (hosted->may_have_mark && !batch.saves.empty()) {
            batch.rows.published.push_back({hosted->claim->path, hosted->claim->partition, ""});
        }
    }
    std::ranges::sort(batch.claims, {},
                      [](const store::Claim &claim) { return std::tie(claim.path, claim.partition); });
    open_ = OpenBatch{std::move(batch), steps};
}

// ---- A batch that the store has not taken

// The partitions add their changes to the next batch again.
void Committer::undo_changes(std::span<const store::Claim> claims) {
    Hosted &all = parts_.partitions.change_all();
    for (const store::Claim &claim : claims) {
        if (const auto hosted = all.find({claim.path, claim.partition}); hosted != all.end()) {
            hosted->second.undo_changes();
        }
    }
}

// A constraint of the user has rejected the batch, and its error names no step. So the next batches have half of the
// suspects each, until one step fails alone. That keeps the order of all steps, and the first of two rivals wins.
// If a table was only locked, its steps wait instead.
Status Committer::reject(const Status &why, Nanos now) {
    if (open_->is_in_doubt) {  // an earlier attempt could still pass
        begin_anew("the store has rejected a batch whose first attempt has had no answer");
        return {};
    }
    const OpenBatch rejected = *std::exchange(open_, std::nullopt);
    const bool is_alone = rejected.steps == 1;
    undo_changes(rejected.batch.claims);
    const std::set<const store::Table *> tables = tables_to_blame(steps_, rejected.steps, why);
    if (rejected.is_upkeep) {
        parts_.upkeep.rejected(why, now);
    } else if (why.code() == Code::NOT_BEGUN && !tables.empty()) {
        for (const store::Table *table : tables) {
            parts_.locks.note(*table, TableLocks::Use::write);
        }
    } else if (why.code() == Code::NOT_BEGUN || rejected.steps == 0 ||
               (is_alone && steps_.front().step->is_rejection)) {
        return {Code::IO, why.message()};  // no table of a user is to blame
    } else if (Request &first = steps_.front(); is_alone) {
        for (const store::Table *table : tables) {
            queue_.faults().note_rejected(*table, DurableActor::of(first.cell.get())->id.key, why, now);
        }
        first.upload = 0;
        first.step = parts_.partitions.find(*first.cell)->reject(*first.cell, why, now);
        suspects_ = 0;
        if (!first.step) {  // the actor has ended meanwhile
            steps_.pop_front();
        }
    } else {
        suspects_ = rejected.steps;
    }
    return {};
}

// The store has refused the batch. The number of the last commit shows whether an earlier attempt is stored. If none
// is, none will be, because a claim of the batch is lost.
Status Committer::settle(Nanos now) {
    Fence &fence = parts_.fence;
    const std::vector<store::Claim> own = open_->batch.claims;
    const bool is_in_doubt = open_->is_in_doubt;
    Result<store::Checked> checked = store_.check(own, fence.last().writer);
    if (!checked.ok()) {
        return std::move(checked.status());
    }
    if (is_in_doubt && checked.value().number == fence.last().number + 1) {
        confirm(true, now);  // the answer that would have told is lost
    }
    open_.reset();
    if (checked.value().number != fence.last().number) {
        fence.lose_all(is_in_doubt ? Code::OUTCOME_UNKNOWN : Code::NOT_STORED, now);
        return {};
    }
    undo_changes(own);
    return fence.meet_owners(own, checked.value().claims, now);
}

// ---- A batch that is stored

void Committer::confirm(bool has_repeats, Nanos begin) {
    const store::Batch &batch = open_->batch;
    const Now now = system_.clock().now();
    parts_.fence.advance(begin);
    last_duration_ = now.mono - begin;
    ++report_.commits;
    report_.steps += open_->steps;
    report_.task_changes += batch.tasks.size();
    report_.commit_time += last_duration_;
    for (const store::Claim &claim : batch.claims) {
        if (PartitionWriter *hosted = parts_.partitions.find({claim.path, claim.partition});
            hosted && hosted->claim && !open_->is_upkeep) {
            hosted->may_have_mark = hosted->may_have_mark && batch.saves.empty();
            MOTET_ASSERT(hosted->claim->owner == claim.owner);
            hosted->confirm_changes(has_repeats, now.mono);
            if (hosted->has_unsettled()) {
                parts_.partitions.change(*hosted);
            }
        }
    }
    open_->is_upkeep ? parts_.upkeep.confirmed(begin, now.mono) : confirm_steps(open_->steps, now);
    for (const store::Receipt &receipt : batch.receipts) {
        if (PartitionWriter *hosted = parts_.partitions.find({receipt.actor.path, receipt.partition});
            hosted && !parts_.upkeep.delays(receipt)) {
            hosted->replies.answer(receipt);
        }
    }
    on_stored_(batch);
    open_.reset();
}

void Committer::confirm_steps(size_t count, Now now) {
    suspects_ -= std::min(suspects_, count);
    for (; count > 0; --count, steps_.pop_front()) {
        Cell &cell = *steps_.front().cell;
        const Step &step = *steps_.front().step;
        Output &output = DurableActor::of(&cell)->output();
        MOTET_ASSERT(!DurableActor::of(&cell)->is_void(step.load));
        report_.failed_messages += step.error || step.frees_id ? 1 : 0;
        if (queue_.faults().has_rejections()) {
            for (const store::Table *table : tables_written_by(steps_.front())) {
                queue_.faults().note_written(*table);
            }
        }
        const bool clears = step.rows && step.rows->has_long_clear;
        if (PartitionWriter *hosted =
                clears || parts_.partitions.has_followers() ? parts_.partitions.find(cell) : nullptr) {
            parts_.readers.confirmed(*hosted, DurableActor::of(&cell)->id.key, step);
            if (clears) {
                parts_.upkeep.await_clear(steps_.front().cell, *hosted);
            }
        }
        output.confirm(step);
        output.flush();
        if (PartitionWriter *hosted =
                step.handled || step.is_rejection || !step.reminders.empty() ? parts_.partitions.find(cell) : nullptr) {
            parts_.partitions.change(*hosted).confirmed(cell, step, now);
        }
    }
}

}  // namespace motet::durable
