#include "core/features/durable/step.h"

namespace motet::durable {

bool renew(store::Message &reminder, const store::Reminder &change) {
    if (change.change != store::Reminder::Change::renew || reminder.schedule != change.message.schedule) {
        return false;
    }
    reminder.type = change.message.type;
    reminder.data = change.message.data;
    return true;
}

void BatchBuilder::add(const store::ActorId &actor, int32_t partition, const Step &step) {
    if (step.save) {
        const auto [found, is_first] = saves_.emplace(reinterpret_cast<uintptr_t>(&actor), batch_.saves.size());
        if (is_first) {
            batch_.saves.push_back({actor, nullptr});
        }
        batch_.saves[found->second].state = *step.save;
    }
    if (step.handled) {
        store::MessageId id{actor.path, partition, step.handled->due, step.handled->id};
        if (step.error) {
            batch_.failures.push_back({std::move(id), *step.error, step.parks});
        } else {
            batch_.handled.push_back(std::move(id));
        }
    }
    for (const store::Reminder &change : step.reminders) {
        add_reminder(actor, change);
    }
    batch_.posts.insert(batch_.posts.end(), step.posts.begin(), step.posts.end());
}

void BatchBuilder::add_reminder(const store::ActorId &actor, const store::Reminder &change) {
    using Change = store::Reminder::Change;
    const auto [found, is_first] = reminders_.emplace(std::pair(&actor, change.message.name), batch_.reminders.size());
    if (is_first) {
        batch_.reminders.push_back(change);
    } else if (store::Reminder &earlier = batch_.reminders[found->second]; !renew(earlier.message, change)) {
        earlier = {change.change == Change::cancel ? Change::cancel : Change::replace, change.message};
    }
}

}  // namespace motet::durable
