// Reader: decodes MessagePack to C++ values, without a copy of the payload. Internal: programs do not need this header.
#pragma once

#include <motet/forms.hpp>
#include <motet/message.h>
#include <motet/mismatch.hpp>
#include <motet/ref.hpp>
#include <motet/scanner.hpp>
#include <motet/system.h>
#include <motet/text.hpp>
#include <motet/time.hpp>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

namespace motet {

namespace detail {

// Throws Malformed if the payload is not MessagePack, and a TypeMismatch if it does not match the type.
class Reader : public Scanner {
  public:
    // has_doubt: unless nullptr, a struct sets it that has an unknown field and lacks a known one.
    Reader(motet_system_t *system, Bytes payload, bool *has_doubt = nullptr)
        : Scanner(payload), system_(system), has_doubt_(has_doubt) {}

    template <class Value> void read(Value &value) {
        constexpr Form form = form_of<Value>;
        if constexpr (form == Form::record) {
            read_fields(value);
        } else if constexpr (form == Form::boolean) {
            value = expect(Kind::boolean, "a boolean").value != 0;
        } else if constexpr (form == Form::integer) {
            value = static_cast<Value>(read_integer<NumberOf<Value>>());
        } else if constexpr (form == Form::enumeration) {
            value = read_enum<Value>();
        } else if constexpr (form == Form::real) {
            value = read_real<Value>();
        } else if constexpr (form == Form::text) {
            value = read_text();
        } else if constexpr (form == Form::ref) {
            value = Value(read_ref());
        } else if constexpr (form == Form::time) {
            value = moment_of<typename Value::duration>(read_time());
        } else if constexpr (form == Form::duration) {
            value = duration_of<Value>(std::chrono::nanoseconds(read_integer<std::int64_t>()));
        } else if constexpr (form == Form::optional) {
            read_optional(value);
        } else if constexpr (form == Form::variant) {
            read_variant(value);
        } else if constexpr (form == Form::array) {
            read_array(value);
        } else if constexpr (form == Form::bytes) {
            read_bytes(value);
        } else if constexpr (form == Form::map) {
            read_map(value);
        } else if constexpr (form == Form::list || form == Form::set) {
            read_list(value);
        } else if constexpr (form == Form::tuple) {
            read_tuple(value);
        } else if constexpr (form == Form::adapted) {
            read_adapted(value);
        }
    }

  private:
    [[noreturn, gnu::noinline]] static void refuse(std::string_view wanted, Head found) {
        static constexpr const char *names[] = {
            "nil",    "a boolean", "the given integer", "the given integer", "a float", "the given text", "bytes",
            "a list", "a map",     "an extension"};
        throw TypeMismatch(std::string(wanted) + " is expected, not " + names[static_cast<int>(found.kind)]);
    }

    [[noreturn, gnu::noinline]] static void refuse_integer(std::int64_t least, std::uint64_t most, Head found) {
        refuse("an integer from " + std::to_string(least) + " to " + std::to_string(most), found);
    }

    Head expect(Kind kind, const char *wanted) {
        Head head = next();
        if (head.kind != kind) {
            refuse(wanted, head);
        }
        return head;
    }

    template <class Number> Number read_integer() {
        Head head = next();
        using Limits = std::numeric_limits<Number>;
        bool fits = head.kind == Kind::positive
                        ? head.value <= static_cast<std::uint64_t>(Limits::max())
                        : head.kind == Kind::negative &&
                              static_cast<std::int64_t>(head.value) >= static_cast<std::int64_t>(Limits::min());
        if (!fits) {
            refuse_integer(Limits::min(), Limits::max(), head);
        }
        return static_cast<Number>(head.value);
    }

    [[noreturn]] static void refuse_name(std::span<const std::string_view> names) {
        std::string list;
        for (const std::string_view name : names) {
            list += (list.empty() || name.empty() ? "" : ", ") + std::string(name);
        }
        throw TypeMismatch("one of " + list + " is expected, not the given text");
    }

    // The position of a name; the number of names if it is not there.
    template <class = void>
    static std::size_t find_name(std::span<const std::string_view> names, std::string_view name) {
        auto found = std::find(names.begin(), names.end(), name);
        if (found == names.end()) {
            found = std::find_if(names.begin(), names.end(), [&](auto other) { return same_name(other, name); });
        }
        return static_cast<std::size_t>(found - names.begin());
    }

    template <class Value> Value read_enum() {
        const auto &values = enum_values<Value>;
        if constexpr (NamedEnum<Value>) {
            const std::string_view name = read_text();
            if (const std::size_t position = find_name(enum_names<Value>, name); position < values.size()) {
                return values[position];
            }
            if constexpr (!EnumWithFallback<Value>) {
                refuse_name(enum_names<Value>);
            }
        } else {
            const Head head = next();
            for (const Value value : values) {
                const Kind kind = std::is_signed_v<NumberOf<Value>> && static_cast<std::int64_t>(value) < 0
                                      ? Kind::negative
                                      : Kind::positive;
                if (head.kind == kind && head.value == static_cast<std::uint64_t>(value)) {
                    return value;
                }
            }
            if (!EnumWithFallback<Value> || (head.kind != Kind::positive && head.kind != Kind::negative)) {
                refuse("a declared number of the enum", head);
            }
        }
        if constexpr (EnumWithFallback<Value>) {
            return motet_enum_fallback(Value{});
        } else {
            return values[0];  // not reached
        }
    }

    // A float with fewer bits takes the nearest value. An integer must be exact.
    template <class Real> Real read_real() {
        Head head = next();
        if (head.kind == Kind::real) {
            const auto value = std::bit_cast<double>(head.value);
            const double size = value < 0 ? -value : value;
            if (sizeof(Real) == 4 && size >= 0x1.ffffffp127 && size <= std::numeric_limits<double>::max()) {
                refuse("a float of 32 bits", head);  // it would be rounded to infinity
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

    // A Ref is extension 1 with its full path.
    Ref read_ref() {
        const std::string path(read_extension(next(), MOTET_EXTENSION_REF, "a ref"));
        motet_ref_t *ref = nullptr;
        try {
            check(motet_system_ref(system_, to_text(path), &ref));
        } catch (const Error &error) {
            if (error.code() == Code::closed || error.code() == Code::no_memory) {
                throw;
            }
            throw TypeMismatch(error.what());
        }
        return Ref(ref);
    }

    Timestamp read_time() { return read_timestamp(read_extension(next(), timestamp_extension, "a timestamp")); }

    template <class Value> void read_optional(Value &value) {
        if (!left_.empty() && left_[0] == 0xc0) {
            skip();
            value.reset();
        } else if constexpr (requires { value.emplace(); }) {
            read(value.emplace());
        } else {
            auto content = std::make_unique<ContentOf<Value>>();
            read(*content);
            value = std::move(content);
        }
    }

    // The encoding of the next value.
    template <class = void> Form peek() {
        static constexpr Form forms[] = {Form::nil,  Form::boolean, Form::integer, Form::integer, Form::real,
                                         Form::text, Form::bytes,   Form::list,    Form::map};
        if (Reader map = *this; map.find_tag() && map.read_key() == array_tag) {
            return Form::array;
        }
        Reader ahead = *this;
        const Kind kind = ahead.next().kind;
        if (kind == Kind::extension) {
            return static_cast<std::int8_t>(ahead.take_number(0)) == timestamp_extension ? Form::time : Form::ref;
        }
        return forms[static_cast<int>(kind)];
    }

    // Reads the key of an entry, or a tag; nothing if it is not text.
    std::optional<std::string_view> read_key() {
        const Head key = next();
        if (key.kind != Kind::text) {
            skip_rest(key);
            return std::nullopt;
        }
        return characters(key.value);
    }

    // Moves to the tag of the next value. Returns false if that is not a map with a tag.
    bool find_tag() {
        const Head head = next();
        for (std::uint64_t left = head.kind == Kind::map ? head.value : 0; left > 0; --left) {
            if (read_key() == tag_key) {
                return true;
            }
            skip();
        }
        return false;
    }

    // The position of the member whose tag the next value has.
    template <class = void>
    std::size_t find_tagged(std::span<const std::string_view> tags, std::size_t fallback) const {
        Reader ahead = *this;
        const bool has_tag = ahead.find_tag();
        std::size_t position = 0;
        locate(
            [&] {
                if (!has_tag) {
                    throw TypeMismatch("the field is missing");
                }
                const std::string_view tag = ahead.read_text();
                position = static_cast<std::size_t>(std::find(tags.begin(), tags.end(), tag) - tags.begin());
                position = position == tags.size() || tag.empty() ? fallback : position;
                if (position == tags.size()) {
                    refuse_name(tags);
                }
            },
            [](TypeMismatch &mismatch) { mismatch.within_field(tag_key); });
        return position;
    }

    // The position of the member for an encoding. A float also reads an integer, and a list an array.
    template <class = void> std::size_t find_member(std::span<const Form> encodings, Form found) {
        for (const Form wanted : {found, found == Form::integer ? Form::real
                                         : found == Form::array ? Form::list
                                                                : found}) {
            if (const auto member = std::find(encodings.begin(), encodings.end(), wanted); member != encodings.end()) {
                return static_cast<std::size_t>(member - encodings.begin());
            }
        }
        refuse("a member of the variant", next());
    }

    template <class... Member> void read_variant(std::variant<Member...> &value) {
        using Members = Union<Member...>;
        const Form found = peek();
        const std::size_t position = Members::tagged && found == Form::map
                                         ? find_tagged(Members::tags, Members::fallback)
                                         : find_member(Members::encodings, found);
        std::size_t at = 0;
        (void)((at++ == position && (read_member(value.template emplace<Member>()), true)) || ...);
    }

    void read_member(std::monostate &) { skip(); }
    template <class Value> void read_member(Value &value) { read(value); }

    // The entries of an array, whose data are still in the payload.
    struct ArrayParts {
        DType dtype{};
        Shape shape;
        Bytes data;
    };

    template <class = void> ArrayParts read_array_parts() {
        static constexpr std::array<std::string_view, 4> keys{tag_key, "dtype", "shape", "data"};
        Nested nested(depth_);
        ArrayParts parts;
        bool seen[keys.size()] = {};
        for (std::uint64_t left = expect(Kind::map, "an array").value; left > 0; --left) {
            const auto key = static_cast<std::size_t>(std::find(keys.begin(), keys.end(), read_key()) - keys.begin());
            if (key == keys.size()) {
                skip();
                continue;
            }
            mark(seen, key, keys[key]);
            locate([&] { read_array_part(parts, key); },
                   [&](TypeMismatch &mismatch) { mismatch.within_field(keys[key]); });
        }
        for (std::size_t key = 0; key < keys.size(); ++key) {
            if (!seen[key]) {
                refuse_field(keys[key], "the field is missing");
            }
        }
        refuse_if(array_problem(parts.dtype, parts.shape, parts.data));
        return parts;
    }

    template <class = void> void read_array_part(ArrayParts &parts, std::size_t key) {
        if (key == 0) {
            if (const std::string_view tag = read_text(); tag != array_tag) {
                refuse_name({&array_tag, 1});
            }
        } else if (key == 1) {
            const std::string_view name = read_text();
            const auto *found = std::find(dtype_names.begin(), dtype_names.end(), name);
            if (found == dtype_names.end()) {
                refuse_name(dtype_names);
            }
            parts.dtype = static_cast<DType>(found - dtype_names.begin());
        } else if (key == 2) {
            Nested nested(depth_);
            for (std::uint64_t left = expect(Kind::array, "a list").value; left > 0; --left) {
                parts.shape.push_back(read_integer<std::size_t>());
            }
        } else {
            parts.data = take(expect(Kind::binary, "bytes").value);
        }
    }

    static void refuse_if(const std::string &problem) {
        if (!problem.empty()) {
            throw TypeMismatch(problem);
        }
    }

    template <class Value> void read_array(Value &value) {
        ArrayParts parts = read_array_parts();
        if constexpr (!std::is_same_v<Value, AnyArray>) {
            refuse_if(array_mismatch(parts.dtype, parts.shape.size(), Value::element_type, Value::required_rank));
        }
        value = Value(AnyArray(parts.dtype, std::move(parts.shape), parts.data));
    }

    // Fills a list from the bytes of its items.
    template <class Value> static void fill(Value &value, Bytes bytes) {
        using Item = typename Value::value_type;
        if constexpr (is_std_array<Value>) {
            expect_count(bytes.size() / sizeof(Item), value.size());
        } else {
            value.resize(bytes.size() / sizeof(Item));
        }
        if constexpr (requires { value.data(); }) {
            if (!bytes.empty()) {
                std::memcpy(value.data(), bytes.data(), bytes.size());
            }
        } else {
            for (Item &item : value) {
                std::memcpy(&item, bytes.data(), sizeof item);
                bytes = bytes.subspan(sizeof item);
            }
        }
    }

    template <class Value> void read_bytes(Value &value) { fill(value, take(expect(Kind::binary, "bytes").value)); }

    static void expect_count(std::uint64_t found, std::size_t wanted) {
        if (found != wanted) {
            throw TypeMismatch(std::to_string(wanted) + " items are expected, not " + std::to_string(found));
        }
    }

    template <class Value> void read_list(Value &value) {
        using Item = typename Value::value_type;
        if constexpr (form_of<Value> == Form::list && (form_of<Item> == Form::integer || form_of<Item> == Form::real)) {
            if (at_map() && peek() == Form::array) {
                const ArrayParts parts = read_array_parts();
                refuse_if(array_mismatch(parts.dtype, parts.shape.size(), dtype_of<NumberOf<Item>>(), 1));
                fill(value, parts.data);
                return;
            }
        }
        Nested nested(depth_);
        const std::uint64_t size = expect(Kind::array, "a list").value;
        if constexpr (is_std_array<Value>) {
            expect_count(size, value.size());
        } else {
            value.clear();
        }
        if constexpr (requires { value.capacity(); }) {
            // The size comes from the sender, so only a short list gets its memory before its items have been read.
            value.reserve(std::min<std::uint64_t>(size, 4096 / sizeof(Item)));
        }
        std::uint64_t index = 0;
        locate(
            [&] {
                for (; index < size; ++index) {
                    if constexpr (is_std_array<Value>) {
                        read(value[index]);
                    } else if constexpr (ListContainer<Value> && !std::is_same_v<Item, bool>) {
                        read(value.emplace_back());
                    } else {
                        Item item{};
                        read(item);
                        value.insert(value.end(), std::move(item));
                    }
                }
            },
            [&](TypeMismatch &mismatch) { mismatch.within_item(index); });
        if (value.size() != size) {
            throw TypeMismatch("an item of a set comes twice");
        }
    }

    template <class Value> void read_map(Value &value) {
        Nested nested(depth_);
        value.clear();
        const std::uint64_t size = expect(Kind::map, "a map").value;
        for (std::uint64_t left = size; left > 0; --left) {
            typename Value::key_type key{};
            typename Value::mapped_type item{};
            read(key);
            locate([&] { read(item); }, [](TypeMismatch &mismatch) { mismatch.within_map(); });
            value.emplace_hint(value.end(), std::move(key), std::move(item));
        }
        if (value.size() != size) {
            throw TypeMismatch("a key of the map comes twice");
        }
    }

    template <class Value> void read_tuple(Value &value) {
        Nested nested(depth_);
        expect_count(expect(Kind::array, "a list").value, std::tuple_size_v<Value>);
        std::size_t index = 0;
        locate([&] { std::apply([&](auto &...items) { ((read(items), ++index), ...); }, value); },
               [&](TypeMismatch &mismatch) { mismatch.within_item(index); });
    }

    [[noreturn]] static void refuse_field(std::string_view name, const char *why) {
        TypeMismatch mismatch(why);
        mismatch.within_field(name);
        throw mismatch;
    }

    static void mark(bool *seen, std::size_t position, std::string_view name) {
        if (seen[position]) {
            refuse_field(name, "the field is there twice");
        }
        seen[position] = true;
    }

    // The position of the field with this present name; the number of fields if there is none.
    static std::size_t find_field(std::span<const Field> fields, std::string_view name) {
        std::size_t position = 0;
        while (position < fields.size() && !same_name(fields[position].name, name)) {
            ++position;
        }
        return position;
    }

    // Does the same, faster if the spelling is the same: the compiler knows these names.
    template <class Value, std::size_t... at>
    static std::size_t find_field(std::string_view name, std::index_sequence<at...>) {
        std::size_t position = 0;
        const bool exact = ((name == fields_of<Value>[at].name && (position = at, true)) || ...);
        return exact ? position : find_field(fields_of<Value>, name);
    }

    // Moves from the start of a map to the value with a former name of a field. Returns false if there is none.
    bool find_former(const Field &field) {
        for (std::uint64_t left = field.was.size() > 0 ? next().value : 0; left > 0; --left) {
            const std::optional<std::string_view> key = read_key();
            for (const char *former : field.was) {
                if (key && same_name(*key, former)) {
                    return true;
                }
            }
            skip();
        }
        return false;
    }

    template <class Value> void read_field(Value &value, std::size_t position) {
        locate([&] { with_field(value, position, [&](auto &field) { this->read(field); }); },
               [&](TypeMismatch &mismatch) { mismatch.within_field(fields_of<Value>[position].name); });
    }

    void skip_tag() {
        if (read_key() == array_tag) {
            throw TypeMismatch("a map is expected, not an array");
        }
    }

    // Skips entries that the struct does not have.
    template <class Value> void read_fields(Value &value) {
        constexpr std::size_t count = fields_of<Value>.size();
        if constexpr (count_defaults<Value>() > 0) {
            if (depth_ > 0) {
                value = Value{};  // the outer struct may have given it other values than its defaults
            }
        }
        Nested nested(depth_);
        const std::uint8_t *map = left_.data();
        bool seen[count + 1] = {};  // the last one is the tag
        std::size_t found = 0;
        bool has_unknown = false;
        for (std::uint64_t left = expect(Kind::map, "a map").value; left > 0; --left) {
            const Head key = next();
            if (key.kind != Kind::text) {
                skip_rest(key);
                skip();
                continue;
            }
            const std::string_view name = characters(key.value);
            const std::size_t position = find_field<Value>(name, std::make_index_sequence<count>());
            if (position != count) {
                mark(seen, position, fields_of<Value>[position].name);
                read_field(value, position);
                ++found;
            } else if (name == tag_key) {
                mark(seen, count, tag_key);
                skip_tag();
            } else {
                has_unknown = true;
                skip();
            }
        }
        for (std::size_t position = 0; found != count; ++position) {
            if (!seen[position]) {
                read_missing(value, position, map, has_unknown);
                ++found;
            }
        }
    }

    // Fills a field whose present name is not in the map, which begins at this address.
    template <class Value>
    [[gnu::noinline]] void read_missing(Value &value, std::size_t position, const std::uint8_t *map,
                                        bool has_unknown) const {
        static constexpr std::uint8_t nil[] = {0xc0};
        static constexpr auto optional = []<class... Type>(Types<Type...>) {
            return std::array<bool, sizeof...(Type)>{can_be_nil<Type>...};
        }(FieldTypes<Value>{});
        const Field &field = fields_of<Value>[position];
        Reader other = *this;
        other.left_ = Bytes(map, left_.data() + left_.size());
        if (!other.find_former(field)) {
            if (has_unknown && has_doubt_ != nullptr) {
                *has_doubt_ = true;
            }
            if (field.has_default) {
                return;
            }
            if (!optional[position]) {
                refuse_field(field.name, "the field is missing");
            }
            other.left_ = nil;
        }
        other.read_field(value, position);
    }

    template <class Value> void read_adapted(Value &value) {
        Bytes from = left_;
        skip();
        Adapted<Value>::read(system_, from.first(from.size() - left_.size()), value);
    }

    motet_system_t *system_;
    bool *has_doubt_;
};

}  // namespace detail
}  // namespace motet
