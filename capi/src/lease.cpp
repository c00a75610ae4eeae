#include <motet/binding/dispatcher.h>
#include <motet/lease.h>

#include "capi/src/objects.h"
#include "core/base/text.h"
#include "core/base/thread.h"
#include "core/cluster/driver/cluster.h"
#include "core/local/message/signals.h"

using motet::Cluster;
using motet::Code;
using motet::DeliveryKind;
using motet::Lease;
using motet::PolledDispatcher;
using motet::Ptr;
using motet::Result;
using motet::Status;
using namespace motet::capi;

struct motet_lease_request {
    Lease::Request request;
    Lease::Done done;
};

static constexpr int32_t number_of(Lease::Operation operation) { return static_cast<int32_t>(operation) + 1; }

static_assert(MOTET_LEASE_ACQUIRE == number_of(Lease::Operation::acquire) &&
              MOTET_LEASE_CHECK == number_of(Lease::Operation::check) &&
              MOTET_LEASE_RELEASE == number_of(Lease::Operation::release));

namespace {

// A lease in C. The argument of the program is released with the last reference.
class CLease final : public Lease {
  public:
    CLease(motet_lease_fn function, void *argument, motet_release_fn on_release)
        : function_(function), argument_(argument), on_release_(on_release) {}
    ~CLease() override {
        if (on_release_ != nullptr) {
            on_release_(argument_);
        }
    }

    void request(const Request &request, Done done) override {
        const motet::ProgramSignals signals;
        function_(new motet_lease_request{request, std::move(done)}, argument_);
    }

  private:
    const motet_lease_fn function_;
    void *const argument_;
    const motet_release_fn on_release_;
};

// A lease in another language.
class PolledLease final : public Lease {
  public:
    explicit PolledLease(Ptr<PolledDispatcher> dispatcher) : dispatcher_(std::move(dispatcher)) {}

    void request(const Request &request, Done done) override {
        const motet::ByteVector body = motet::encode_lease_request(request.name, request.owner);
        dispatcher_->replies().request(
            DeliveryKind::lease, number_of(request.operation), body, dispatcher_->next_number(),
            [done = std::move(done)](const Result<std::string> &answer) { done(answer.status()); });
    }

  private:
    const Ptr<PolledDispatcher> dispatcher_;
};

Status set(const motet_system_t *system, Ptr<Lease> lease) {
    Result<Ptr<Cluster>> cluster = find_cluster(system);
    return cluster.ok() ? cluster.value()->set_lease(std::move(lease)) : std::move(cluster.status());
}

}  // namespace

motet_error_t *motet_lease_set(motet_system_t *system, motet_lease_fn lease, void *argument, motet_release_fn release) {
    return guard([&]() -> Status {
        auto c_lease = Ptr<Lease>::adopt(new CLease(lease, argument, release));
        if (lease == nullptr) {
            return null_argument("lease");
        }
        return set(system, std::move(c_lease));
    });
}

motet_error_t *motet_lease_set_polled(motet_dispatcher_t *dispatcher) {
    return guard([&]() -> Status {
        Result<Ptr<PolledDispatcher>> found = find_dispatcher(dispatcher);
        if (!found.ok()) {
            return std::move(found.status());
        }
        const auto *system = static_cast<motet_system_t *>(found.value()->system().handle());
        return set(system, Ptr<Lease>::adopt(new PolledLease(std::move(found.value()))));
    });
}

int32_t motet_lease_request_operation(const motet_lease_request_t *request) {
    return request == nullptr ? MOTET_E_INVALID : number_of(request->request.operation);
}

const char *motet_lease_request_name(const motet_lease_request_t *request) {
    return request == nullptr ? "" : request->request.name.c_str();
}

const char *motet_lease_request_owner(const motet_lease_request_t *request) {
    return request == nullptr ? "" : request->request.owner.c_str();
}

void motet_lease_request_complete(motet_lease_request_t *request, int32_t code, const char *message) {
    if (request == nullptr) {
        return;
    }
    motet_error_free(guard([&]() -> Status {
        const std::unique_ptr<motet_lease_request> held(request);
        const auto outcome = static_cast<Code>(code > 0 ? MOTET_E_INVALID : code);
        held->done(outcome == Code::OK
                       ? Status()
                       : Status(outcome, motet::without_secrets(message != nullptr ? message : code_text(outcome))));
        return {};
    }));
}
