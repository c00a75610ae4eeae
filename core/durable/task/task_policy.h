// Turns the fate of a task into its end in the store. docs/tasks.md has the rules, and docs/internals/store.md their
// reasons.
// Knows: attempts and pauses. Must never know: where a task has run.
#pragma once

#include "core/base/random.h"
#include "core/durable/step/step_tasks.h"

namespace motet::durable {

// Returns the end of a run that has been refused, or has had an error. is_final: no further attempt could change that.
store::TaskEnd end_after_failure(const store::Task &task, const Status &failure, bool is_final, store::Millis now,
                                 Random &random);

// Returns the end of a run whose node was lost.
store::TaskEnd end_after_crash(const store::Task &task, store::Millis now, Random &random);

// Returns the end of a run that this release does not understand.
store::TaskEnd end_for_other_release(const Status &failure, std::string release);

}  // namespace motet::durable
