// Baggage is a list of keys and values that travels with a trace. The engine keeps it in the form of its header,
// without spaces: "user=ada,plan=gold;ttl=60".
//
// The header tracestate must travel the same ways, so it is one more member, which programs do not see as baggage.
// Source: W3C Baggage, W3C Trace Context.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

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

// Returns the member for the value of a tracestate header; empty if that is empty or malformed. It leaves out repeated
// keys, and entries beyond 512 bytes.
std::string tracestate_member(std::string_view tracestate);

// Return the value of that header, and the baggage without it.
std::string tracestate_in(std::string_view baggage);
std::string without_tracestate(std::string_view baggage);

// Splits "key=value,key=value" as the variables of OpenTelemetry have it. It removes blanks, decodes the percent signs
// of values, and leaves out what has no key.
std::vector<std::pair<std::string, std::string>> keys_and_values(std::string_view list);

}  // namespace motet
