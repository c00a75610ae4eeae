// Checks the texts that stand for dates, times of day, UUIDs and decimals.
// Knows: their forms. Must never know: payloads.
#pragma once

#include <string_view>

#include "core/features/contract/schema.h"

namespace motet::contract {

// Returns true for all other kinds.
bool has_form_of(Kind kind, std::string_view text);

}  // namespace motet::contract
