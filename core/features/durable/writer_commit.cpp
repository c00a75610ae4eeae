// How the Writer commits a batch, and settles one whose answer was lost.
#include "core/features/durable/store/rules.h"
#include "core/features/durable/stored_message.h"
#include "core/features/durable/writer.h"

namespace motet::durable {

Status Writer::commit() {
    if (!batch_) {
        build_batch();
    }
    if (!batch_) {
        return {};
    }
    Result<bool> stored = store_.commit(*batch_);
    if (!stored.ok()) {
        is_in_doubt_ = true;
        return std::move(stored.status());
    }
    if (!stored.value()) {
        return settle();
    }
    confirm();
    return {};
}

// A batch is what has gathered while the last one ran.
void Writer::build_batch() {
    constexpr size_t kMaxSteps = 4096;
    constexpr size_t kMaxBytes = size_t{4} << 20;
    std::erase_if(steps_, [](const Request &each) {
        return DurableActor::of(each.cell.get())->is_void(*each.step) || each.cell->stopped();
    });
    if (steps_.empty()) {
        return;
    }
    BatchBuilder builder;
    std::set<const Partition *> touched;
    size_t bytes = 0;
    for (batch_size_ = 0; batch_size_ < std::min(steps_.size(), kMaxSteps) && bytes < kMaxBytes; ++batch_size_) {
        const Request &next = steps_[batch_size_];
        const DurableActor &actor = *DurableActor::of(next.cell.get());
        builder.add(actor.id, actor.partition->id.second, *next.step);
        touched.insert(actor.partition.get());
        bytes += next.step->bytes;
    }
    batch_ = builder.finish();
    batch_->now = wall_time(system_);
    for (const auto &[id, hosted] : hosted_) {
        if (touched.contains(hosted.partition.get())) {
            batch_->claims.push_back(*hosted.claim);  // without one, its steps would be void
        }
    }
    is_in_doubt_ = false;
}

// The store has refused the batch. An earlier attempt has raised the versions of all its claims or of none. So each
// claim that this node still has shows the outcome.
Status Writer::settle() {
    const std::vector<store::Claim> own = batch_->claims;
    Result<std::vector<store::Claim>> checked = store_.check(own);
    if (!checked.ok()) {
        return std::move(checked.status());
    }
    const auto has = [&](size_t i, int commits) {
        return checked.value()[i].owner == own[i].owner && checked.value()[i].version == own[i].version + commits;
    };
    bool is_stored = false;
    bool is_known = !is_in_doubt_;
    for (size_t i = 0; i < own.size(); ++i) {
        is_stored = is_stored || (is_in_doubt_ && has(i, 1));
        is_known = is_known || is_stored || has(i, 0);
    }
    if (is_stored) {
        confirm();
    }
    batch_.reset();
    for (size_t i = 0; i < own.size(); ++i) {
        if (!has(i, is_stored ? 1 : 0)) {
            lose(own[i], checked.value()[i], is_known ? Code::NOT_STORED : Code::OUTCOME_UNKNOWN);
        }
    }
    return {};
}

void Writer::confirm() {
    const Now now = system_.clock().now();
    ++report_.commits;
    report_.steps += batch_size_;
    report_.commit_time += now.mono - now_;
    report_.failed_messages += batch_->failures.size();
    count_at_ = batch_->failures.empty() ? count_at_ : std::min(count_at_, tick_at_);
    for (const store::Claim &claim : batch_->claims) {
        if (const auto found = hosted_.find({claim.path, claim.partition});
            found != hosted_.end() && found->second.claim) {
            ++found->second.claim->version;
        }
    }
    for (; batch_size_ > 0; --batch_size_, steps_.pop_front()) {
        Cell &cell = *steps_.front().cell;
        const Step &step = *steps_.front().step;
        Output &output = DurableActor::of(&cell)->output();
        output.confirm();
        output.flush();
        if (Hosted *hosted = step.handled || !step.reminders.empty() ? find(cell) : nullptr) {
            hosted->confirmed(cell, step, now);
        }
    }
    for (const store::Post &post : batch_->posts) {
        PartitionId id{post.message.actor.path, store::partition_of_key(post.message.actor.key, post.message.count)};
        if (const auto found = hosted_.find(id); found != hosted_.end() && !found->second.is_over()) {
            found->second.read_at(0);
        } else {
            posted_.insert(std::move(id));
        }
    }
    batch_.reset();
}

// Nothing decides between two nodes that run one plain actor, so the later one keeps it.
void Writer::lose(const store::Claim &own, const store::Claim &found, Code code) {
    const auto hosted = hosted_.find({own.path, own.partition});
    if (hosted == hosted_.end()) {
        return;
    }
    const bool went_back = found.owner != 0 && found.version < own.version;
    const bool has_rival = !went_back && found.owner != 0 && found.node != node_;
    const bool ends = has_rival && hosted->second.partition->layout->is_plain();
    const std::string why = went_back   ? "the store has lost confirmed steps, as after a restore or a failover"
                            : ends      ? found.node + " runs it too; in a cluster, make it a singleton"
                            : has_rival ? found.node + " has claimed it in the store"
                                        : "its claim in the store was revoked";
    ++report_.lost_claims;
    if (const std::optional<std::string> more = system_.log().admit(went_back ? "lost steps" : "lost claims", now_)) {
        system_.log().write(went_back || ends ? LogLevel::error : LogLevel::warning, [&] {
            return own.path + (own.count > 1 ? "/" + std::to_string(own.partition) : "") +
                   (ends ? " is stopped: " : " must load its states again: ") + why + *more;
        });
    }
    hosted->second.lose(code, why, ends);
    if (ends) {
        hosted->second.claim_at = INT64_MAX;
    }
}

}  // namespace motet::durable
