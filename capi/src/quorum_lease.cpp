#include <motet/quorum_lease.h>

#include "capi/src/objects.h"
#include "core/cluster/driver/cluster.h"

using motet::Cluster;
using motet::Nanos;
using namespace motet::capi;

// The cluster exists longer than its system.
struct motet_quorum_lease : OfProcess {
    Ptr<Cluster> cluster;
};

motet_error_t *motet_quorum_lease_open(motet_system_t *system, motet_quorum_lease_t **out) {
    return on_cluster(system, {{"out", out}}, [&](Cluster &cluster) -> Status {
        *out = new motet_quorum_lease{{}, Ptr<Cluster>(&cluster)};
        return {};
    });
}

int64_t motet_quorum_lease_epoch(const motet_quorum_lease_t *lease) {
    return lease == nullptr || lease->inherited() ? 0 : static_cast<int64_t>(lease->cluster->fencing_token());
}

int64_t motet_quorum_lease_takeover_wait(const motet_quorum_lease_t *lease, uint64_t uid) {
    return guard_number([&]() -> int64_t {
        if (lease == nullptr) {
            return MOTET_E_INVALID;
        }
        lease->check();
        const Result<Nanos> wait = lease->cluster->takeover_wait(uid);
        return wait.ok() ? wait.value() : to_number(wait.status().code());
    });
}

void motet_quorum_lease_free(motet_quorum_lease_t *lease) {
    if (lease != nullptr && !lease->inherited()) {
        delete lease;
    }
}
