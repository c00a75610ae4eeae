// Handles stand for long-lived objects. They contain a slot and a generation, and look like pointers. A stale handle
// finds no object, and never touches freed memory. The tables of slots are global to the process.
// Knows: slots. Must never know: the objects.
#pragma once

#include <cstdint>
#include <mutex>
#include <stdexcept>
#include <vector>

#include "capi/src/guard.h"
#include "core/base/fork.h"
#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"

namespace motet::capi {

template <typename Object, typename Handle> class HandleTable {
  public:
    HandleTable() { hold_at_fork(mutex_); }

    Handle *add(Ptr<Object> object) {
        std::lock_guard lock(mutex_);
        uint32_t index;
        if (free_.empty()) {
            index = static_cast<uint32_t>(slots_.size());
            if (index > kMaxSlots) {
                throw std::length_error("too many handles");
            }
            slots_.emplace_back();
        } else {
            index = free_.back();
            free_.pop_back();
        }
        slots_[index].object = std::move(object);
        return encode(index, slots_[index].generation);
    }

    // Returns the object of a handle; nullptr for NULL, a stale handle or any other pointer. Throws Forked; so does
    // remove().
    Ptr<Object> find(const Handle *handle) const {
        auto [index, generation] = decode(handle);
        std::lock_guard lock(mutex_);
        return index < slots_.size() && slots_[index].generation == generation ? slots_[index].object : Ptr<Object>();
    }

    // Ends a handle, and returns its object.
    Ptr<Object> remove(const Handle *handle) {
        auto [index, generation] = decode(handle);
        std::lock_guard lock(mutex_);
        if (index >= slots_.size() || slots_[index].generation != generation) {
            return {};
        }
        ++slots_[index].generation;
        free_.push_back(index);
        return std::exchange(slots_[index].object, {});
    }

    // Returns whether a parent process has created a handle. Its objects stay in their slots, because they cannot end
    // without their threads.
    static bool inherited(const Handle *handle) {
        const auto bits = reinterpret_cast<uintptr_t>(handle);
        return (bits & 1) != 0 && (bits >> kDepthShift & kDepthMask) != (fork_depth() & kDepthMask);
    }

  private:
    struct Slot {
        Ptr<Object> object;
        uint32_t generation = 1;
    };

    // 32 bits of generation, 8 of the number of forks, 23 of the index, and the lowest bit. This bit is set, so a
    // handle is never equal to the address of an object.
    static constexpr uint32_t kMaxSlots = (1U << 23) - 1;
    static constexpr int kDepthShift = 24;
    static constexpr uintptr_t kDepthMask = 0xff;

    static Handle *encode(uint32_t index, uint32_t generation) {
        return reinterpret_cast<Handle *>((static_cast<uintptr_t>(generation) << 32) |
                                          ((fork_depth() & kDepthMask) << kDepthShift) |
                                          (static_cast<uintptr_t>(index) << 1) | 1);
    }

    static std::pair<uint32_t, uint32_t> decode(const Handle *handle) {
        auto bits = reinterpret_cast<uintptr_t>(handle);
        if ((bits & 1) == 0) {
            return {UINT32_MAX, 0};
        }
        if (inherited(handle)) [[unlikely]] {
            throw Forked();
        }
        return {static_cast<uint32_t>(bits >> 1) & kMaxSlots, static_cast<uint32_t>(bits >> 32)};
    }

    mutable std::mutex mutex_;
    std::vector<Slot> slots_ MOTET_GUARDED_BY(mutex_);
    std::vector<uint32_t> free_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::capi
