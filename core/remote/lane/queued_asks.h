// QueuedAsks are the asks in a frame that has not been sent. A frame is encoded when its messages are queued, and can
// then wait for seconds. So just before it leaves, its asks get the time that they have left by then, and those that
// have failed are taken out.
//
// Knows: calls, and where their time is in the frame. Must never know: queues, connections.
#pragma once

#include <cstddef>
#include <vector>

#include "core/base/pool_allocator.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/wire.h"

namespace motet {

class QueuedAsks {
  public:
    // Which asks leave a queue. One whose answer is no longer needed is in neither group: it is delivered like a tell.
    enum class Which { failed, failed_or_open };

    // Returns false if the sender of a message is not an ask.
    static bool includes(Which which, const ActorRef *sender);

    struct Entry {
        Ref sender;
        size_t time_at;  // the offset of its time in the frame
    };

    // Notes the envelope with which the frame ends now, if that is an ask.
    void add(const ActorRef *sender, const wire::Envelope &envelope, const ByteBuffer &frame) {
        if (envelope.call.time_left > 0 && sender != nullptr && sender->call() != nullptr) {
            entries_.push_back({hold(sender), frame.size() - wire::bytes_from_time_left(envelope)});
        }
    }

    // Writes the time that each ask has left into the frame. Returns false if one has failed.
    bool update_times(ByteBuffer &frame) const;

    bool any(Which which) const;

    // Returns the frame without some asks. Its definitions and all other messages stay, in their order. removed gets an
    // element for each message of the old frame: the sender of a removed one, and otherwise nullptr.
    ByteBuffer remove(Which which, Bytes frame, std::vector<Ref> &removed);

  private:
    std::vector<Entry, PoolAllocator<Entry>> entries_;  // in the order of the frame
};

}  // namespace motet
