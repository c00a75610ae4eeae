// Pair: a node in this process, a node in another process, and the refs between them.
// Knows: both nodes. Must never know: figures.
#pragma once

#include <list>

#include "bench/remote/load.h"
#include "bench/remote/peer.h"
#include "bench/remote/plain.h"

namespace motet::bench {

constexpr size_t kReceivers = 1'000;
constexpr size_t kSmall = 100;

class Pair {
  public:
    // keys: the directory of the encryption keys; empty for unencrypted connections.
    explicit Pair(Path path = Path::unix_socket, size_t receivers = 1, const std::string &keys = "");
    ~Pair();

    Pair(const Pair &) = delete;
    Pair &operator=(const Pair &) = delete;

    Node &node() { return node_; }
    const Peer &peer() const { return peer_; }
    PlainClient &plain() { return plain_; }

    // Returns the path of an actor on the other node. local: for example "/system".
    std::string path(const std::string &local) const { return peer_.lines()[0] + local; }

    Run &start(const Load &load) { return runs_.emplace_back(node_, receivers_, load); }

    // Returns messages per second, until the other node has got the last message.
    double tell_rate(const Load &load);

    // Returns the seconds of each of this many asks. The actor gets no other messages.
    std::vector<double> ask_times(int64_t count);

  private:
    motet_ref_t *find(const std::string &name);

    Peer peer_;
    Node node_;
    PlainClient plain_{peer_.lines()[1]};
    motet_ref_t *asked_;
    std::vector<motet_ref_t *> receivers_;
    std::list<Run> runs_;
};

// Runs the node of the other process until its standard input is closed.
void serve_pair(const std::string &keys);

}  // namespace motet::bench
