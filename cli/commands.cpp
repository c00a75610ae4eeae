// What several commands use.
#include "commands.h"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iostream>
#include <sstream>

namespace motet::cli {

ExitCode report(motet_error_t *error, bool json, ExitCode exit_code) {
    const int32_t code = motet_error_code(error);
    if (json) {
        std::cout << R"({"error":{"code":)" << code << R"(,"name":)" << json_string(motet_code_name(code))
                  << R"(,"message":)" << json_string(motet_error_message(error)) << "}}\n";
    } else {
        std::cerr << "motet: " << motet_error_message(error) << '\n';
    }
    motet_error_free(error);
    return exit_code;
}

std::string json_string(std::string_view text) {
    std::string quoted = "\"";
    for (const char letter : text) {
        if (static_cast<unsigned char>(letter) < 0x20) {
            char escaped[sizeof "\\u0000"];
            std::snprintf(escaped, sizeof escaped, "\\u%04x", static_cast<unsigned char>(letter));
            quoted += escaped;
        } else {
            quoted += letter == '"' || letter == '\\' ? "\\" : "";
            quoted += letter;
        }
    }
    return quoted + '"';
}

std::string quote_argument(const std::string &argument) {
    const size_t colon = argument.find(':', argument.find("postgres"));
    return '"' + (colon == std::string::npos ? argument : argument.substr(0, colon) + ":...") + '"';
}

std::string read_file(const std::string &path) {
    std::ifstream in(path, std::ios::binary);
    std::ostringstream text;
    if (!in || (in.peek() != EOF && !(text << in.rdbuf())) || in.bad()) {
        throw std::runtime_error("cannot read \"" + path + "\": " + std::strerror(errno));
    }
    return text.str();
}

}  // namespace motet::cli
