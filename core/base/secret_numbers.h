// SecretNumbers are numbers that give a node access, for example to an actor or an ask. No number can be computed from
// others, so a node knows only the numbers that it has received.
// Source: J.-P. Aumasson, D. J. Bernstein, "SipHash: a fast short-input PRF", 2012.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

namespace motet {

using SipKey = std::array<uint64_t, 2>;

// SipHash-2-4 of the eight bytes of a number in little endian order.
uint64_t sip_hash(const SipKey &key, uint64_t number);

class SecretNumbers {
  public:
    // seed: 0 for a key from the operating system. With any other seed, all numbers can be computed from it; simulated
    // nodes need this.
    explicit SecretNumbers(uint64_t seed);

    // Returns a number that is not 0. Can be called from any thread.
    uint64_t next();

  private:
    const SipKey key_;
    std::atomic<uint64_t> count_{0};
};

}  // namespace motet
