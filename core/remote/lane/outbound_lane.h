// OutboundLane is the queue of one lane to one peer: frames that senders fill. Each envelope is written once. A name is
// written in full once, and as a number after that.
//
// Senders append from any thread; one at a time takes the frames.
// Knows: the wire grammar, the numbers of names. Must never know: connections, whether the peer can be reached.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/spin_lock.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/wire.h"
#include "core/remote/lane/queued_asks.h"
#include "core/remote/lane/shared_buffer.h"

namespace motet {

// QueueShare counts the bytes that were recently queued for one actor of another node. The last eighth of a queue is
// reserved for actors with few waiting bytes. So a flood of messages to one actor does not block the others.

// Returns whether a message to any actor fits in a queue with the limit most. A message that is larger than the common
// part fits if the queue is empty.
inline bool has_common_space(size_t queued, size_t size, size_t most) {
    return queued == 0 ? size <= most : queued + size <= most - most / 8;
}

// Returns whether a message fits in the common or the reserved part. own: the bytes that wait for its actor.
inline bool has_space(size_t queued, size_t size, size_t most, size_t own) {
    return has_common_space(queued, size, most) || (queued + size <= most && own <= most / 64);
}

class QueueShare {
  public:
    // round: how often the whole queue was filled.
    void add(uint32_t round, size_t size) {
        if (round != round_) {
            before_ = round == round_ + 1 ? current_ : 0;
            current_ = 0;
            round_ = round;
        }
        current_ += size;
    }

    // Returns the bytes that may still wait: those of this round and the one before.
    size_t waiting(uint32_t round) const {
        return round == round_ ? before_ + current_ : round == round_ + 1 ? current_ : 0;
    }

  private:
    uint32_t round_ = 0;
    size_t before_ = 0;
    size_t current_ = 0;
};

// A sender caches here the number that a lane has given to its target. It is valid for one lane.
struct NumberCache {
    uint32_t epoch = 0;
    uint32_t number = 0;
};

// One message to another node.
struct OutboundMessage {
    std::string_view target;  // the path on its node, with the incarnation if it is known; empty for an ask
    NumberCache *target_number = nullptr;
    uint64_t target_ask = 0;  // the incarnation of the target if that is an ask, and 0 otherwise
    std::string_view selection;
    std::string_view hops;
    const ActorRef *sender = nullptr;
    uint64_t sender_ask = 0;  // the same for the sender, if it is an ask of this node
    TypeId type = 0;
    const char *type_name = nullptr;  // nullptr: the type is not known
    const TraceContext *trace = nullptr;
    std::string_view baggage;  // of the trace
    Bytes payload;
    wire::CallTerms call;
    bool of_ask = false;   // it is a question or its answer
    size_t overdraft = 0;  // by so many bytes it may exceed the limit of the queue
};

// Returns the full path of the sender of a message. An entity gets its lasting path on this node, so that a late reply
// reaches its next instance. own: the address of this node.
inline std::string sender_path(const ActorRef &sender, std::string_view own) {
    const std::string lasting = sender.lasting_path();
    return lasting.empty() ? sender.full_path() : std::string(own).append(kEntitiesPrefix).append(lasting);
}

class OutboundLane {
  public:
    struct Settings {
        size_t max_frame;                                // of bytes after the header
        size_t max_queued;                               // bytes that wait
        std::shared_ptr<SharedBuffer> buffer = nullptr;  // for what waits for all peers; nullptr: no limit
    };

    // What successive messages between the same two actors have in common. The names are numbers.
    struct Head {
        uint32_t target;
        uint32_t type;
        bool has_sender;
        uint32_t sender;
        TraceContext trace;
        bool operator==(const Head &) const = default;
    };

    struct Frame {
        ByteBuffer bytes;  // begins with space for the header
        uint32_t epoch = 0;
        uint64_t messages = 0;     // that begin in it
        TraceContext trace;        // the last that was written into it
        std::optional<Head> head;  // of the last envelope in it
        QueuedAsks asks;
    };

    // own: the text of this node's address, with which the paths of its actors begin.
    OutboundLane(const Settings &settings, std::string own)
        : settings_(settings), own_(std::move(own)), queue_(settings.buffer) {}

    // Any thread. Returns OK, QUEUE_FULL, TOO_LARGE or CLOSED. first: set if the queue was empty before.
    Code append(const OutboundMessage &message, bool &first);

    // Appends an encoded record, with the results of append().
    Code append_record(Bytes record, bool &first);

    // Returns whether a message of this size fits. target: as in OutboundMessage; empty: whichever actor it is for.
    bool has_space(size_t size, std::string_view target = {}) const;

    // Takes the oldest frame. Returns false if none waits. Its bytes count as waiting until sent() or drop().
    bool take(Frame &frame);
    void sent(size_t frame_size);

    // Forgets all definitions, because the peer has new tables, or will have.
    void reset_tables();

    // Removes everything that waits, and forgets all definitions. Calls each for every message, first for those in a
    // frame that was taken but not sent.
    struct Dropped {
        std::string target;
        std::string sender;
        std::string type;
        Bytes trace;
        std::string_view hops;
        Bytes payload;
        Ref ask = {};  // the sender, if the message was withdrawn
    };
    using DropMessage = std::function<void(const Dropped &)>;
    void drop(const Frame *taken, const DropMessage &each);

    // Refuses all further messages. A queued ask holds its target, and so would keep this lane in memory.
    void close();

    // Removes asks from a frame that was taken but not sent, or else from all frames that wait. A frame stays even if
    // it is empty then, because other records may already wait for its sequence number.
    struct Withdrawn {
        std::vector<Dropped> asks;
        std::vector<ByteBuffer> memory;  // to which they refer
    };
    Withdrawn withdraw(QueuedAsks::Which which, Frame *taken = nullptr);

    // Calls each for every message in a frame that was sent, but not for messages in pieces.
    void read(Bytes frame, const DropMessage &each) const;

    size_t frames() const;  // that wait to be taken
    size_t queued() const;
    uint32_t epoch() const;
    void set_client(bool is_client);  // see SharedBuffer

  private:
    // Numbers of names, and the names, which are needed if messages are dropped.
    struct Table {
        std::unordered_map<std::string, uint32_t> numbers;
        std::vector<std::string> names;
        size_t size = 0;  // of the names, in bytes
    };
    struct SenderKey {
        const ActorRef *ref;
        uint64_t incarnation;  // a new actor in the memory of an old one has another
        bool operator==(const SenderKey &) const = default;
    };
    struct HashSender {
        size_t operator()(const SenderKey &key) const {
            return std::hash<const void *>()(key.ref) ^ (key.incarnation * 0x9e3779b97f4a7c15u);
        }
    };

    bool fits(const Frame &frame, size_t size) const MOTET_REQUIRES(lock_);
    Frame &frame_for(size_t size) MOTET_REQUIRES(lock_);
    static std::optional<Head> head_of(const wire::Envelope &envelope, const TraceContext &trace);
    bool append_again(const Head &head, Bytes payload) MOTET_REQUIRES(lock_);
    void count(Frame &frame, size_t before, QueueShare &share) MOTET_REQUIRES(lock_);
    QueueShare &target_share(uint32_t number) MOTET_REQUIRES(lock_);
    QueueShare &reply_share(const ActorRef *sender) MOTET_REQUIRES(lock_);
    size_t waiting_for(const OutboundMessage &message) MOTET_REQUIRES(lock_);
    size_t waiting_for(std::string_view target) const MOTET_REQUIRES(lock_);
    ByteBuffer &reserve(size_t size) MOTET_REQUIRES(lock_);
    void begin_tables() MOTET_REQUIRES(lock_);
    wire::Name name(Table &table, wire::RecordKind define, std::string_view text) MOTET_REQUIRES(lock_);
    wire::Name target_name(const OutboundMessage &message) MOTET_REQUIRES(lock_);
    wire::Name type_name(TypeId type, const char *text) MOTET_REQUIRES(lock_);
    wire::Name sender_name(const OutboundMessage &message) MOTET_REQUIRES(lock_);
    static std::string text_of(const Table &table, const wire::Name &name);
    void read_messages(Bytes frame, uint32_t epoch, std::vector<Dropped> &messages) const MOTET_REQUIRES(lock_);
    void withdraw(QueuedAsks::Which which, Frame &frame, Withdrawn &withdrawn) MOTET_REQUIRES(lock_);

    const Settings settings_;
    const std::string own_;

    mutable SpinLock lock_;
    std::list<Frame> frames_ MOTET_GUARDED_BY(lock_);
    SharedBuffer::Part
        queue_ MOTET_GUARDED_BY(lock_);           // the size of what waits, also in frames that are taken but not sent
    uint32_t round_ MOTET_GUARDED_BY(lock_) = 0;  // how often max_queued bytes were appended
    size_t filled_ MOTET_GUARDED_BY(lock_) = 0;   // bytes appended in this round
    bool is_closed_ MOTET_GUARDED_BY(lock_) = false;
    uint32_t epoch_ MOTET_GUARDED_BY(lock_) = 1;
    Table types_ MOTET_GUARDED_BY(lock_);
    Table targets_ MOTET_GUARDED_BY(lock_);
    Table senders_ MOTET_GUARDED_BY(lock_);
    std::vector<QueueShare> target_shares_ MOTET_GUARDED_BY(lock_);  // by number
    std::vector<QueueShare> reply_shares_ MOTET_GUARDED_BY(lock_);   // see reply_share()
    std::vector<uint32_t> type_numbers_ MOTET_GUARDED_BY(lock_);     // by type; the number plus 1, or 0 for none
    std::unordered_map<SenderKey, uint32_t, HashSender> sender_numbers_ MOTET_GUARDED_BY(lock_);
    SenderKey last_sender_ MOTET_GUARDED_BY(lock_){nullptr, 0};  // a cache: most senders send several in a row
    uint32_t last_sender_number_ MOTET_GUARDED_BY(lock_) = 0;
    std::string scratch_ MOTET_GUARDED_BY(lock_);  // holds a literal path while it is written
};

}  // namespace motet
