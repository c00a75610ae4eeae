#include "core/features/contract/payload_check.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include <msgpack.hpp>

#include "core/base/text.h"
#include "core/features/contract/schema.h"
#include "core/local/message/scanner.h"
#include "core/local/message/timestamp.h"
#include "core/local/message/value_check.h"

namespace motet::contract {

namespace {

// Checks the texts that stand for dates, times of day, UUIDs and decimals.

bool is_uuid(std::string_view text) {
    constexpr std::string_view kPattern = "00000000-0000-0000-0000-000000000000";
    return std::equal(text.begin(), text.end(), kPattern.begin(), kPattern.end(), [](char found, char wanted) {
        return wanted == '-' ? found == '-'
                             : std::string_view("0123456789abcdefABCDEF").find(found) != std::string_view::npos;
    });
}

bool is_decimal(std::string_view text) {
    const auto take = [&](std::string_view characters, size_t most) {
        const size_t count = std::min({text.find_first_not_of(characters), text.size(), most});
        text.remove_prefix(count);
        return count;
    };
    const auto digits = [&] { return take("0123456789", text.size()); };
    take("+-", 1);
    size_t count = digits();
    count += take(".", 1) ? digits() : 0;
    if (take("eE", 1)) {
        take("+-", 1);
        count = digits() ? count : 0;
    }
    return count > 0 && text.empty();
}

// ISO 8601 writes a year outside 0 to 9999 with a sign. Its last four digits tell whether it is a leap year.
std::string with_short_year(std::string_view text) {
    const size_t end = text.find_first_not_of("0123456789", 1);
    const bool is_expanded = (text.starts_with('+') && end > 5) || (text.starts_with('-') && end >= 5);
    return std::string(is_expanded && end <= 10 ? text.substr(end - 4) : text);
}

// The seconds are optional.
bool is_local_date_time(const std::string &text) {
    return parse_timestamp(text + "Z") || parse_timestamp(text + ":00Z");
}

// Returns true for all other kinds.
bool has_form_of(Kind kind, std::string_view text) {
    switch (kind) {
    case Kind::date:
        return parse_timestamp(with_short_year(text) + "T00:00:00Z").has_value();
    case Kind::localtime:
        return is_local_date_time("2000-01-01T" + std::string(text));
    case Kind::localdatetime:
        return is_local_date_time(with_short_year(text));
    case Kind::uuid:
        return is_uuid(text);
    case Kind::decimal:
        return is_decimal(text);
    default:
        return true;
    }
}

using Value = msgpack::object;
namespace form = msgpack::type;

struct TypeMismatch {
    std::string why;
    std::string place = {};  // grows while the exception leaves the outer values
};

std::string_view text_in(const Value &value) {
    return value.type == form::STR ? std::string_view(value.via.str.ptr, value.via.str.size) : std::string_view();
}

std::span<const Value> items_in(const Value &list) { return {list.via.array.ptr, list.via.array.size}; }

// Nil has no entries.
std::span<const msgpack::object_kv> entries_in(const Value &map) {
    return map.type == form::MAP ? std::span<const msgpack::object_kv>(map.via.map.ptr, map.via.map.size)
                                 : std::span<const msgpack::object_kv>();
}

const Value *find_entry(const Value &map, std::string_view key) {
    for (const msgpack::object_kv &entry : entries_in(map)) {
        if (text_in(entry.key) == key) {
            return &entry.val;
        }
    }
    return nullptr;
}

Encoding encoding_in(const Value &value) {
    switch (value.type) {
    case form::BOOLEAN:
        return Encoding::boolean;
    case form::POSITIVE_INTEGER:
    case form::NEGATIVE_INTEGER:
        return Encoding::integer;
    case form::FLOAT32:
    case form::FLOAT64:
        return Encoding::real;
    case form::STR:
        return Encoding::text;
    case form::BIN:
        return Encoding::bytes;
    case form::ARRAY:
        return Encoding::list;
    case form::MAP: {
        const Value *tag = find_entry(value, "$type");
        return tag && text_in(*tag) == "motet.Array" ? Encoding::array : Encoding::map;
    }
    case form::EXT:
        return value.via.ext.type() == kTimestampExtension ? Encoding::time
               : value.via.ext.type() == kRefExtension     ? Encoding::ref
                                                           : Encoding::other;
    default:
        return Encoding::other;
    }
}

std::string noun_of(Encoding encoding) {
    static constexpr const char *kNouns[] = {"a boolean",       "an integer",         "a float", "text",  "bytes",
                                             "a point in time", "an actor reference", "a list",  "a map", "an array",
                                             "a known type"};
    return kNouns[static_cast<size_t>(encoding)];
}

// Errors reach the log and the console, so they never quote a value, nor the key of a map.
std::string shown(const Value &value) {
    switch (const Encoding encoding = encoding_in(value)) {
    case Encoding::integer:
        return "the given integer";
    case Encoding::text:
        return "the given text";
    case Encoding::other:
        return value.is_nil() ? "nil" : "the extension " + std::to_string(value.via.ext.type());
    default:
        return noun_of(encoding);
    }
}

// REQUIRES: the value is an integer.
std::string digits_of(const Value &value) {
    return value.type == form::POSITIVE_INTEGER ? std::to_string(value.via.u64) : std::to_string(value.via.i64);
}

std::string expectation(const Type &type) {
    if (const std::optional<Range> range = range_of(type.kind); range && type.kind != Kind::integer) {
        return "an integer from " + std::to_string(range->least) + " to " + std::to_string(range->most);
    }
    switch (type.kind) {
    case Kind::duration:
        return "a duration in nanoseconds";
    case Kind::date:
        return "a date";
    case Kind::localtime:
        return "a time of day without a zone";
    case Kind::localdatetime:
        return "a date and time without a zone";
    case Kind::uuid:
        return "a UUID";
    case Kind::decimal:
        return "a decimal as text";
    case Kind::named_enum:
    case Kind::numbered_enum:
        return "one of " + listed(type.names);
    case Kind::either:
        return joined(type.parts, " or ", [&](const Type &part) { return expectation(part); });
    default:
        return noun_of(encoding_of(type.kind));
    }
}

[[noreturn]] void throw_mismatch(const std::string &expected, const std::string &found, std::string place = {}) {
    throw TypeMismatch{expected + (expected == "bytes" ? " are" : " is") + " expected, not " + found, std::move(place)};
}

bool is_in(Range range, const Value &value) {
    return value.type == form::POSITIVE_INTEGER ? value.via.u64 <= range.most : value.via.i64 >= range.least;
}

// Returns whether a float of this kind has exactly the value of an integer.
bool is_exact(Kind kind, const Value &value) {
    uint64_t bits = value.type == form::POSITIVE_INTEGER ? value.via.u64 : 0 - value.via.u64;
    while (bits != 0 && bits % 2 == 0) {
        bits /= 2;
    }
    return bits >> (kind == Kind::f32 ? std::numeric_limits<float>::digits : std::numeric_limits<double>::digits) == 0;
}

// REQUIRES: the value has the encoding of the type.
bool is_value_of(const Type &type, const Value &value) {
    const std::string_view text = text_in(value);
    switch (type.kind) {
    case Kind::duration:
        return is_in(*range_of(Kind::i64), value);
    case Kind::named_enum:
        return type.fallback || find_member(type, text);
    case Kind::numbered_enum:
        return type.fallback || find_member(type, digits_of(value));
    default:
        return range_of(type.kind) ? is_in(*range_of(type.kind), value) : has_form_of(type.kind, text);
    }
}

const Value &required_entry(const Value &map, std::string_view key) {
    const Value *found = find_entry(map, key);
    if (!found) {
        throw TypeMismatch{"the field is missing", '.' + std::string(key)};
    }
    return *found;
}

bool shape_fits(const Value &shape, uint64_t item_size, uint64_t size) {
    uint64_t needed = item_size;
    for (const Value &length : items_in(shape)) {
        if (length.type != form::POSITIVE_INTEGER) {
            return false;
        }
        if (__builtin_mul_overflow(needed, length.via.u64, &needed)) {
            needed = UINT64_MAX;  // a later length of 0 still makes it 0
        }
    }
    return needed == size;
}

void check_array(const Value &value, std::string_view wanted_dtype, std::optional<uint64_t> wanted_rank) {
    const Value &name = required_entry(value, "dtype");
    const Dtype *dtype = find_dtype(text_in(name));
    if (!dtype) {
        throw_mismatch("one of " + all_dtypes(), shown(name), ".dtype");
    }
    const Value &shape = required_entry(value, "shape");
    if (shape.type != form::ARRAY) {
        throw_mismatch("a list", shown(shape), ".shape");
    }
    const Value &data = required_entry(value, "data");
    if (data.type != form::BIN) {
        throw_mismatch("bytes", shown(data), ".data");
    }
    if (!wanted_dtype.empty() && dtype->name != wanted_dtype) {
        throw_mismatch("an array of " + std::string(wanted_dtype), "one of " + std::string(dtype->name));
    }
    if (const uint64_t rank = shape.via.array.size; wanted_rank ? rank != *wanted_rank : rank > kMaxRank) {
        throw_mismatch("an array of rank " + std::to_string(wanted_rank.value_or(kMaxRank)) +
                           (wanted_rank ? "" : " or less"),
                       "one of rank " + std::to_string(rank));
    }
    const std::string_view bytes(data.via.bin.ptr, data.via.bin.size);
    if (!shape_fits(shape, dtype->size, bytes.size())) {
        throw TypeMismatch{"the shape does not fit " + std::to_string(bytes.size()) + " bytes of " +
                           std::string(dtype->name)};
    }
    if (dtype->name == "bool" && bytes.find_first_not_of({"\0\1", 2}) != bytes.npos) {
        throw TypeMismatch{"booleans of 0 or 1 are expected, not other numbers"};
    }
}

class PayloadChecker {
  public:
    PayloadChecker(const Schema &schema, bool is_row) : schema_(schema), is_row_(is_row) {}

    void check(const Type &type, const Value &value) const {
        const Encoding found = encoding_in(value);
        const Encoding wanted = encoding_of(type.kind);
        if (wanted == Encoding::other) {
            check_open(type, value, found);
        } else if (found == Encoding::array && !dtype_of_list(type).empty()) {
            check_array(value, dtype_of_list(type), 1);
        } else if (wanted == Encoding::real) {
            check_float(type.kind, value, found);
        } else if (found != wanted || !is_value_of(type, value)) {
            throw_mismatch(expectation(type), shown(value));
        } else if (found == Encoding::array) {
            check_array(value, type.dtype, type.rank);
        } else if (found == Encoding::list) {
            check_list(type, value);
        } else if (type.kind == Kind::map) {
            check_map(type.parts[0], type.parts[1], value);
        } else if (type.kind == Kind::tagged_union) {
            check_union(type, value);
        } else if (type.kind == Kind::record) {
            check_record(type, value);
        }
    }

    void check_record(const Type &type, const Value &map) const {
        const std::vector<Field> &fields = schema_.records[type.record].fields;
        std::vector<const Value *> present(fields.size());
        std::vector<const Value *> former(fields.size());
        for (const msgpack::object_kv &entry : entries_in(map)) {
            const std::string key = folded(text_in(entry.key));
            for (size_t index = 0; index < fields.size() && entry.key.type == form::STR; ++index) {
                const Field &field = fields[index];
                if (field.key == key && std::exchange(present[index], &entry.val)) {
                    throw TypeMismatch{"the field is there twice", '.' + field.name};
                }
                if (!former[index] && std::binary_search(field.was.begin(), field.was.end(), key)) {
                    former[index] = &entry.val;
                }
            }
        }
        for (size_t index = 0; index < fields.size(); ++index) {
            const Field &field = fields[index];
            if (const Value *value = present[index] ? present[index] : former[index]) {
                check_at(field.type, *value, [&] { return '.' + field.name; });
            } else if (field.required) {
                throw TypeMismatch{"the field is missing", '.' + field.name};
            } else if (is_row_ && field.varies) {
                throw TypeMismatch{"the row is older than this field, whose computed default would differ at each "
                                   "read; give it a constant default, and pass the value when you create a row",
                                   '.' + field.name};
            }
        }
    }

  private:
    template <class Place> void check_at(const Type &type, const Value &value, const Place &place) const {
        try {
            check(type, value);
        } catch (TypeMismatch &inner) {
            inner.place.insert(0, place());
            throw;
        }
    }

    // For the kinds that have no single encoding.
    void check_open(const Type &type, const Value &value, Encoding found) const {
        if (type.kind == Kind::either) {
            const Type *alternative = alternative_for(type, found);
            if (!alternative) {
                throw_mismatch(expectation(type), shown(value));
            }
            check(*alternative, value);
        } else if (type.kind == Kind::opaque || value.is_nil()) {
            return;
        } else if (type.kind == Kind::optional) {
            check(type.parts[0], value);
        } else if (found == Encoding::list) {
            check_list({Kind::list, {type}}, value);
        } else if (found == Encoding::map) {
            check_map(type, type, value);
        } else if (found == Encoding::array) {
            check_array(value, {}, std::nullopt);
        } else if (found == Encoding::other) {
            throw_mismatch(noun_of(found), shown(value));
        }
    }

    static void check_float(Kind kind, const Value &value, Encoding found) {
        if (found == Encoding::integer) {
            if (!is_exact(kind, value)) {
                throw TypeMismatch{"a float cannot hold " + shown(value) + " exactly"};
            }
        } else if (found != Encoding::real) {
            throw_mismatch("a float", shown(value));
        } else if (kind == Kind::f32 && std::isfinite(value.via.f64) && std::abs(value.via.f64) >= 0x1.ffffffp127) {
            throw_mismatch("a float of 32 bits", "a larger one");  // it would be rounded to infinity
        }
    }

    void check_list(const Type &type, const Value &list) const {
        const std::span<const Value> items = items_in(list);
        if (type.kind == Kind::tuple && items.size() != type.parts.size()) {
            throw_mismatch("a list of " + std::to_string(type.parts.size()) + " items",
                           "one of " + std::to_string(items.size()));
        }
        std::set<std::string> seen;
        for (size_t index = 0; index < items.size(); ++index) {
            const auto place = [&] { return '[' + std::to_string(index) + ']'; };
            check_at(type.parts[type.kind == Kind::tuple ? index : 0], items[index], place);
            if (type.kind == Kind::set) {
                msgpack::sbuffer packed(0);
                msgpack::pack(packed, items[index]);
                if (!seen.emplace(packed.data(), packed.size()).second) {
                    throw TypeMismatch{"the item is there twice", place()};
                }
            }
        }
    }

    void check_map(const Type &keys, const Type &values, const Value &map) const {
        for (const msgpack::object_kv &entry : entries_in(map)) {
            check_at(keys, entry.key, [] { return "[key]"; });
            check_at(values, entry.val, [] { return "[...]"; });
        }
    }

    void check_union(const Type &type, const Value &map) const {
        const Value &tag = required_entry(map, "$type");
        std::optional<size_t> member = find_member(type, text_in(tag));
        if (!member && tag.type == form::STR) {
            member = type.fallback;
        }
        if (!member) {
            throw_mismatch("one of " + listed(type.names), shown(tag), ".$type");
        }
        check_record(type.parts[*member], map);
    }

    const Schema &schema_;
    const bool is_row_;
};

// Follows the rules of PayloadChecker, and gives up at the first thing that is unusual.
class FormScanner {
  public:
    FormScanner(const Schema &schema, Bytes payload) : schema_(schema), scanner_(payload) {}

    bool fits() { return next_fits(schema_.type, 0) && !scanner_.failed() && scanner_.at_end(); }

  private:
    using Item = motet::Field;

    bool next_fits(const Type &type, size_t depth) {
        const Item item = scanner_.next();
        return !scanner_.failed() && depth < kMaxValueDepth && item_fits(type, item, depth + 1);
    }

    bool item_fits(const Type &type, const Item &item, size_t depth) {
        switch (type.kind) {
        case Kind::any:
        case Kind::opaque:
            return skip_inside(item);
        case Kind::optional:
            return item.is(Item::Kind::absent) || item_fits(type.parts[0], item, depth);
        case Kind::either:
            return either_fits(type, item, depth);
        case Kind::array:
            return item.is(Item::Kind::map) && skip_inside(item);
        case Kind::record:
            return item.is(Item::Kind::map) && fields_fit(type, item.count, depth);
        case Kind::tagged_union: {
            const bool has_tag = item.is(Item::Kind::map) && item.count > 0 && scanner_.next().bytes == "$type";
            const std::optional<size_t> member = has_tag ? find_member(type, scanner_.next().bytes) : std::nullopt;
            return member && fields_fit(type.parts[*member], item.count - 1, depth);
        }
        case Kind::list:
        case Kind::set:
        case Kind::tuple:
        case Kind::map:
            return parts_fit(type, item, depth);
        default:
            return scalar_fits(type, item);
        }
    }

    // Only one alternative may look inside, or nested ones would take a time that doubles with each level.
    bool either_fits(const Type &either, const Item &item, size_t depth) {
        if (!item.is_container()) {
            return std::ranges::any_of(either.parts, [&item](const Type &part) { return scalar_fits(part, item); });
        }
        const Type *part = alternative_for(either, item.is(Item::Kind::map) ? Encoding::map : Encoding::list);
        return part && item_fits(*part, item, depth);
    }

    bool parts_fit(const Type &type, const Item &item, size_t depth) {
        bool fits = item.is(type.kind == Kind::map ? Item::Kind::map : Item::Kind::array) &&
                    (type.kind != Kind::tuple || item.count == type.parts.size());
        for (uint64_t at = 0, part = 0; fits && at < item.inner(); ++at) {
            fits = next_fits(type.parts[part], depth);
            part = part + 1 == type.parts.size() ? 0 : part + 1;
        }
        return fits;
    }

    static bool scalar_fits(const Type &type, const Item &item) {
        const Encoding wanted = encoding_of(type.kind);
        switch (item.kind) {
        case Item::Kind::integer: {
            const auto number = static_cast<int64_t>(item.integer);
            if (type.kind == Kind::numbered_enum) {
                return find_member(type, item.negative ? std::to_string(number) : std::to_string(item.integer))
                    .has_value();
            }
            const std::optional<Range> range = range_of(type.kind == Kind::duration ? Kind::i64 : type.kind);
            return range && (item.negative ? number >= range->least : item.integer <= range->most);
        }
        case Item::Kind::text:
            return type.kind == Kind::named_enum ? find_member(type, item.bytes).has_value()
                                                 : wanted == Encoding::text && has_form_of(type.kind, item.bytes);
        case Item::Kind::real:
            return type.kind == Kind::f64 || (type.kind == Kind::f32 && std::abs(item.real) < 0x1.ffffffp127);
        case Item::Kind::boolean:
            return wanted == Encoding::boolean;
        case Item::Kind::binary:
            return wanted == Encoding::bytes;
        case Item::Kind::ref:
            return wanted == Encoding::ref;
        default:
            return wanted == Encoding::time && item.is(Item::Kind::extension) && item.extension == kTimestampExtension;
        }
    }

    // Writers mostly have the same order of fields, so each search begins behind the last one that was found. A name
    // with $ is the engine's.
    bool fields_fit(const Type &record, uint32_t count, size_t depth) {
        const std::vector<Field> &fields = schema_.records[record.record].fields;
        auto missing = std::ranges::count(fields, true, &Field::required);
        for (size_t next = 0; count > 0; --count) {
            const std::string_view name = scanner_.next().bytes;
            if (name.starts_with('$') && skip_inside(scanner_.next())) {
                continue;
            }
            const Field *found = nullptr;
            for (size_t left = fields.size(); left > 0 && !found; --left) {
                const Field &field = fields[next];
                found = field.name == name || equal_folded(field.key, name) ? &field : nullptr;
                next = next + 1 == fields.size() ? 0 : next + 1;
            }
            if (!found || !next_fits(found->type, depth)) {
                return false;
            }
            missing -= found->required ? 1 : 0;
        }
        return missing == 0;
    }

    bool skip_inside(const Item &item) {
        for (uint64_t left = item.inner(); left > 0 && !scanner_.failed(); --left) {
            left += scanner_.next().inner();
        }
        return !scanner_.failed();
    }

    const Schema &schema_;
    Scanner scanner_;
};

class SkippedFieldFinder {
  public:
    SkippedFieldFinder(const Schema &schema, const std::function<void(const Skipped &)> &found)
        : schema_(schema), found_(found) {}

    void find(const Value &root) { visit(schema_.type, root); }

  private:
    void visit(const Type &type, const Value &value) {
        if (type.kind == Kind::optional) {
            visit(type.parts[0], value);
        } else if (type.kind == Kind::either) {
            if (const Type *alternative = alternative_for(type, encoding_in(value))) {
                visit(*alternative, value);
            }
        } else if (type.kind == Kind::record) {
            visit_record(type.record, value);
        } else if (type.kind == Kind::tagged_union) {
            const Value *tag = find_entry(value, "$type");
            if (const std::optional<size_t> member = tag ? visit_member(type, text_in(*tag)) : std::nullopt) {
                visit_record(type.parts[*member].record, value);
            }
        } else if (type.fallback && !value.is_nil()) {
            const bool is_number = encoding_in(value) == Encoding::integer;
            visit_member(type, value.type == form::STR ? std::string(text_in(value))
                               : is_number             ? digits_of(value)
                                                       : shown(value));
        } else if (type.kind == Kind::map) {
            for (const msgpack::object_kv &entry : entries_in(value)) {
                visit(type.parts[0], entry.key);
                visit(type.parts[1], entry.val);
            }
        } else if (value.type == form::ARRAY && !type.parts.empty()) {
            const std::span<const Value> items = items_in(value);
            for (size_t index = 0; index < items.size(); ++index) {
                visit(type.parts[std::min(index, type.parts.size() - 1)], items[index]);  // only a tuple has several
            }
        }
    }

    std::optional<size_t> visit_member(const Type &type, std::string_view name) {
        const std::optional<size_t> member = find_member(type, name);
        if (!member && type.fallback) {
            found_({place_ + std::string(name)});
        }
        return member;
    }

    void visit_record(size_t record, const Value &map) {
        const auto [outermost, is_first] = places_.try_emplace(record, place_);
        std::string own = is_first ? "" : std::exchange(place_, outermost->second);
        visit_fields(schema_.records[record].fields, map);
        if (is_first) {
            places_.erase(outermost);
        } else {
            place_ = std::move(own);
        }
    }

    void visit_fields(std::span<const Field> fields, const Value &map) {
        std::optional<std::vector<std::string>> missing;
        for (const msgpack::object_kv &entry : entries_in(map)) {
            const std::string key = folded(text_in(entry.key));
            const auto field = std::find_if(fields.begin(), fields.end(), [&key](const Field &each) {
                return each.key == key || std::binary_search(each.was.begin(), each.was.end(), key);
            });
            const auto has_present_name = [&field](const msgpack::object_kv &other) {
                return equal_folded(text_in(other.key), field->key);
            };
            if (field != fields.end() &&
                (field->key == key || std::ranges::none_of(entries_in(map), has_present_name))) {
                const size_t size = place_.size();
                place_.append(field->name) += '.';
                visit(field->type, entry.val);
                place_.resize(size);
            } else if (!key.empty() && !key.starts_with('$')) {
                msgpack::sbuffer value(0);
                msgpack::pack(value, entry.val);
                missing = missing ? std::move(missing) : missing_in(fields, map);
                found_({place_ + std::string(text_in(entry.key)), {value.data(), value.size()}, *missing});
            }
        }
    }

    static std::vector<std::string> missing_in(std::span<const Field> fields, const Value &map) {
        std::set<std::string> keys;
        for (const msgpack::object_kv &entry : entries_in(map)) {
            keys.insert(folded(text_in(entry.key)));
        }
        const auto is_there = [&keys](const std::string &key) { return keys.contains(key); };
        std::vector<std::string> missing;
        for (const Field &field : fields) {
            if (!is_there(field.key) && std::ranges::none_of(field.was, is_there)) {
                missing.push_back(field.name);
            }
        }
        return missing;
    }

    const Schema &schema_;
    const std::function<void(const Skipped &)> &found_;
    std::string place_;                     // the fields around the present value, each with a dot after it
    std::map<size_t, std::string> places_;  // of the records around it
};

// REQUIRES: check_value() accepts the payload. Then its depth is limited, and each length that it claims is true.
msgpack::object_handle unpack_checked(Bytes payload) {
    return msgpack::unpack(reinterpret_cast<const char *>(payload.data()), payload.size(),
                           [](form::object_type, size_t, void *) { return true; });  // copies no text
}

}  // namespace

bool has_declared_form(const Schema &schema, Bytes payload) { return FormScanner(schema, payload).fits(); }

void visit_skipped(const Schema &schema, Bytes payload, const std::function<void(const Skipped &)> &visit) {
    if (!payload.empty() && check_value(payload).ok()) {
        SkippedFieldFinder(schema, visit).find(unpack_checked(payload).get());
    }
}

static Status check_payload(const Schema &schema, Bytes payload, bool is_row) {
    if (schema.type.kind == Kind::opaque) {
        return {};
    }
    msgpack::object_handle root;
    if (!payload.empty()) {
        if (const Status valid = check_value(payload); !valid.ok()) {
            return Status(Code::TYPE_MISMATCH, schema.name + ": " + printable(valid.message()));
        }
        root = unpack_checked(payload);
    }
    try {
        if (const PayloadChecker checker(schema, is_row); root->is_nil() && schema.type.kind == Kind::record) {
            checker.check_record(schema.type, root.get());
        } else {
            checker.check(schema.type, root.get());
        }
        return {};
    } catch (const TypeMismatch &found) {
        return Status(Code::TYPE_MISMATCH, schema.name + found.place + ": " + found.why);
    }
}

Status check_payload(const Schema &schema, Bytes payload) { return check_payload(schema, payload, false); }

// A reader also skips a former name that stands beside the present one.
static bool is_former_name(const Schema &schema, std::string_view place) {
    const std::string key = folded(place.substr(place.rfind('.') + 1));
    const auto had_it = [&key](const Field &field) { return std::ranges::binary_search(field.was, key); };
    return std::ranges::any_of(schema.records,
                               [&](const Record &record) { return std::ranges::any_of(record.fields, had_it); });
}

Status check_message(const Schema &schema, Bytes payload) {
    Status fits = check_payload(schema, payload);
    if (!fits.ok() || schema.class_name() != schema.name || has_declared_form(schema, payload)) {
        return fits;
    }
    visit_skipped(schema, payload, [&](const Skipped &field) {
        if (fits.ok() && !field.missing.empty() && !field.is_nil() && !is_former_name(schema, field.place)) {
            fits = {Code::TYPE_MISMATCH, schema.name + ": the field " + excerpt(field.place) +
                                             " is not known, and its record lacks " + listed(field.missing) +
                                             "; correct the name, or declare it as a former one"};
        }
    });
    return fits;
}

Status check_defaults_of_row(const Schema &schema, Bytes row) {
    const auto has_any = [](const Record &record) { return std::ranges::any_of(record.fields, &Field::varies); };
    return std::ranges::any_of(schema.records, has_any) ? check_payload(schema, row, true) : Status();
}

}  // namespace motet::contract
