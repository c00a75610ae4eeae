// Actors that send messages through a connection, and their receiver.
// Knows: the C interface. Must never know: figures.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <vector>

#include "bench/remote/keys.h"
#include "bench/system.h"

namespace motet::bench {

// How the frames between two nodes travel. ZeroMQ is the path between machines.
enum class Path { unix_socket, zeromq };

// A system that listens, with the message types of the benchmark.
struct Node : System {
    // keys: the directory of the encryption keys; empty for unencrypted connections.
    explicit Node(const std::string &keys = "", Path path = Path::unix_socket)
        : System(
              {{"system.name", "bench"},
               {"cluster.enabled", "off"},
               {"remote.unix-socket", path == Path::unix_socket ? "on" : "off"},
               {"remote.curve.enabled", keys.empty() ? "off" : "on"},
               {"remote.curve.key-file", keys.empty() ? "" : Keys::key_file(keys).c_str()},
               {"remote.curve.authorized-keys-file", keys.empty() ? "" : Keys::authorized_keys_file(keys).c_str()}}) {}

    std::string address() const {
        char text[512];
        check(motet_system_address(get(), text, sizeof text));
        return text;
    }

    const motet_type_t data = type("bench.Data");
    const motet_type_t last = type("bench.Last");  // of a batch; the receiver replies with credit for another batch
    const motet_type_t credit = type("bench.Credit");
    const motet_type_t question = type("bench.Question");
};

// The behavior of a receiver. Its state is the node.
int32_t receive(motet_context_t *context, const motet_message_t *message, void *node);

// The messages that one sender sends. The number of batches in flight is bounded, so that no queue overflows.
struct Load {
    int64_t messages = 1'000'000;
    size_t size = 100;
    int64_t batch = 1'000;
    int64_t under_way = 80;          // batches; a mailbox holds 100 of these
    const uint8_t *trace = nullptr;  // the trace context of every message, MOTET_TRACE_SIZE bytes
};

// One sender for each receiver. Must outlive the node's close.
class Run {
  public:
    Run(Node &node, const std::vector<motet_ref_t *> &receivers, const Load &load);

    Run(const Run &) = delete;
    Run &operator=(const Run &) = delete;

    // Returns when the receivers have got all messages. After stop(), these are the messages sent so far.
    void wait();
    void stop() { stopped_.store(true, std::memory_order_relaxed); }

    // The time at which sending started.
    std::chrono::steady_clock::time_point began() const { return began_; }

  private:
    struct Sender {
        Run &run;
        const motet_ref_t *receiver;
        int64_t to_send;
        int64_t credits;  // that are still to come
    };
    static int32_t spend_credit(motet_context_t *context, const motet_message_t *message, void *sender);

    Node &node_;
    const Load load_;
    const std::vector<uint8_t> payload_;
    const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
    std::atomic<size_t> busy_;
    std::atomic<bool> stopped_{false};
    std::deque<Sender> senders_;
};

}  // namespace motet::bench
