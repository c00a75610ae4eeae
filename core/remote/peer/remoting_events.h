// The events of remoting, for the log and for actors that subscribe to "remoting".
#pragma once

#include <optional>
#include <string>

#include "core/base/log.h"
#include "core/local/message/signals.h"

namespace motet {

class System;

struct RemotingEvent {
    std::string local;
    std::string remote;  // empty: the event is not about a peer
    uint64_t uid = 0;    // of the peer's instance; 0: not known
    bool inbound = false;
    std::string cause;
};

// {local, remote, uid, inbound, cause}
ByteVector encode_remoting_event(const RemotingEvent &event);

// Any thread.
class RemotingLog {
  public:
    // local: the address of this node, which may be set later.
    RemotingLog(System &system, const std::string &local);

    // Publishes an event of this node, and logs it if there are not too many of its kind.
    void publish(LogLevel level, TypeId type, const std::string &text, RemotingEvent event);

    // Logs a warning, if there are not too many of its kind.
    void warn(std::string_view kind, const std::string &text);

    // See Logger::admit().
    std::optional<std::string> admit(std::string_view kind);

  private:
    System &system_;
    const std::string &local_;
    const bool log_events_;  // also log events that are not warnings or errors
};

}  // namespace motet
