// Keys: prove the identity of a node, and encrypt its connections, if remote.curve.enabled is on. See docs/security.md.
//
//     motet::create_keys("node-1.key"); // writes node-1.key and node-1.key.pub
#pragma once

#include <motet/error.hpp>
#include <motet/keys.h>

#include <string>

namespace motet {

// Creates a pair of keys. The secret key is in the file with this name, which only its owner can read. The public key
// is in a second file, with ".pub" after the name. Never overwrites a file: throws Code::already_exists.
inline void create_keys(const std::string &secret_file) {
    detail::check(motet_keys_create(detail::to_text(secret_file)));
}

}  // namespace motet
