#include <motet/contract.h>

#include "capi/src/config.h"
#include "capi/src/objects.h"
#include "core/base/text.h"
#include "core/classes/declarations.h"
#include "core/features/contract/contracts.h"
#include "core/features/contract/mismatch.h"
#include "core/features/contract/payload_check.h"
#include "core/features/contract/schemas_of.h"
#include "core/node/manage/command_output.h"

using namespace motet::capi;
using motet::Contracts;
using motet::contract::Catalog;
using motet::contract::Schema;

namespace {

Result<Schema> to_schema(const char *schema) {
    return schema == nullptr ? null_argument("schema") : Schema::parse(schema);
}

// A declaration begins with the name of its type, and JSON has a brace or bracket before any parenthesis.
Result<std::string> to_json(std::string_view schema) {
    const size_t first = schema.find_first_of("{[(");
    if (first == schema.npos || schema[first] != '(') {
        return std::string(schema);
    }
    return motet::classes::schema_of_message(schema);
}

// name: of the argument.
Result<Catalog> to_catalog(const char *file, const std::string &name) {
    if (file == nullptr) {
        return null_argument(name.c_str());
    }
    Result<Catalog> catalog = Catalog::parse(file);
    if (!catalog.ok()) {
        return Status(motet::Code::INVALID, "the " + name + " file: " + catalog.status().message());
    }
    return catalog;
}

}  // namespace

motet_error_t *motet_schema_verify(const char *schema) {
    return guard([&]() -> Status { return std::move(to_schema(schema).status()); });
}

motet_error_t *motet_schema_check(const char *schema, const uint8_t *data, size_t size) {
    return guard({{"data", data, size}}, [&]() -> Status {
        Result<Schema> parsed = to_schema(schema);
        return parsed.ok() ? motet::contract::check_message(parsed.value(), {data, size}) : std::move(parsed.status());
    });
}

motet_error_t *motet_config_declare(motet_config_t *config, const char *schema) {
    return guard({{"config", config}, {"schema", schema}}, [&]() -> Status {
        Result<std::string> json = to_json(schema);
        Result<Schema> parsed = json.ok() ? Schema::parse(json.value()) : std::move(json.status());
        Result<bool> added = parsed.ok() ? config->declared.add(std::move(parsed.value())) : std::move(parsed.status());
        if (added.ok() && added.value()) {
            config->config.add_schema(json.value());
        }
        return std::move(added.status());
    });
}

motet_error_t *motet_system_declare(motet_system_t *system, const char *schema) {
    return on_node(system, {{"schema", schema}}, [&](Node &node) {
        Result<std::string> json = to_json(schema);
        return json.ok() ? Contracts::of(node.system()).declare(json.value()) : std::move(json.status());
    });
}

motet_error_t *motet_system_schemas(motet_system_t *system, motet_bytes_t **out) {
    return on_node(system, {cleared(out)}, [&](Node &node) -> Status {
        *out = new motet_bytes{Contracts::of(node.system()).catalog().json()};
        return {};
    });
}

motet_error_t *motet_system_schemas_of(motet_system_t *system, const char *address, int64_t timeout_ns,
                                       motet_bytes_t **out) {
    return guard({cleared(out), {"address", address}}, [&]() -> Status {
        if (timeout_ns <= 0) {
            return {motet::Code::INVALID, "timeout_ns " + std::to_string(timeout_ns) + ": a time above 0 is expected"};
        }
        Result<Ptr<Node>> node = find_node(system);
        Result<std::string> file =
            node.ok() ? motet::contract::schemas_of(node.value()->system(), address, to_timeout(timeout_ns))
                      : std::move(node.status());
        if (!file.ok()) {
            return std::move(file.status());
        }
        *out = new motet_bytes{std::move(file.value())};
        return {};
    });
}

static motet_error_t *compare_schemas(const char *older, const char *newer, bool as_json, motet_bytes_t **out) {
    return guard({cleared(out)}, [&]() -> Status {
        const Result<Catalog> before = to_catalog(older, "older");
        const Result<Catalog> after = to_catalog(newer, "newer");
        if (!before.ok() || !after.ok()) {
            return (before.ok() ? after : before).status();
        }
        const auto row_of = [](const motet::OrderedJson &each) {
            return each["verdict"].get<std::string>() + '\t' + each["description"].get<std::string>() + '\n';
        };
        motet::OrderedJson all = motet::OrderedJson::array();
        for (const motet::contract::Mismatch &found : compare_releases(before.value(), after.value())) {
            all.push_back(
                {{"verdict", found.label()}, {"type", found.type}, {"description", found.describe("old", "new")}});
        }
        *out = new motet_bytes{as_json ? motet::print_output({all}) : motet::joined(all, "", row_of)};
        return {};
    });
}

motet_error_t *motet_schemas_compare(const char *older, const char *newer, motet_bytes_t **out) {
    return compare_schemas(older, newer, false, out);
}

motet_error_t *motet_schemas_compare_json(const char *older, const char *newer, motet_bytes_t **out) {
    return compare_schemas(older, newer, true, out);
}
