// AcceptedValues are a program's own check of compatibility: the values of other nodes with which it can work.
// Knows: values, prefixes, ranges of versions. Must never know: what a value means.
#pragma once

#include <string_view>

#include "core/base/status.h"

namespace motet {

// The rules have commas between them. Each is a value, a prefix ("2.*"), or a range of versions ("1.4..2", "3..").

// Errors: BAD_VALUE, with the rule.
Status check_accepted_values(std::string_view rules);

// An invalid rule accepts nothing.
bool is_accepted_value(std::string_view rules, std::string_view value);

}  // namespace motet
