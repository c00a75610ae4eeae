// Converts the JSON of a person or of a database to the payload of a message. JSON has fewer types than MessagePack, so
// the schema says what a value stands for: bytes are in base64, and the keys of a map are read from their text.
//
// The command `motet` compiles this source too, so it links nothing else of the engine.
#pragma once

#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>

namespace motet::contract {

// Its text begins with the field.
struct UnfitJson : std::runtime_error {
    using std::runtime_error::runtime_error;
};

struct JsonConversion {
    std::string name;                   // of the type, for errors
    std::string schema;                 // as JSON; null if there is none
    bool keeps_unknown_fields = false;  // otherwise each is an error
    // Converts a value that needs no schema, as json_to_msgpack() does. place: for the error that it throws.
    std::function<std::string(const std::string &json, const std::string &place)> plain = {};
    // Whether {"$date": ...} and {"$ref": ...} are a time and a reference where any type fits. Otherwise they are maps.
    bool has_untyped_marks = true;
};

// A value that does not fit its type is mostly written as it is, so that check_payload() reports it in the usual words.
// Throws UnfitJson.
std::string payload_of_json(const JsonConversion &how, std::string_view json);

// Throws UnfitJson.
std::string bytes_of_base64(const std::string &text, const std::string &place);

}  // namespace motet::contract
