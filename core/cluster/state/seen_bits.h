// SeenBits has one bit for each member: whether it has seen the present state. The members are numbered in the order of
// their uids.
// Knows: bits. Must never know: members.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace motet {

class SeenBits {
  public:
    // Clears all bits. size: the number of members.
    void reset(size_t size);

    void set(size_t index);
    void set_all();
    bool has(size_t index) const { return (words_[index / 64] >> index % 64 & 1) != 0; }
    size_t count() const { return count_; }
    bool all() const { return count_ == size_; }

    // Calls visit with each index whose bit is not set, ascending, until one call returns false. Returns whether all
    // returned true.
    template <typename Visit> bool each_missing(Visit visit) const {
        for (size_t word = 0; word < words_.size(); ++word) {
            for (uint64_t left = ~words_[word]; left != 0; left &= left - 1) {
                const size_t index = word * 64 + static_cast<size_t>(std::countr_zero(left));
                if (index >= size_) {
                    return true;
                }
                if (!visit(index)) {
                    return false;
                }
            }
        }
        return true;
    }

    // The bits as they are sent, the first one in the lowest bit of the first byte.
    std::vector<uint8_t> bytes() const;
    void merge(const std::vector<uint8_t> &bytes);

  private:
    std::vector<uint64_t> words_;
    size_t size_ = 0;
    size_t count_ = 0;
};

}  // namespace motet
