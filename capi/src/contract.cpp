#include <motet/contract.h>

#include "capi/src/config.h"
#include "capi/src/objects.h"
#include "core/features/contract/contracts.h"
#include "core/features/contract/payload_check.h"

using motet::Contracts;
using motet::Node;
using motet::Ptr;
using motet::Result;
using motet::Status;
using motet::capi::find_node;
using motet::capi::guard;
using motet::capi::null_argument;
using motet::contract::Schema;

namespace {

Result<Schema> to_schema(const char *schema) {
    return schema == nullptr ? null_argument("schema") : Schema::parse(schema);
}

Contracts &contracts_of(const Node &node) { return *node.system().extensions().find<Contracts>(); }

}  // namespace

motet_error_t *motet_schema_verify(const char *schema) {
    return guard([&]() -> Status { return std::move(to_schema(schema).status()); });
}

motet_error_t *motet_schema_check(const char *schema, const uint8_t *data, size_t size) {
    return guard([&]() -> Status {
        if (data == nullptr && size > 0) {
            return null_argument("data");
        }
        Result<Schema> parsed = to_schema(schema);
        return parsed.ok() ? motet::contract::check_payload(parsed.value(), {data, size}) : std::move(parsed.status());
    });
}

motet_error_t *motet_config_declare(motet_config_t *config, const char *schema) {
    return guard([&]() -> Status {
        if (config == nullptr) {
            return null_argument("config");
        }
        Result<Schema> parsed = to_schema(schema);
        Result<bool> added = parsed.ok() ? config->declared.add(std::move(parsed.value())) : std::move(parsed.status());
        if (added.ok() && added.value()) {
            config->config.add_schema(schema);
        }
        return std::move(added.status());
    });
}

motet_error_t *motet_system_declare(motet_system_t *system, const char *schema) {
    return guard([&]() -> Status {
        if (schema == nullptr) {
            return null_argument("schema");
        }
        Result<Ptr<Node>> node = find_node(system);
        return node.ok() ? contracts_of(*node.value()).declare(schema) : std::move(node.status());
    });
}

motet_error_t *motet_system_schemas(motet_system_t *system, motet_bytes_t **out) {
    return guard([&]() -> Status {
        if (out == nullptr) {
            return null_argument("out");
        }
        *out = nullptr;
        Result<Ptr<Node>> node = find_node(system);
        if (!node.ok()) {
            return std::move(node.status());
        }
        *out = new motet_bytes{contracts_of(*node.value()).json()};
        return {};
    });
}
