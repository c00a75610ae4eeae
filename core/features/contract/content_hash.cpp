#include "core/features/contract/content_hash.h"

#include <algorithm>
#include <bit>

#include "core/base/hash.h"
#include "core/base/json.h"
#include "core/base/random.h"
#include "core/base/text.h"
#include "core/local/message/scanner.h"
#include "core/local/message/value_check.h"

namespace motet::contract {

namespace {

// A release that adds such a field sends its default when it repeats a post of the release before.
bool has_plain_default(const Field &field) {
    const Kind kind = field.type.kind;
    return (kind == Kind::boolean || kind == Kind::text || range_of(kind)) && !field.preset.empty() &&
           field.preset != "0" && field.preset != "false" && field.preset != "\"\"";
}

std::string json_of(const motet::Field &value) {
    using Form = motet::Field::Kind;
    std::string json;
    if (value.is(Form::text)) {
        put_json_text(json, value.bytes);
    } else if (value.is(Form::integer)) {
        json = value.negative ? std::to_string(static_cast<int64_t>(value.integer)) : std::to_string(value.integer);
    } else if (value.is(Form::boolean)) {
        json = value.integer != 0 ? "true" : "false";
    }
    return json;
}

class ContentHash {
  public:
    ContentHash(const Schema *schema, Bytes payload, bool is_loose, const Schema *writer = nullptr)
        : schema_(schema), writer_(writer), is_loose_(is_loose), scanner_(payload) {}

    std::optional<uint64_t> whole() {
        const uint64_t hash = next(schema_ ? &schema_->type : nullptr, 0);
        return !scanner_.failed() && scanner_.at_end() ? std::optional(hash) : std::nullopt;
    }

  private:
    using Item = motet::Field;

    // Returns 0 for nil, and for what is zero or empty if its type has no nil. type: nullptr if it is not known.
    uint64_t next(const Type *type, size_t depth) {
        const bool has_nil = !type || type->kind == Kind::optional || type->kind == Kind::any ||
                             type->kind == Kind::opaque || type->kind == Kind::either;
        const Item value = scanner_.next();
        const uint64_t content = of(value, type && type->kind == Kind::optional ? &type->parts[0] : type, depth);
        const uint64_t form = static_cast<uint64_t>(value.kind) << 16 | static_cast<uint8_t>(value.extension) << 8 |
                              (value.negative ? 1u : 0u);
        return value.is(Item::Kind::absent) || (content == 0 && (!has_nil || is_loose_)) ? 0 : joined(content, form);
    }

    static uint64_t joined(uint64_t first, uint64_t second) { return Random::mix(Random::mix(first + 1) + second); }

    static const Type *part_of(const Type *type, Kind kind, size_t index) {
        return type && type->kind == kind && index < type->parts.size() ? &type->parts[index] : nullptr;
    }

    uint64_t of(const Item &value, const Type *type, size_t depth) {
        if (!value.is_container() || depth >= kMaxValueDepth) {
            return value.bytes.empty() ? value.integer ^ std::bit_cast<uint64_t>(value.real) : stable_hash(value.bytes);
        }
        const Record *const record = value.is(Item::Kind::map) ? record_of(type) : nullptr;
        uint64_t hash = 0;
        for (uint32_t at = 0; at < value.count && !scanner_.failed(); ++at) {
            if (record) {
                hash += next_field(*record, depth + 1);
            } else if (value.is(Item::Kind::map)) {
                const uint64_t key = next(part_of(type, Kind::map, 0), depth + 1);
                hash += joined(key, next(part_of(type, Kind::map, 1), depth + 1));
            } else if (const Type *member = part_of(type, Kind::set, 0); member || is_loose_) {
                hash += joined(next(member, depth + 1), 0);
            } else {
                const Type *element = part_of(type, Kind::list, 0);
                hash = joined(hash, next(element ? element : part_of(type, Kind::tuple, at), depth + 1));
            }
        }
        return hash;
    }

    // The tag of a union is its first entry, as all bindings write it.
    const Record *record_of(const Type *type) const {
        if (static const Record kAny; is_loose_) {
            return &kAny;
        }
        if (type && type->kind == Kind::tagged_union) {
            Scanner ahead = scanner_;
            const auto member = ahead.next().bytes == "$type" ? find_member(*type, ahead.next().bytes) : std::nullopt;
            type = member ? &type->parts[*member] : nullptr;
        }
        return type && type->kind == Kind::record ? &schema_->records[type->record] : nullptr;
    }

    // Returns the key that a record has for a written one, which may be from before or after a rename.
    std::string key_in(const Record &record, const std::string &written) const {
        if (std::ranges::count(record.fields, written, &Field::key) > 0) {
            return written;
        }
        const Field *other = of_writer(written);
        for (const Field &field : record.fields) {
            if (std::ranges::binary_search(field.was, written) ||
                (other && std::ranges::binary_search(other->was, field.key))) {
                return field.key;
            }
        }
        return written;
    }

    // Returns nullptr if the writer has no field with this key.
    const Field *of_writer(const std::string &key) const {
        for (size_t at = 0; writer_ && at < writer_->records.size(); ++at) {
            const std::vector<Field> &fields = writer_->records[at].fields;
            if (const auto found = std::ranges::find(fields, key, &Field::key); found != fields.end()) {
                return &*found;
            }
        }
        return nullptr;
    }

    // A field that this release does not know may be zero too, so that the next release can repeat a post.
    uint64_t next_field(const Record &record, size_t depth) {
        static const Type kUnknown{Kind::bytes};
        const Item name = scanner_.next();
        const std::string key = key_in(record, folded(name.bytes));
        const auto field = std::ranges::find(record.fields, key, &contract::Field::key);
        const uint64_t of_name = name.is(Item::Kind::text) ? stable_hash(key) : of(name, nullptr, depth);
        const bool is_own = field != record.fields.end();
        const Field *known = is_own ? &*field : of_writer(key);
        if (known && has_plain_default(*known)) {
            const bool is_default = json_of(Scanner(scanner_).next()) == known->preset;
            const uint64_t value = next(&known->type, depth);
            return is_default ? 0 : joined(of_name, value);
        }
        // The records of the writer are not those of the schema, so its type only tells whether zero differs from nil.
        const bool has_nil = known && encoding_of(known->type.kind) == Encoding::other;
        const uint64_t value = next(is_own ? &field->type : has_nil ? nullptr : &kUnknown, depth);
        return value == 0 ? 0 : joined(of_name, value);
    }

    const Schema *const schema_;
    const Schema *const writer_;
    const bool is_loose_;
    Scanner scanner_;
};

}  // namespace

std::optional<uint64_t> hash_of_content(const Schema *schema, Bytes payload, const Schema *writer) {
    return ContentHash(schema, payload, false, writer).whole();
}

std::optional<uint64_t> loose_hash_of_content(Bytes payload) { return ContentHash(nullptr, payload, true).whole(); }

}  // namespace motet::contract
