// systemd sends SIGTERM to all processes of a service at once. If a worker obeyed, it would cut the requests that its
// parent is just finishing. So a worker ignores the signals that ask a program to stop, and its parent ends it.
#pragma once

namespace motet {

// Ignores SIGTERM, SIGINT and SIGHUP in this process from now on. In its children, they keep their effect.
void ignore_stop_signals();

}  // namespace motet
