#include "core/features/contract/content_hash.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>

#include "core/base/hash.h"
#include "core/base/random.h"
#include "core/base/text.h"
#include "core/local/message/scanner.h"
#include "core/local/message/value_check.h"

namespace motet::contract {

namespace {

class ContentHash {
  public:
    enum class Mode : uint8_t { content, values, known_values, loose };

    ContentHash(const Schema *schema, Bytes payload, Mode mode)
        : schema_(schema), payload_(payload), is_loose_(mode == Mode::loose),
          is_of_values_(mode == Mode::values || mode == Mode::known_values), skips_unknown_(mode == Mode::known_values),
          scanner_(payload) {}

    uint64_t whole() {
        const uint64_t hash = next(schema_ ? &schema_->type : nullptr, 0);
        const std::string_view bytes(reinterpret_cast<const char *>(payload_.data()), payload_.size());
        return Random::mix(!scanner_.failed() && scanner_.at_end() ? hash : stable_hash(bytes)) | 1;
    }

  private:
    using Item = motet::Field;

    // Returns 0 for nil, and for what is zero or empty if its type has no nil. type: nullptr if it is not known.
    uint64_t next(const Type *type, size_t depth) {
        const bool has_nil = !type || type->kind == Kind::optional || type->kind == Kind::any ||
                             type->kind == Kind::opaque || type->kind == Kind::either;
        const Type *const inner = type && type->kind == Kind::optional ? &type->parts[0] : type;
        std::string member;
        const Item value = is_of_values_ && inner ? as_read(scanner_.next(), inner->kind, member) : scanner_.next();
        const uint64_t content = of(value, inner, depth);
        const uint64_t form = static_cast<uint64_t>(value.kind) << 16 | static_cast<uint8_t>(value.extension) << 8 |
                              (value.negative ? 1u : 0u);
        return value.is(Item::Kind::absent) || (content == 0 && (!has_nil || is_loose_)) ? 0 : joined(content, form);
    }

    // member: gets the text to which the result points.
    static Item as_read(Item value, Kind kind, std::string &member) {
        if (kind == Kind::named_enum && value.is(Item::Kind::text)) {
            value.bytes = member = folded(value.bytes);
        }
        if ((kind == Kind::f32 || kind == Kind::f64) && value.is(Item::Kind::integer)) {
            value = {.kind = Item::Kind::real,
                     .real = value.negative ? static_cast<double>(static_cast<int64_t>(value.integer))
                                            : static_cast<double>(value.integer)};
        }
        if (kind == Kind::f32 && std::abs(value.real) <= static_cast<double>(std::numeric_limits<float>::max())) {
            value.real = static_cast<double>(static_cast<float>(value.real));
        }
        return value;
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
                hash += is_of_values_ ? next_value(*record, depth + 1) : next_field(*record, depth + 1);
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

    uint64_t next_field(const Record &record, size_t depth) {
        static const Type kUnknown{Kind::bytes};
        const Item name = scanner_.next();
        const std::string key = folded(name.bytes);
        const auto field = std::ranges::find(record.fields, key, &contract::Field::key);
        const uint64_t of_name = name.is(Item::Kind::text) ? stable_hash(key) : of(name, nullptr, depth);
        const uint64_t value = next(field != record.fields.end() ? &field->type : &kUnknown, depth);
        return value == 0 ? 0 : joined(of_name, value);
    }

    uint64_t next_value(const Record &record, size_t depth) {
        const std::string key = folded(scanner_.next().bytes);
        const auto field = std::ranges::find_if(record.fields, [&key](const contract::Field &each) {
            return each.key == key || std::ranges::binary_search(each.was, key);
        });
        if (field == record.fields.end()) {
            const uint64_t value = next(nullptr, depth);
            return skips_unknown_ && !key.starts_with('$') ? 0 : joined(stable_hash(key), value);
        }
        const char *const start = scanner_.position();
        const uint64_t value = next(&field->type, depth);
        const std::string_view written(start, scanner_.position());
        const bool may_be_default = !field->preset.empty() && written.size() <= 16 * field->preset.size();
        if (may_be_default && ((value == 0 && (field->preset == "[]" || field->preset == "{}")) ||
                               is_default_of(*schema_, *field, written))) {
            return 0;
        }
        return joined(stable_hash(field->was.empty() ? field->key : field->was.front()), value);
    }

    const Schema *const schema_;
    const Bytes payload_;
    const bool is_loose_;
    const bool is_of_values_;
    const bool skips_unknown_;
    Scanner scanner_;
};

}  // namespace

uint64_t hash_of_content(const Schema *schema, Bytes payload) {
    return ContentHash(schema, payload, ContentHash::Mode::content).whole();
}

uint64_t hash_of_values(const Schema *schema, Bytes payload) {
    return ContentHash(schema, payload, ContentHash::Mode::values).whole();
}

uint64_t hash_of_known_values(const Schema &schema, Bytes payload) {
    return ContentHash(&schema, payload, ContentHash::Mode::known_values).whole();
}

uint64_t loose_hash_of_content(Bytes payload) {
    return ContentHash(nullptr, payload, ContentHash::Mode::loose).whole();
}

}  // namespace motet::contract
