// Deliveries brings the stored messages of one partition to its actors. docs/internals/store.md has the design.
//
// A key is busy from the read of its messages until the steps for these are stored. No further row
// is delivered to a busy key, so none is handled twice or out of order. A key that stays busy for long is held: its
// rows move into a backlog, so that reads no longer pass over them, and the key costs nothing until it is free.
//
// A message that fails moves into its line, which is a backlog too. Only the later posts of its sender follow it there,
// so the key goes on with all other messages.
//
// A post whose caller waits for the reply needs no row while the key has none that is unread. It queues in memory, and
// gets a row only if its actor drops it.
//
// Knows: when to read and what, and which changes of rows the next commit must make. Must never know: the store.
#pragma once

#include <array>

#include "core/durable/delivery/line_counts.h"
#include "core/durable/step/durable_actor.h"

namespace motet::durable {

// What the partitions of one path have in memory. Each path has its own limits, so that none holds up another.
struct PathLoad {
    const store::Thresholds &thresholds;
    int64_t queued = 0;  // keys whose messages wait for a thread; one whose actor must start counts several times
    int64_t bytes = 0;
    int64_t readers = 0;  // partitions that take part in the next read
};

class Deliveries {
  public:
    using Actors = std::unordered_map<std::string, Ptr<Cell>>;

    // It lasts as long as the claim, which was made at this time. parent: see Request::Kind::host.
    Deliveries(System &system, const ClaimGroup &partition, const Actors &actors, const Ptr<Cell> &parent,
               store::Millis claimed, std::vector<store::Attempt> first_changes);

    // Returns the changes that take back the recorded starts. A lost claim interrupts messages too, but it must not
    // make suspects of them, so the next claim begins with these.
    std::vector<store::Attempt> unrecord_starts() const;

    void opened(DurableActor &actor);
    void closed(const DurableActor &actor);

    // Notes that an actor has dropped its stored messages, which must be read again. failed: its only unconfirmed step.
    void dropped(const std::string &key, const Step *failed, Nanos now);

    // Forgets what it has read for a key, because an operator may have deleted that. No batch is open.
    void edited(const std::string &key, bool is_erased, Nanos now);

    // Notes a step that is stored.
    void confirmed(const DurableActor &actor, const Step &step, Now now);

    bool is_idle() const {
        return recent_.empty() && held_.empty() && reads_.empty() && !has_changes() && !has_suspect();
    }

    // ---- Reading

    // Makes it read at this time. It also reads each second while it has due messages.
    void read_at(Nanos time) { reads_.insert(time); }
    Nanos next_read() const { return reads_.empty() ? INT64_MAX : *reads_.begin(); }

    // These are called in this order. is_due() can put the read off, and deliver() takes the result of the request.
    void add_load(PathLoad &load) const;
    bool is_due(const PathLoad &load, Nanos now);
    store::Read::Partition begin_read(const store::Claim &claim, const PathLoad &load, Nanos now);
    void deliver(store::Due due, PathLoad &load, Nanos now);

    // Returns whether a backlog in which this message would wait has reached durable.max-backlog.
    bool is_full(const store::Message &message) const;

    // ---- Posts from outside

    // Notes that a post for this key is stored, before its caller learns that. The mailbox of the actor then waits
    // until the post has been read, so that no later ask overtakes it. A backlog ends that wait, except for the calls
    // of the process with this line. line: 0 if it has none.
    void expect(const std::string &key, int64_t line, Nanos now);

    // Notes the posts that were stored before the claim.
    void count_lines(std::span<const store::Takeover::Line> lines);

    // Returns whether the actor has got all posts from outside that the store has for this key, and has room for more.
    bool takes_unstored(const std::string &key);

    // Gives a post to its actor without storing it; see is_unstored(). Returns false if it must wait for another turn,
    // because the actor has dropped earlier ones since. REQUIRES: no read or new row since takes_unstored().
    bool deliver_unstored(const store::Message &message, const store::Receipt &receipt, Nanos now);

    // Returns the receipt that such a post will get; nullptr if there is none with this id.
    const store::Receipt *find_unstored(const std::string &key, const std::string &once);

    // ---- Changes of rows

    bool has_changes() const {
        return !attempts_.empty() || !backlogs_.empty() || !given_up_.empty() || !gathers_.empty();
    }
    void add_changes(store::Batch &batch);
    void confirm_changes();

    // ---- For Suspects

    bool has_suspect() const { return !suspects_.empty(); }

    // Delivers the message of a suspect, and returns its key and what it has recorded; nothing if it is gone.
    struct Trial {
        std::string key;
        store::Attempt record;
    };
    std::optional<Trial> try_suspect(uint64_t random, bool is_alone);
    bool is_running(const Trial &trial) const;
    void note_company(Trial &trial);

  private:
    struct Unstored {
        store::Message message;
        store::Receipt receipt;
    };
    struct Busy {
        enum class Stage : uint8_t {
            too_large,  // waits without its messages, until its path has room in memory
            suspect,    // waits for try_suspect()
            recording,  // waits until the store has recorded the start of its message
            starting,   // waits for its actor
            offered,
        };
        Stage stage = Stage::starting;
        bool is_held = false;
        std::list<store::Message> waiting;  // until they are offered
        Nanos since = 0;                    // of the stage
        int64_t bytes = 0;
        int32_t rows = 0;                            // those among its messages that were read from no backlog
        int64_t skipped = 0;                         // the size of its further posts that reads have met
        std::unique_ptr<store::Attempt> unrecorded;  // its message as it was read, if its start has been recorded
        std::list<Unstored> unstored;  // its last messages, which have no rows, until their steps are stored
        bool takes_unstored = false;   // a later read ends that, so that the rows which it meets get a turn
        bool has_expected = false;     // the read has found all posts of the key
        bool needs_read = true;        // when it is free, because the store can have more for it
    };
    using BusyKeys = std::map<std::string, Busy>;

    DurableActor *find_actor(const std::string &key) const;
    Busy *find_busy(const std::string &key);

    bool admit(std::vector<store::Message> &messages, PathLoad &load, Nanos now);
    void begin(const std::string &key, Busy &busy, const store::Thresholds &thresholds);
    void blame(const store::Message &message);
    void record_start(Busy &busy, bool is_alone);
    void offer(const std::string &key, Busy &busy);
    void set_expected(const std::string &key, bool is_expected);
    void end_waits(bool hides_posts, Nanos now);
    void plan_gathers(const store::Due &due, const PathLoad &load);
    void hold_crowding(const store::Due &due);
    void review(Nanos now);
    void hold(const std::string &key, Busy &busy);
    void set_backlog(const std::string &key, Nanos pause, int64_t line = 0);
    void give_back(const store::Message &first, Nanos pause);
    void release(const std::string &key);
    void forget(const std::string &key);

    System &system_;
    const ClaimGroup &partition_;
    const Actors &actors_;
    const Ptr<Cell> &parent_;
    const store::Millis claimed_;

    BusyKeys recent_;  // which each read names
    BusyKeys held_;    // which reads leave out because of their backlogs
    std::vector<std::string> suspects_;
    std::deque<std::pair<std::string, int64_t>> too_large_;  // with the size of the first message
    int64_t bytes_ = 0;
    int64_t seen_ = 0;  // see store::Read

    struct Expected {
        Nanos until = 0;
        int64_t posts = INT32_MAX;  // from outside, which are not offered yet. The default stands for any number
        Nanos hidden_until = 0;     // reads do not return its posts before, because its actor has left them
    };
    std::map<std::string, Expected> expected_;  // the keys whose mailboxes wait
    Nanos catches_up_until_;  // the previous owner can have confirmed posts, so each actor waits for the first reads
    bool has_unread_posts_ = true;  // or may have, for a key that is not busy

    LineCounts lines_{[this](const std::string &key, int64_t line, int64_t count) {
        if (DurableActor *actor = find_actor(key)) {
            actor->posts().set_count(line, count);
        }
    }};

    std::set<Nanos> reads_;
    struct LastRead {
        Nanos time = 0;
        int32_t quota = 0;  // of new keys, for each of the three kinds of messages
        int32_t rows_in_memory = 0;
        int32_t gathered = 0;
        bool has_more = false;
        bool has_started_actors = true;
        std::set<int64_t> full;  // the backlogs that have reached their limit
    } last_;

    std::vector<store::Attempt> attempts_;
    std::vector<store::Backlog> backlogs_;
    std::vector<store::Message> given_up_;  // those that blame() has given up, and unstored ones that need a row
    std::vector<store::Gather> gathers_;
    std::array<size_t, 3> sent_{};  // how many of the three lists the last batch has
};

}  // namespace motet::durable
