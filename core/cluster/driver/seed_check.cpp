#include "core/cluster/driver/seed_check.h"

#include "core/base/config/keys.h"
#include "core/base/host.h"
#include "core/remote/transport/name_lookup.h"

namespace motet {

Status check_seed(const System &system, const Address &address) {
    if (address == system.address()) {
        return {};
    }
    const Config &config = system.config();
    if (config.boolean("remote.untrusted-mode") && !uses_keys(config)) {
        return Status(Code::INVALID_STATE, "cannot join " + address.text() +
                                               ": remote.untrusted-mode is on, and without keys every other node is a "
                                               "client; give this node keys (docs/security.md)");
    }
    if (system.is_own(address)) {
        return Status(Code::BAD_ADDRESS, address.text() + " is this node itself, which the others know as " +
                                             system.address().text() + "; expected that");
    }
    return {};
}

Status check_any_resolves(const std::vector<Address> &seeds) {
    Status failure;
    for (const Address &seed : seeds) {
        if (seed.protocol != kTcpProtocol || is_numeric_host(seed.host)) {
            return {};
        }
        Result<std::vector<std::string>> found = look_up_host(seed.host);
        if (found.ok()) {
            return {};
        }
        failure = std::move(found.status());
    }
    return failure;
}

}  // namespace motet
