// PartitionWriter is one partition of this node, as the Writer sees it: its claim, its actors, the posts that they get
// from outside, and the Deliveries of their stored messages.
// Knows: what the partition adds to a batch beside the steps. Must never know: the store, other partitions.
#pragma once

#include "core/durable/delivery/awaited_replies.h"
#include "core/durable/delivery/deliveries.h"
#include "core/durable/follow/followers.h"
#include "core/durable/writer/hosted/known_ids.h"

namespace motet::durable {

class PartitionWriter {
  public:
    // known_ids: see KnownIds.
    PartitionWriter(std::shared_ptr<ClaimGroup> of, WriterQueue &queue, int64_t &known_ids, FollowLoad &load)
        : partition(std::move(of)), replies(queue), followers(*partition->layout, load), ids_(known_ids) {}
    PartitionWriter(const PartitionWriter &) = delete;

    const std::shared_ptr<ClaimGroup> partition;
    std::optional<store::Claim> claim;
    std::optional<Deliveries> deliveries;  // while it has the claim
    AwaitedReplies replies;
    Followers followers;
    bool may_have_mark = false;      // that its states are published, although this node does not publish them
    bool is_quiet = false;           // the last poll has found no reason to read
    bool is_active = false;          // see Partitions
    Nanos claim_at = 0;              // the earliest time for the next one
    Ptr<Cell> parent;                // see Request::Kind::host
    std::deque<Ptr<Cell>> unloaded;  // actors that wait for their states
    std::deque<Ptr<Cell>> posting;   // actors with IncomingPosts
    int32_t started = 0;             // counts the posts that add_changes() has given straight to their actors

    // See unknown_tables_of(). The first load under each claim finds them.
    std::optional<std::vector<store::TableRef>> unknown_tables;

    // A load can look for the idempotency key of the first call, which saves that call a request. awaited_id() is empty
    // if no call waits. loaded() follows each answer. found: nullptr if it has failed.
    std::string awaited_id(const std::string &key) const;
    void loaded(const Ptr<Cell> &actor, const std::string &once, const store::LoadedExtra *found);

    // Lets the posts that wait for such a load go on without it.
    bool awaits_ids() const { return !awaiting_ids_.empty(); }
    void stop_awaiting_ids();

    void open(const Ptr<Cell> &actor);
    void close(const Cell &actor);

    bool has_running_actor() const;

    // Returns whether no actor of it runs, or will.
    bool is_over() const;

    // Returns whether it has its claim, and no pass of the writer has anything to do or to count here.
    bool is_idle() const;

    void claimed(System &system, store::Claim stored, std::span<const store::Takeover::Line> lines);

    // Gives up the claim; see DurableActor::lose(). ends: the actors stop, and do not restart.
    void lose(Code code, const std::string &why, bool ends);

    // Drops all that it knows of one key, as lose() does for all of them. No batch is open.
    void edited(const std::string &key, bool is_erased, Nanos now);

    // Fails the asks that wait here, so that their callers ask again.
    void fail_asks(const std::string &why);

    // Fails the oldest unconfirmed step of an actor, and drops its later ones. Returns the step that replaces it.
    // why: an error of StoreCommits::commit(), or of SetAside::OnGivenUp.
    std::shared_ptr<const Step> reject(Cell &actor, const Status &why, Nanos now);

    // Stops the actors that must move to another node, but would first wait for their states.
    void release_unloaded();

    // Lets the parent of its entities look for those that must leave the memory.
    void passivate_surplus();

    // Makes it read at once, if it has a claim.
    void wake();

    // ---- Its part of a batch

    bool has_changes() const { return deliveries && (!posting.empty() || deliveries->has_changes()); }

    // Adds its changes, with posts of about this size. Returns false if there were none after all. The batch then ends
    // with confirm_changes(), with lose(), or with undo_changes() if it is not stored. seed: see Origin.
    bool add_changes(store::Batch &batch, int64_t bytes, uint64_t seed);
    void confirm_changes(bool has_repeats, Nanos now);
    void undo_changes();

    // ---- The posts whose answers depend on what the store remembers of their ids

    // The lookups of actors count as such posts.
    void look_up(const Request &request);
    bool has_unsettled() const { return !unsettled_.empty() || !lookups_.empty(); }
    void add_unsettled(store::Recall &recall) const;

    // Takes the answers for the first ones from the front of the span.
    void settle(std::span<store::Recalled> &answers, Nanos now);

    // Follows a recall that has failed or was skipped. The next batch must not take later posts before those that are
    // not stored. actor: nullptr stands for all.
    void put_back_unstored(const Cell *actor = nullptr);

    // Notes a step that is stored.
    void confirmed(Cell &actor, const Step &step, Now now);

  private:
    struct Taken {
        enum class Kind : uint8_t {
            stored,    // unless it repeats an earlier post
            refused,   // its receiver is full. A repetition must still succeed, or its caller would take it for refused
            unstored,  // its handler runs at once, unless it repeats an earlier post
        };
        Kind kind = Kind::stored;
        Ptr<Cell> actor;
        OwnedEnvelope post;
        bool wants_reply = false;
        int64_t repetition = 0;                   // as in PostFields
        store::Receipt receipt;                   // that it would get
        store::Millis known_until = 0;            // at least, if a post with its id has been stored by now
        int64_t line = 0;                         // of a stored one
        std::unique_ptr<store::Message> message;  // of an unstored one
    };

    // What one actor has added to a batch. Its posts keep their order, so one must not pass an earlier one on another
    // way.
    struct Turn {
        Ptr<Cell> actor;
        int64_t bytes = 0;
        bool has_row = false;
        bool has_unsettled = false;  // an unstored post that waits for a recall
        bool is_over = false;        // a post was put back
        bool awaits_ids = false;     // until loaded()
    };

    void add_post(Turn &turn, OwnedEnvelope &post, store::Batch &batch, uint64_t seed);
    bool await_ids(const Ptr<Cell> &cell, const std::string &once);
    bool start(Taken &taken, Nanos now);
    void answer(Taken &taken, const store::Receipt &known, bool is_stored, Nanos now);

    Deliveries::Actors actors_;
    KnownIds ids_;
    std::vector<store::Attempt> unrecorded_;  // from the loss of a claim until the next one
    std::list<Taken> posts_;                  // of the open batch
    std::list<Taken> unsettled_;
    std::deque<Request> lookups_;
    // By key: the actors with IncomingPosts that are not in `posting`, and the id of their first post.
    std::map<std::string, std::pair<Ptr<Cell>, std::string>> awaiting_ids_;
};

using Hosted = std::map<PartitionId, PartitionWriter>;

}  // namespace motet::durable
