// The commands of operators that replace worker processes; motet/control.h lists them. A rollout can take minutes, and
// a node answers one command at a time. So one command only begins it, and another one reports its progress.
#pragma once

#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/features/worker/rollouts.h"

namespace motet {

class System;

struct ReplaceCommand {
    // name: "replace" or "replacement". words: what follows it. Errors: INVALID.
    static Result<ReplaceCommand> parse(std::string_view name, std::string_view words, bool as_json);

    // Returns whether it chooses what the node runs. A variable such as LD_PRELOAD can do that too.
    bool needs_local_user() const { return !request.changes.empty(); }

    // Returns the progress. Errors: NOT_FOUND, FAILED (the rollout has), and those of Rollouts.
    Result<std::string> run(System &system) const;

    bool begins = false;
    bool json = false;
    std::string path;
    RolloutRequest request;
};

}  // namespace motet
