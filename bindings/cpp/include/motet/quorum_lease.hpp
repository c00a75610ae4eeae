// Quorum lease: the right of a node to act. It ends before another node can take over the work of this one. See
// motet/quorum_lease.h.
//
//     const motet::QuorumLease lease = system.cluster().quorum_lease();
//     if (const std::int64_t epoch = lease.epoch()) {
//         write(storage, epoch); // the storage rejects an epoch that is lower than one it has seen
//     }
#pragma once

#include <motet/error.hpp>
#include <motet/quorum_lease.h>

#include <chrono>
#include <cstdint>
#include <memory>

namespace motet {

// The quorum lease of a node. Check it before each act that two nodes must never do at the same time. It can be copied,
// and used from any thread. It stays valid after the system has ended; the node may not act then.
class QuorumLease {
  public:
    explicit QuorumLease(motet_system_t *system) {
        motet_quorum_lease_t *raw = nullptr;
        detail::check(motet_quorum_lease_open(system, &raw));
        lease_.reset(raw, motet_quorum_lease_free);
    }

    // Returns 0 if this node may not act now. Otherwise returns the epoch, a fencing token for the storage.
    [[nodiscard]] std::int64_t epoch() const noexcept { return motet_quorum_lease_epoch(lease_.get()); }
    explicit operator bool() const noexcept { return epoch() != 0; }

    // How long this node must wait before it may take over the work of a removed member; 0: it may do so now. After the
    // wait, call it again. uid: that of the member. See motet_quorum_lease_takeover_wait().
    [[nodiscard]] std::chrono::nanoseconds takeover_wait(std::uint64_t uid) const {
        return std::chrono::nanoseconds(
            detail::check_number(motet_quorum_lease_takeover_wait(lease_.get(), uid), "takeover_wait"));
    }

  private:
    std::shared_ptr<motet_quorum_lease_t> lease_;
};

}  // namespace motet
