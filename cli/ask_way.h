// The ways on which `motet ask` reaches an actor. With the login of the members or with a control socket, a node sends
// the request. Without these, the command starts a client.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "commands.h"

namespace motet::cli {

// The functions throw a Failure.
class AskWay {
  public:
    using OnReply = std::function<bool(const std::string &type, std::string_view payload)>;  // false: no more
    struct Request {
        std::string type;
        std::string payload;
        bool is_stream = false;
    };

    explicit AskWay(int timeout) : deadline_(std::chrono::steady_clock::now() + std::chrono::seconds(timeout)) {}
    virtual ~AskWay() = default;

    // Returns the addresses of the members, of which there is at least one.
    virtual std::vector<std::string> members() = 0;

    // Returns the JSON of `motet types`.
    virtual std::string schemas_of(const std::string &node, int64_t timeout_ns) = 0;

    virtual bool has_actor(const std::string &node, const std::string &path) = 0;

    // node: empty for an entity.
    virtual void send(const std::string &node, const std::string &path, const Request &request,
                      const OnReply &on_reply) = 0;

    int64_t left_ns() const {
        const auto left = deadline_ - std::chrono::steady_clock::now();
        return std::max<int64_t>(1, std::chrono::ceil<std::chrono::milliseconds>(left).count()) * MOTET_MILLISECOND;
    }

  protected:
    const std::chrono::steady_clock::time_point deadline_;
};

// Returns nullptr if only a client can reach the target.
std::unique_ptr<AskWay> way_through_member(const AskOptions &options);
std::unique_ptr<AskWay> way_of_client(const AskOptions &options);

// Returns the address in a full path such as motet.tcp://shop@host:2551/user/till; empty for other targets.
std::string address_in(const std::string &target);

}  // namespace motet::cli
