// Converts between the JSON of a shell and the payloads of messages. JSON has fewer types than MessagePack, so the
// schema says what a value stands for: bytes are in base64, and the keys of a map are read from their text.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace motet::cli {

// Returns the payload of a message type. schema: null if there is none. Throws an error that names the field.
std::string payload_from_json(const std::string &type, const nlohmann::json &schema, const std::string &json);

// Returns a payload as JSON on one line.
std::string json_from_payload(const std::string &type, std::string_view payload);

}  // namespace motet::cli
