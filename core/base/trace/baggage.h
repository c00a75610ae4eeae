// Baggage is a list of keys and values that travels with a trace. The engine keeps it in the form of its header,
// without spaces: "user=ada,plan=gold;ttl=60".
// Source: W3C Baggage.
#pragma once

#include <string>
#include <string_view>

#include "core/base/status.h"

namespace motet {

// W3C requires that at least this much is passed on.
constexpr size_t kMaxBaggageSize = 8192;
constexpr size_t kMaxBaggageMembers = 64;

// Returns baggage with the members of a header. They replace members with the same keys. Malformed members are left
// out. Errors: TOO_LARGE.
Result<std::string> merge_baggage(std::string_view baggage, std::string_view header);

// Returns the members of a header, except for those that are malformed or exceed the limits.
std::string fitting_baggage(std::string_view header);

// Returns a header with one member. The value can have any bytes. Errors: MALFORMED.
Result<std::string> baggage_member(std::string_view key, std::string_view value);

// Returns the decoded value of a key, without its properties; empty if there is none.
std::string baggage_value(std::string_view baggage, std::string_view key);

}  // namespace motet
