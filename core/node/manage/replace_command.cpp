#include "core/node/manage/replace_command.h"

#include <algorithm>

#include "core/base/config/value.h"
#include "core/base/text.h"
#include "core/local/actor/system.h"
#include "core/node/manage/state_command.h"

namespace motet {

Result<ReplaceCommand> ReplaceCommand::parse(std::string_view name, std::string_view words, bool as_json) {
    ReplaceCommand command;
    command.begins = name == "replace";
    command.json = as_json;
    while (!words.empty()) {
        const std::string_view word = take_command_word(words);
        const size_t equals = std::min(word.find('='), word.size() - 1);
        const std::string_view key = word.substr(0, equals + 1);
        const std::optional<std::string> value = unescape_argument(word.substr(equals + 1));
        if (value && key == "path=") {
            command.path = *value;
        } else if (value && command.begins && key == "word=") {
            command.request.changes.command.push_back(*value);
        } else if (const size_t end = value ? value->find('=') : 0;
                   value && command.begins && key == "variable=" && end != std::string::npos) {
            command.request.changes.environment[value->substr(0, end)] = value->substr(end + 1);
        } else if (command.begins && word == "one-at-a-time=on") {
            command.request.one_at_a_time = true;
        } else {
            return Status(Code::INVALID,
                          "argument " + excerpt(word) + ": expected path=PATH" +
                              (command.begins ? ", word=WORD, variable=NAME=VALUE or one-at-a-time=on" : ""));
        }
    }
    if (!command.path.starts_with("/user/")) {
        return Status(Code::INVALID,
                      "path " + excerpt(command.path) + ": expected that of a pool, such as /user/models");
    }
    return command;
}

Result<std::string> ReplaceCommand::run(System &system) const {
    Ptr<Cell> target = system.user_guardian();
    for (std::string_view rest = std::string_view(path).substr(5); target && !rest.empty();) {
        const size_t end = std::min(rest.find('/', 1), rest.size());
        target = target->children().find(rest.substr(1, end - 1));
        rest.remove_prefix(end);
    }
    if (!target) {
        return Status(Code::NOT_FOUND, "this node has no actor at " + excerpt(path));
    }
    if (const std::vector<Ptr<Cell>> children = target->children().all();
        children.size() == 1 && !target->routing() && !offload_of(*target) && !target->props().has_program_handlers()) {
        target = children.front();  // the pool of an actor that serves tasks
    }
    Rollouts &rollouts = system.extensions().get<Rollouts>();
    if (Status begun = begins ? rollouts.begin(*target, request, nullptr) : Status(); !begun.ok()) {
        return begun;
    }
    Result<RolloutProgress> found = rollouts.progress_of(*target);
    if (!found.ok()) {
        return std::move(found.status());
    }
    const RolloutProgress &progress = found.value();
    if (progress.has_ended && !progress.failure.empty()) {
        return Status(Code::FAILED, progress.failure);
    }
    const std::string state = progress.has_ended ? "done" : progress.failure.empty() ? "replacing" : "rolling-back";
    const std::string replaced = std::to_string(progress.replaced), workers = std::to_string(progress.workers);
    return json ? R"({"state":")" + state + R"(","replaced":)" + replaced + R"(,"workers":)" + workers + "}"
                : state + "\t" + replaced + "\t" + workers + "\n";
}

}  // namespace motet
