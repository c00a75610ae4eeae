// What a step stores for a task.
//
// The outcome of a task is a named message of its actor. Each start and each cancel also cancels that message, like a
// reminder. So no outcome arrives afterwards, even if it has been stored or read already. A task can end without a
// message, so only the store knows whether a name is free. It refuses a step whose start would replace an earlier task.
// Knows: the terms of a task. Must never know: where it runs.
#pragma once

#include "core/durable/step/origin.h"
#include "core/durable/step/step.h"

namespace motet::durable {

// The content of store::Task::terms.
struct TaskTerms {
    std::string id;
    bool is_stream = false;
    bool is_of_entity = false;
    int32_t attempts = 1;
    store::Millis timeout = 0;  // 0: none
    Origin::Callback done = {};

    auto fields(auto use) { return use(id, is_stream, is_of_entity, attempts, timeout, done); }

    // Returns the refusal that parks a task whose outcome could not be delivered, and otherwise no error.
    static Status check(const store::Task &task);
    static TaskTerms of(const store::Task &task);
    std::string encode() const;

    // Returns the origin of the message that calls `done` or `failed`.
    std::string origin_of(const Origin::Callback &call) const;
};

// Returns the failure of a task that has reached its deadline.
Status task_timeout(const store::Task &task, const TaskTerms &terms);

// Returns the task of this step whose name the store has refused with this error; otherwise nullptr.
const store::Task *refused_task(const Step &step, const Status &why);

// Returns why this task cannot start while an earlier one has its name.
std::string describe_second_task(const store::Task &task);

// Adds the change that cancels all tasks of an actor.
void cancel_all_tasks(Step &step, const store::ActorId &actor);

}  // namespace motet::durable
