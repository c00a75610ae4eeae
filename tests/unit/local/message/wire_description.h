// Converts frames to JSON and back, for the vectors in tests/vectors.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "core/local/message/handshake.h"
#include "core/local/message/wire.h"

namespace motet::wire::testing {

using Json = nlohmann::ordered_json;

std::string to_hex(Bytes bytes);
std::vector<uint8_t> from_hex(const std::string &hex);

// Returns the content of a frame, or {"problem": text} if the frame is malformed.
Json describe_as_json(Bytes frame);

// Returns the frame for a description without a problem.
ByteBuffer build(const Json &description);

}  // namespace motet::wire::testing
