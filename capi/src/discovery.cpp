#include <motet/binding/dispatcher.h>
#include <motet/discovery.h>

#include "capi/src/callback.h"
#include "capi/src/objects.h"
#include "core/base/config/value.h"
#include "core/cluster/driver/cluster.h"

using motet::Address;
using motet::Cluster;
using motet::Discovery;
using motet::PolledDispatcher;
using namespace motet::capi;

struct motet_discovery_request {
    Discovery::Found found;
    std::string system;
};

namespace {

// A discovery in C.
class CDiscovery final : public Discovery {
  public:
    CDiscovery(motet_discovery_fn function, void *argument, motet_release_fn on_release)
        : callback_(function, argument, on_release) {}

    void set_system(std::string name) { system_ = std::move(name); }

    void look_up(Found found) override { callback_.run(new motet_discovery_request{std::move(found), system_}); }

  private:
    const Callback<motet_discovery_fn> callback_;
    std::string system_;
};

Result<std::vector<Address>> addresses_of(const std::string &text, const std::string &system) {
    Result<std::vector<Address>> addresses = Address::parse_all(motet::full_addresses(text, system));
    if (addresses.ok() && addresses.value().size() > motet::kMaxDiscovered) {
        addresses.value().resize(motet::kMaxDiscovered);
    }
    return addresses;
}

// Reports the result: the text with the addresses, or a failure.
void tell(const Discovery::Found &found, const std::string &system, const Result<std::string> &answer) {
    if (answer.ok()) {
        found(addresses_of(answer.value(), system));
    } else {
        found(answer.status());
    }
}

// A discovery in another language.
class PolledDiscovery final : public Discovery {
  public:
    explicit PolledDiscovery(Ptr<PolledDispatcher> dispatcher) : dispatcher_(std::move(dispatcher)) {}

    void look_up(Found found) override {
        dispatcher_->replies().request(motet::DeliveryKind::discovery, dispatcher_->next_number(),
                                       [found = std::move(found), system = std::string(dispatcher_->system().name())](
                                           const Result<std::string> &answer) { tell(found, system, answer); });
    }

  private:
    const Ptr<PolledDispatcher> dispatcher_;
};

}  // namespace

motet_error_t *motet_discovery_set(motet_system_t *system, motet_discovery_fn discovery, void *argument,
                                   motet_release_fn release) {
    return guard([&]() -> Status {
        auto c_discovery = Ptr<CDiscovery>::adopt(new CDiscovery(discovery, argument, release));
        if (discovery == nullptr) {
            return null_argument("discovery");
        }
        Result<Ptr<Cluster>> cluster = find_cluster(system);
        if (!cluster.ok()) {
            return std::move(cluster.status());
        }
        c_discovery->set_system(cluster.value()->self().address.system);
        return cluster.value()->set_discovery(std::move(c_discovery));
    });
}

motet_error_t *motet_discovery_set_polled(motet_dispatcher_t *dispatcher) {
    return on_dispatcher(dispatcher, {}, [&](PolledDispatcher &found) -> Status {
        Result<Ptr<Cluster>> cluster = find_cluster(static_cast<motet_system_t *>(found.system().handle()));
        auto discovery = Ptr<Discovery>::adopt(new PolledDiscovery(Ptr<PolledDispatcher>(&found)));
        return cluster.ok() ? cluster.value()->set_discovery(std::move(discovery)) : std::move(cluster.status());
    });
}

void motet_discovery_request_complete(motet_discovery_request_t *request, int32_t code, const char *text) {
    if (request == nullptr) {
        return;
    }
    motet_error_free(guard([&]() -> Status {
        const std::unique_ptr<motet_discovery_request> held(request);
        const auto outcome = static_cast<Code>(code > 0 ? MOTET_E_INVALID : code);
        const std::string said = text != nullptr ? text : outcome == Code::OK ? "" : code_text(outcome);
        tell(held->found, held->system, outcome == Code::OK ? Result(said) : Status(outcome, said));
        return {};
    }));
}
