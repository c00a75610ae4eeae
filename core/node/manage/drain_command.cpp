#include "core/node/manage/drain_command.h"

#include "core/base/text.h"
#include "core/local/actor/system.h"
#include "core/sharding/partition/partition_host.h"

namespace motet {

Status set_drained(Cluster &cluster, Logger &log, bool drained) {
    bool was_drained = false;
    Status status = cluster.update_reserved_data(kSharesKey, [&](std::string &shares) {
        was_drained = is_drained(shares);
        return mark_drained(shares, drained);
    });
    if (status.ok() && drained != was_drained) {
        log.info(drained ? "an operator drains this node: its entities and singletons move to other members"
                         : "an operator has ended the drain: this node takes entities and singletons again");
    }
    return status;
}

std::set<uint64_t> drained_members(Cluster &cluster) {
    return cluster.inspect([](const Membership &machine, Now) {
        std::set<uint64_t> drained;
        for (const MemberRef &member : machine.state().members()) {
            if (is_drained(*member)) {
                drained.insert(member->uid());
            }
        }
        return drained;
    });
}

Result<size_t> drain_status(Cluster &cluster, System &system) {
    bool drained = false;  // a node that has not joined yet has the mark only in its own data
    Status read = cluster.update_reserved_data(kSharesKey, [&](const std::string &shares) {
        drained = is_drained(shares);
        return Status();
    });
    if (!drained) {
        return read.ok() ? Status(Code::INVALID_STATE, "this node is not drained, or motet undrain has ended its drain")
                         : std::move(read);
    }
    const auto [moving, staying] = system.extensions().find<PartitionHost>()->remainder();
    if (moving == 0 && !staying.empty()) {
        return Status(
            Code::INVALID_STATE,
            "this node still runs " + joined(staying) +
                ", because no other member can take over. That needs a host that is up and not drained, has a weight "
                "above 0, and has no older version of the class. Start one, and the drain continues; or run motet "
                "undrain");
    }
    return moving;
}

}  // namespace motet
