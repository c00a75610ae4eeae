// ProcessWatch notices the end of the processes of peers on this machine. A closed connection does not show that: a
// process that runs may close one too.
//
// Thread of the transport.
// Knows: descriptors of processes. Must never know: connections, what follows from an end.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/local/message/address.h"
#include "core/remote/transport/io_loop.h"

namespace motet {

class ProcessWatch {
  public:
    explicit ProcessWatch(IoLoop &loop) : loop_(loop) {}

    // Watches the process of an instance for as long as the result is held, and some seconds longer: the connections of
    // a process close before it has ended. process: see process_of_peer().
    using Hold = std::shared_ptr<void>;
    Hold add(const UniqueAddress &instance, Descriptor process);

    // Returns the instances whose processes have ended since the last call.
    std::vector<UniqueAddress> take_ended(Nanos now);

    // Returns when to call take_ended(), if no process ends before.
    Nanos deadline() const { return watched_.empty() ? INT64_MAX : next_sweep_; }

    void close() { watched_.clear(); }

  private:
    struct Watched {
        Watched(IoLoop &loop, uint64_t its_uid, Descriptor process) : uid(its_uid), file(loop, std::move(process)) {}

        const uint64_t uid;
        LoopFile file;
        const Hold holders = std::make_shared<bool>();
        bool was_unused = false;  // at the last sweep
    };

    void check(const Address &address);

    IoLoop &loop_;
    std::map<Address, Watched> watched_;
    std::vector<UniqueAddress> ended_;
    Nanos next_sweep_ = 0;
};

}  // namespace motet
