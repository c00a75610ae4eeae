// Shared by the tests of contracts: schemas from JSON that is written with ' for ".
#pragma once

#include <algorithm>
#include <stdexcept>
#include <string>

#include "core/features/contract/schema.h"

namespace motet::contract {

inline Schema schema_of(std::string json) {
    std::replace(json.begin(), json.end(), '\'', '"');
    Result<Schema> parsed = Schema::parse(json);
    if (!parsed.ok()) {
        throw std::invalid_argument(parsed.status().message());
    }
    return std::move(parsed.value());
}

// more: further keys, each after a comma.
inline Schema named(const std::string &name, const std::string &type, const std::string &more = {}) {
    return schema_of("{'name':'" + name + "','type':" + type + more + "}");
}

}  // namespace motet::contract
