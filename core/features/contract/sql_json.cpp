#include "core/features/contract/sql_json.h"

#include <cctz/civil_time.h>
#include <sodium.h>

#include <algorithm>
#include <cfloat>
#include <charconv>
#include <cmath>
#include <format>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/json.h"
#include "core/base/text.h"
#include "core/local/message/codec.h"
#include "core/local/message/scanner.h"
#include "core/local/message/timestamp.h"
#include "core/local/message/value_check.h"

namespace motet::contract {

namespace {

// In all of its functions, a type is nullptr if it is not known.
class SqlJson {
  public:
    SqlJson(const Schema *schema, Bytes payload) : schema_(schema), scanner_(payload) {
        out_.reserve(payload.size() + payload.size() / 4);
    }

    Result<std::string> whole(std::string_view field) {
        const Type *const type = schema_ ? &schema_->type : nullptr;
        field.empty() ? put_next(type, 0) : put_field(type, field);
        if (has_failed() || !scanner_.at_end()) {
            return Status(Code::MALFORMED, "the payload is not one value of MessagePack with at most " +
                                               std::to_string(kMaxValueDepth) + " levels");
        }
        if (out_.empty()) {
            return Status(Code::MALFORMED, "the payload is not a record with the field " + excerpt(field));
        }
        return std::move(out_);
    }

  private:
    using Item = motet::Field;
    using Form = motet::Field::Kind;

    bool has_failed() const { return is_too_deep_ || scanner_.failed(); }

    static void skip(Scanner &scanner, uint64_t values = 1) {
        for (; values > 0 && !scanner.failed(); --values) {
            values += scanner.next().inner();
        }
    }

    // Moves past a key, which is a name only if it is a text.
    static std::string_view next_name(Scanner &scanner) {
        const Item key = scanner.next();
        skip(scanner, key.inner());
        return key.is(Form::text) ? key.bytes : std::string_view();
    }

    static bool is(const Type *type, Kind kind) { return type && type->kind == kind; }

    static const Type *without_choice(const Type *type, Form form) {
        while (is(type, Kind::optional) || is(type, Kind::either)) {
            const Encoding encoding = form == Form::text      ? Encoding::text
                                      : form == Form::integer ? Encoding::integer
                                      : form == Form::real    ? Encoding::real
                                      : form == Form::array   ? Encoding::list
                                      : form == Form::map     ? Encoding::map
                                                              : Encoding::other;
            type = is(type, Kind::optional) ? &type->parts[0] : alternative_for(*type, encoding);
        }
        return type;
    }

    void put_field(const Type *type, std::string_view wanted) {
        const Type *own = nullptr;
        if (is(type, Kind::record)) {
            const std::vector<Field> &fields = schema_->records[type->record].fields;
            const auto found = std::ranges::find(fields, folded(wanted), &Field::key);
            own = found == fields.end() ? nullptr : &found->type;
        }
        const Item map = scanner_.next();
        if (!map.is(Form::map)) {
            return skip(scanner_, map.inner());
        }
        for (uint32_t at = 0; at < map.count && !has_failed(); ++at) {
            equal_folded(next_name(scanner_), wanted) && out_.empty() ? put_next(own, 1) : skip(scanner_);
        }
    }

    void put_next(const Type *declared, size_t depth) {
        const Item value = scanner_.next();
        const Type *const type = without_choice(declared, value.kind);
        if (!value.is_container()) {
            put_scalar(value, type);
        } else if (depth >= kMaxValueDepth) {
            is_too_deep_ = true;
        } else if (value.is(Form::array)) {
            put_list(value.count, type, depth + 1);
        } else if (const Record *const record = record_of(value.count, type)) {
            put_record(value.count, *record, depth + 1);
        } else {
            put_map(value.count, type, depth + 1);
        }
    }

    void put_scalar(const Item &value, const Type *type) {
        const auto signed_value = static_cast<int64_t>(value.integer);
        if (value.is(Form::absent)) {
            out_ += "null";
        } else if (value.is(Form::boolean)) {
            out_ += value.integer != 0 ? "true" : "false";
        } else if (value.is(Form::real)) {
            put_real(value.real, type);
        } else if (value.is(Form::integer) && (is(type, Kind::f32) || is(type, Kind::f64))) {
            put_real(value.negative ? static_cast<double>(signed_value) : static_cast<double>(value.integer), type);
        } else if (value.is(Form::integer)) {
            out_ += value.negative ? std::to_string(signed_value) : std::to_string(value.integer);
        } else if (value.is(Form::text) && is(type, Kind::named_enum)) {
            const std::optional<size_t> member = find_member(*type, value.bytes);
            put_text(snake_case(member ? type->names[*member] : value.bytes));
        } else if (value.bytes.starts_with('+') && (is(type, Kind::date) || is(type, Kind::localdatetime))) {
            int64_t year = 0;
            const char *const end = value.bytes.data() + value.bytes.size();
            const char *const rest = std::from_chars(value.bytes.data() + 1, end, year).ptr;
            put_text(year_text(year).append(rest, end));
        } else if (value.is(Form::text) || value.is(Form::ref)) {
            put_text(value.bytes);
        } else if (value.extension == kTimestampExtension) {
            put_time(read_timestamp(value.bytes));
        } else {
            put_base64(value.bytes);
        }
    }

    // PostgreSQL refuses \u0000.
    void put_text(std::string_view text) {
        const auto is_plain = [](unsigned char byte) {
            return byte >= 0x20 && byte < 0x80 && byte != '"' && byte != '\\';
        };
        out_ += '"';
        while (!text.empty()) {
            const auto plain = static_cast<size_t>(std::ranges::find_if_not(text, is_plain) - text.begin());
            const size_t length = plain > 0 ? plain : text[0] == 0 ? 0 : utf8_length(text);
            if (length == 0) {
                out_ += "\xef\xbf\xbd";
            } else if (plain > 0 || length > 1) {
                out_ += text.substr(0, length);
            } else if (text[0] >= 0x20 || text[0] == '\n') {
                out_ += {'\\', text[0] == '\n' ? 'n' : text[0]};
            } else {
                out_ += "\\u" + hex(static_cast<uint8_t>(text[0]), 4);
            }
            text.remove_prefix(std::max<size_t>(length, 1));
        }
        out_ += '"';
    }

    // jsonb keeps the fraction of 100000.0, but makes an integer of 1e+05.
    void put_real(double number, const Type *type) {
        if (!std::isfinite(number)) {
            return put_text(std::isnan(number) ? "NaN" : number > 0 ? "Infinity" : "-Infinity");
        }
        const double size = std::abs(number);
        const bool is_fixed = size == 0 || (size >= 1e-5 && size < 1e16);
        const std::chars_format format = is_fixed ? std::chars_format::fixed : std::chars_format::scientific;
        char digits[40];
        char *const end = is(type, Kind::f32) && size <= double{FLT_MAX}
                              ? std::to_chars(digits, std::end(digits), static_cast<float>(number), format).ptr
                              : std::to_chars(digits, std::end(digits), number, format).ptr;
        out_.append(digits, end).append(is_fixed && std::find(digits, end, '.') == end ? ".0" : "");
    }

    // A letter sorts after all digits, and a minus before them.
    static std::string year_text(int64_t year) {
        return year > 9999 ? std::format("Y{:012}", year) : std::format("{:0{}}", year, year < 0 ? 5 : 4);
    }

    void put_time(std::optional<Timestamp> time) {
        if (!time) {
            out_ += "null";
            return;
        }
        const cctz::civil_second at = cctz::civil_second(1970) + time->seconds;
        put_text(std::format("{}-{:02}-{:02}T{:02}:{:02}:{:02}.{:06}Z", year_text(at.year()), at.month(), at.day(),
                             at.hour(), at.minute(), at.second(), time->nanoseconds / 1000));
    }

    void put_base64(std::string_view bytes) {
        const size_t size = sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL);  // with a NUL
        out_.append(1 + size, '"');
        sodium_bin2base64(out_.data() + out_.size() - size, size, reinterpret_cast<const uint8_t *>(bytes.data()),
                          bytes.size(), sodium_base64_VARIANT_ORIGINAL);
        out_.back() = '"';
    }

    // Each item is followed by a comma, and this replaces the last one.
    void close_with(char bracket) {
        if (out_.back() == ',') {
            out_.pop_back();
        }
        out_ += bracket;
    }

    void put_list(uint32_t count, const Type *type, size_t depth) {
        const bool is_typed = is(type, Kind::list) || is(type, Kind::set) || is(type, Kind::tuple);
        out_ += '[';
        for (uint32_t at = 0; at < count && !has_failed(); ++at) {
            const size_t part = is(type, Kind::tuple) ? at : 0;
            put_next(is_typed && part < type->parts.size() ? &type->parts[part] : nullptr, depth);
            out_ += ',';
        }
        close_with(']');
    }

    // A key within a key gets no quotes, because each level would double the backslashes.
    void put_map(uint32_t count, const Type *type, size_t depth) {
        const bool is_typed = is(type, Kind::map);
        out_ += '{';
        for (uint32_t at = 0; at < count && !has_failed(); ++at) {
            const size_t start = out_.size();
            const bool was_in_key = std::exchange(is_in_key_, true);
            put_next(is_typed ? &type->parts[0] : nullptr, depth);
            is_in_key_ = was_in_key;
            if (!is_in_key_ && out_[start] != '"') {
                const std::string key = out_.substr(start);
                out_.resize(start);
                put_text(key);
            }
            out_ += ':';
            put_next(is_typed ? &type->parts[1] : nullptr, depth);
            out_ += ',';
        }
        close_with('}');
    }

    const Record *record_of(uint32_t count, const Type *type) const {
        Scanner ahead = scanner_;
        for (uint32_t at = 0; is(type, Kind::tagged_union) && at < count && !ahead.failed(); ++at) {
            if (next_name(ahead) == "$type") {
                const std::optional<size_t> member = find_member(*type, next_name(ahead));
                type = member ? &type->parts[*member] : nullptr;
            } else {
                skip(ahead);
            }
        }
        return is(type, Kind::record) ? &schema_->records[type->record] : nullptr;
    }

    // The fields have the order of the schema. A present name wins over a former one.
    void put_record(uint32_t count, const Record &record, size_t depth) {
        const std::vector<Field> &fields = record.fields;
        std::vector<std::optional<Scanner>> values(fields.size());
        out_ += '{';
        for (uint32_t at = 0; at < count && !has_failed(); ++at) {
            const std::string_view name = next_name(scanner_);
            if (at < fields.size() && fields[at].name == name) {
                values[at] = scanner_;
            } else if (name == "$type") {
                out_ += "\"$type\":";
                put_next(nullptr, depth);
                out_ += ',';
                continue;
            } else {
                const std::string key = folded(name);
                for (size_t index = 0; index < fields.size(); ++index) {
                    if (fields[index].key == key ||
                        (!values[index] && std::ranges::binary_search(fields[index].was, key))) {
                        values[index] = scanner_;
                    }
                }
            }
            skip(scanner_);
        }
        for (size_t index = 0; index < fields.size() && !has_failed(); ++index) {
            put_text(snake_case(fields[index].name));
            out_ += ':';
            if (values[index]) {
                const Scanner end = std::exchange(scanner_, *values[index]);
                put_next(&fields[index].type, depth);
                scanner_ = end;
            } else {
                put_default(fields[index], depth);
            }
            out_ += ',';
        }
        close_with('}');
    }

    void put_default(const Field &field, size_t depth) {
        const auto preset = nlohmann::json::parse(field.preset, nullptr, false);
        const Type *const type = without_choice(&field.type, preset.is_string()         ? Form::text
                                                             : preset.is_number_float() ? Form::real
                                                                                        : Form::integer);
        if (preset.is_string() && is(type, Kind::time)) {
            put_time(parse_timestamp(preset.get_ref<const std::string &>()));
        } else if (preset.is_string()) {
            put_scalar({Form::text, preset.get_ref<const std::string &>()}, type);
        } else if (preset.is_number() && (is(type, Kind::f32) || is(type, Kind::f64))) {
            put_real(preset.get<double>(), type);
        } else if (const Result<std::string> packed = json_to_msgpack(field.preset); packed.ok()) {
            const Bytes bytes(reinterpret_cast<const uint8_t *>(packed.value().data()), packed.value().size());
            const Scanner end = std::exchange(scanner_, Scanner(bytes));
            put_next(&field.type, depth);
            scanner_ = end;
        } else {
            out_ += "null";
        }
    }

    const Schema *const schema_;
    Scanner scanner_;
    std::string out_;
    bool is_in_key_ = false;
    bool is_too_deep_ = false;
};

}  // namespace

// The plural of an abbreviation is one word, as in UserIDs.
std::string snake_case(std::string_view name) {
    const auto is_in = [&](size_t at, char first, char last) {
        return at < name.size() && name[at] >= first && name[at] <= last;
    };
    std::string out;
    for (size_t at = 0; at < name.size(); ++at) {
        if (!is_in(at, 'A', 'Z')) {
            out += name[at] == '-' ? '_' : name[at];
            continue;
        }
        const bool has_word = is_in(at + 1, 'a', 'z') && (name[at + 1] != 's' || is_in(at + 2, 'a', 'z'));
        if (at > 0 && (is_in(at - 1, 'a', 'z') || is_in(at - 1, '0', '9') || (is_in(at - 1, 'A', 'Z') && has_word))) {
            out += '_';
        }
        out += static_cast<char>(name[at] - 'A' + 'a');
    }
    return out;
}

Result<std::string> sql_json(const Schema *schema, Bytes payload, std::string_view field) {
    return SqlJson(schema, payload).whole(field);
}

}  // namespace motet::contract
