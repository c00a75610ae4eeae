#include "capi/plugins/http/access.h"

#include <arpa/inet.h>
#include <strings.h>
#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <sstream>

#include "core/remote/keys/guarded_file.h"

namespace motet::http {
namespace {

constexpr size_t kShortestToken = 16;
constexpr size_t kLongestToken = 1024;
constexpr size_t kLongestName = 64;
constexpr off_t kLargestFile = 1 << 20;

// A web site can point its own name to 127.0.0.1, and its scripts then reach this server (DNS rebinding). The header
// Host still has that name.
bool needs_no_dns(std::string_view header) {
    const bool ipv6 = header.starts_with('[');
    const std::string host(ipv6 ? header.substr(1, header.find(']') - 1) : header.substr(0, header.find(':')));
    in6_addr address{};
    return strcasecmp(host.c_str(), "localhost") == 0 ||
           inet_pton(ipv6 ? AF_INET6 : AF_INET, host.c_str(), &address) == 1;
}

// Its time does not depend on how much of the token is right.
bool has_token(std::string_view authorization, std::string_view token) {
    constexpr std::string_view kScheme = "Bearer ";
    if (authorization.size() < kScheme.size() ||
        strncasecmp(authorization.data(), kScheme.data(), kScheme.size()) != 0) {
        return false;
    }
    const std::string_view offered = authorization.substr(kScheme.size());
    volatile size_t differences = offered.size() ^ token.size();
    for (size_t index = 0; index < offered.size(); ++index) {
        differences = differences | static_cast<unsigned char>(offered[index] ^ token[index % token.size()]);
    }
    return differences == 0;
}

bool is_word(std::string_view text, size_t shortest, size_t longest) {
    return text.size() >= shortest && text.size() <= longest &&
           std::ranges::all_of(text, [](char letter) { return letter > ' ' && letter <= '~'; });
}

// Returns the rights by token. The errors name neither the file nor its words, because every client gets them.
Result<std::map<std::string, Rights>> read_tokens(const std::string &path) {
    struct stat file{};
    std::ifstream in;
    if (stat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode) && file.st_size <= kLargestFile) {
        in.open(path);
    }
    if (!in.is_open()) {
        return Status(Code::IO, "the file cannot be read, or has more than 1 MiB");
    }
    if ((file.st_mode & forbidden_for_secret(file.st_uid)) != 0) {
        return Status(Code::BAD_VALUE, "other users have access to the file; use chmod 600");
    }
    std::map<std::string, Rights> tokens;
    std::string line;
    for (int number = 1; std::getline(in, line); ++number) {
        std::string name, token, right, rest;
        std::istringstream(line) >> name >> token >> right >> rest;
        if (name.empty() || name.starts_with('#')) {
            continue;
        }
        const std::string place = "line " + std::to_string(number) + ": ";
        if (!is_word(name, 1, kLongestName) || !is_word(token, kShortestToken, kLongestToken) ||
            (!right.empty() && right != "change") || !rest.empty()) {
            return Status(Code::BAD_VALUE,
                          place + "expected NAME TOKEN, or NAME TOKEN change. A name has up to 64 ASCII characters, "
                                  "and a token 16 to 1024, such as the output of `openssl rand -hex 16`");
        }
        if (!tokens.emplace(token, Rights{{}, name, !right.empty()}).second) {
            return Status(Code::BAD_VALUE, place + "an earlier line has the same token; give each name its own");
        }
    }
    if (tokens.empty()) {
        return Status(Code::BAD_VALUE, "the file has no token; expected lines of the form NAME TOKEN");
    }
    return tokens;
}

}  // namespace

Status Access::check() const {
    if (token_file_.empty()) {
        return {};
    }
    const auto tokens = read_tokens(token_file_);
    return tokens.ok() ? Status()
                       : Status(tokens.status().code(),
                                "http.token-file \"" + token_file_ + "\": " + tokens.status().message());
}

Rights Access::rights_of(const Request &request) const {
    if (token_file_.empty()) {
        if (request.local && needs_no_dns(request.host)) {
            return {};
        }
        return {Answer{403, request.local ? "Open the console as localhost or by its IP address. For other names, set "
                                            "http.token-file on the node.\n"
                                          : "The console answers only on the machine of its node. For other machines "
                                            "and proxies, set http.token-file on the node.\n"}};
    }
    const auto tokens = read_tokens(token_file_);
    if (!tokens.ok()) {
        return {Answer{503, "http.token-file: " + tokens.status().message() + "\n"}};
    }
    for (const auto &[token, rights] : tokens.value()) {
        if (has_token(request.authorization, token)) {
            return rights;
        }
    }
    return {Answer{401, "Send a token of http.token-file in the header \"Authorization: Bearer TOKEN\".\n"}};
}

}  // namespace motet::http
