// KeyAuthority checks the signature of a list of authorized keys. A signed list ends with two comment lines:
//
//   # valid for <system name> serial <number> until <time in RFC 3339>
//   # signature <Ed25519 signature of all bytes before this line, in Base64>
//
// Knows: the public keys of the authority, these two lines. Must never know: files, clocks, the keys in the list.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "core/base/status.h"

namespace motet {

// The default values stand for a list without a signature.
struct ListValidity {
    uint64_t serial = 0;        // a later list has a higher one
    int64_t until = INT64_MAX;  // in seconds since 1970
};

class KeyAuthority {
  public:
    // Reads one or more public keys in PEM format (RFC 8410). Errors: BAD_VALUE.
    static Result<KeyAuthority> parse(std::string_view text);

    // now: in seconds since 1970. Errors: BAD_VALUE (not signed by this authority, for another system, or expired).
    Result<ListValidity> verify(std::string_view list, std::string_view system, int64_t now) const;

  private:
    std::vector<std::array<uint8_t, 32>> keys_;
};

}  // namespace motet
