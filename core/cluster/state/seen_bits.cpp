#include "core/cluster/state/seen_bits.h"

#include <algorithm>

namespace motet {

void SeenBits::reset(size_t size) {
    words_.assign((size + 63) / 64, 0);
    size_ = size;
    count_ = 0;
}

void SeenBits::set(size_t index) {
    uint64_t &word = words_[index / 64];
    const uint64_t bit = uint64_t{1} << index % 64;
    count_ += (word & bit) == 0 ? 1 : 0;
    word |= bit;
}

void SeenBits::set_all() {
    for (size_t index = 0; index < size_ && !all(); ++index) {
        set(index);
    }
}

std::vector<uint8_t> SeenBits::bytes() const {
    std::vector<uint8_t> bytes((size_ + 7) / 8);
    for (size_t i = 0; i < bytes.size(); ++i) {
        bytes[i] = static_cast<uint8_t>(words_[i / 8] >> i % 8 * 8);
    }
    return bytes;
}

void SeenBits::merge(const std::vector<uint8_t> &bytes) {
    for (size_t i = 0; i < std::min(bytes.size(), (size_ + 7) / 8); ++i) {
        for (unsigned left = bytes[i]; left != 0; left &= left - 1) {
            const size_t index = i * 8 + static_cast<size_t>(std::countr_zero(left));
            if (index < size_) {
                set(index);
            }
        }
    }
}

}  // namespace motet
