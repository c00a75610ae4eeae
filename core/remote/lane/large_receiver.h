// LargeReceiver assembles messages that one instance of a peer sends in pieces, each in the memory in which it is
// delivered. A complete message waits for a while until the messages before it on the ordinary lane have arrived.
//
// It has three limits: for the messages in flight, for the bytes that one peer announces, and for the bytes that have
// arrived from all peers.
// Knows: pieces, incomplete envelopes. Must never know: connections, receivers.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/block_pool.h"
#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/local/message/message.h"
#include "core/local/message/wire.h"
#include "core/remote/lane/shared_buffer.h"

namespace motet {

class LargeReceiver {
  public:
    struct Settings {
        size_t max_message;
        size_t max_announced;                            // bytes of the messages that are in flight or wait
        Nanos max_delay = 60 * kSecond;                  // for the earlier messages of the ordinary lane
        Nanos silence = 120 * kSecond;                   // after which no further piece is expected
        std::shared_ptr<SharedBuffer> buffer = nullptr;  // for the bytes of all peers; nullptr: no limit
    };

    // A message, and the path of its target on this node.
    struct Arrived {
        Envelope *envelope = nullptr;
        std::string target;
        bool is_lost = false;  // there was no memory for its payload
    };

    // Returns whether enough of a message has arrived to allocate all of it. So an announcement takes no memory.
    static bool earns_memory(size_t arrived, size_t size) { return arrived >= size / 16; }

    explicit LargeReceiver(const Settings &settings) : settings_(settings), buffered_(settings.buffer) {}
    ~LargeReceiver();
    LargeReceiver(const LargeReceiver &) = delete;
    LargeReceiver &operator=(const LargeReceiver &) = delete;

    // Returns whether the peer may send a message of this size: OK, TOO_LARGE or QUEUE_FULL.
    Code admits(size_t size) const;

    // Returns whether the shared buffer has space for this many more bytes.
    bool has_space(size_t size) const { return !settings_.buffer || size <= settings_.buffer->free(); }

    // Adds the first piece of a message that was admitted. Destroys the message if there is a problem. Its
    // envelope has either no payload, or the unfilled memory for all of it.
    wire::Problem begin(Now now, const wire::Large &large, Arrived message);

    // Adds a further piece. Ignores it if its message was lost.
    wire::Problem add(Now now, const wire::Piece &piece);

    // Returns the type and the size of a message of which no byte has arrived; nothing if there is no such message.
    std::optional<std::pair<TypeId, size_t>> awaited(uint32_t number) const;

    // Completes such a message with a whole payload, which it shares. Returns false if there is no memory.
    bool complete(Now now, uint32_t number, Message &whole);

    // Returns the next complete message, in order, if the messages before it have arrived. ordinary: the last frame of
    // the ordinary lane.
    std::optional<Arrived> next(Now now, uint64_t ordinary);

    // Removes and returns the incomplete messages, because the peer or frames of the large lane were lost.
    std::vector<Arrived> incomplete();

    // Removes and returns all messages, also complete ones that wait, because others need the memory.
    std::vector<Arrived> take_all();

    // Returns whether the next piece of an incomplete message is so late that it will never arrive.
    bool given_up(Now now) const { return !partial_.empty() && now.mono - last_piece_ >= settings_.silence; }

    // Returns when to call next(), if no frame arrives before.
    Nanos deadline() const { return whole_.empty() ? INT64_MAX : whole_.front().deadline; }
    size_t buffered() const { return buffered_.size(); }  // bytes that have arrived

  private:
    struct Partial {
        Arrived message;
        uint64_t after;
        size_t size;
        std::optional<ReservedBlock> memory;  // so that what a peer announces does not fill the limit of all mailboxes
        size_t filled = 0;
        std::vector<uint8_t> early = {};  // the pieces that have arrived before the envelope got its memory
    };
    struct Whole {
        Arrived message;
        uint64_t after;
        Nanos deadline;
        std::optional<ReservedBlock> memory;
    };

    void discount(size_t announced, size_t buffered);
    static void replace(Partial &partial, Envelope *whole);
    void finish(Now now, std::map<uint32_t, Partial>::iterator found);
    static bool store(Partial &partial, Bytes bytes);
    wire::Problem fill(Now now, std::map<uint32_t, Partial>::iterator found, Bytes bytes);

    const Settings settings_;
    std::map<uint32_t, Partial> partial_;  // by number
    std::list<Whole> whole_;
    size_t announced_ = 0;
    SharedBuffer::Part buffered_;  // bytes that have arrived
    Nanos last_piece_ = 0;
};

}  // namespace motet
