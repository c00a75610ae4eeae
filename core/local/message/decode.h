// decode() is the one way to read a message of the engine, whether it comes from a program or from another node. The
// message is a struct that lists its fields:
//
//     struct Page {
//         uint64_t first = 0;
//         std::string_view lines;
//
//         static constexpr std::string_view names[] = {"first", "lines"};
//         static constexpr size_t kRequired = 1;
//         auto fields(auto use) { return use(first, lines); }
//     };
//
//     const std::optional<Page> page = decode<Page>(payload, {.text = 4096});
//
// A struct with names is a map with these keys, and one without is an array. Unknown keys and further elements are
// skipped, so that a later version can add fields. All fields are required, unless kRequired says that only so many of
// the first are. The others keep their defaults if they are missing, or nil in a map.
//
// A field is a bool, an integer or an enum, whose range is checked; a string or string_view; Bytes or a ByteVector; a
// RefPath; another such struct; or an optional, vector or map of those. A Field accepts every value, for a caller that
// tells the kinds apart itself. Views point into the input, and only strings and containers allocate memory.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/local/message/scanner.h"
#include "core/local/message/value_check.h"

namespace motet {

// These apply to every value of the input, also to those that are skipped. No memory is reserved for a count that the
// input states, so even without a limit the result grows only with the bytes that are there.
struct DecodeLimits {
    size_t depth = kMaxValueDepth;  // of arrays and maps within each other
    size_t array = SIZE_MAX;        // elements
    size_t map = SIZE_MAX;          // entries
    size_t text = SIZE_MAX;         // bytes
    size_t binary = SIZE_MAX;       // bytes
    size_t extension = SIZE_MAX;    // bytes with the type, so that 0 allows none
};

// An actor reference in a message.
struct RefPath {
    std::string_view path;
};

// Callers use this class only if they read several values in a row, or report which field is wrong. The templates
// merely build a table of a struct's fields, and the loops over it are compiled once, which keeps the build fast.
class Decoder {
  public:
    explicit Decoder(Bytes input, const DecodeLimits &limits = {}) : scanner_(input), limits_(limits) {}

    // Reads the next value. Returns false if it is malformed, exceeds a limit or does not fit the type.
    template <class T> bool read(T &value) {
        Field head;
        return next(head) && convert(head, value);
    }

    // Reads the next value, which is a map, and stores only one of its fields.
    template <class T> bool read_field(std::string_view name, T &value, bool is_required) {
        const Target target = target_of(value);
        Field head;
        return next(head) && read_map(head, {&target, 1}, &name, is_required ? 1 : 0);
    }

    bool at_end() const { return scanner_.at_end(); }

    // After a failure, returns the name of the field that is missing or invalid; empty if no known field is to blame.
    std::string_view failed_field() const { return failed_field_; }

  private:
    struct Target {
        void *value;
        bool (*convert)(Decoder &, const Field &, void *);
    };

    template <class T> static Target target_of(T &value) {
        return {&value,
                [](Decoder &self, const Field &head, void *to) { return self.convert(head, *static_cast<T *>(to)); }};
    }

    // Scans a value and checks the limits. The caller must then read or skip the values inside it.
    bool next(Field &head);
    bool skip_inner(const Field &head);
    bool read_map(const Field &head, std::span<const Target> targets, const std::string_view *names, size_t required);
    bool read_array(const Field &head, std::span<const Target> targets, size_t required);

    template <class Read> bool read_inner(uint64_t count, Read read_one) {
        bool valid = true;
        for (++depth_; valid && count > 0; --count) {
            valid = read_one();
        }
        --depth_;
        return valid;
    }

    bool convert(const Field &head, Field &value);
    static bool convert(const Field &head, bool &value);
    static bool convert(const Field &head, std::string_view &value);
    static bool convert(const Field &head, std::string &value);
    static bool convert(const Field &head, Bytes &value);
    static bool convert(const Field &head, std::vector<uint8_t> &value);
    static bool convert(const Field &head, RefPath &value);

    template <class T> bool convert(const Field &head, std::optional<T> &value) {
        return head.is(Field::Kind::absent) || convert(head, value.emplace());
    }

    template <class T> bool convert(const Field &head, std::vector<T> &values) {
        return head.is(Field::Kind::array) && read_inner(head.count, [&] { return read(values.emplace_back()); });
    }

    template <class T> bool convert(const Field &head, T &value) {
        if constexpr (std::is_enum_v<T>) {
            std::underlying_type_t<T> number = 0;
            const bool valid = convert(head, number);
            value = static_cast<T>(number);
            return valid;
        } else if constexpr (std::is_integral_v<T>) {
            value = static_cast<T>(head.integer);
            return head.is(Field::Kind::integer) &&
                   (head.negative ? std::in_range<T>(static_cast<int64_t>(head.integer))
                                  : std::in_range<T>(head.integer));
        } else if constexpr (requires { typename T::mapped_type; }) {
            return head.is(Field::Kind::map) && read_inner(head.count, [&] {
                       typename T::key_type key;
                       typename T::mapped_type mapped{};
                       return read(key) && read(mapped) && value.emplace(std::move(key), std::move(mapped)).second;
                   });
        } else {
            return value.fields([&](auto &...fields) { return this->read_struct<T>(head, {target_of(fields)...}); });
        }
    }

    template <class T, size_t count> bool read_struct(const Field &head, const Target (&targets)[count]) {
        size_t required = count;
        if constexpr (requires { T::kRequired; }) {
            required = T::kRequired;
        }
        if constexpr (requires { T::names; }) {
            static_assert(std::size(T::names) == count && count < 64);
            return read_map(head, targets, T::names, required);
        } else {
            return read_array(head, targets, required);
        }
    }

    Scanner scanner_;
    const DecodeLimits limits_;
    size_t depth_ = 0;
    std::string_view failed_field_;
};

// Returns nothing if the first value of the input is not a valid T. Bytes after that value are ignored.
template <class T> std::optional<T> decode(Bytes input, const DecodeLimits &limits = {}) {
    T value{};
    return Decoder(input, limits).read(value) ? std::optional(std::move(value)) : std::nullopt;
}

// Does the same for a map of which the caller needs only one field. With a fallback, the field is not required.
template <class T>
std::optional<T> decode_field(Bytes map, std::string_view name, const std::optional<T> &fallback = std::nullopt) {
    T value = fallback.value_or(T{});
    return Decoder(map).read_field(name, value, !fallback) ? std::optional(std::move(value)) : std::nullopt;
}

}  // namespace motet
