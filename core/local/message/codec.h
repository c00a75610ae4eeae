// Codecs convert values to payloads of messages. The name of the message type selects the codec.
#pragma once

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/local/message/message.h"

namespace motet {

// Returns the codec in the name of a type: "json" for "demo.Job+json", "msgpack" for "demo.Job". The result is a part
// of the name, or static.
std::string_view codec_of(std::string_view type_name);

// Returns whether the part after '+' in a name, if there is one, is a valid name of a codec.
bool names_codec_well(std::string_view type_name);

// A person gets bytes in base64, and each key, NaN and infinity as a text. Only a schema could convert those back.
enum class JsonReader { codec, person };

// Convert the same value to JSON (RFC 8259), and back. A ref is the object {"$ref": path}, a timestamp {"$date": time}.
// Errors: MALFORMED for values without an equivalent. JSON has no binary data, no other extensions, no infinity, and
// only text as keys. The same applies to values that check_value() rejects.
Result<std::string> json_from_msgpack(Bytes value, JsonReader reader = JsonReader::codec);
Result<std::string> json_to_msgpack(std::string_view json);

}  // namespace motet
