#include "core/features/durable/hosted_partition.h"

#include <algorithm>

#include "core/base/patience.h"
#include "core/base/text.h"
#include "core/features/durable/store/rules.h"
#include "core/features/durable/stored_message.h"
#include "core/local/actor/lifecycle/handover.h"

namespace motet::durable {

namespace {

void report_parked(Cell &actor, const Step &step) {
    const store::Message &message = *step.handled;
    const char *outcome = step.reminders.empty() ? "is parked until `motet state retry`" : "waits for its next time";
    const std::string why = "the stored message " + store::public_id(message) + " has failed " +
                            std::to_string(message.attempts + 1) + " times, and " + outcome + ": " + *step.error;
    actor.system().dead_letters().take(make_envelope(message), Code::UNHANDLED, actor, 0, why);
}

}  // namespace

void HostedPartition::open(const Ptr<Cell> &cell) {
    DurableActor &actor = *DurableActor::of(cell.get());
    actors_[actor.id.key] = cell;
    if (deliveries) {
        deliveries->opened(actor);
    }
    unloaded.push_back(cell);
}

void HostedPartition::close(const Cell &cell) {
    const DurableActor &actor = *DurableActor::of(&cell);
    const auto found = actors_.find(actor.id.key);
    if (found == actors_.end() || found->second.get() != &cell) {
        return;
    }
    if (deliveries) {
        deliveries->closed(actor);
    }
    actors_.erase(found);
}

bool HostedPartition::is_over() const {
    return actors_.empty() && (!parent || parent->stopped()) &&
           std::ranges::all_of(posting, [](const Ptr<Cell> &cell) { return cell->stopped(); }) && posts_.empty() &&
           refused_.empty();
}

void HostedPartition::claimed(System &system, store::Claim stored) {
    deliveries.emplace(system, *partition, actors_, parent, wall_time(system), std::exchange(unrecorded_, {}));
    claim = std::move(stored);
}

void HostedPartition::lose(Code code, const std::string &why, bool ends) {
    if (deliveries) {
        unrecorded_ = deliveries->unrecord_starts();
    }
    claim.reset();
    deliveries.reset();
    unloaded.clear();
    if (code == Code::OUTCOME_UNKNOWN) {
        refused_.splice(refused_.end(), posts_);
    }
    for (Taken &each : std::exchange(refused_, {})) {
        DurableActor::of(each.actor.get())->posts().refuse(std::move(each.post), Code::OUTCOME_UNKNOWN, why);
    }
    undo_changes();
    for (const auto &[key, cell] : actors_) {
        if (ends) {
            cell->deliver_system(new SystemMessage{.kind = SystemKind::stop, .subject = {}, .code = code, .text = why});
        }
        DurableActor::of(cell.get())->lose(code, why);
        unloaded.push_back(cell);
    }
}

void HostedPartition::release_unloaded() {
    std::erase_if(unloaded, [](const Ptr<Cell> &cell) { return cell->stopped(); });
    std::erase_if(posting, [](const Ptr<Cell> &cell) { return cell->stopped(); });
    for (const Ptr<Cell> &cell : unloaded) {
        if (cell->inbox().returns_messages()) {
            hand_over(*cell, true);
        }
    }
}

void HostedPartition::wake() {
    if (deliveries) {
        deliveries->read_at(0);
    }
}

// The actors take turns. The size of a backlog is known only some commits later, so one batch adds no more than a small
// part of the limit to it.
bool HostedPartition::add_changes(System &system, store::Batch &batch, int64_t bytes) {
    const int64_t share =
        std::min(bytes / std::max<int64_t>(std::ssize(posting), 1), partition->layout->settings.max_backlog / 16);
    for (size_t turns = posting.size(); turns > 0 && bytes > 0; --turns, posting.pop_front()) {
        const Ptr<Cell> cell = posting.front();
        DurableActor &actor = *DurableActor::of(cell.get());
        for (const int64_t until = bytes - share; OwnedEnvelope post = actor.posts().take();) {
            bytes -= patiently([&] { return add_post(system, cell, post, batch); });
            if (bytes <= until) {
                patiently([&] { posting.push_back(cell); });
                break;
            }
        }
    }
    deliveries->add_changes(batch);
    return !posts_.empty() || deliveries->has_changes();
}

// Returns its size. Takes the post only if it does not throw.
int64_t HostedPartition::add_post(System &system, const Ptr<Cell> &cell, OwnedEnvelope &post, store::Batch &batch) {
    const Layout &layout = *partition->layout;
    DurableActor &actor = *DurableActor::of(cell.get());
    Result<store::Post> opened = open_post(system, layout, actor.id.key, *post);
    if (!opened.ok()) {
        actor.posts().refuse(std::move(post), opened.status().code(), opened.status().message());
        return store::kRowSize;
    }
    const int64_t size = store::row_size(opened.value().message);
    const bool is_full =
        partition->workers ? queue_size >= layout.settings.max_backlog : deliveries->is_full(actor.id.key);
    std::list<Taken> taken(1);
    if (!is_full) {
        batch.posts.push_back(std::move(opened.value()));
        queue_size += partition->workers ? size : 0;
    }
    taken.front() = {cell, std::move(post), is_full ? std::move(opened.value().once) : std::string()};
    std::list<Taken> &own = is_full ? refused_ : posts_;
    own.splice(own.end(), taken);
    return size;
}

Status HostedPartition::answer_refused(
    const std::function<Result<std::vector<bool>>(std::span<const std::string>)> &remembers) {
    std::vector<std::string> values;
    for (const Taken &each : refused_) {
        values.push_back(each.once);
    }
    Result<std::vector<bool>> known = remembers(values);
    for (size_t i = 0; known.ok() && !refused_.empty(); ++i, refused_.pop_front()) {
        DurableActor &actor = *DurableActor::of(refused_.front().actor.get());
        const std::string why = "the stored messages that wait for " + actor.id.path +
                                (actor.id.key.empty() ? "" : " with the key " + excerpt(actor.id.key)) +
                                " have reached durable.max-backlog, " +
                                std::to_string(partition->layout->settings.max_backlog) +
                                " bytes; repeat the post when some are handled. `motet state messages` shows them";
        if (known.value()[i]) {
            actor.posts().confirm(std::move(refused_.front().post));
        } else {
            actor.posts().refuse(std::move(refused_.front().post), Code::QUEUE_FULL, why);
        }
    }
    return std::move(known.status());
}

void HostedPartition::confirm_changes() {
    for (Taken &each : std::exchange(posts_, {})) {
        DurableActor::of(each.actor.get())->posts().confirm(std::move(each.post));
    }
    deliveries->confirm_changes();
}

void HostedPartition::undo_changes() {
    for (; !posts_.empty(); posts_.pop_back()) {
        DurableActor::of(posts_.back().actor.get())->posts().put_back(std::move(posts_.back().post));
    }
}

void HostedPartition::confirmed(Cell &cell, const Step &step, Now now) {
    if (step.parks) {
        report_parked(cell, step);
    }
    if (partition->workers && step.handled && (!step.error || step.parks)) {
        queue_size -= store::row_size(*step.handled);
    }
    if (deliveries) {
        deliveries->confirmed(*DurableActor::of(&cell), step, now);
    }
}

}  // namespace motet::durable
