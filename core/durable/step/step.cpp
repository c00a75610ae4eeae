#include "core/durable/step/step.h"

#include <algorithm>

#include "core/durable/step/origin.h"
#include "core/store/rules.h"

namespace motet::durable {

bool renew(store::Message &reminder, const store::Reminder &change) {
    if (change.change != store::Reminder::Change::renew || reminder.schedule != change.message.schedule) {
        return false;
    }
    reminder.type = change.message.type;
    reminder.data = change.message.data;
    return true;
}

void apply_reminders(const Step &step, std::list<store::Message> &messages) {
    for (const store::Reminder &change : step.reminders) {
        messages.remove_if([&](store::Message &each) {
            return change.cancels_all() ? !each.name.empty() : each.has_name_of(change.message) && !renew(each, change);
        });
    }
}

Nanos pause_after(int32_t earlier) { return std::min(100 * kMillisecond << std::clamp(earlier, 0, 10), 60 * kSecond); }

void BatchBuilder::add(const store::ActorId &actor, const Step &step, int64_t upload) {
    if (step.save) {
        const auto [found, is_first] = saves_.emplace(reinterpret_cast<uintptr_t>(&actor), batch_.saves.size());
        if (is_first) {
            batch_.saves.push_back({actor, nullptr});
        }
        batch_.saves[found->second].state = *step.save;
        batch_.saves[found->second].upload = upload;
    }
    for (const store::Reminder &change : step.reminders) {
        add_reminder(actor, change);
    }
    add_tasks(actor, step);
    batch_.posts.insert(batch_.posts.end(), step.posts.begin(), step.posts.end());
    batch_.receipts.append_range(step.receipts);
    if (step.handled) {
        add_handled(step);
    }
}

// The store checks the names before it writes the batch, so it must not check those that an earlier step has freed.
// None has taken one, because a batch ends before such a step; see can_add().
void BatchBuilder::add_tasks(const store::ActorId &actor, const Step &step) {
    for (const store::TaskChange &task : step.new_tasks) {
        if (!has_task_.contains({&actor, task->name}) && !has_task_.contains({&actor, ""})) {
            batch_.new_tasks.push_back(task);
        }
    }
    for (const store::TaskChange &task : step.tasks) {
        batch_.tasks.push_back(task);
        has_task_[{&actor, task->name}] = !task->kind.empty();
    }
    if (step.handled && step.handled->is_of_task && step.fate != Fate::is_parked && !step.comes_again()) {
        has_task_.try_emplace({&actor, step.handled->name}, false);
    }
}

bool BatchBuilder::can_add(const store::ActorId &actor, const Step &step) const {
    return std::ranges::none_of(step.new_tasks, [&](const store::TaskChange &task) {
        const auto earlier = has_task_.find({&actor, task->name});
        return earlier != has_task_.end() && earlier->second;
    });
}

void BatchBuilder::add_handled(const Step &step) {
    const store::Message &message = *step.handled;
    const bool is_parked = step.fate == Fate::is_parked;
    const int32_t attempts = message.attempts + (is_parked || step.fate == Fate::is_repeated ? 1 : 0);
    if (!is_parked && !step.comes_again()) {
        if (!is_unstored(message)) {
            batch_.handled.push_back(store::row_of(message));
        }
        add_outcome(batch_, message, step.reply.get(), step.fate == Fate::is_withdrawn);
    } else if (is_unstored(message)) {
        store::Message &row = batch_.posts.emplace_back(post_of(message)).message;
        row.attempts = attempts;
        row.error = step.error;
    } else if (is_parked) {
        batch_.attempts.push_back({store::row_of(message), store::Attempt::Then::parks, attempts, step.error});
        add_parking(batch_, message, *step.reply);
        if (!step.reminders.empty()) {  // the next time of a repeating reminder replaces that row
            store::Message &missed = batch_.posts.emplace_back(post_of(message)).message;
            missed.name = missed.schedule = missed.origin = "";
            missed.due = store::kParked;
            missed.attempts = attempts;
            missed.error = step.error;
        }
    } else if (step.keeps_place) {
        batch_.attempts.push_back({store::row_of(message), store::Attempt::Then::stays, attempts, message.error});
    } else {
        const store::Millis again = batch_.now + pause_after(message.attempts) / kMillisecond;
        batch_.attempts.push_back(store::yielding_of(message, attempts, step.error,
                                                     step.fate == Fate::awaits_release ? store::kAtClaim : again));
    }
}

void BatchBuilder::add_reminder(const store::ActorId &actor, const store::Reminder &change) {
    using Change = store::Reminder::Change;
    if (change.cancels_all()) {  // later changes must follow it, and so cannot be merged into earlier ones
        for (auto each = reminders_.lower_bound({&actor, "", false});
             each != reminders_.end() && std::get<0>(each->first) == &actor;) {
            each = reminders_.erase(each);
        }
        return batch_.reminders.push_back(change);
    }
    const auto [found, is_first] =
        reminders_.emplace(std::tuple(&actor, change.message.name, change.message.is_of_task), batch_.reminders.size());
    if (is_first) {
        batch_.reminders.push_back(change);
    } else if (store::Reminder &earlier = batch_.reminders[found->second]; !renew(earlier.message, change)) {
        earlier = {change.change == Change::cancel ? Change::cancel : Change::replace, change.message};
    }
}

}  // namespace motet::durable
