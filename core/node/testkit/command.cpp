#include "core/node/testkit/command.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "core/base/assertion.h"

#include "core/base/text.h"

namespace motet {

Status Command::resolve() {
    MOTET_ASSERT(!words.empty());
    namespace fs = std::filesystem;
    for (char **entry = environ; entry != nullptr && *entry != nullptr; ++entry) {
        const std::string_view variable(*entry);
        if (const size_t equals = variable.find('='); equals != std::string_view::npos) {
            environment.emplace(variable.substr(0, equals), variable.substr(equals + 1));
        }
    }
    std::error_code ignored;
    const fs::path base = fs::current_path(ignored);
    const std::string &program = words[0];
    const bool is_path = program.find('/') != std::string::npos;
    const auto variable = environment.find("PATH");
    const std::string folders = is_path ? "" : variable != environment.end() ? variable->second : "/usr/bin:/bin";
    for (const std::string_view folder : folders.empty() ? std::vector<std::string_view>(1) : split_at(folders, ':')) {
        const fs::path candidate = base / folder / program;
        if (fs::is_regular_file(candidate, ignored) && access(candidate.c_str(), X_OK) == 0) {
            file = candidate.string();
            return {};
        }
    }
    return {Code::NOT_FOUND, is_path ? "\"" + (base / program).string() + "\" is not an executable file"
                                     : "the program \"" + program + "\" was not found in PATH, which is " + folders};
}

std::optional<std::vector<std::string>> split_command(std::string_view text) {
    constexpr std::string_view kSpaces = " \t\n";
    constexpr std::string_view kEscapedInQuotes = "\"\\$`";
    std::vector<std::string> words;
    bool in_word = false;
    char quote = 0;
    for (size_t at = 0; at < text.size(); ++at) {
        const char next = text[at];
        if (quote == 0 && kSpaces.find(next) != std::string_view::npos) {
            in_word = false;
            continue;
        }
        if (!std::exchange(in_word, true)) {
            words.emplace_back();
        }
        if (quote == 0 ? next == '\'' || next == '"' : next == quote) {
            quote = quote == 0 ? next : '\0';
        } else if (next != '\\' || quote == '\'') {
            words.back() += next;
        } else if (at + 1 == text.size()) {
            return std::nullopt;
        } else {
            const bool escapes = quote == 0 || kEscapedInQuotes.find(text[at + 1]) != std::string_view::npos;
            words.back() += escapes ? text[++at] : next;
        }
    }
    return quote == 0 ? std::optional(std::move(words)) : std::nullopt;
}

}  // namespace motet
