// Termination notifies nodes of SIGTERM. A process has only one handler per signal, so all nodes share this one. It is
// installed only while a node wants it.
#pragma once

#include <functional>

#include "core/base/status.h"

namespace motet {

class Termination {
  public:
    Termination() = default;
    ~Termination() { stop(); }
    Termination(const Termination &) = delete;
    Termination &operator=(const Termination &) = delete;

    // Sets a function that a separate thread calls for each SIGTERM. It must not block. The first call in a process
    // installs the handler. Errors: NO_THREAD, IO.
    Status start(std::function<void()> asked);

    // Ends this. The function is not called after the return. The last call restores the previous handler, unless the
    // program has installed another one. Further calls have no effect. REQUIRES: the function itself does not call it.
    void stop();

  private:
    bool started_ = false;
};

}  // namespace motet
