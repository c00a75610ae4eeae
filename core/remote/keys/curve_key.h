// CurveKey is a key of CURVE, the encryption of ZeroMQ: 32 bytes, written as 64 hexadecimal digits. A pair of keys is
// kept in two files: the secret key, which only its owner may read, and the public key next to it.
// Knows: keys as text and in files. Must never know: sockets, the owner of a key.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/status.h"

namespace motet {

using CurveKey = std::array<uint8_t, 32>;

std::string key_text(const CurveKey &key);
std::optional<CurveKey> parse_key(std::string_view text);

// Reads a file NAME.key.pub. Errors: BAD_VALUE, IO.
Result<CurveKey> read_public_key(const std::string &path);

struct CurveKeyPair {
    CurveKey secret;
    CurveKey open;  // the public one

    // Errors: TRANSPORT (the ZeroMQ of this machine has no CURVE).
    static Result<CurveKeyPair> make();
    static Result<CurveKeyPair> of_secret(const CurveKey &secret);

    // Reads a file of write(). Errors: IO, BAD_VALUE (other users can read it, or it contains no key), each with what
    // to do; TRANSPORT.
    static Result<CurveKeyPair> read(const std::string &path);

    // Writes path, which only the owner may read, and path.pub; or neither. Errors: IO, ALREADY_EXISTS (one of them
    // exists).
    Status write(const std::string &path) const;
};

}  // namespace motet
