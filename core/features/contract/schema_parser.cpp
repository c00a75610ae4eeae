#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/base/text.h"
#include "core/features/contract/schema.h"
#include "core/local/message/codec.h"
#include "core/local/message/type_table.h"

namespace motet::contract {

namespace {

// Makes the defaults of fields comparable between languages.

using Json = nlohmann::json;

Json comparable_default(const Schema &schema, Json value, const Type &declared);

Json comparable_number(double number, Kind kind) {
    if (number == std::floor(number) && std::abs(number) < 0x1p63) {
        return static_cast<int64_t>(number);
    }
    if (kind == Kind::f32 && std::abs(number) <= static_cast<double>(std::numeric_limits<float>::max())) {
        char digits[32];
        return Json::parse(digits, std::to_chars(digits, std::end(digits), static_cast<float>(number)).ptr);
    }
    return number;
}

// Prints each item once: a large one takes part in many comparisons.
void sort_items(Json &list) {
    std::vector<std::pair<std::string, Json>> items;
    for (Json &item : list) {
        std::string text = item.dump();
        items.emplace_back(std::move(text), std::move(item));
    }
    std::sort(items.begin(), items.end(), [](const auto &a, const auto &b) { return a.first < b.first; });
    for (size_t index = 0; index < items.size(); ++index) {
        list[index] = std::move(items[index].second);
    }
}

Json comparable_record(const Schema &schema, Json value, const Type &of) {
    const Type *record = &of;
    Json made = Json::object();
    if (of.kind == Kind::tagged_union) {
        const Json &tag = made["$type"] = value.value("$type", Json());
        const auto member = tag.is_string() ? find_member(of, tag.get<std::string>()) : std::nullopt;
        if (!member) {
            return value;
        }
        record = &of.parts[*member];
    }
    const std::vector<Field> &fields = schema.records[record->record].fields;
    for (const auto &entry : value.items()) {
        const std::string key = folded(entry.key());
        const auto found =
            std::find_if(fields.begin(), fields.end(), [&](const Field &next) { return next.key == key; });
        if (found != fields.end()) {
            made[key] = comparable_default(schema, std::move(entry.value()), found->type);
        }
    }
    return made;
}

const Type &without_optional(const Type &type) {
    const Type *inner = &type;
    while (inner->kind == Kind::optional) {
        inner = &inner->parts[0];
    }
    return *inner;
}

// Returns a default without what depends on the language: spelling, 1.0 for 1, and the noise of 32-bit floats.
// The recursion is only as deep as the value.
Json comparable_default(const Schema &schema, Json value, const Type &declared) {
    static const Type any;
    const Type &of = without_optional(declared);
    if (value.is_number_float()) {
        return comparable_number(value.get<double>(), of.kind);
    }
    if (value.is_string() && of.kind == Kind::named_enum) {
        return folded(value.get<std::string>());
    }
    if (value.is_object() && (of.kind == Kind::record || of.kind == Kind::tagged_union)) {
        return comparable_record(schema, std::move(value), of);
    }
    if (value.is_structured()) {
        size_t index = 0;
        for (Json &item : value) {
            const size_t part = of.kind == Kind::tuple ? index++ : of.kind == Kind::map ? 1 : 0;
            item = comparable_default(schema, std::move(item), part < of.parts.size() ? of.parts[part] : any);
        }
    }
    if (value.is_array() && of.kind == Kind::set) {
        sort_items(value);
    }
    return value;
}

struct BadSchema {
    std::string why;
};

// Copying and printing JSON is recursive, so its depth is limited before it is parsed.
Json parse_json(std::string_view text) {
    constexpr int64_t kMaxJsonDepth = 3 * kMaxTypeDepth;  // a level of a type takes up to two
    int64_t depth = 0;
    bool in_text = false;
    for (size_t at = 0; at < text.size(); ++at) {
        const char next = text[at];
        if (next == '"') {
            in_text = !in_text;
        } else if (in_text) {
            at += next == '\\' ? 1 : 0;
        } else if (next == ']' || next == '}') {
            --depth;
        } else if ((next == '[' || next == '{') && ++depth > kMaxJsonDepth) {
            throw BadSchema{"it is nested too deeply; a type has at most " + std::to_string(kMaxTypeDepth) + " levels"};
        }
    }
    try {
        return Json::parse(text);
    } catch (const Json::parse_error &error) {
        throw BadSchema{"it is not JSON, at byte " + std::to_string(error.byte)};
    } catch (const Json::exception &) {
        throw BadSchema{"it has a number that is too large"};
    }
}

class SchemaParser {
  public:
    Schema parse(std::string_view text) {
        check_size(text);
        const Json root = parse_json(text);
        check_keys(root, {"name", "was", "reply", "method", "stream", "language", "receive-only", "replaces", "type",
                          "records", "host"});
        schema_.name = type_name(required(root, "name"));
        place_ = schema_.name;
        for (const Json &former : list(root, "was")) {
            schema_.was.push_back(type_name(former));
        }
        std::sort(schema_.was.begin(), schema_.was.end());
        schema_.reply = root.contains("reply") ? name(root["reply"]) : "";
        const std::string method = root.contains("method") ? name(root["method"]) : "";
        schema_.is_method = !method.empty();
        schema_.spelling = method.substr(method.rfind('.') + 1);
        schema_.is_stream = flag(root, "stream");
        schema_.language = root.contains("language") ? name(root["language"]) : "";
        schema_.receive_only = flag(root, "receive-only");
        schema_.replaces = flag(root, "replaces");
        if (root.contains("host")) {
            schema_.hosting = hosting(root["host"]);
        }
        read_records(root.value("records", Json::object()));
        place_ = schema_.name;
        schema_.type = type(required(root, "type"), 1);
        check_fallbacks();
        mark_outcome();
        schema_.json = root.dump();
        check_size(schema_.json);
        schema_.canonical = canonical_form(schema_);
        return std::move(schema_);
    }

    const std::string &place() const { return place_; }

  private:
    static void expect(bool holds, const std::string &expected, const Json &found) {
        constexpr size_t kReadable = 60;  // bytes
        if (!holds) {
            const std::string text = found.dump(-1, ' ', true);
            throw BadSchema{expected + " is expected, not " + text.substr(0, kReadable) +
                            (text.size() > kReadable ? "..." : "")};
        }
    }

    static void check_size(std::string_view text) {
        if (text.size() > kMaxSchemaSize) {
            throw BadSchema{"it has " + std::to_string(text.size()) + " bytes; at most " +
                            std::to_string(kMaxSchemaSize) + " are accepted"};
        }
    }

    static void check_keys(const Json &object, const std::vector<std::string> &keys) {
        expect(object.is_object(), "an object", object);
        for (const auto &entry : object.items()) {
            if (std::find(keys.begin(), keys.end(), entry.key()) == keys.end()) {
                throw BadSchema{"the key " + excerpt(entry.key()) + " is unknown here; accepted: " + listed(keys)};
            }
        }
    }

    static const Json &required(const Json &object, const char *key) {
        if (!object.contains(key)) {
            throw BadSchema{"the key \"" + std::string(key) + "\" is missing"};
        }
        return object[key];
    }

    static const Json &list(const Json &object, std::string_view name) {
        const std::string key(name);
        static const Json none = Json::array();
        const Json &found = object.contains(key) ? object[key] : none;
        expect(found.is_array(), "a list", found);
        return found;
    }

    static bool flag(const Json &object, const std::string &key) {
        const Json found = object.value(key, Json(false));
        expect(found.is_boolean(), "true or false", found);
        return found.get<bool>();
    }

    // Names appear in errors and logs as they are.
    static std::string name(const Json &value) {
        constexpr size_t kMaxName = 1024;  // bytes
        const std::string text = value.is_string() ? value.get<std::string>() : "";
        expect(!text.empty() && text.size() <= kMaxName && printable(text) == text,
               "a printable name of 1 to 1024 bytes", value);
        return text;
    }

    static std::string type_name(const Json &value) {
        const std::string text = name(value);
        if (const Status checked = TypeTable::check(text); !checked.ok()) {
            throw BadSchema{checked.message()};
        }
        return text;
    }

    static Hosting hosting(const Json &described) {
        check_keys(described, {"stored", "version", "retired", "lists", "maps", "followed", "open", "sql", "published",
                               "indexes", "spawned-as"});
        const Json &version = required(described, "version");
        expect(version.is_number_unsigned() && version.get<uint64_t>() <= INT32_MAX, "a version", version);
        const auto names = [&described](std::string_view key) {
            std::vector<std::string> all;
            std::ranges::transform(list(described, key), std::back_inserter(all), name);
            return all;
        };
        const auto text = [&described](const char *key) {
            const Json found = described.value(key, Json(""));
            expect(found.is_string(), "a text", found);
            return found.get<std::string>();
        };
        return {flag(described, "stored"),
                version.get<int32_t>(),
                names("retired"),
                names("lists"),
                names("maps"),
                names("followed"),
                names("open"),
                names("sql"),
                flag(described, "published"),
                text("indexes"),
                text("spawned-as")};
    }

    void read_records(const Json &records) {
        expect(records.is_object(), "an object with the records", records);
        for (const auto &entry : records.items()) {
            record_numbers_[entry.key()] = schema_.records.size();
            schema_.records.push_back({name(entry.key()), {}});
        }
        for (Record &record : schema_.records) {
            place_ = schema_.name + ": " + record.name;
            std::map<std::string, std::string> owners;  // of the folded names
            for (const Json &described : list(records, record.name)) {
                place_ = schema_.name + ": " + record.name;
                record.fields.push_back(field(described, owners));
            }
        }
        for (Record &record : schema_.records) {  // a default can contain any record
            for (size_t index = 0; index < record.fields.size(); ++index) {
                Field &next = record.fields[index];
                if (const Json &described = records[record.name][index]; described.contains("default")) {
                    next.preset = comparable_default(schema_, described["default"], next.type).dump();
                }
            }
        }
    }

    Field field(const Json &described, std::map<std::string, std::string> &owners) {
        check_keys(described, {"name", "type", "was", "default", "computed-default", "varies"});
        Field made;
        made.name = name(required(described, "name"));
        made.key = folded(made.name);
        place_ += '.' + made.name;
        std::set<std::string> keys{made.key};
        for (const Json &former : list(described, "was")) {
            keys.insert(folded(name(former)));
        }
        for (const std::string &key : keys) {
            if (const auto [owner, is_new] = owners.emplace(key, made.name); !is_new) {
                throw BadSchema{"the field " + owner->second + " has the name \"" + key +
                                "\" too; names are compared without case, _ and -"};
            }
        }
        keys.erase(made.key);
        made.was.assign(keys.begin(), keys.end());
        made.type = type(required(described, "type"), 1);
        const bool computed = flag(described, "computed-default");
        made.varies = flag(described, "varies");
        made.required = !computed && !described.contains("default") && made.type.kind != Kind::optional;
        made.preset = made.type.kind == Kind::optional && !computed ? "null" : "";
        return made;
    }

    Type type(const Json &described, size_t depth) {
        if (depth > kMaxTypeDepth) {
            throw BadSchema{"a type has at most " + std::to_string(kMaxTypeDepth) + " levels"};
        }
        for (uint8_t number = 0; number <= static_cast<uint8_t>(Kind::record); ++number) {
            const Kind kind{number};
            const std::string word(word_of(kind));
            if (kind <= Kind::opaque && described == word) {
                return {kind};
            }
            if (kind > Kind::opaque && described.contains(word)) {
                return composite(kind, word, described, depth);
            }
        }
        expect(false, "a type such as \"text\" or {\"list\": \"i32\"}", described);
        return {};
    }

    Type composite(Kind kind, const std::string &word, const Json &described, size_t depth) {
        const Json &content = described[word];
        if (kind == Kind::named_enum || kind == Kind::tagged_union) {
            check_keys(described, {word, "fallback"});
            return with_fallback(kind == Kind::named_enum ? enumeration(content) : tagged_union(content, depth),
                                 described);
        }
        if (kind == Kind::array) {
            return array(described);
        }
        check_keys(described, {word});
        Type made{kind};
        if (kind == Kind::record) {
            const auto found = record_numbers_.find(name(content));
            expect(found != record_numbers_.end(), "a key of \"records\"", content);
            made.record = found->second;
        } else if (kind == Kind::list || kind == Kind::set || kind == Kind::optional) {
            made.parts.push_back(type(content, depth + 1));
        } else {
            for (const Json &part : list(described, word)) {
                made.parts.push_back(type(part, depth + 1));
            }
            expect(kind != Kind::map || made.parts.size() == 2, "a list with the types of key and value", content);
            expect(kind != Kind::either || !made.parts.empty(), "a list of types", content);
        }
        if (kind == Kind::either) {
            sort_alternatives(made.parts);
        }
        return made;
    }

    void sort_alternatives(std::vector<Type> &parts) const {
        std::stable_sort(parts.begin(), parts.end(),
                         [](const Type &a, const Type &b) { return encoding_of(a.kind) < encoding_of(b.kind); });
        for (size_t index = 0; index < parts.size(); ++index) {
            const Encoding encoding = encoding_of(parts[index].kind);
            if (encoding == Encoding::other) {
                throw BadSchema{describe(schema_, parts[index]) +
                                " cannot be one of several types; only the whole can be optional"};
            }
            if (index > 0 && encoding == encoding_of(parts[index - 1].kind)) {
                throw BadSchema{describe(schema_, parts[index - 1]) + " and " + describe(schema_, parts[index]) +
                                " have the same encoding; use a union of records"};
            }
        }
    }

    static Type enumeration(const Json &members) {
        expect(members.is_array() && !members.empty(), "a list of names or of integers", members);
        const bool numbered = members[0].is_number_integer();
        Type made{numbered ? Kind::numbered_enum : Kind::named_enum};
        std::set<std::string> seen;
        for (const Json &member : members) {
            expect(!numbered || member.is_number_integer(), "an integer", member);
            made.names.push_back(numbered ? member.dump() : name(member));
            if (!seen.insert(numbered ? made.names.back() : folded(made.names.back())).second) {
                throw BadSchema{"the member " + made.names.back() +
                                " is there twice; names are compared without case, _ and -"};
            }
        }
        return made;
    }

    Type tagged_union(const Json &members, size_t depth) {
        expect(members.is_object() && !members.empty(), "an object with a record for each tag", members);
        Type made{Kind::tagged_union};
        for (const auto &member : members.items()) {
            made.names.push_back(name(member.key()));
            made.parts.push_back(type(member.value(), depth + 1));
            expect(made.parts.back().kind == Kind::record, "a record", member.value());
        }
        return made;
    }

    Type with_fallback(Type made, const Json &described) {
        if (described.contains("fallback")) {
            const Json &fallback = described["fallback"];
            made.fallback = find_member(made, fallback.is_number_integer() ? fallback.dump() : name(fallback));
            expect(made.fallback.has_value(), "one of " + listed(made.names) + " as the fallback", fallback);
            if (made.kind == Kind::tagged_union) {
                fallbacks_.insert(made.parts[*made.fallback].record);
            }
        }
        return made;
    }

    void mark_outcome() {
        if (schema_.is_method && schema_.type.kind == Kind::record) {
            for (Field &parameter : schema_.records[schema_.type.record].fields) {
                parameter.is_outcome = parameter.key == "outcome";
                parameter.required = parameter.required && !parameter.is_outcome;
            }
        }
    }

    void check_fallbacks() const {
        for (const size_t index : fallbacks_) {
            for (const Field &next : schema_.records[index].fields) {
                if (next.required) {
                    throw BadSchema{"the fallback " + schema_.records[index].name + " requires the field " + next.name +
                                    "; make it optional, or give it a default"};
                }
            }
        }
    }

    static Type array(const Json &described) {
        check_keys(described, {"array", "rank"});
        Type made{Kind::array};
        if (const Json &dtype = described["array"]; dtype != "any") {
            made.dtype = name(dtype);
            expect(find_dtype(made.dtype) != nullptr, "any or one of " + all_dtypes(), dtype);
        }
        if (described.contains("rank")) {
            const Json &rank = described["rank"];
            expect(rank.is_number_unsigned() && rank.get<uint64_t>() <= kMaxRank, "a rank from 0 to 32", rank);
            made.rank = rank.get<uint64_t>();
        }
        return made;
    }

    Schema schema_;
    std::string place_;
    std::map<std::string, size_t> record_numbers_;
    std::set<size_t> fallbacks_;  // records
};

}  // namespace

bool is_default_of(const Schema &schema, const Field &field, std::string_view value) {
    if (value == std::string_view("\xc4\0", 2)) {  // JSON has no bytes, so an empty text stands for empty ones
        return field.preset == "\"\"";
    }
    const Result<std::string> text = json_from_msgpack({reinterpret_cast<const uint8_t *>(value.data()), value.size()});
    Json parsed = Json::parse(text.ok() ? text.value() : "", nullptr, false);
    return !parsed.is_discarded() && comparable_default(schema, std::move(parsed), field.type).dump() == field.preset;
}

Result<Schema> Schema::parse(std::string_view text) {
    SchemaParser parser;
    try {
        return parser.parse(text);
    } catch (const BadSchema &bad) {
        const std::string &place = parser.place();
        return Status(Code::INVALID, (place.empty() ? "the schema" : "the schema of " + place) + ": " + bad.why);
    }
}

Result<std::vector<std::string>> Schema::split_file(std::string_view text) {
    try {
        const Json root = parse_json(text);
        if (!root.contains("types") || !root["types"].is_array()) {
            throw BadSchema{"an object with the list \"types\" is expected"};
        }
        std::vector<std::string> schemas;
        for (const Json &schema : root["types"]) {
            schemas.push_back(schema.dump());
        }
        return schemas;
    } catch (const BadSchema &bad) {
        return Status(Code::INVALID, bad.why);
    }
}

}  // namespace motet::contract
