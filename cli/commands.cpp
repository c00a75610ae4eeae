// What several commands use.
#include "commands.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>
#include <nlohmann/json.hpp>
#include <tuple>

#include "core/base/percent.h"

namespace motet::cli {

template <typename Error = Failure> static Error take_error(motet_error_t *error, const std::string &before) {
    Error failure(motet_error_code(error), before + motet_error_message(error));
    motet_error_free(error);
    return failure;
}

ExitCode report(const Failure &failure, bool json, ExitCode exit_code) {
    if (json) {
        const nlohmann::ordered_json error = {
            {"code", failure.code}, {"name", motet_code_name(failure.code)}, {"message", failure.what()}};
        std::cout << json_text({{"error", error}}) << '\n';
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

void throw_if_unanswered(motet_error_t *error) {
    if (error != nullptr) {
        throw take_error<NoAnswer>(error, "");
    }
}

std::string take_bytes(motet_bytes_t *bytes) {
    std::string taken(reinterpret_cast<const char *>(motet_bytes_data(bytes)), motet_bytes_size(bytes));
    motet_bytes_free(bytes);
    return taken;
}

std::string json_text(const nlohmann::ordered_json &value) {
    return value.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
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

std::string read_file(const std::string &path, size_t most) {
    std::ifstream in(path, std::ios::binary);
    std::string text;
    for (std::array<char, 65536> block{}; in && text.size() <= most;) {
        in.read(block.data(), block.size());
        text.append(block.data(), static_cast<size_t>(in.gcount()));
    }
    if (text.size() > most) {
        throw std::runtime_error('"' + path + "\" is too large: it can have " + std::to_string(most) + " bytes");
    }
    if (!in.eof() || in.bad()) {
        throw std::runtime_error("cannot read \"" + path + "\": " + std::strerror(errno));
    }
    return text;
}

// Copying and printing JSON is recursive, so a first pass that keeps nothing checks the depth.
std::string read_schemas(const std::string &path) {
    constexpr size_t kLargest = 32 << 20;  // four times the schemas of a node, which leaves room for indentation
    constexpr int kDeepest = 192;          // as for the engine
    std::string text = read_file(path, kLargest);
    const auto check_depth = [&path](int depth, nlohmann::json::parse_event_t, const nlohmann::json &) {
        if (depth > kDeepest) {
            throw std::runtime_error('"' + path + "\" is nested too deeply: it can have " + std::to_string(kDeepest) +
                                     " levels");
        }
        return false;
    };
    std::ignore = nlohmann::json::parse(text, check_depth, false);  // the reader of the text reports other errors
    return text;
}

}  // namespace motet::cli
