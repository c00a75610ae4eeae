// RemoteControl is the operator's side of a ControlPort: it sends one command to a node on any machine.
#pragma once

#include <string>

#include "core/node/manage/control_socket.h"

namespace motet {

struct RemoteControl {
    std::string address;        // host:port
    std::string key_file;       // with the secret key of the operator
    std::string node_key_file;  // with the public key of the node

    // Sends a command. Errors: BAD_VALUE, IO (the files), BAD_ADDRESS, NOT_FOUND (no node listens there), UNTRUSTED
    // (one of the keys is wrong), TIMEOUT, TRANSPORT. The reply contains the errors of the command itself.
    Result<ControlReply> call(const std::string &command, Nanos timeout) const;
};

}  // namespace motet
