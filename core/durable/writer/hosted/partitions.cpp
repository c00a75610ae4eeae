#include "core/durable/writer/hosted/partitions.h"

#include <algorithm>

#include "core/base/assertion.h"

namespace motet::durable {

void Partitions::take(const Request &request) {
    if (request.kind == Request::Kind::host) {
        host(request.partition).parent = request.cell;
    } else if (request.kind == Request::Kind::open) {
        host(DurableActor::of(request.cell.get())->partition).open(request.cell);
    } else if (request.kind == Request::Kind::posts) {
        if (!request.cell->stopped()) {  // otherwise its partition may have come back since
            host(DurableActor::of(request.cell.get())->partition).posting.push_back(request.cell);
        }
    } else if (PartitionWriter *hosted = find(*request.cell)) {
        MOTET_ASSERT(request.kind == Request::Kind::close || request.lookup);
        request.lookup ? change(*hosted).look_up(request) : change(*hosted).close(*request.cell);
    }
}

// A partition that comes back to this node needs a new claim. All its earlier actors have ended by then.
PartitionWriter &Partitions::host(const std::shared_ptr<ClaimGroup> &partition) {
    if (const auto old = hosted_.find(partition->id); old != hosted_.end() && old->second.partition != partition) {
        MOTET_ASSERT(!old->second.has_running_actor());
        forget(old);
    }
    return change(hosted_.try_emplace(partition->id, partition, queue_, known_ids_, follow_load_).first->second);
}

Hosted::iterator Partitions::forget(Hosted::iterator left) {
    left->second.fail_asks("its receiver has stopped or moved before it had handled the post");
    if (left->second.is_active) {
        std::erase(active_, &left->second);
    }
    return hosted_.erase(left);
}

PartitionWriter *Partitions::find(const PartitionId &id) {
    const auto found = hosted_.find(id);
    return found == hosted_.end() ? nullptr : &found->second;
}

PartitionWriter *Partitions::find(const Cell &actor) {
    const std::shared_ptr<ClaimGroup> &partition = DurableActor::of(&actor)->partition;
    PartitionWriter *hosted = find(partition->id);
    return hosted && hosted->partition == partition ? hosted : nullptr;
}

PartitionWriter &Partitions::change(PartitionWriter &hosted) {
    if (!hosted.is_active) {
        active_.push_back(&hosted);
        hosted.is_active = true;
    }
    hurry();
    return hosted;
}

void Partitions::plan(Nanos now, Nanos loads_at) {
    due_ = INT64_MAX;
    std::erase_if(active_, [](PartitionWriter *hosted) { return !(hosted->is_active = !hosted->is_idle()); });
    for (const PartitionWriter *hosted : active_) {
        due_ = std::min(due_, !hosted->claim                                     ? hosted->claim_at
                              : hosted->has_changes() || hosted->has_unsettled() ? now
                                                                                 : hosted->deliveries->next_read());
        if (hosted->claim && !hosted->unloaded.empty()) {
            due_ = std::min(due_, std::max(now, loads_at));
        }
    }
}

}  // namespace motet::durable
