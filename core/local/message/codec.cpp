#include "core/local/message/codec.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <optional>
#include <set>
#include <vector>

#include <msgpack.hpp>
#include <nlohmann/json.hpp>

#include "core/base/json.h"
#include "core/local/message/fields.h"
#include "core/local/message/timestamp.h"
#include "core/local/message/value_check.h"

namespace motet {

namespace {

using Json = nlohmann::ordered_json;  // keeps the order of keys

// Values without a form in JSON are objects with one of these keys.
constexpr std::string_view kRefKey = "$ref";
constexpr std::string_view kDateKey = "$date";

// The reason why a value has no equivalent in the other format. It is thrown, because the parser has no other way to
// report it.
struct Refusal {
    std::string why;
};

std::string too_deep() { return "it is nested deeper than " + std::to_string(kMaxValueDepth); }

// Writes JSON while the MessagePack parser reads a value.
class JsonWriter : public msgpack::null_visitor {
  public:
    std::string text;
    std::string problem;

    bool visit_nil() { return put("null"); }
    bool visit_boolean(bool value) { return put(value ? "true" : "false"); }
    bool visit_positive_integer(uint64_t value) { return put(std::to_string(value)); }
    bool visit_negative_integer(int64_t value) { return put(std::to_string(value)); }
    bool visit_float32(float value) { return visit_float64(static_cast<double>(value)); }

    bool visit_float64(double value) {
        if (!std::isfinite(value)) {
            return refuse("JSON has no infinity and no NaN");
        }
        char digits[32];
        std::string_view written(digits,
                                 static_cast<size_t>(std::to_chars(digits, std::end(digits), value).ptr - digits));
        const bool whole = written.find_first_of(".e") == std::string_view::npos;
        return put(std::string(written) + (whole ? ".0" : ""));  // so that it remains a float
    }

    bool visit_str(const char *data, uint32_t size) {
        const std::string_view value(data, size);
        if (!is_utf8(value)) {
            return refuse("a text in it is not UTF-8");
        }
        if (is_key_ && (value == kRefKey || value == kDateKey)) {
            return refuse("a key may not be \"" + std::string(value) + "\" in JSON, where that is a ref or a time");
        }
        put_json_text(text, value);
        return true;
    }

    bool visit_bin(const char *, uint32_t) { return refuse("JSON has no binaries"); }

    bool visit_ext(const char *data, uint32_t size) {
        const std::string_view body(data, size);
        const int8_t type = body.empty() ? 0 : static_cast<int8_t>(body.front());
        if (type == kRefExtension) {
            return put_alone(kRefKey, body.substr(1));
        }
        if (type != kTimestampExtension) {
            return refuse("JSON has no extensions but refs and times");
        }
        const std::optional<Timestamp> time = read_timestamp(body.substr(1));
        const std::optional<std::string> written = time ? timestamp_text(*time) : std::nullopt;
        return written ? put_alone(kDateKey, *written) : refuse("a time in it is not in the years 0 to 9999");
    }

    bool start_array(uint32_t) { return put("[") && enter(); }
    bool start_array_item() { return next(); }
    bool end_array() { return leave("]"); }
    bool start_map(uint32_t) { return put("{") && enter(); }
    bool start_map_key() {
        is_key_ = true;
        return next();
    }
    bool end_map_key() {
        is_key_ = false;
        return put(":");
    }
    bool end_map() { return leave("}"); }

  private:
    // Returns false, which ends the parser.
    bool refuse(std::string why) {
        problem = std::move(why);
        return false;
    }

    bool put(std::string_view written) {
        if (is_key_) {
            return refuse("a key in JSON is a text");
        }
        text += written;
        return true;
    }

    bool put_alone(std::string_view key, std::string_view value) {
        return start_map(1) && put("\"" + std::string(key) + "\":") &&
               visit_str(value.data(), static_cast<uint32_t>(value.size())) && end_map();
    }

    bool next() {
        if (text.back() != '[' && text.back() != '{') {  // a string ends with its quote
            text += ',';
        }
        return true;
    }

    bool enter() { return ++depth_ <= kMaxValueDepth || refuse(too_deep()); }

    bool leave(std::string_view end) {
        --depth_;
        return put(end);
    }

    size_t depth_ = 0;
    bool is_key_ = false;
};

// Appends the output of msgpack-cxx to a buffer.
struct Sink {
    std::string bytes;
    void write(const char *data, size_t size) { bytes.append(data, size); }
};

using Packer = msgpack::packer<Sink>;

void pack_text(Packer &packer, const std::string &text) {
    packer.pack_str(static_cast<uint32_t>(text.size())).pack_str_body(text.data(), static_cast<uint32_t>(text.size()));
}

// msgpack-cxx would convert a float without a fraction to an integer.
void pack_float(Sink &sink, double value) {
    const uint64_t bits = std::bit_cast<uint64_t>(value);
    sink.bytes += '\xcb';
    for (int shift = 56; shift >= 0; shift -= 8) {
        sink.bytes += static_cast<char>(bits >> shift);
    }
}

void pack_ext(Packer &packer, int8_t type, const std::string &body) {
    packer.pack_ext(body.size(), type).pack_ext_body(body.data(), static_cast<uint32_t>(body.size()));
}

// Packs {"$ref": path} and {"$date": time}. Returns false for any other object.
bool pack_alone(Packer &packer, const Json &json) {
    const bool is_ref = json.contains(kRefKey);
    if (!is_ref && !json.contains(kDateKey)) {
        return false;
    }
    const std::string *text = json.front().get_ptr<const std::string *>();
    if (json.size() != 1 || text == nullptr) {
        throw Refusal{"the keys \"$ref\" and \"$date\" stand alone, with the path of a ref or a time"};
    }
    if (is_ref) {
        pack_ext(packer, kRefExtension, *text);
    } else if (const std::optional<Timestamp> time = parse_timestamp(*text)) {
        pack_ext(packer, kTimestampExtension, write_timestamp(*time));
    } else {
        throw Refusal{'"' + *text + "\" is not a time as RFC 3339 writes it"};
    }
    return true;
}

// The parser has limited the depth already.
void pack(Sink &sink, const Json &json) {
    Packer packer(sink);
    switch (json.type()) {
    case Json::value_t::boolean:
        packer.pack(json.get<bool>());
        break;
    case Json::value_t::number_integer:
        packer.pack(json.get<int64_t>());
        break;
    case Json::value_t::number_unsigned:
        packer.pack(json.get<uint64_t>());
        break;
    case Json::value_t::number_float:
        pack_float(sink, json.get<double>());
        break;
    case Json::value_t::string:
        pack_text(packer, json.get_ref<const std::string &>());
        break;
    case Json::value_t::array:
        packer.pack_array(static_cast<uint32_t>(json.size()));
        for (const Json &item : json) {
            pack(sink, item);
        }
        break;
    case Json::value_t::object:
        if (pack_alone(packer, json)) {
            break;
        }
        packer.pack_map(static_cast<uint32_t>(json.size()));
        for (const auto &[key, item] : json.items()) {
            pack_text(packer, key);
            pack(sink, item);
        }
        break;
    default:
        packer.pack_nil();
    }
}

}  // namespace

std::string_view codec_of(std::string_view type_name) {
    const size_t plus = type_name.find('+');
    return plus == std::string_view::npos ? "msgpack" : type_name.substr(plus + 1);
}

bool names_codec_well(std::string_view type_name) {
    const std::string_view codec = codec_of(type_name);
    return type_name.front() != '+' && !codec.empty() && std::all_of(codec.begin(), codec.end(), [](char c) {
               return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '_';
           });
}

Result<std::string> json_from_msgpack(Bytes value) {
    JsonWriter writer;
    size_t end = 0;
    bool whole = false;
    try {
        whole = msgpack::parse(reinterpret_cast<const char *>(value.data()), value.size(), end, writer);
    } catch (const msgpack::unpack_error &) {  // an extension of 4 GiB
    }
    if (!writer.problem.empty()) {
        return Status(Code::MALFORMED, "the value cannot be JSON: " + writer.problem);
    }
    if (!whole || end != value.size()) {
        return Status(Code::MALFORMED, "the value is not one value of MessagePack");
    }
    return std::move(writer.text);
}

Result<std::string> json_to_msgpack(std::string_view json) {
    try {
        std::vector<std::set<std::string>> keys;  // of the open objects
        const Json value = Json::parse(json, [&](int depth, Json::parse_event_t event, const Json &key) {
            const bool opens = event == Json::parse_event_t::object_start || event == Json::parse_event_t::array_start;
            if (opens && depth >= static_cast<int>(kMaxValueDepth)) {
                throw Refusal{too_deep()};
            }
            if (opens) {
                keys.resize(static_cast<size_t>(depth));
                keys.emplace_back();
            } else if (event == Json::parse_event_t::key && !keys[static_cast<size_t>(depth) - 1].insert(key).second) {
                throw Refusal{"the key " + key.dump() + " comes twice"};
            }
            return true;
        });
        Sink sink;
        pack(sink, value);
        return std::move(sink.bytes);
    } catch (const Refusal &refusal) {
        return Status(Code::MALFORMED, "the JSON is refused: " + refusal.why);
    } catch (const Json::exception &error) {
        return Status(Code::MALFORMED, std::string("the text is not JSON: ") + error.what());
    }
}

}  // namespace motet
