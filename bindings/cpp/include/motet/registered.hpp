// Registered: lists what the macros of a program declare, such as its message types. Internal: programs do not need
// this header.
#pragma once

#include <mutex>

namespace motet::detail {

// Static objects of this class form one list for each type of value, in the order of their creation. An object leaves
// the list when it is destroyed, because its library may be unloaded.
template <class Value> class Registered {
  public:
    [[gnu::cold, gnu::noinline]] explicit Registered(Value registered) : value(registered) {
        const std::lock_guard lock(all().mutex);
        link_to(nullptr) = this;
    }
    [[gnu::cold, gnu::noinline]] ~Registered() {
        const std::lock_guard lock(all().mutex);
        link_to(this) = next_;
    }
    Registered(const Registered &) = delete;
    Registered &operator=(const Registered &) = delete;

    // Returns the entry after this one, or the first one for nullptr. Returns nullptr after the last.
    static const Registered *after(const Registered *previous) {
        const std::lock_guard lock(all().mutex);
        return previous == nullptr ? all().first : previous->next_;
    }

    const Value value;

  private:
    struct All {
        std::mutex mutex;
        const Registered *first = nullptr;
    };

    [[gnu::visibility("default")]] static All &all() {
        static All entries;
        return entries;
    }

    static const Registered *&link_to(const Registered *entry) {
        const Registered **link = &all().first;
        while (*link != entry) {
            link = &(*link)->next_;
        }
        return *link;
    }

    mutable const Registered *next_ = nullptr;
};

}  // namespace motet::detail
