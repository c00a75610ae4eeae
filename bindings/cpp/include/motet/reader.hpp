// Reader: decodes MessagePack to C++ values, without a copy of the payload. Internal: programs do not need this header.
//
// It handles structs with MOTET_FIELDS, references, times and containers. msgpack-cxx handles all other types.
#pragma once

#include <motet/fields.hpp>
#include <motet/message.h>
#include <motet/misfit.hpp>
#include <motet/ref.hpp>
#include <motet/scanner.hpp>
#include <motet/text.hpp>
#include <motet/time.hpp>

#include <bit>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <limits>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

namespace motet {

namespace detail {

// The system for references in a value that msgpack-cxx converts on this thread. A reference is encoded as its path,
// and only a system can find the actor. msgpack-cxx has no parameter for it.
inline thread_local motet_system_t *decoding_system = nullptr;

// Sets decoding_system during one conversion.
class DecodingScope {
  public:
    explicit DecodingScope(motet_system_t *system) : previous_(std::exchange(decoding_system, system)) {}
    ~DecodingScope() { decoding_system = previous_; }
    DecodingScope(const DecodingScope &) = delete;
    DecodingScope &operator=(const DecodingScope &) = delete;

  private:
    motet_system_t *previous_;
};

inline Ref resolve(motet_system_t *system, std::string_view path) {
    motet_ref_t *ref = nullptr;
    check(motet_system_ref(system, to_text(std::string(path)), &ref));
    return Ref(ref);
}

// Throws msgpack::unpack_error if the payload is not MessagePack. Throws a Misfit, or another msgpack::type_error, if
// it does not match the type.
class Reader : public Scanner {
  public:
    Reader(motet_system_t *system, Bytes payload) : Scanner(payload), system_(system) {}

    template <class Value> void read(Value &value) {
        if constexpr (HasFields<Value>) {
            read_fields(value);
        } else if constexpr (std::is_same_v<Value, bool>) {
            value = expect(Kind::boolean, "a boolean").value != 0;
        } else if constexpr (std::is_integral_v<Value>) {
            value = read_integer<Value>();
        } else if constexpr (NamedEnum<Value>) {
            value = read_name<Value>();
        } else if constexpr (std::is_enum_v<Value>) {
            value = static_cast<Value>(read_integer<std::underlying_type_t<Value>>());
        } else if constexpr (std::is_floating_point_v<Value>) {
            value = read_real<Value>();
        } else if constexpr (std::is_same_v<Value, std::string>) {
            value = read_text();
        } else if constexpr (std::is_same_v<Value, Ref>) {
            value = read_ref();
        } else if constexpr (is_moment<Value>) {
            value = moment_of<typename Value::duration>(read_time());
        } else if constexpr (is_duration<Value>) {
            value = duration_of<Value>(std::chrono::nanoseconds(read_integer<std::int64_t>()));
        } else if constexpr (is_optional<Value>) {
            read_optional(value);
        } else if constexpr (Bytewise<Value>::value) {
            read_bytes(value);
        } else if constexpr (MapContainer<Value>) {
            read_map(value);
        } else if constexpr (SetContainer<Value> || ListContainer<Value>) {
            read_list(value);
        } else if constexpr (is_array<Value> || Tuple<Value>) {
            read_tuple(value);
        } else {
            read_other(value);
        }
    }

  private:
    [[noreturn]] static void refuse(const std::string &wanted, Head found) {
        static constexpr const char *names[] = {"nil",  "a boolean", "",       "",      "the float ",
                                                "text", "bytes",     "a list", "a map", "an extension"};
        std::string text = names[static_cast<int>(found.kind)];
        if (found.kind == Kind::positive) {
            text = std::to_string(found.value);
        } else if (found.kind == Kind::negative) {
            text = std::to_string(static_cast<std::int64_t>(found.value));
        } else if (found.kind == Kind::real) {
            text += std::to_string(std::bit_cast<double>(found.value));
        } else if (found.kind == Kind::nil) {
            text += "; only a std::optional can be nil";
        }
        throw Misfit(wanted + " is expected, not " + text);
    }

    Head expect(Kind kind, const char *wanted) {
        Head head = next();
        if (head.kind != kind) {
            refuse(wanted, head);
        }
        return head;
    }

    // Other languages send nil for a container that is not set. It becomes an empty container.
    std::uint64_t expect_size(Kind kind, const char *wanted) {
        Head head = next();
        if (head.kind != kind && head.kind != Kind::nil) {
            refuse(wanted, head);
        }
        return head.value;
    }

    template <class Number> Number read_integer() {
        Head head = next();
        using Limits = std::numeric_limits<Number>;
        bool fits = head.kind == Kind::positive
                        ? head.value <= static_cast<std::uint64_t>(Limits::max())
                        : head.kind == Kind::negative &&
                              static_cast<std::int64_t>(head.value) >= static_cast<std::int64_t>(Limits::min());
        if (!fits) {
            refuse("an integer from " + std::to_string(Limits::min()) + " to " + std::to_string(Limits::max()), head);
        }
        return static_cast<Number>(head.value);
    }

    template <class Value> Value read_name() {
        const std::string name(read_text());
        const std::optional<Value> value = value_named<Value>(name);
        if (!value) {
            throw Misfit("one of " + std::string(motet_enum_names(Value{})) + " is expected, not " + name);
        }
        return *value;
    }

    // A float with fewer bits takes the nearest value. An integer must be exact.
    template <class Real> Real read_real() {
        Head head = next();
        if (head.kind == Kind::real) {
            const auto value = std::bit_cast<double>(head.value);
            if (std::abs(value) > std::numeric_limits<Real>::max() && !std::isinf(value)) {
                refuse("a float of " + std::to_string(8 * sizeof(Real)) + " bits", head);
            }
            return static_cast<Real>(value);
        }
        const bool negative = head.kind == Kind::negative;
        const std::uint64_t size = negative ? 0 - head.value : head.value;
        if ((head.kind != Kind::positive && !negative) ||
            (size != 0 && std::bit_width(size) - std::countr_zero(size) > std::numeric_limits<Real>::digits)) {
            refuse("a float, or an integer that is one", head);
        }
        return negative ? -static_cast<Real>(size) : static_cast<Real>(size);
    }

    std::string_view read_text() {
        const std::string_view text = characters(expect(Kind::text, "text").value);
        expect_text(text);
        return text;
    }

    std::string_view read_extension(Head head, std::int8_t type, const char *wanted) {
        if (head.kind != Kind::extension || static_cast<std::int8_t>(take_number(0)) != type) {
            refuse(wanted, head);
        }
        return characters(head.value);
    }

    // A Ref is extension 1 with its full path; an empty one is nil.
    Ref read_ref() {
        Head head = next();
        return head.kind == Kind::nil ? Ref() : resolve(system_, read_extension(head, MOTET_EXTENSION_REF, "a ref"));
    }

    Timestamp read_time() { return read_timestamp(read_extension(next(), timestamp_extension, "a timestamp")); }

    template <class Value> void read_optional(std::optional<Value> &value) {
        if (!left_.empty() && left_[0] == 0xc0) {
            skip();
            value.reset();
        } else {
            read(value.emplace());
        }
    }

    template <class Value> void read_bytes(Value &value) {
        const Bytes bytes = take(expect_size(Kind::binary, "bytes"));
        if constexpr (is_array<Value>) {
            expect_count(bytes.size(), value.size());
        } else {
            value.resize(bytes.size());
        }
        if (!bytes.empty()) {
            std::memcpy(value.data(), bytes.data(), bytes.size());
        }
    }

    static void expect_count(std::uint64_t found, std::size_t wanted) {
        if (found != wanted) {
            throw Misfit(std::to_string(wanted) + " items are expected, not " + std::to_string(found));
        }
    }

    template <class Value> void read_list(Value &value) {
        Nested nested(depth_);
        value.clear();
        const std::uint64_t size = expect_size(Kind::array, "a list");
        std::uint64_t index = 0;
        locate(
            [&] {
                for (; index < size; ++index) {
                    if constexpr (ListContainer<Value> && !std::is_same_v<typename Value::value_type, bool>) {
                        read(value.emplace_back());
                    } else {
                        typename Value::value_type item{};
                        read(item);
                        value.insert(value.end(), std::move(item));
                    }
                }
            },
            [&](Misfit &misfit) { misfit.within_item(index); });
        if (value.size() != size) {
            throw Misfit("an item of a set comes twice");
        }
    }

    template <class Value> void read_map(Value &value) {
        Nested nested(depth_);
        value.clear();
        const std::uint64_t size = expect_size(Kind::map, "a map");
        for (std::uint64_t left = size; left > 0; --left) {
            typename Value::key_type key{};
            typename Value::mapped_type item{};
            read(key);
            locate([&] { read(item); }, [&](Misfit &misfit) { within_key(misfit, key); });
            value.emplace_hint(value.end(), std::move(key), std::move(item));
        }
        if (value.size() != size) {
            throw Misfit("a key of the map comes twice");
        }
    }

    template <class Value> void read_tuple(Value &value) {
        Nested nested(depth_);
        expect_count(expect(Kind::array, "a list").value, std::tuple_size_v<Value>);
        std::size_t index = 0;
        locate(
            [&] {
                if constexpr (is_array<Value>) {
                    for (; index < value.size(); ++index) {
                        read(value[index]);
                    }
                } else {
                    std::apply([&](auto &...items) { ((read(items), ++index), ...); }, value);
                }
            },
            [&](Misfit &misfit) { misfit.within_item(index); });
    }

    // Skips fields that the struct does not have. Missing fields keep their values.
    template <HasFields Value> void read_fields(Value &value) {
        Nested nested(depth_);
        std::uint64_t seen = 0;  // the fields of a struct are at most 64
        for (std::uint64_t left = expect(Kind::map, "a map").value; left > 0; --left) {
            Head key = next();
            if (key.kind != Kind::text) {
                skip_rest(key);
                skip();
                continue;
            }
            const std::string_view name = characters(key.value);
            const int index = with_field(value, name, [&](auto &field) {
                locate([&] { read(field); }, [&](Misfit &misfit) { misfit.within_field(name); });
            });
            if (index < 0) {
                skip();
            } else if ((std::exchange(seen, seen | std::uint64_t{1} << index) >> index & 1) != 0) {
                throw Misfit("the field " + std::string(name) + " comes twice");
            }
        }
    }

    template <class Value> void read_other(Value &value) {
        static_assert(!std::is_same_v<Value, std::string_view>, "a field owns its text: std::string");
        Bytes from = left_;
        skip();
        std::size_t size = from.size() - left_.size();
        DecodingScope scope(system_);
        msgpack::object_handle handle =
            msgpack::unpack(reinterpret_cast<const char *>(from.data()), size, nullptr, nullptr,
                            msgpack::unpack_limit(size, size, size, size, size, max_depth));
        try {
            handle.get().convert(value);
        } catch (const Misfit &) {
            throw;
        } catch (const msgpack::type_error &) {
            throw Misfit("the value does not fit the type of the field");
        }
    }

    motet_system_t *system_;
};

}  // namespace detail
}  // namespace motet
