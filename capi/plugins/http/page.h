// The files of the folder page/, which cmake/embed.cmake puts into the library.
// Knows: their names and bytes. Must never know: their meaning.
#pragma once

#include <string_view>

namespace motet::http {

// Returns the content of a file, such as "index.html"; empty if there is none.
std::string_view page_file(std::string_view name);

}  // namespace motet::http
