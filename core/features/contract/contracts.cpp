#include "core/features/contract/contracts.h"

#include "core/local/actor/system.h"

namespace motet {

Status Contracts::open(System &system) {
    const auto contracts = make_counted<Contracts>();
    for (const std::string &schema : system.config().schemas()) {
        if (Status declared = contracts->declare(schema); !declared.ok()) {
            return declared;
        }
    }
    system.extensions().add(contracts);
    return {};
}

Status Contracts::declare(std::string_view schema) {
    Result<contract::Schema> parsed = contract::Schema::parse(schema);
    if (!parsed.ok()) {
        return std::move(parsed.status());
    }
    const std::lock_guard lock(mutex_);
    return std::move(own_.add(std::move(parsed.value())).status());
}

std::string Contracts::json() const {
    const std::lock_guard lock(mutex_);
    return own_.json();
}

}  // namespace motet
