#include "core/features/contract/schema.h"

#include <algorithm>
#include <map>

#include <nlohmann/json.hpp>

#include "core/base/hash.h"
#include "core/base/text.h"

namespace motet::contract {

namespace {

// Nodes compare and store hashes of the text that this file writes, so not even the order of its keys may change.
using OrderedJson = nlohmann::ordered_json;

// The names in a Hosting come from properties, which can have any bytes.
std::string json_text(const OrderedJson &value) {
    return value.dump(-1, ' ', false, OrderedJson::error_handler_t::replace);
}

// The order is that of the names in quotes, so "a b" comes before "a".
OrderedJson sorted_names(std::vector<std::string> names) {
    std::ranges::sort(names, {}, json_text);
    return names;
}

// Removes the options that are off from an object.
OrderedJson without_unset(OrderedJson object, std::initializer_list<const char *> options) {
    for (const char *key : options) {
        if (const OrderedJson &value = object[key]; value.empty() || value == false || value == "") {
            object.erase(key);
        }
    }
    return object;
}

OrderedJson json_of(const Hosting &hosting) {
    return without_unset({{"stored", hosting.is_stored},
                          {"version", hosting.version},
                          {"retired", sorted_names(hosting.retired)},
                          {"lists", sorted_names(hosting.lists)},
                          {"maps", sorted_names(hosting.maps)},
                          {"followed", sorted_names(hosting.followed)},
                          {"open", sorted_names(hosting.open)},
                          {"sql", sorted_names(hosting.sql)},
                          {"published", hosting.publishes_state},
                          {"indexes", hosting.indexes},
                          {"spawned-as", hosting.spawned_as}},
                         {"stored", "sql", "published", "indexes", "spawned-as"});
}

Hosting canonical_hosting(Hosting hosting) {
    for (std::vector<std::string> *names :
         {&hosting.retired, &hosting.lists, &hosting.maps, &hosting.followed, &hosting.open, &hosting.sql}) {
        std::ranges::transform(*names, names->begin(), folded);
    }
    hosting.publishes_state = false;
    hosting.indexes = hosting.spawned_as = "";
    return hosting;
}

// Numbers the records in the order of their first use, which also ends a recursion.
class CanonicalWriter {
  public:
    explicit CanonicalWriter(const Schema &schema) : schema_(schema) {}

    std::string write() {
        OrderedJson form =
            without_unset({{"name", schema_.name},
                           {"was", sorted_names(schema_.was)},
                           {"reply", schema_.reply},
                           {"receive-only", schema_.receive_only},
                           {"stream", schema_.is_stream},
                           {"host", schema_.hosting ? json_of(canonical_hosting(*schema_.hosting)) : OrderedJson()},
                           {"type", type(schema_.type)}},
                          {"receive-only", "stream", "host"});
        OrderedJson &records = form["records"] = OrderedJson::array();
        while (records.size() < used_.size()) {
            records.push_back(record(schema_.records[used_[records.size()]]));
        }
        return json_text(form);
    }

  private:
    OrderedJson record(const Record &written) {
        std::map<std::string_view, const Field *> sorted;
        for (const Field &field : written.fields) {
            sorted[field.key] = &field;
        }
        OrderedJson::object_t fields;
        for (const auto &[key, field] : sorted) {
            OrderedJson &made = fields.emplace_back(key, nullptr).second;
            if (field->is_outcome) {  // it is never sent, so its type concerns only this program
                continue;
            }
            made = {{"type", type(field->type)}, {"was", sorted_names(field->was)}};
            if (!field->required && field->preset.empty()) {
                made["computed-default"] = true;
            } else if (!field->required) {  // OrderedJson::parse() takes quadratic time for the keys of an object
                made["default"] = nlohmann::json::parse(field->preset);
            }
        }
        return fields;
    }

    OrderedJson type(const Type &written) {
        if (written.kind <= Kind::opaque) {
            return word_of(written.kind);
        }
        OrderedJson details = OrderedJson::array();
        if (written.kind == Kind::record) {
            const auto [place, is_new] = numbers_.emplace(written.record, used_.size());
            if (is_new) {
                used_.push_back(written.record);
            }
            details.push_back(place->second);
        } else if (written.kind == Kind::array) {
            details = OrderedJson::array({written.dtype, written.rank ? OrderedJson(*written.rank) : OrderedJson()});
        } else if (!written.names.empty()) {
            std::vector<std::string> names = written.names;
            if (written.kind == Kind::named_enum) {
                std::transform(names.begin(), names.end(), names.begin(), folded);
            }
            details = OrderedJson::array({sorted_names(names),
                                          written.fallback ? OrderedJson(names[*written.fallback]) : OrderedJson(),
                                          written.kind == Kind::numbered_enum});
        }
        for (const Type &part : written.parts) {
            details.push_back(type(part));
        }
        return {{word_of(written.kind), std::move(details)}};
    }

    const Schema &schema_;
    std::vector<size_t> used_;
    std::map<size_t, size_t> numbers_;
};

// Writes the names in a type, and adds its records to those that are used, unless it has been met before.
void put_names(std::string &out, const Type &type, std::vector<size_t> &used) {
    if (type.kind == Kind::record) {
        const auto place = std::ranges::find(used, type.record);
        out += std::to_string(place - used.begin()) + ' ';
        used.insert(used.end(), place == used.end() ? 1 : 0, type.record);
    }
    std::vector<std::string> members;
    std::ranges::transform(type.names, std::back_inserter(members), folded);
    out += members.empty() ? "" : json_text(sorted_names(members));
    for (const Type &part : type.parts) {
        put_names(out, part, used);
    }
}

}  // namespace

std::string canonical_form(const Schema &schema) { return CanonicalWriter(schema).write(); }

std::string names_in(const Schema &schema) {
    std::string out =
        schema.name + (schema.hosting ? json_text(json_of(canonical_hosting(*schema.hosting))) : "") + ' ';
    std::vector<size_t> used;
    put_names(out, schema.type, used);
    for (size_t next = 0; next < used.size(); ++next) {
        std::map<std::string_view, const Field *> sorted;
        for (const Field &field : schema.records[used[next]].fields) {
            sorted[field.key] = &field;
        }
        out += '\n';
        for (const auto &[key, field] : sorted) {
            out.append(key).append(":");
            put_names(out, field->is_outcome ? Type() : field->type, used);
        }
    }
    return out;
}

const Field *Schema::outcome() const {
    if (!is_method || type.kind != Kind::record) {
        return nullptr;
    }
    const std::vector<Field> &parameters = records[type.record].fields;
    const auto found = std::ranges::find_if(parameters, &Field::is_outcome);
    return found == parameters.end() ? nullptr : &*found;
}

bool has_name(const std::vector<std::string> &names, std::string_view name) {
    return std::ranges::any_of(names, [name](const std::string &each) { return equal_folded(each, name); });
}

std::string Hosting::schema(std::string_view of_class, bool replaces) const {
    return json_text(without_unset({{"name", std::string(of_class).append(kSuffix)},
                                    {"type", "opaque"},
                                    {"receive-only", true},
                                    {"replaces", replaces},
                                    {"host", json_of(*this)}},
                                   {"replaces"}));
}

std::string_view Schema::class_name() const {
    std::string_view rest = name;
    const bool has_two_more = hosting || rest.ends_with(".reply") || rest.ends_with(".row");
    for (int more = is_method ? 1 : has_two_more ? 2 : 0; more > 0; --more) {
        rest = rest.substr(0, rest.rfind('.'));
    }
    return rest;
}

std::span<const Field> Schema::fields_of_state() const {
    return class_name() == name && type.kind == Kind::record ? records[type.record].fields : std::span<const Field>();
}

// The payload of a result or row is {"value": X}.
std::string Schema::name_in_class(std::string_view place) const {
    const size_t prefix = class_name().size() + 1;
    if (prefix > name.size()) {
        return std::string(place);
    }
    const std::string member = name.substr(prefix, name.find('.', prefix) - prefix);
    if (is_method) {
        return member + '(' + std::string(place) + ')';
    }
    const std::string inner(place.substr(std::min(place.find('.'), place.size())));
    return member + (name.ends_with(".reply") ? "()" : "") + inner;
}

std::string Schema::fingerprint() const { return hex(stable_hash(canonical), 16); }

std::optional<Range> range_of(Kind kind) {
    static constexpr Range kRanges[] = {{INT8_MIN, INT8_MAX},   {INT16_MIN, INT16_MAX}, {INT32_MIN, INT32_MAX},
                                        {INT64_MIN, INT64_MAX}, {0, UINT8_MAX},         {0, UINT16_MAX},
                                        {0, UINT32_MAX},        {0, UINT64_MAX},        {INT64_MIN, UINT64_MAX}};
    if (kind < Kind::i8 || kind > Kind::integer) {
        return std::nullopt;
    }
    return kRanges[static_cast<size_t>(kind) - static_cast<size_t>(Kind::i8)];
}

Encoding encoding_of(Kind kind) {
    switch (kind) {
    case Kind::boolean:
        return Encoding::boolean;
    case Kind::duration:
    case Kind::numbered_enum:
        return Encoding::integer;
    case Kind::f32:
    case Kind::f64:
        return Encoding::real;
    case Kind::text:
    case Kind::date:
    case Kind::localtime:
    case Kind::localdatetime:
    case Kind::uuid:
    case Kind::decimal:
    case Kind::named_enum:
        return Encoding::text;
    case Kind::bytes:
        return Encoding::bytes;
    case Kind::time:
        return Encoding::time;
    case Kind::ref:
        return Encoding::ref;
    case Kind::list:
    case Kind::set:
    case Kind::tuple:
        return Encoding::list;
    case Kind::map:
    case Kind::tagged_union:
    case Kind::record:
        return Encoding::map;
    case Kind::array:
        return Encoding::array;
    default:
        return range_of(kind) ? Encoding::integer : Encoding::other;
    }
}

std::string_view word_of(Kind kind) {
    // clang-format off
    static constexpr std::string_view kWords[] = {
        "bool", "i8", "i16", "i32", "i64", "u8", "u16", "u32", "u64", "int", "f32", "f64", "text", "bytes", "time",
        "duration", "date", "localtime", "localdatetime", "uuid", "decimal", "ref", "any", "opaque",
        "list", "set", "tuple", "map", "optional", "enum", "enum", "union", "either", "array", "record",
    };
    // clang-format on
    static_assert(std::size(kWords) == static_cast<size_t>(Kind::record) + 1);
    return kWords[static_cast<size_t>(kind)];
}

const Dtype *find_dtype(std::string_view name) {
    const Dtype *found =
        std::find_if(std::begin(kDtypes), std::end(kDtypes), [&](const Dtype &dtype) { return dtype.name == name; });
    return found == std::end(kDtypes) ? nullptr : found;
}

std::string all_dtypes() {
    return joined(kDtypes, ", ", [](const Dtype &dtype) { return dtype.name; });
}

std::string_view dtype_of_list(const Type &type) {
    const bool of_numbers = type.kind == Kind::list && type.parts[0].kind != Kind::boolean;
    const Dtype *dtype = of_numbers ? find_dtype(word_of(type.parts[0].kind)) : nullptr;
    return dtype ? dtype->name : std::string_view();
}

std::optional<size_t> find_member(const Type &type, std::string_view name) {
    const auto found = std::find_if(type.names.begin(), type.names.end(), [&](const std::string &member) {
        return type.kind == Kind::named_enum ? equal_folded(member, name) : member == name;
    });
    return found == type.names.end() ? std::nullopt : std::optional(static_cast<size_t>(found - type.names.begin()));
}

// A float also reads an integer, and a list an array.
const Type *alternative_for(const Type &either, Encoding encoding) {
    const Type *second_best = nullptr;
    for (const Type &part : either.parts) {
        const Encoding own = encoding_of(part.kind);
        if (own == encoding) {
            return &part;
        }
        if (encoding == Encoding::integer ? own == Encoding::real
                                          : encoding == Encoding::array && !dtype_of_list(part).empty()) {
            second_best = &part;
        }
    }
    return second_best;
}

std::string listed(const std::vector<std::string> &names) {
    constexpr size_t kReadable = 300;  // bytes
    std::string out;
    for (const std::string &name : names) {
        if (out.size() > kReadable) {
            return out + ", ...";
        }
        out += (out.empty() ? "" : ", ") + name;
    }
    return out;
}

std::string describe(const Schema &schema, const Type &type) {
    const std::string word(word_of(type.kind));
    std::vector<std::string> parts;
    for (const Type &part : type.parts) {
        parts.push_back(describe(schema, part));
    }
    switch (type.kind) {
    case Kind::list:
    case Kind::set:
        return word + " of " + parts[0];
    case Kind::optional:
        return "optional " + parts[0];
    case Kind::map:
        return "map of " + parts[0] + " to " + parts[1];
    case Kind::tuple:
    case Kind::either:
        return word + " (" + listed(parts) + ')';
    case Kind::array:
        return word + (type.dtype.empty() ? "" : " of " + type.dtype) +
               (type.rank ? " with rank " + std::to_string(*type.rank) : "");
    case Kind::record:
        return "record " + schema.records[type.record].name;
    default:
        return type.names.empty() ? word : word + " (" + listed(type.names) + ')';
    }
}

}  // namespace motet::contract
