#include "core/local/message/codec.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <msgpack.hpp>
#include <nlohmann/json.hpp>

#include "core/base/base64.h"
#include "core/base/json.h"
#include "core/local/message/scanner.h"
#include "core/local/message/timestamp.h"
#include "core/local/message/value_check.h"

namespace motet {

namespace {

using Json = nlohmann::ordered_json;

// Values without a form in JSON are objects with one of these keys.
constexpr std::string_view kRefKey = "$ref";
constexpr std::string_view kDateKey = "$date";

// The reason why a value has no equivalent in the other format. It is thrown, because the parser of JSON has no
// other way to report it.
struct Refusal {
    std::string why;
};

std::string too_deep() { return "it is nested deeper than " + std::to_string(kMaxValueDepth); }

// Writes a value of MessagePack as JSON. Throws a Refusal, except for malformed bytes, which only fail the scanner.
class JsonWriter {
  public:
    JsonWriter(Bytes value, JsonReader reader) : scanner(value), is_for_people_(reader == JsonReader::person) {}

    void write(size_t depth, bool is_key = false) {
        const Field value = scanner.next();
        if (scanner.failed()) {
            return;
        }
        if (is_key && !value.is(Field::Kind::text)) {
            throw Refusal{"a key in JSON is a text"};
        }
        if (is_key && (value.bytes == kRefKey || value.bytes == kDateKey)) {
            throw Refusal{"a key may not be \"" + std::string(value.bytes) +
                          "\" in JSON, where that is a ref or a time"};
        }
        switch (value.kind) {
        case Field::Kind::absent:
            text += "null";
            return;
        case Field::Kind::boolean:
            text += value.integer != 0 ? "true" : "false";
            return;
        case Field::Kind::integer:
            text +=
                value.negative ? std::to_string(static_cast<int64_t>(value.integer)) : std::to_string(value.integer);
            return;
        case Field::Kind::real:
            return write_real(value.real);
        case Field::Kind::text:
            return write_text(value.bytes);
        case Field::Kind::binary:
            return is_for_people_ ? write_text(base64_of(value.bytes)) : throw Refusal{"JSON has no binaries"};
        case Field::Kind::ref:
            return write_alone(kRefKey, value.bytes, depth);
        case Field::Kind::extension:
            return write_alone(kDateKey, time_in(value), depth);
        case Field::Kind::array:
        case Field::Kind::map:
            return write_container(value, depth);
        }
    }

    Scanner scanner;
    std::string text;

  private:
    static std::string time_in(const Field &value) {
        if (value.extension != kTimestampExtension) {
            throw Refusal{"JSON has no extensions but refs and times"};
        }
        const std::optional<Timestamp> time = read_timestamp(value.bytes);
        const std::optional<std::string> written = time ? timestamp_text(*time) : std::nullopt;
        if (!written) {
            throw Refusal{"a time in it is not in the years 0 to 9999"};
        }
        return *written;
    }

    void write_real(double value) {
        if (is_for_people_) {  // 100000.0, where the shortest form is 1e+05
            text += (std::isfinite(value) ? Json(value)
                                          : Json(std::isnan(value) ? "NaN"
                                                 : value > 0       ? "Infinity"
                                                                   : "-Infinity"))
                        .dump();
            return;
        }
        if (!std::isfinite(value)) {
            throw Refusal{"JSON has no infinity and no NaN"};
        }
        char digits[32];
        const std::string_view written(digits, std::to_chars(digits, std::end(digits), value).ptr);
        const bool whole = written.find_first_of(".e") == std::string_view::npos;
        text.append(written).append(whole ? ".0" : "");  // so that it remains a float
    }

    void write_text(std::string_view value) {
        if (!is_utf8(value)) {
            throw Refusal{"a text in it is not UTF-8"};
        }
        put_json_text(text, value);
    }

    void write_as_text(size_t depth) {
        std::string before = std::exchange(text, {});
        write(depth);
        const std::string written = std::exchange(text, std::move(before));
        written.starts_with('"') ? void(text += written) : write_text(written);
    }

    void open(char bracket, size_t depth) {
        if (depth >= kMaxValueDepth) {
            throw Refusal{too_deep()};
        }
        text += bracket;
    }

    void write_alone(std::string_view key, std::string_view value, size_t depth) {
        open('{', is_for_people_ ? 0 : depth);  // no parser has to accept this further level
        write_text(key);
        text += ':';
        write_text(value);
        text += '}';
    }

    void write_container(const Field &container, size_t depth) {
        const bool is_map = container.is(Field::Kind::map);
        open(is_map ? '{' : '[', depth);
        for (uint32_t i = 0; i < container.count && !scanner.failed(); ++i) {
            text += i == 0 ? "" : ",";
            if (is_map) {
                is_for_people_ ? write_as_text(depth + 1) : write(depth + 1, true);
                text += ':';
            }
            write(depth + 1);
        }
        text += is_map ? '}' : ']';
    }

    const bool is_for_people_;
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

// packer::pack_double() of msgpack-cxx 6.1.1 would write a float without a fraction as an integer.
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

// Packs the events of the parser. Throws a Refusal.
//
// The parser's own tree would take quadratic time in nlohmann/json 3.11: ordered_json searches all keys of an object
// for each new one, and with a callback, the end of each object searches its whole parent.
class JsonPacker final : public Json::json_sax_t {
  public:
    bool null() override { return item().pack_nil(), true; }
    bool boolean(bool value) override { return item().pack(value), true; }
    bool number_integer(int64_t value) override { return item().pack(value), true; }
    bool number_unsigned(uint64_t value) override { return item().pack(value), true; }
    bool number_float(double value, const std::string &) override { return item(), pack_float(body_, value), true; }
    bool binary(Json::binary_t &) override { return false; }
    bool start_array(size_t) override { return open(false); }
    bool start_object(size_t) override { return open(true); }
    bool end_array() override { return open_.pop_back(), true; }

    bool string(std::string &text) override {
        pack_text(item(), text);
        last_text_ = std::move(text);
        return true;
    }

    bool key(std::string &name) override {
        pack_text(packer_, name);
        if (!open_.back().keys.insert(std::move(name)).second) {
            throw Refusal{"a key comes twice"};
        }
        return true;
    }

    bool end_object() override {
        const Open &object = open_.back();
        if (const bool is_ref = object.keys.contains(kRefKey); is_ref || object.keys.contains(kDateKey)) {
            pack_alone(object.head, is_ref);
        }
        open_.pop_back();
        return true;
    }

    bool parse_error(size_t, const std::string &, const Json::exception &error) override {
        constexpr int kOutOfRange = 406;
        const std::string text = error.what();  // behind the line and column, it quotes the input
        const size_t begin = text.find(' ') + 1;
        why_not_json =
            error.id == kOutOfRange ? "a number in it is too large" : text.substr(begin, text.find(':') - begin);
        return false;
    }

    // The size of a container is known only at its end, so this puts the heads in their places.
    std::string take() const {
        Sink whole;
        Packer packer(whole);
        size_t copied = 0;
        for (const Head &head : heads_) {
            whole.bytes.append(body_.bytes, copied, head.place - copied);
            copied = head.place;
            head.is_map ? packer.pack_map(head.count) : packer.pack_array(head.count);
        }
        return std::move(whole.bytes.append(body_.bytes, copied));
    }

    std::string why_not_json;

  private:
    struct Head {
        size_t place = 0;  // in body_
        uint32_t count = 0;
        bool is_map = false;
    };
    struct Open {
        size_t head = 0;
        std::set<std::string, std::less<>> keys = {};
    };

    Packer &item() {
        last_text_.reset();
        if (!open_.empty()) {
            ++heads_[open_.back().head].count;
        }
        return packer_;
    }

    bool open(bool is_map) {
        if (open_.size() >= kMaxValueDepth) {
            throw Refusal{too_deep()};
        }
        item();
        open_.push_back({heads_.size()});
        heads_.push_back({body_.bytes.size(), 0, is_map});
        return true;
    }

    // Replaces {"$ref": path} or {"$date": time}, which has just ended.
    void pack_alone(size_t head, bool is_ref) {
        if (head + 1 != heads_.size() || heads_.back().count != 1 || !last_text_) {
            throw Refusal{"the keys \"$ref\" and \"$date\" stand alone, with the path of a ref or a time"};
        }
        const std::string text = *std::exchange(last_text_, std::nullopt);
        body_.bytes.resize(heads_.back().place);
        heads_.pop_back();
        if (is_ref) {
            pack_ext(packer_, kRefExtension, text);
        } else if (const std::optional<Timestamp> time = parse_timestamp(text)) {
            pack_ext(packer_, kTimestampExtension, write_timestamp(*time));
        } else {
            throw Refusal{"the text of a \"$date\" is not a time as RFC 3339 writes it"};
        }
    }

    Sink body_;  // without the heads
    Packer packer_{body_};
    std::vector<Head> heads_;
    std::vector<Open> open_;
    std::optional<std::string> last_text_;  // unless the last value was something else
};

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

Result<std::string> json_from_msgpack(Bytes value, JsonReader reader) {
    JsonWriter writer(value, reader);
    try {
        writer.write(0);
    } catch (const Refusal &refusal) {
        return Status(Code::MALFORMED, "the value cannot be JSON: " + refusal.why);
    }
    if (writer.scanner.failed() || !writer.scanner.at_end()) {
        return Status(Code::MALFORMED, "the value is not one value of MessagePack");
    }
    return std::move(writer.text);
}

Result<std::string> json_to_msgpack(std::string_view json) {
    try {
        JsonPacker packer;
        if (!Json::sax_parse(json, &packer)) {
            return Status(Code::MALFORMED, "the text is not JSON: " + packer.why_not_json);
        }
        return packer.take();
    } catch (const Refusal &refusal) {
        return Status(Code::MALFORMED, "the JSON is refused: " + refusal.why);
    }
}

}  // namespace motet
