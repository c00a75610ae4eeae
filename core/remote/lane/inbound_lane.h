// InboundLane is the state of one lane from one instance of a peer: the number of its last frame, and the names that it
// has defined as numbers.
// Knows: numbers and what they were resolved to. Must never know: connections, how a name is resolved.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/trace/baggage_table.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/wire.h"
#include "core/remote/lane/shared_buffer.h"

namespace motet {

class InboundLane {
  public:
    enum class Arrival { in_order, gap, early, stale };
    enum class Defined {
        yes,
        before,   // the number has a meaning already
        refused,  // the number is too high, or there is no memory for more names: new tables are needed
    };

    // names: the memory for the names of all peers.
    explicit InboundLane(std::shared_ptr<SharedBuffer> names = nullptr) : names_(std::move(names)) {}

    // Notes the arrival of a frame. An early frame must not be read, because lost ones will be sent again before it. A
    // stale frame must not be read either: it has arrived before, or uses old tables.
    Arrival arrived(const wire::FrameHeader &header);

    // A message was read from a frame, or its first piece.
    void message_read() { ++messages_; }

    // Returns the reader for the envelopes of the current frame.
    wire::EnvelopeReader &envelopes() { return envelopes_; }

    // Returns how many messages are newly lost. sent: how many the peer has sent on its earlier connections.
    uint64_t lost_of(uint64_t sent) {
        const uint64_t read = std::exchange(messages_, std::max(messages_, sent));
        return messages_ - read;
    }

    // Returns whether the peer must be asked for new tables because a number is unknown; true once for each epoch.
    bool ask_for_tables();
    uint32_t epoch() const { return epoch_; }
    uint64_t last_sequence() const { return last_sequence_; }

    struct Type {
        std::string name;
        TypeId id = 0;  // 0: not looked up yet, or this node has none
    };
    struct Target {
        std::string path;
        Ref ref;  // to which it was resolved last
    };

    // Each defines a number. size: of the text that named the sender.
    Defined define_type(uint32_t number, std::string_view name);
    Defined define_target(uint32_t number, std::string_view path);
    Defined define_sender(uint32_t number, Ref sender, size_t size);

    // Returns whether the names take so much memory that the peer must begin new tables soon.
    bool is_crowded() const { return !names_.admits(2 * names_.size()); }

    // Returns whether a name of this size would be the first one of this epoch that is refused for lack of memory.
    bool runs_short(size_t size) const { return !has_run_short_ && !names_.admits(names_.size() + memory_for(size)); }
    size_t names_size() const { return names_.size(); }                // in bytes
    void set_client(bool is_client) { names_.set_client(is_client); }  // see SharedBuffer

    // Forgets all names. The peer must then be asked for new tables.
    void forget();

    // Each returns what a number stands for; nullptr if it is not defined.
    Type *type(uint32_t number) {
        return number < types_.meanings.size() && !types_.meanings[number].name.empty() ? &types_.meanings[number]
                                                                                        : nullptr;
    }
    Target *target(uint32_t number) {
        return number < targets_.meanings.size() && !targets_.meanings[number].path.empty() ? &targets_.meanings[number]
                                                                                            : nullptr;
    }
    const ActorRef *sender(uint32_t number) const {
        return number < senders_.meanings.size() ? senders_.meanings[number].get() : nullptr;
    }

    // Returns the trace context of an envelope of the current frame; nothing if it refers to an earlier one that does
    // not exist.
    std::optional<TraceContext> trace(const wire::Envelope &envelope);

    // The baggage of the last context waits here until a message with this context is admitted. So refused messages
    // take no space in the table. store_baggage() returns the context with its baggage, as trace() does from then on.
    bool has_waiting_baggage() const { return !baggage_.empty(); }
    TraceContext store_baggage(BaggageTable &table);

    // The peer is another instance.
    void restart();

  private:
    template <typename T> struct Table {
        std::vector<T> meanings;  // by number
        size_t known = 0;         // how many numbers have one
    };

    template <typename T> Defined define(Table<T> &table, uint32_t number, T meaning, size_t size);
    static size_t memory_for(size_t name) { return 2 * name + 256; }  // its text may be stored twice

    uint64_t last_sequence_ = 0;
    uint64_t messages_ = 0;  // read or lost
    uint32_t epoch_ = 0;
    bool asked_ = false;
    bool has_run_short_ = false;
    std::optional<TraceContext> trace_;  // the last in the current frame
    std::string baggage_;                // of trace_, until it is stored
    wire::EnvelopeReader envelopes_;
    Table<Type> types_;
    Table<Target> targets_;
    Table<Ref> senders_;
    SharedBuffer::Part names_;  // an estimate of the memory of the tables
};

}  // namespace motet
