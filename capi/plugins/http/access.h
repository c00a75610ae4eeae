// Access decides which requests may see names: those of members, actors, keys and the database.
// Knows: the token and its file. Must never know: sockets, or the content of the snapshot.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "capi/plugins/http/message.h"
#include "core/base/status.h"

namespace motet::http {

class Access {
  public:
    // Without a file, only requests from this machine are allowed.
    explicit Access(std::string token_file) : token_file_(std::move(token_file)) {}

    // Checks that the file has a valid token, if there is a file. Errors: IO, BAD_VALUE.
    Status check() const;

    // Returns the answer to a request that is not allowed. Reads the file each time, so the token can change.
    std::optional<Answer> refusal(const Request &request) const;

    // Every user of the machine can reach a loopback address, so only a request with the token may see payloads.
    bool shows_payloads() const { return !token_file_.empty(); }

  private:
    Result<std::string> read_token() const;

    const std::string token_file_;
};

}  // namespace motet::http
