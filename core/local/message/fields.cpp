#include "core/local/message/fields.h"

#include <algorithm>

#include <msgpack.hpp>

#include "core/base/text.h"

namespace motet {

namespace {

constexpr int kMaxFieldDepth = 256;  // deeper values are rejected

// Keeps the values of the wanted keys at the top level of a map, while the parser reads it.
class Finder : public msgpack::null_visitor {
  public:
    Finder(std::span<const std::string_view> names, std::span<Field> found, bool folds)
        : names_(names), found_(found), missing_(names.size()), folds_(folds) {}

    bool complete() const { return missing_ == 0; }
    bool is_map() const { return is_map_; }

    bool visit_nil() const { return depth_ > 0; }
    bool visit_boolean(bool value) { return keep({Field::Kind::boolean, {}, value ? 1u : 0u}); }
    bool visit_float32(float) { return keep({Field::Kind::other}); }
    bool visit_float64(double) { return keep({Field::Kind::other}); }
    bool visit_positive_integer(uint64_t number) { return keep({Field::Kind::integer, {}, number}); }
    bool visit_negative_integer(int64_t number) {  // also called for some positive numbers
        return keep({Field::Kind::integer, {}, static_cast<uint64_t>(number), number < 0});
    }
    bool visit_bin(const char *data, uint32_t size) { return keep({Field::Kind::binary, {data, size}}); }
    bool visit_ext(const char *data, uint32_t size) {
        bool ref = size > 0 && data[0] == kRefExtension;
        return keep(ref ? Field{Field::Kind::ref, {data + 1, size - 1}} : Field{Field::Kind::other});
    }

    bool visit_str(const char *data, uint32_t size) {
        if (!in_key_ || depth_ != 1) {
            return keep({Field::Kind::text, {data, size}});
        }
        const std::string_view key(data, size);
        auto name = std::find_if(names_.begin(), names_.end(), [&](std::string_view wanted) {
            return folds_ ? equal_folded(wanted, key) : wanted == key;
        });
        wanted_ = name == names_.end() ? nullptr : &found_[static_cast<size_t>(name - names_.begin())];
        return true;
    }

    bool start_map_key() {
        if (depth_ == 1) {
            in_key_ = true;
            wanted_ = nullptr;
        }
        return true;
    }
    bool end_map_key() {
        in_key_ = in_key_ && depth_ != 1;
        return true;
    }

    bool start_map(uint32_t) {
        is_map_ = is_map_ || depth_ == 0;
        return enter();
    }
    bool end_map() { return leave(); }
    bool start_array(uint32_t) { return enter(); }
    bool end_array() { return leave(); }

  private:
    // Returns false when all wanted values are found, which ends the parser.
    bool keep(Field value) {
        if (depth_ == 1 && !in_key_ && wanted_ && wanted_->is(Field::Kind::absent)) {
            *wanted_ = value;
            return --missing_ > 0;
        }
        return depth_ > 0;
    }

    bool enter() { return keep({Field::Kind::other}), is_map_ && ++depth_ < kMaxFieldDepth; }
    bool leave() {
        --depth_;
        return true;
    }

    std::span<const std::string_view> names_;
    std::span<Field> found_;
    size_t missing_;
    bool folds_;
    Field *wanted_ = nullptr;  // the destination of the next value
    int depth_ = 0;
    bool in_key_ = false;
    bool is_map_ = false;
};

bool run_finder(Bytes map, Finder finder) {
    bool whole = false;
    try {
        size_t end = 0;
        whole = msgpack::parse(reinterpret_cast<const char *>(map.data()), map.size(), end, finder);
    } catch (const msgpack::unpack_error &) {  // an extension of 4 GiB
    }
    return finder.is_map() && (whole || finder.complete());
}

}  // namespace

bool find_fields(Bytes map, std::span<const std::string_view> names, std::span<Field> found) {
    return run_finder(map, {names, found, false});
}

Field find_folded_field(Bytes map, std::string_view name) {
    Field found;
    for (const bool folds : {false, true}) {
        if (!run_finder(map, {{&name, 1}, {&found, 1}, folds})) {
            return {};
        }
        if (!found.is(Field::Kind::absent)) {
            break;
        }
    }
    return found;
}

// An array or map contains only the number of its items, so it is enough to read one item after the other.
bool all_refs(Bytes value, const std::function<bool(std::string_view)> &test) {
    const auto take = [&](uint64_t size) {
        const Bytes taken = value.first(std::min<uint64_t>(size, value.size()));
        value = value.subspan(taken.size());
        return taken;
    };
    const auto number = [&](int size) {
        uint64_t result = 0;
        for (const uint8_t byte : take(static_cast<uint64_t>(size))) {
            result = result << 8 | byte;
        }
        return result;
    };
    while (!value.empty()) {
        const int first = take(1)[0];
        uint64_t extension = 0;  // the size of an extension, and 1 for its type
        if (first >= 0xa0 && first <= 0xbf) {
            take(first & 0x1f);  // a short text
        } else if (first >= 0xc4 && first <= 0xc6) {
            take(number(1 << (first - 0xc4)));  // binary data
        } else if (first >= 0xc7 && first <= 0xc9) {
            extension = number(1 << (first - 0xc7)) + 1;
        } else if (first >= 0xca && first <= 0xcb) {
            take(4 << (first - 0xca));  // a float
        } else if (first >= 0xcc && first <= 0xd3) {
            take(1 << (first & 3));  // an integer
        } else if (first >= 0xd4 && first <= 0xd8) {
            extension = (1 << (first - 0xd4)) + 1;
        } else if (first >= 0xd9 && first <= 0xdb) {
            take(number(1 << (first - 0xd9)));  // a text
        } else if (first >= 0xdc && first <= 0xdf) {
            take(2 << (first & 1));  // the number of items
        }
        const Bytes body = take(extension);
        if (!body.empty() && static_cast<int8_t>(body[0]) == kRefExtension &&
            !test({reinterpret_cast<const char *>(body.data()) + 1, body.size() - 1})) {
            return false;
        }
    }
    return true;
}

}  // namespace motet
