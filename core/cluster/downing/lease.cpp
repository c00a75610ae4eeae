#include "core/cluster/downing/lease.h"

namespace motet {

Status LeaseHolder::set(Ptr<Lease> lease) {
    const std::lock_guard lock(mutex_);
    if (closed_) {
        return Status(Code::CLOSED, "the system is closed");
    }
    std::swap(lease_, lease);  // the previous one is freed without the lock
    return {};
}

void LeaseHolder::close() {
    Ptr<Lease> lease;
    const std::lock_guard lock(mutex_);
    closed_ = true;
    std::swap(lease_, lease);
}

Ptr<Lease> LeaseHolder::lease() const {
    const std::lock_guard lock(mutex_);
    return lease_;
}

void LeaseHolder::acquire(std::function<void(bool granted)> answered) {
    const auto done = [this, answered = std::move(answered)](const Status &outcome) {
        if (!outcome.ok()) {
            system_->log().warning("the lease was not granted: " + outcome.message());
        }
        if (outcome.ok() || outcome.code() == Code::REFUSED) {
            holds_ = outcome.ok();
            answered(outcome.ok());
        }
    };
    if (const Ptr<Lease> lease = this->lease()) {
        lease->request(request(Lease::Operation::acquire), done);
    } else {
        done(Status(Code::INVALID_STATE, "cluster.downing.strategy is lease-majority, but no lease was given"));
    }
}

void LeaseHolder::release(std::function<void()> over) {
    const Ptr<Lease> lease = this->lease();
    holds_ = false;
    if (!lease) {
        over();
        return;
    }
    const auto given_back = [system = system_, lease, over = std::move(over)](const Status &outcome) {
        if (!outcome.ok()) {
            system->log().warning("the lease was not returned: " + outcome.message());
        }
        over();
    };
    lease->request(
        request(Lease::Operation::check),
        [lease = lease.get(), given_back, give_back = request(Lease::Operation::release)](const Status &held) {
            if (held.ok()) {
                lease->request(give_back, given_back);
            } else {
                given_back(held);
            }
        });
}

void InProcessLease::request(const Request &request, Done done) { done(take(request)); }

Status InProcessLease::take(const Request &request) {
    const std::lock_guard lock(mutex_);
    const auto held = owners_.find(request.name);
    const bool own = held != owners_.end() && held->second == request.owner;
    if (request.operation == Operation::acquire && held == owners_.end()) {
        owners_[request.name] = request.owner;
        return {};
    }
    if (own) {
        if (request.operation == Operation::release) {
            owners_.erase(held);
        }
        return {};
    }
    return Status(Code::REFUSED, "lease \"" + request.name + "\" is held by " +
                                     (held == owners_.end() ? std::string("no node") : held->second));
}

}  // namespace motet
