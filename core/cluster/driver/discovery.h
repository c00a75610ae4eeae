// Discovery finds the addresses of nodes through which a cluster can be joined, if no seeds are configured.
#pragma once

#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/local/actor/system.h"
#include "core/local/message/address.h"

namespace motet {

constexpr size_t kMaxDiscovered = 1000;  // addresses in one answer; further ones are dropped
constexpr size_t kMaxUnanswered = 16;    // questions to one discovery

class Discovery : public RefCounted {
  public:
    using Found = std::function<void(Result<std::vector<Address>> addresses)>;

    // Starts a lookup and returns at once. found is called once, on any thread, possibly before this returns.
    virtual void look_up(Found found) = 0;
};

// Lookup queries a discovery, one query at a time. A query fails if it is not answered within
// cluster.discovery.timeout. A discovery with too many unanswered queries gets no further ones. Can be called from any
// thread.
class Lookup final : public RefCounted {
  public:
    explicit Lookup(Ptr<System> system)
        : system_(std::move(system)), timeout_(system_->config().duration("cluster.discovery.timeout")) {}

    // Sets the discovery to query from now on. Errors: CLOSED.
    Status set(Ptr<Discovery> discovery);

    // Starts a query, unless there is no discovery yet or an answer is pending. found is called with the addresses.
    void ask(std::function<void(std::vector<Address> addresses)> found);

    // Releases the discovery permanently.
    void close();

  private:
    void failed(const std::string &why);

    const Ptr<System> system_;
    const Nanos timeout_;
    std::mutex mutex_;
    Ptr<Discovery> discovery_ MOTET_GUARDED_BY(mutex_);
    std::set<uint64_t> unanswered_ MOTET_GUARDED_BY(mutex_);  // the numbers of its questions
    uint64_t last_ MOTET_GUARDED_BY(mutex_) = 0;              // the number of the last query
    Nanos asked_ MOTET_GUARDED_BY(mutex_) = 0;                // when the last query began
    bool failed_ MOTET_GUARDED_BY(mutex_) = false;            // a failure has been logged
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

// A discovery by DNS. It finds all addresses (A, AAAA) of a name with one port, or all targets of a service (SRV,
// "_service._tcp.domain") with their own ports.
class DnsDiscovery final : public Discovery {
  public:
    DnsDiscovery(std::string system, std::string name, uint16_t port)
        : system_(std::move(system)), name_(std::move(name)), port_(port) {}

    void look_up(Found found) override;

  private:
    Result<std::vector<Address>> ask() const;

    const std::string system_;
    const std::string name_;
    const uint16_t port_;
};

// Returns the targets in a DNS answer with SRV records, except "." and those with port 0. Errors: MALFORMED.
struct ServiceTarget {
    std::string host;
    uint16_t port;
};
Result<std::vector<ServiceTarget>> read_srv_answer(const std::vector<uint8_t> &answer);

}  // namespace motet
