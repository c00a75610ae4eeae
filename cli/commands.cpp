// What several commands use.
#include "commands.h"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iostream>
#include <sstream>

#include "core/base/percent.h"

namespace motet::cli {

static Failure take_error(motet_error_t *error, const std::string &before) {
    Failure failure(motet_error_code(error), before + motet_error_message(error));
    motet_error_free(error);
    return failure;
}

ExitCode report(motet_error_t *error, bool json, ExitCode exit_code) {
    return report(take_error(error, ""), json, exit_code);
}

ExitCode report(const Failure &failure, bool json, ExitCode exit_code) {
    if (json) {
        std::cout << R"({"error":{"code":)" << failure.code << R"(,"name":)"
                  << json_string(motet_code_name(failure.code)) << R"(,"message":)" << json_string(failure.what())
                  << "}}\n";
    } else {
        std::cerr << "motet: " << failure.what() << '\n';
    }
    return exit_code;
}

void throw_if(motet_error_t *error, const std::string &before) {
    if (error != nullptr) {
        throw take_error(error, before);
    }
}

std::string take_bytes(motet_bytes_t *bytes) {
    std::string taken(reinterpret_cast<const char *>(motet_bytes_data(bytes)), motet_bytes_size(bytes));
    motet_bytes_free(bytes);
    return taken;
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

Target parse_target(const std::string &text) {
    if (text.empty() || text.starts_with('/')) {
        return {text, std::nullopt};
    }
    const size_t slash = text.find('/');
    const std::string name = text.substr(0, slash);
    // A script whose variable is empty must not get all keys.
    if (text.size() == name.size() + 1 || name == "user" || name == "system" || name.ends_with(':')) {
        throw UsageError(quote_argument(text) + ": expected an entity such as orders/4711, a name such as orders, " +
                         "or a path such as /user/orders");
    }
    if (slash == std::string::npos) {
        return {"/user/" + name, std::nullopt};
    }
    return {"/user/" + name, percent_decoded(text.substr(slash + 1))};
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
