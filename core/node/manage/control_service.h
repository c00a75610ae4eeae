// ControlService executes the commands of operators for one node. It gets a line of text, and returns a code and a
// text.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "core/cluster/driver/cluster.h"
#include "core/features/contract/catalog.h"
#include "core/node/manage/health.h"

namespace motet {

class ChangeRecorder;
struct CommandOutput;
struct StateCommand;

// The longest command, with its line feed.
constexpr size_t kMaxControlCommand = 4096;

// Errors: BAD_VALUE (too long, or not one line).
Status check_control_command(std::string_view command);

struct ControlReply {
    Code code = Code::OK;
    std::string text;  // the result, or the reason for the refusal
};

class ControlService {
  public:
    struct Sources {
        std::function<Result<std::string>()> metrics;
        std::function<contract::Catalog()> types;
        std::function<Result<std::string>(std::string_view key)> snapshot = {};
        std::function<Result<CommandOutput>(const StateCommand &)> state = {};
        System *system = nullptr;  // for its log and its partitions
        std::function<Result<std::string>(const StateCommand &)> show = {};
    };

    // cluster: nullptr if the node cannot be a member.
    ControlService(Ptr<Cluster> cluster, const Health &health, Sources sources, ChangeRecorder &recorder)
        : cluster_(std::move(cluster)), health_(health), sources_(std::move(sources)), recorder_(recorder) {}

    ChangeRecorder &recorder() const { return recorder_; }

    // Executes "[json] COMMAND [ARGUMENT]"; motet/control.h lists the commands. With "json", the text is JSON, and
    // {"error": {code, name, message}} after a failure. Errors: INVALID (no such command; metrics have no JSON),
    // INVALID_STATE (it needs a cluster), and those of Cluster, Health and StateCommand. The record of changes names
    // `who`.
    ControlReply answer(std::string_view line, const std::string &who) const;

    // Executes "[json] state ..." without a node. run: takes the command to a store.
    static ControlReply answer_at_store(std::string_view line,
                                        const std::function<Result<CommandOutput>(StateCommand &)> &run);

    // Returns the arguments that select the page after this reply, which are in front of its output; empty: none.
    static std::string next_page(std::string_view line, const ControlReply &reply);

    // Returns whether no operator on another machine may run a line.
    static bool needs_local_user(std::string_view line);

    // Returns whether a line is a command that changes nothing, and does not use the store.
    static bool only_reads(std::string_view line);

    // Returns whether a line is such a command, or one that only looks at the store.
    static bool only_looks(std::string_view line);

    // Returns the reply to a line that has failed, in the format that the line asks for.
    static ControlReply refusal(std::string_view line, const Status &reason);

  private:
    Result<CommandOutput> carry_out(std::string_view command, const std::string &argument, bool json,
                                    const std::string &who) const;
    Result<CommandOutput> carry_out_in_cluster(std::string_view command, const std::string &argument) const;

    Ptr<Cluster> cluster_;
    const Health &health_;
    Sources sources_;
    ChangeRecorder &recorder_;
};

}  // namespace motet
