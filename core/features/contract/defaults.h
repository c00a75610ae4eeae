// Makes the defaults of fields comparable between languages.
// Knows: JSON, types. Must never know: payloads.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "core/features/contract/schema.h"

namespace motet::contract {

using Json = nlohmann::json;

// Returns a default without what depends on the language: spelling, 1.0 for 1, and the noise of 32-bit floats.
Json comparable_default(const Schema &schema, Json value, const Type &declared);

}  // namespace motet::contract
