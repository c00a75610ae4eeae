// The command that compares the message types of releases.
#include <motet/contract.h>

#include <iostream>
#include <sstream>

#include "commands.h"

namespace motet::cli {

ExitCode check_types(const CheckOptions &options, bool json) {
    const std::string newer = read_file(options.files.back());
    std::string out;
    bool failed = false;
    for (size_t index = 0; index + 1 < options.files.size(); ++index) {
        const std::string &file = options.files[index];
        motet_bytes_t *found = nullptr;
        if (motet_error_t *error = motet_schemas_compare(read_file(file).c_str(), newer.c_str(), &found)) {
            if (!json) {
                std::cerr << "motet: cannot compare " << file << " with " << options.files.back() << '\n';
            }
            return report(error, json, kRefused);
        }
        std::istringstream lines(reinterpret_cast<const char *>(motet_bytes_data(found)));
        motet_bytes_free(found);
        for (std::string verdict, text; std::getline(lines, verdict, '\t') && std::getline(lines, text);) {
            failed = failed || verdict == "incompatible" || (options.strict && verdict == "suspect");
            out += !json ? file + '\t' + verdict + '\t' + text + '\n'
                         : (out.empty() ? R"({"old":)" : R"(,{"old":)") + json_string(file) + R"(,"verdict":)" +
                               json_string(verdict) + R"(,"description":)" + json_string(text) + '}';
        }
    }
    std::cout << (json ? '[' + out + "]\n" : out);
    return failed ? kRefused : kDone;
}

}  // namespace motet::cli
