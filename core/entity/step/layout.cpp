#include "core/entity/step/layout.h"

#include "core/entity/step/queue_workers.h"

namespace motet::durable {

ClaimGroup::ClaimGroup(std::shared_ptr<const Layout> of, int32_t number)
    : layout(std::move(of)), id(layout->path, number),
      workers(layout->settings.is_work_queue() ? std::make_shared<QueueWorkers>(layout->settings.jobs_per_worker)
                                               : nullptr) {}

}  // namespace motet::durable
