// Lease is a lock that at most one owner holds at a time. A third party keeps it, which both sides of a split can ask.
// Knows: names and owners. Must never know: what is decided with it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"
#include "core/local/actor/system.h"

namespace motet {

class Lease : public RefCounted {
  public:
    enum class Operation { acquire, check, release };
    struct Request {
        Operation operation = Operation::acquire;
        std::string name;
        std::string owner;
    };
    // OK: the owner holds the lease, or has released it. REFUSED: another owner holds it. Other codes: unknown.
    using Done = std::function<void(const Status &outcome)>;

    // Starts a request and returns at once. done is called once, on any thread, possibly before this returns.
    virtual void request(const Request &request, Done done) = 0;
};

// LeaseHolder requests a lease on behalf of one node. Can be called from any thread.
class LeaseHolder {
  public:
    LeaseHolder(Ptr<System> system, std::string name, std::string owner)
        : system_(std::move(system)), name_(std::move(name)), owner_(std::move(owner)) {}

    // Sets the lease to request from now on. Errors: CLOSED.
    Status set(Ptr<Lease> lease);

    // answered: called when it is known whether the lease was granted. REQUIRES: it keeps this object alive.
    void acquire(std::function<void(bool granted)> answered);

    // Releases the lease if it is still held: the third party may have let it expire, and granted it to another owner.
    // over is called once, when the release is done or has failed.
    void release(std::function<void()> over = [] {});

    // Returns whether the lease was granted, and is not being released.
    bool holds() const { return holds_; }

    // Drops the reference to the lease permanently.
    void close();

  private:
    Ptr<Lease> lease() const;
    Lease::Request request(Lease::Operation operation) const { return {operation, name_, owner_}; }

    const Ptr<System> system_;
    const std::string name_;
    const std::string owner_;
    std::atomic<bool> holds_{false};
    mutable std::mutex mutex_;
    Ptr<Lease> lease_ MOTET_GUARDED_BY(mutex_);
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

// A lease for nodes that share one process, which are those of tests.
class InProcessLease final : public Lease {
  public:
    void request(const Request &request, Done done) override;

  private:
    Status take(const Request &request);

    std::mutex mutex_;
    std::map<std::string, std::string> owners_ MOTET_GUARDED_BY(mutex_);  // by name
};

}  // namespace motet
