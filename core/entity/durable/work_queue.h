// A work queue is a durable actor whose posts are jobs. Each job has a key of its own, and so a durable child of the
// queue. That child asks a worker in its step, which therefore removes the job and stores its reply at once.
// Knows: the workers of a service, and their jobs. Must never know: the store, where the queue runs.
#pragma once

#include "core/local/actor/props.h"

namespace motet::durable {

Result<std::unique_ptr<Behavior>> make_work_queue(Context &context);

}  // namespace motet::durable
