// Keeper stores leases in etcd. Each has a key, whose value is the owner. The key exists as long as a lease of etcd,
// which the process of the owner renews. If this process ends, the key is deleted after the time to live.
//
// Knows: etcd, and the owners of leases in this process. Must never know: systems, threads.
#pragma once

#include <chrono>
#include <map>

#include "capi/plugins/etcd/client.h"

namespace motet::etcd {

struct KeeperSettings {
    ClientSettings client;
    std::string prefix;                     // of all keys
    std::chrono::seconds time_to_live{60};  // of a lease that is not renewed
};

class Keeper {
  public:
    using Clock = std::chrono::steady_clock;

    explicit Keeper(const KeeperSettings &settings)
        : client_(settings.client), prefix_(settings.prefix), time_to_live_(settings.time_to_live) {}

    // MOTET_OK: the owner holds the lease, or has returned it. MOTET_E_REFUSED: it does not hold the lease. Others: the
    // result is unknown.
    Outcome acquire(const std::string &name, const std::string &owner);
    Outcome check(const std::string &name, const std::string &owner);
    Outcome release(const std::string &name, const std::string &owner);

    // Renews leases that are due. Returns when it must be called next.
    Clock::time_point renew();

    // Ends the present request and all further ones soon. Can be called from any thread.
    void stop() { client_.stop(); }

  private:
    struct Held {
        std::string owner;
        LeaseId lease;
        Clock::time_point renew_at;
    };

    Outcome hold(const std::string &name, const std::string &owner, const LeaseId &lease);

    Client client_;
    const std::string prefix_;
    const std::chrono::seconds time_to_live_;
    std::map<std::string, Held> held_;  // by name
};

}  // namespace motet::etcd
