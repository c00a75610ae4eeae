// ActorName is the name of an actor among its siblings. It has the size of a pointer: a generated name is a number.
// Knows: names. Must never know: actors.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace motet {

// Returns the name of an unnamed child with this number: "$a", "$b", ... in base 64.
std::string generated_name(uint64_t number);

class ActorName {
  public:
    static ActorName generated(uint64_t number) { return ActorName(number << 1 | 1); }

    // Also accepts the result of generated_name().
    static ActorName of(std::string_view text);

    ActorName(ActorName &&other) noexcept : bits_(std::exchange(other.bits_, 1)) {}
    ActorName &operator=(ActorName &&other) noexcept {
        std::swap(bits_, other.bits_);
        return *this;
    }
    ~ActorName() {
        if (!is_generated()) {
            delete string();
        }
    }

    size_t size() const;  // of the text
    std::string text() const { return is_generated() ? generated_name(bits_ >> 1) : *string(); }
    bool is_generated() const { return (bits_ & 1) != 0; }
    uint64_t hash() const;
    bool operator==(const ActorName &other) const;

    // Returns whether a program has given the actor this name.
    bool is(std::string_view given) const { return !is_generated() && *string() == given; }

  private:
    explicit ActorName(uint64_t bits) : bits_(bits) {}
    const std::string *string() const { return reinterpret_cast<const std::string *>(bits_); }

    uint64_t bits_;  // a number and a set lowest bit, or the address of a string
};

}  // namespace motet
