// Turns a survey of the tasks into what operators see.
#pragma once

#include <span>

#include "core/entity/step/store_report.h"
#include "core/store/store.h"

namespace motet::durable {

// Tasks are there to wait for a free place. So they are a problem only if no node serves them, or if they fail.
// It adds to StoreReport::waiting, and so follows WaitingMessages::write_to().
void report_tasks(std::span<const store::TasksOfKind> kinds, store::Millis now, StoreReport &report);

}  // namespace motet::durable
