// Runs a StateCommand on the store of a running node, between two requests of its writer.
#pragma once

#include "core/node/manage/command_output.h"
#include "core/node/manage/state_command.h"

namespace motet {

class System;

// Set `StateCommand::who` first, or the record names the login of this node.
//
// Blocks until the command has ended, or the system closes. Errors: INVALID_STATE (the node uses no store), TIMEOUT
// (the writer is busy, and the command will not run), IO (the store is not open), CLOSED, and those of the command.
Result<CommandOutput> run_on_node(const StateCommand &command, System &system);

}  // namespace motet
