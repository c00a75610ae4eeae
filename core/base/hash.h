// A hash that is the same in every process and on every platform, for values on which nodes must agree.
// Source: G. Fowler, L. C. Noll, K.-P. Vo, FNV-1a with 64 bits, followed by the last step of SplitMix64.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/random.h"

namespace motet {

inline uint64_t stable_hash(std::string_view bytes) {
    uint64_t hash = 0xcbf29ce484222325u;
    for (char byte : bytes) {
        hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3u;
    }
    return Random::mix(hash);
}

}  // namespace motet
