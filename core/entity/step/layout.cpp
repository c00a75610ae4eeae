#include "core/entity/step/layout.h"

#include "core/base/text.h"
#include "core/entity/step/queue_workers.h"

#include <algorithm>

namespace motet::durable {

bool Layout::can_be_followed(std::string_view what) const {
    return std::ranges::any_of(settings.followed, [what](const std::string &each) { return equal_folded(each, what); });
}

ClaimGroup::ClaimGroup(std::shared_ptr<const Layout> of, int32_t number)
    : layout(std::move(of)), id(layout->path, number),
      workers(layout->settings.is_work_queue() ? std::make_shared<QueueWorkers>(layout->settings.jobs_per_worker)
                                               : nullptr) {}

}  // namespace motet::durable
