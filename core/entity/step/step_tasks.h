// What a step stores for a task, and what it does when it handles the timeout of one.
//
// The timeout and the outcome of a task are one named message of its actor. Each start and each cancel also replaces or
// cancels that message, like a reminder. So no outcome arrives afterwards, even if it has been stored or read already.
// Knows: the terms of a task. Must never know: where it runs.
#pragma once

#include "core/entity/step/origin.h"
#include "core/entity/step/step.h"

namespace motet::durable {

// The content of store::Task::terms.
struct TaskTerms {
    std::string id;
    bool is_stream = false;
    bool is_of_entity = false;
    int32_t attempts = 1;
    store::Millis deadline = 0;  // 0: none
    Origin::Callback done = {};
    Origin::Callback failed = {};

    auto fields(auto use) { return use(id, is_stream, is_of_entity, attempts, deadline, done, failed); }

    static TaskTerms of(const store::Task &task);
    std::string encode() const;

    // Returns the origin of the message that makes one of the two calls.
    std::string origin_of(const Origin::Callback &call) const;
};

// Returns the failure of a task that has reached its deadline.
Status task_timeout(const store::Task &task, store::Millis deadline);

// If a step handles the timeout of a task, this makes it cancel the task. It comes before the changes of the handler,
// which can start the task again. Call it again after the step has failed, which has dropped all its changes.
void end_late_task(Step &step);

// Adds the change that cancels all tasks of an actor.
void cancel_all_tasks(Step &step, const store::ActorId &actor);

}  // namespace motet::durable
