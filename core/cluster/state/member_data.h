// MemberData are small values that a member shares with all others, by key. Keys that begin with "motet." are reserved
// for the modules of the engine. They have their own limit, so neither the program nor the engine crowds out the other.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace motet {

using MemberData = std::map<std::string, std::string>;

// The entry of a member fits into one packet if it keeps these limits. A size includes keys and values.
constexpr size_t kMaxDataKeySize = 64;
constexpr size_t kMaxDataKeys = 32;  // of the program
constexpr size_t kMaxDataSize = 2048;
constexpr size_t kMaxReservedKeys = 8;  // this release uses 4 keys and 16,720 bytes; the rest is for the next one
constexpr size_t kMaxReservedSize = 17 * 1024;

// Returns whether a text can be a key. It has no zero byte, because C would end it there.
bool is_data_key(std::string_view text);

constexpr std::string_view kReservedPrefix = "motet.";
constexpr bool is_reserved_key(std::string_view key) { return key.starts_with(kReservedPrefix); }

// The value that stands for the message types of a node. A node that has it joins only after a check, see VetJoiner.
constexpr const char *kTypesKey = "motet.types";
constexpr size_t kMaxTypesSize = 32;  // with the key

// The release of Motet that a member runs. Older nodes pass on member data that they do not know, but would drop a new
// field of the entry, and the cluster would then never converge.
constexpr const char *kMotetVersionKey = "motet.version";
constexpr size_t kMaxMotetVersionSize = 25;  // with the key

// Returns an empty text if the value is missing, or is not a short word in ASCII.
std::string motet_version_in(const MemberData &data);

// Errors: TOO_LARGE, with the amount found and the limit.
Status check_limits(const MemberData &data);

// Returns the keys whose values were added, changed or removed, in ascending order.
std::vector<std::string> changed_keys(const MemberData &before, const MemberData &after);

}  // namespace motet
