#include "core/base/secret_numbers.h"

#include <sodium.h>

#include <bit>

#include "core/base/random.h"

namespace motet {

uint64_t sip_hash(const SipKey &key, uint64_t number) {
    static_assert(std::endian::native == std::endian::little);
    static_assert(sizeof key == crypto_shorthash_siphash24_KEYBYTES &&
                  sizeof number == crypto_shorthash_siphash24_BYTES);
    uint64_t hash = 0;
    crypto_shorthash_siphash24(reinterpret_cast<unsigned char *>(&hash),
                               reinterpret_cast<const unsigned char *>(&number), sizeof number,
                               reinterpret_cast<const unsigned char *>(key.data()));
    return hash;
}

SecretNumbers::SecretNumbers(uint64_t seed)
    : key_(seed == 0 ? SipKey{random_number(), random_number()} : SipKey{seed, Random::mix(seed)}) {}

uint64_t SecretNumbers::next() {
    uint64_t number = 0;
    while (number == 0) {
        number = sip_hash(key_, count_.fetch_add(1, std::memory_order_relaxed));
    }
    return number;
}

}  // namespace motet
