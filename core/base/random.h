// Random is a small generator of random numbers with a seed. Each protocol is given its own; there is no global one.
// Not for keys or nonces.
// Source: SplitMix64, G. Steele, D. Lea, C. Flood, "Fast splittable pseudorandom number generators", 2014.
#pragma once

#include <cstdint>

namespace motet {

class Random {
  public:
    explicit Random(uint64_t seed) : state_(seed) {}

    uint64_t next() {
        state_ += 0x9e3779b97f4a7c15u;
        return mix(state_);
    }

    // Returns a number below bound, which must be above 0. The bias is below bound / 2^64.
    uint64_t below(uint64_t bound) {
        return static_cast<uint64_t>((static_cast<unsigned __int128>(next()) * bound) >> 64);
    }

    // Returns a number in [0, 1).
    double unit() { return static_cast<double>(next() >> 11) * 0x1.0p-53; }

    // Returns a separate generator for one purpose. So the numbers for one purpose do not depend on those for another.
    static Random keyed(uint64_t seed, uint64_t purpose) {
        return Random(mix(seed ^ mix(purpose + 0x9e3779b97f4a7c15u)));
    }

    static uint64_t mix(uint64_t z) {
        z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
        z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
        return z ^ (z >> 31);
    }

  private:
    uint64_t state_;
};

// Returns a number from the random source of the operating system, not 0. For uids and keys.
uint64_t random_number();

}  // namespace motet
