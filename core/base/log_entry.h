// Prepares a text of several lines for the log, such as a stack trace that quotes an error.
#pragma once

#include <string>
#include <string_view>

namespace motet {

// Returns the text with each line made printable, and with a margin before all but the first, so that none of these can
// pass for a line of its own. A second call changes nothing.
std::string log_entry(std::string_view text);

}  // namespace motet
