#include "core/base/trace/resource.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "core/base/trace/baggage.h"

namespace motet {
namespace {

// Returns whether an option of python or java has a value in the next argument, which is not the program.
bool takes_other_value(std::string_view option) {
    constexpr std::string_view kOptions[] = {"-W",           "-X",          "-cp",           "-classpath",
                                             "--class-path", "-p",          "--module-path", "--add-modules",
                                             "--add-opens",  "--add-reads", "--add-exports", "--source"};
    return std::ranges::count(kOptions, option) > 0;
}

std::vector<std::string> own_command() {
    std::vector<std::string> command;
    std::ifstream file("/proc/self/cmdline");
    for (std::string word; std::getline(file, word, '\0');) {
        command.push_back(word);
    }
    return command;
}

}  // namespace

std::string program_name(std::span<const std::string> command, std::string_view language) {
    if (command.empty()) {
        return "unknown_service";
    }
    std::filesystem::path program = command[0];
    const bool is_interpreter =
        (language == "python" || language == "java") && program.filename().string().starts_with(language);
    for (size_t i = 1; is_interpreter && i < command.size() && command[i] != "-c"; ++i) {
        if (!command[i].starts_with('-') && !command[i].starts_with('@') && !takes_other_value(command[i - 1])) {
            program = command[i];
            break;
        }
    }
    const std::string extension = program.extension();
    const std::string name =
        extension == ".py" || extension == ".jar" || extension == ".java" ? program.stem() : program.filename();
    std::error_code ignored;
    const std::string folder = std::filesystem::weakly_canonical(std::filesystem::absolute(program, ignored), ignored)
                                   .parent_path()
                                   .filename();
    const bool says_nothing = name.empty() || name == "main" || name == "Main" || name == "__main__";
    return says_nothing && !folder.empty() ? folder : name;
}

std::vector<Attribute> resource_of_process(std::string_view language, std::vector<Attribute> given,
                                           std::string_view setting) {
    char host[256] = "";
    (void)gethostname(host, sizeof host - 1);
    std::vector<Attribute> resource = {{"service.name", program_name(own_command(), language)},
                                       {"host.name", std::string(host)},
                                       {"process.pid", static_cast<int64_t>(getpid())}};
    const auto set = [&resource](const auto &attributes) {
        for (const auto &[key, value] : attributes) {
            const auto found = std::ranges::find(resource, key, &Attribute::first);
            (found == resource.end() ? resource.emplace_back(key, value) : *found).second = value;
        }
    };
    set(given);
    if (const char *attributes = std::getenv("OTEL_RESOURCE_ATTRIBUTES")) {
        set(keys_and_values(attributes));
    }
    if (const char *name = std::getenv("OTEL_SERVICE_NAME"); name && *name) {
        resource.front().second = name;
    }
    set(keys_and_values(setting));
    return resource;
}

}  // namespace motet
