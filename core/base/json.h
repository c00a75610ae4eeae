// Writes strings in JSON, for any bytes.
#pragma once

#include <string>
#include <string_view>

namespace motet {

// Returns the length of the well-formed UTF-8 sequence at the start of a text that is not empty; 0 if it is malformed.
size_t utf8_length(std::string_view text);

// Returns whether a text is well-formed UTF-8.
bool is_utf8(std::string_view text);

// Appends a text in quotes. Invalid UTF-8 becomes U+FFFD.
void put_json_text(std::string &out, std::string_view text);

}  // namespace motet
