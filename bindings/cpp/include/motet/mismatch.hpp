// TypeMismatch: why a value cannot be encoded or decoded, and its place in the message. Internal: programs do not need
// this header.
#pragma once

#include <cstddef>
#include <exception>
#include <string>
#include <string_view>
#include <utility>

namespace motet::detail {

// The number of levels of arrays, maps and structs. It is the same in every language.
inline constexpr std::size_t max_depth = 64;

// Why bytes are not MessagePack.
struct Malformed {
    const char *reason;
};

// A value that does not fit its type, with a reason and a place. Both can reach the log, so they quote no value and
// no key of a map.
class TypeMismatch : public std::exception {
  public:
    explicit TypeMismatch(std::string why) : why_(std::move(why)) {}

    // Adds an outer level to the place. The place grows from the inside: "[3].count", then ".items[3].count".
    void within(std::string_view outer) { place_.insert(0, outer); }
    [[gnu::noinline]] void within_field(std::string_view name) { within("." + std::string(name)); }
    [[gnu::noinline]] void within_item(std::size_t index) { within("[" + std::to_string(index) + "]"); }
    [[gnu::noinline]] void within_map() { within("[...]"); }

    // The description for a message of this type, such as "shop.Basket.items[3].count: ...".
    [[nodiscard]] std::string text(std::string_view type) const { return std::string(type) + place_ + ": " + why_; }

    [[nodiscard]] const char *what() const noexcept override { return why_.c_str(); }

  private:
    std::string place_;
    std::string why_;
};

// Calls use(). If that throws a TypeMismatch, calls place(mismatch) to add the place.
template <class Use, class Place> void locate(Use &&use, Place &&place) {
    try {
        use();
    } catch (TypeMismatch &mismatch) {
        place(mismatch);
        throw;
    }
}

// Counts the levels of a value, as long as this object exists.
class Nested {
  public:
    explicit Nested(std::size_t &depth) : depth_(depth) {
        if (depth_ == max_depth) {
            refuse();
        }
        ++depth_;
    }
    ~Nested() { --depth_; }
    Nested(const Nested &) = delete;
    Nested &operator=(const Nested &) = delete;

  private:
    [[noreturn, gnu::noinline]] static void refuse() {
        throw TypeMismatch("nested deeper than " + std::to_string(max_depth));
    }

    std::size_t &depth_;
};

}  // namespace motet::detail
