// Answers the HTTP requests to a node. They only read.
// Knows: paths, the functions of the engine. Must never know: sockets.
#pragma once

#include <motet/system.h>

#include <string>
#include <string_view>

namespace motet::http {

struct Answer {
    int status = 200;
    std::string body;
    const char *type = "text/plain; charset=utf-8";
};

Answer answer(motet_system_t *system, std::string_view path);

}  // namespace motet::http
