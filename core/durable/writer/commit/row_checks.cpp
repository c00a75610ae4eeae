#include "core/durable/writer/commit/row_checks.h"

#include <algorithm>

#include "core/durable/step/durable_actor.h"
#include "core/durable/step/unknown_fields.h"

namespace motet::durable {

bool RowChecks::take(Request &step) {
    if (!step.step->awaits_row_checks() && (held_.empty() || !held_.contains(step.cell.get()))) {
        return false;
    }
    const auto [entry, is_new] = held_.try_emplace(step.cell.get());
    if (is_new) {
        order_.push_back(step.cell.get());
    }
    entry->second.push_back(std::move(step));
    return true;
}

// A step that its actor has dropped must not be stored late, because the next actor of its key may have loaded.
void RowChecks::review(const std::function<void(Request)> &pass,
                       const std::function<void(Request, const Status &)> &give_up) {
    std::erase_if(order_, [&](const Cell *cell) {
        std::deque<Request> &steps = held_.at(cell);
        const Ptr<Cell> actor = steps.front().cell;
        for (; !steps.empty(); steps.pop_front()) {
            const std::shared_ptr<const Step> step = steps.front().step;
            const auto unconfirmed = DurableActor::of(actor.get())->output().unconfirmed();
            if (!std::ranges::contains(unconfirmed, step)) {
                continue;
            }
            const std::optional<Status> verdict = step->awaits_row_checks() ? step->row_faults->verdict() : Status();
            if (!verdict || (!verdict->ok() && unconfirmed.front() != step)) {
                return false;
            }
            verdict->ok() ? pass(std::move(steps.front())) : give_up(std::move(steps.front()), *verdict);
        }
        held_.erase(cell);
        return true;
    });
}

}  // namespace motet::durable
