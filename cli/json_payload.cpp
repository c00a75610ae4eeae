#include "json_payload.h"

#include <motet/contract.h>

#include <algorithm>
#include <cmath>
#include <set>

#include <msgpack.hpp>
#include <set>

#include "commands.h"
#include "generate/model.h"
#include "generate/text.h"

namespace motet::cli {
namespace {

using generate::Json;

constexpr std::string_view kBase64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

std::string to_base64(std::string_view bytes) {
    std::string text;
    for (size_t bit = 0; bit < 8 * bytes.size(); bit += 6) {
        const auto byte = [&](size_t at) { return at < bytes.size() ? size_t{static_cast<uint8_t>(bytes[at])} : 0; };
        text += kBase64[(byte(bit / 8) << 8 | byte(bit / 8 + 1)) >> (10 - bit % 8) & 63];
    }
    return text + std::string((4 - text.size() % 4) % 4, '=');
}

std::string from_base64(const Json &value, const std::string &place) {
    const std::string text = value.is_string() ? value.get<std::string>() : "?";
    std::string bytes;
    size_t bits = 0;
    for (size_t at = 0; at < text.size() && kBase64.find(text[at]) != kBase64.npos; ++at) {
        bits = bits << 6 | kBase64.find(text[at]);
        if (at % 4 != 0) {
            bytes += static_cast<char>(bits >> (6 - 2 * (at % 4)));
        }
    }
    if (to_base64(bytes) != text) {
        throw Failure(MOTET_E_TYPE_MISMATCH,
                      place + ": bytes in base64 are expected, not " + value.dump().substr(0, 60));
    }
    return bytes;
}

// Calls a conversion of the engine. place: for its error.
template <class Convert> std::string converted(Convert *convert, std::string_view from, const std::string &place) {
    motet_bytes_t *made = nullptr;
    throw_if(convert(reinterpret_cast<const uint8_t *>(from.data()), from.size(), &made), place + ": ");
    return take_bytes(made);
}

std::string codec_of(const std::string &type) {
    return type.find('+') == std::string::npos ? "msgpack" : type.substr(type.find('+') + 1);
}

const Json *find_field(const Json &fields, const std::string &key) {
    for (const Json &field : fields) {
        generate::Texts accepted = field.value("was", generate::Texts());
        accepted.push_back(field["name"]);
        for (const std::string &name : accepted) {
            if (generate::folded(name) == generate::folded(key)) {
                return &field;
            }
        }
    }
    return nullptr;
}

// Whether JSON writes each value of a type as a string. Then `zip=10115` means text, although it looks like a number.
bool is_written_as_text(const Json &type) {
    const std::string kind = generate::kind_of(type);
    return kind == "optional" ? is_written_as_text(type[kind])
           : kind == "enum"   ? type[kind][0].is_string()
                            : generate::has_word("text bytes time date localtime localdatetime uuid decimal ref", kind);
}

// A value that does not fit its type is written as it is, so that the engine's check reports it in the usual words.
class PayloadWriter {
  public:
    explicit PayloadWriter(const Json &schema) : schema_(schema) {}

    void write(const Json &type, const Json &value, const std::string &place) {
        const std::string kind = generate::kind_of(type);
        if (kind == "optional" && !value.is_null()) {
            write(type[kind], value, place);
        } else if (kind == "either") {
            write(alternative(type[kind], value), value, place);
        } else if (kind == "bytes") {
            const std::string bytes = from_base64(value, place);
            out_.pack(msgpack::type::raw_ref(bytes.data(), static_cast<uint32_t>(bytes.size())));
        } else if (value.is_string() && (kind == "time" || kind == "ref")) {
            write("any", {{kind == "time" ? "$date" : "$ref", value}}, place);
        } else if (value.is_array() && generate::has_word("list set tuple any", kind)) {
            out_.pack_array(static_cast<uint32_t>(value.size()));
            for (size_t index = 0; index < value.size(); ++index) {
                const bool is_free = kind == "any" || (kind == "tuple" && index >= type[kind].size());
                write(is_free           ? Json("any")
                      : kind == "tuple" ? type[kind][index]
                                        : type[kind],
                      value[index], place + '[' + std::to_string(index) + ']');
            }
        } else if (value.is_object() && !value.contains("$date") && !value.contains("$ref")) {
            write_map(type, value, place);
        } else {
            const std::string bytes = converted(motet_json_to_msgpack, value.dump(), place);
            buffer_.write(bytes.data(), bytes.size());
        }
    }

    std::string bytes() const { return {buffer_.data(), buffer_.size()}; }

  private:
    // The alternative whose parts or encoding the schema must explain. Text stays text if that is one of them.
    static Json alternative(const Json &parts, const Json &value) {
        const auto find = [&](const char *kinds) {
            return std::find_if(parts.begin(), parts.end(), [&](const Json &part) {
                const std::string kind = generate::kind_of(part);
                return generate::has_word(kinds, kind) && (kind != "enum" || part[kind][0].is_string());
            });
        };
        const bool is_text = find("text enum date localtime localdatetime uuid decimal") != parts.end();
        const auto found = find(value.is_array()                                   ? "list set tuple"
                                : value.is_object() && !is_array_with_shape(value) ? "map record union"
                                : value.is_string() && !is_text                    ? "bytes time ref"
                                                                                   : "none");
        return found == parts.end() ? Json("any") : *found;
    }

    static bool is_array_with_shape(const Json &object) { return object.value("$type", Json()) == "motet.Array"; }

    void write_map(const Json &type, const Json &value, const std::string &place) {
        const Json tag = value.value("$type", Json());
        const bool is_union = type.contains("union");
        if (is_union && tag.is_string() && type["union"].contains(tag.get<std::string>())) {
            return write_map(type["union"][tag.get<std::string>()], value, place);
        }
        out_.pack_map(static_cast<uint32_t>(value.size()));
        for (const auto &[key, item] : value.items()) {
            if (type.contains("map")) {
                write_key(type["map"][0], key, place + "[key]");
                write(type["map"][1], item, place + '[' + generate::literal(key) + ']');
                continue;
            }
            out_.pack(key);
            write(type.contains("record") && key != "$type"
                      ? type_of_field(type["record"], key, place)
                      : Json(is_array_with_shape(value) && key == "data" ? "bytes" : "any"),
                  item, place + '.' + key);
        }
    }

    void write_key(const Json &type, const std::string &key, const std::string &place) {
        const std::string kind = generate::kind_of(type);
        const bool is_number = generate::has_word("bool int i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 duration", kind) ||
                               (kind == "enum" && type[kind][0].is_number());
        write(type, is_number && Json::accept(key) ? Json::parse(key) : Json(key), place);
    }

    // A receiver skips an unknown field, since a newer program may have sent it. From a shell, it is a typing error,
    // and the receiver would silently use the default.
    Json type_of_field(const std::string &record, const std::string &key, const std::string &place) const {
        const Json &fields = schema_["records"][record];
        if (const Json *field = find_field(fields, key)) {
            return (*field)["type"];
        }
        generate::Texts names;
        for (const Json &field : fields) {
            names.push_back(field["name"]);
        }
        throw Failure(MOTET_E_TYPE_MISMATCH,
                      place + '.' + key + ": there is no such field; " +
                          (names.empty() ? "it has none" : "the fields are " + generate::joined(names)));
    }

    const Json &schema_;
    msgpack::sbuffer buffer_;
    msgpack::packer<msgpack::sbuffer> out_{buffer_};
};

std::string json_of(const msgpack::object &value) {
    generate::Texts parts;
    if (value.type == msgpack::type::ARRAY) {
        for (const msgpack::object &item : value.via.array) {
            parts.push_back(json_of(item));
        }
        return '[' + generate::joined(parts, ",") + ']';
    }
    if (value.type == msgpack::type::MAP) {
        for (const msgpack::object_kv &entry : value.via.map) {
            const std::string key = json_of(entry.key);
            parts.push_back((key[0] == '"' ? key : json_string(key)) + ':' + json_of(entry.val));
        }
        return '{' + generate::joined(parts, ",") + '}';
    }
    if (value.type == msgpack::type::BIN) {
        return json_string(to_base64({value.via.bin.ptr, value.via.bin.size}));
    }
    if (value.type == msgpack::type::FLOAT32 || value.type == msgpack::type::FLOAT64) {
        const double number = value.via.f64;
        return std::isfinite(number) ? Json(number).dump()
                                     : json_string(std::isnan(number) ? "NaN"
                                                   : number > 0       ? "Infinity"
                                                                      : "-Infinity");
    }
    msgpack::sbuffer packed;
    msgpack::pack(packed, value);
    return converted(motet_json_from_msgpack, {packed.data(), packed.size()}, "the reply");
}

msgpack::object_handle unpacked_reply(std::string_view packed) {
    throw_if(motet_msgpack_check(reinterpret_cast<const uint8_t *>(packed.data()), packed.size()), "the reply: ");
    return msgpack::unpack(packed.data(), packed.size());
}

}  // namespace

std::string json_from_arguments(const Json &schema, const generate::Texts &arguments) {
    const auto is_pair = [](const std::string &argument) {  // JSON has a = only inside quotes
        return argument.find('=') < argument.find('"');
    };
    if (arguments.size() == 1 && !is_pair(arguments[0])) {
        return arguments[0] == "-" ? read_file("/dev/stdin") : arguments[0];
    }
    const bool is_record = !schema.is_null() && schema["type"].contains("record");
    const Json fields = is_record ? schema["records"][schema["type"]["record"].get<std::string>()] : Json();
    std::set<std::string> given;
    generate::Texts entries;
    for (const std::string &argument : arguments) {
        if (!is_pair(argument)) {
            throw UsageError(quote_argument(argument) +
                             ": expected NAME=VALUE for each parameter, or one JSON for all");
        }
        const std::string name = argument.substr(0, argument.find('='));
        const std::string value = argument.substr(name.size() + 1);
        const Json *field = find_field(fields, name);
        if (!given.insert(field ? (*field)["name"].get<std::string>() : name).second) {
            throw UsageError(name + " is given twice");
        }
        const bool is_text = (field && is_written_as_text((*field)["type"])) || !Json::accept(value);
        entries.push_back(json_string(name) + ':' + (is_text ? json_string(value) : value));
    }
    return '{' + generate::joined(entries, ",") + '}';
}

std::string payload_from_json(const std::string &type, const Json &schema, const std::string &json) {
    const std::string codec = codec_of(type);
    converted(motet_json_to_msgpack, json, type);  // names the place of a syntax error, and limits the depth
    const Json value = Json::parse(json);
    if (codec == "utf8" && !value.is_string()) {
        throw Failure(MOTET_E_TYPE_MISMATCH, type + ": text in quotes is expected, not " + value.dump().substr(0, 60));
    }
    if (codec != "msgpack" && codec != "json") {
        return codec == "utf8" ? value.get<std::string>() : from_base64(value, type);
    }
    PayloadWriter writer(schema);
    writer.write(schema.is_null() ? Json("any") : schema["type"], value, type);
    const std::string payload = writer.bytes();
    if (!schema.is_null()) {
        throw_if(motet_schema_check(schema.dump().c_str(), reinterpret_cast<const uint8_t *>(payload.data()),
                                    payload.size()));
    }
    return codec == "json" ? converted(motet_json_from_msgpack, payload, type) : payload;
}

std::string with_defaults(const Json &schema, const std::string &json) {
    if (!schema.is_object() || !schema["type"].contains("record")) {
        return json;
    }
    converted(motet_json_to_msgpack, json, schema["name"].get<std::string>());  // as in payload_from_json()
    Json value = Json::parse(json);
    if (!value.is_object()) {
        throw Failure(MOTET_E_TYPE_MISMATCH,
                      schema["name"].get<std::string>() + ": an object with its fields is expected");
    }
    const Json &fields = schema["records"][schema["type"]["record"].get<std::string>()];
    std::set<const Json *> given;
    for (const auto &[key, item] : value.items()) {
        given.insert(find_field(fields, key));
    }
    for (const Json &field : fields) {
        if (field.contains("default") && !given.contains(&field)) {
            value[field["name"].get<std::string>()] = field["default"];
        }
    }
    return value.dump();
}

std::string json_from_payload(const std::string &type, std::string_view payload) {
    const std::string codec = codec_of(type);
    if (codec != "msgpack" && codec != "json") {
        return json_string(codec == "utf8" ? std::string(payload) : to_base64(payload));
    }
    if (payload.empty()) {
        return "{}";
    }
    const std::string packed(codec == "json" ? converted(motet_json_to_msgpack, payload, "the reply") : payload);
    return json_of(unpacked_reply(packed).get());
}

std::string json_from_stored(const Json &stored) {
    if (stored.contains("value")) {
        return stored["value"].dump();
    }
    try {
        return json_from_payload(stored["type"], from_base64(stored["base64"], "the payload"));
    } catch (const Failure &) {
        return stored["base64"].dump();
    }
}

std::optional<std::string> json_from_result(std::string_view payload) {
    if (payload.empty()) {
        return std::nullopt;
    }
    const msgpack::object_handle reply = unpacked_reply(payload);
    if (reply->type != msgpack::type::MAP) {
        throw Failure(MOTET_E_TYPE_MISMATCH, "the reply: a record is expected, not " + json_of(*reply).substr(0, 60));
    }
    for (const msgpack::object_kv &entry : reply->via.map) {
        if (generate::folded(json_of(entry.key)) == R"("value")") {
            return json_of(entry.val);
        }
    }
    return std::nullopt;
}

std::string post_for_reply(const std::string &key, const std::string &type, std::string_view payload) {
    msgpack::sbuffer buffer;
    msgpack::packer<msgpack::sbuffer> out(buffer);
    out.pack_map(4).pack("id").pack(key).pack("type").pack(type).pack("wants_reply").pack(true).pack("payload");
    out.pack(msgpack::type::raw_ref(payload.data(), static_cast<uint32_t>(payload.size())));
    return {buffer.data(), buffer.size()};
}

}  // namespace motet::cli
