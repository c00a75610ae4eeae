// The format has no column that says whether stored work waits for another release. So its error begins with a mark if
// it does, and never otherwise. A store reads the mark into a field, and nothing else looks at the text.
#pragma once

#include <string>
#include <string_view>

namespace motet::store {

constexpr std::string_view kMarkOfRelease = "it needs a host of another release: ";

inline bool awaits_release(std::string_view stored_error) { return stored_error.starts_with(kMarkOfRelease); }

inline std::string stored_error(std::string_view text, bool awaits) {
    return std::string(awaits ? kMarkOfRelease : awaits_release(text) ? "error: " : "").append(text);
}

}  // namespace motet::store
