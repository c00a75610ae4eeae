// Allocator serves the actors of this node that belong to one singleton, or to the partitions with one path. It writes
// the participation of this node into its member data, keeps the allocation up to date, and asks for handovers.
//
// A drained node publishes the weight 0. A singleton has no weights, so the node withdraws its participation instead,
// for as long as another member can run it.
//
// Knows: the allocation. Must never know: the actors.
#pragma once

#include <atomic>

#include "core/base/lock_check.h"
#include "core/durable/durables.h"
#include "core/local/message/system_message.h"
#include "core/sharding/handover/handover.h"
#include "core/sharding/placement/allocation.h"
#include "core/sharding/placement/partition_settings.h"

namespace motet {

// Returns the layout that a Participation with these settings has.
uint32_t layout_of(const PartitionSettings &settings);

class Allocator final : public RefCounted {
  public:
    // of: the partitions; a count of 0 means a singleton. durables: nullptr unless they are durable and can run here.
    Allocator(std::string path, Ptr<Cluster> cluster, Ptr<Handover> handover, const PartitionSettings &of,
              Ptr<durable::Durables> durables);

    const std::string &path() const { return path_; }
    bool of_singleton() const { return of_singleton_; }
    bool has_records() const { return !is_automatic_; }  // in the member data

    // An actor of this node takes part from now on, until end(). Logs an error if the node has too many paths.
    void begin(Logger &log);
    void end();

    // Sets how many partitions this node wants, and which ones. Errors: BAD_VALUE, TOO_LARGE, CLOSED.
    Status set_share(const Share &share);

    // Returns the node that must run one of them, and what this node must do. If this node does not fit, the result is
    // postponed until it knows in which setting it differs, so that the first error already names that.
    Assignment assignment_of(size_t number);

    // Returns whether this node is the owner of some, although it has done all that a drain can do.
    bool must_stay();

    // Returns Assignment::digest() of each partition.
    std::vector<uint64_t> digests();

    // Logs the changes of the partitions of this node that assignment_of() has found.
    void log_moves(Logger &log);

    // Messages wait, and no member can run them. Logs a warning when that lasts. Returns when to call it again; 0: not.
    Nanos warn_if_unowned(System &system);

    // Returns nothing if this node may not start a partition yet. Otherwise returns its actors that can still run on
    // other nodes. All others may start, and this node has a higher fencing token than their previous owners had.
    std::optional<Handover::Names> ask_for(size_t number);

    // Returns the member that has last answered ask_for() that it still has the whole partition.
    std::optional<UniqueAddress> keeper_of(size_t number);

    // See durable::Layout. It takes no lock while the answer stays yes.
    Status check_post(durable::Durables &own);

    // Returns why the last assignment_of() has found that this node does not fit.
    std::string mismatch();

    // Returns the number of this node's release; 0 if it has none. It takes no lock of its own.
    int32_t release_number() const {
        return durables_ ? durables_->queue().number_of_release(path_, release_names_) : 0;
    }

    std::string hindrance() const { return cluster_->hindrance(); }

    // Returns why no member can run them.
    std::string describe_missing_owner();

    // Returns that reason if it is a store; otherwise an empty text.
    std::string describe_missing_store();

    std::atomic<uint64_t> starts{0};  // on this node, for the report

  private:
    // What this node has in its member data for the path.
    struct Records {
        std::optional<uint32_t> layout;
        StoreRecord store;
        ReleaseRecord release;

        bool operator==(const Records &) const = default;
    };

    struct Offer {
        Share wanted;             // by the program
        bool is_drained = false;  // this node has published the weight 0 instead
    };

    // Messages wait, and no member can run them.
    struct Unowned {
        std::optional<Nanos> since;
        bool has_warned = false;
    };

    bool update_records() MOTET_REQUIRES(mutex_);
    Records exchange_records(const Records &records);
    Status publish();
    bool is_offer_drained();
    Status publish_share(const Share *changed);
    void take_store(const std::string &id);
    std::string describe_refusal(const ChosenStore &chosen) const;
    Assignment assignment(size_t number) MOTET_REQUIRES(mutex_);
    std::optional<durable::StoreMatch> compare_store(durable::Durables &own) MOTET_REQUIRES(mutex_);
    std::string describe_mismatch(const Member &older, const Layouts::Lookup &theirs) const;

    const std::string path_;
    const Ptr<Cluster> cluster_;
    const Ptr<Handover> handover_;
    const bool of_singleton_;
    const bool sends_only_;
    const bool is_automatic_;
    const bool can_run_;
    const Ptr<durable::Durables> durables_;
    const int64_t release_names_;
    const std::string role_;
    const std::vector<std::string> family_;
    const Layouts::Values values_;  // of the properties that must be equal on all nodes
    const Participation participation_;
    std::mutex mutex_;
    Allocation allocation_ MOTET_GUARDED_BY(mutex_);
    std::string mismatch_ MOTET_GUARDED_BY(mutex_);  // the last value that handover_ got
    Unowned unowned_ MOTET_GUARDED_BY(mutex_);
    std::optional<uint32_t> layout_ MOTET_GUARDED_BY(mutex_);  // from begin() on
    StoreAgreement agreement_ MOTET_GUARDED_BY(mutex_);
    ReleaseRecord release_ MOTET_GUARDED_BY(mutex_);
    std::optional<ChosenStore> last_store_ MOTET_GUARDED_BY(mutex_);  // that was not pending
    std::atomic<bool> takes_posts_{false};

    std::mutex records_mutex_;  // is taken with the lock of the cluster, which comes after mutex_
    Records records_ MOTET_GUARDED_BY(records_mutex_);
    Offer offer_ MOTET_GUARDED_BY(records_mutex_);
};

// One partition, or the singleton, as seen by this node. If a partition moves and some of its actors do not end, only
// these stay behind. The others can start on the new node, and these follow when they have ended here.
class LocalPartition final : public RefCounted {
  public:
    using Names = Handover::Names;

    explicit LocalPartition(Ptr<Allocator> of, size_t with_number = 0)
        : allocator(std::move(of)), number(with_number) {}

    const Ptr<Allocator> allocator;
    const size_t number;

    // For the report: the messages that wait for it on this node, and when the first one came.
    std::atomic<int64_t> waiting{0};
    std::atomic<Nanos> waiting_since{0};

    // The digest of the assignment that its actor has followed, if that needs no further event until the digest
    // changes. Otherwise 0, and always while the actor reads an assignment.
    std::atomic<uint64_t> rests_at{0};

    // One more than the term in which it runs here, if it needs no event as long as it stays. Otherwise 0.
    std::atomic<uint64_t> runs_in{0};

    // It should move, but cannot leave a busy entity behind; see Stragglers.
    std::atomic<bool> is_held_up{false};

    // It stops for a move, so another node will handle its waiting messages.
    std::atomic<bool> has_successor{false};

    Assignment assignment() const { return allocator->assignment_of(number); }

    // Returns "the singleton /user/till", or "partition 17 of /user/accounts".
    std::string describe() const;

    // Returns whether it may start here. elsewhere() then returns the actors that must first end on other nodes.
    bool is_free();
    Names elsewhere() const;

    // begin_to_end(): it runs here, and must end. offer(): only these actors of it still run here, and these messages
    // are for the others. It takes them unless it returns false, which it does after take_back().
    void begin_to_end();
    bool offer(Names names, std::vector<Envelope *> &messages);

    // Appends the offered messages to the list, and returns whether there was an offer. Other nodes learn of the names
    // only after publish(), so that the proxy can first keep the partition for these messages.
    bool take_offer(std::vector<Envelope *> &messages);
    void publish();

    // ends(): whether it must end. left(): the actors of it that still run here; nothing: all.
    bool ends() const;
    std::optional<Names> left() const;

    // Its last entity has ended. Returns whether its actor may stop, which it may not after take_back().
    bool finish();

    // This node goes on with it after all. Returns false if that is too late, or if other nodes may have started its
    // keys, and is_free() was not asked since.
    bool take_back(bool has_asked);

    // Its actor has stopped.
    void reset();

  private:
    mutable std::mutex mutex_;
    Names elsewhere_ MOTET_GUARDED_BY(mutex_);
    enum class Phase : uint8_t { serving, ending, finished } phase_ MOTET_GUARDED_BY(mutex_) = Phase::serving;
    std::optional<Names> left_ MOTET_GUARDED_BY(mutex_);
    std::optional<Names> offered_ MOTET_GUARDED_BY(mutex_);
    std::optional<Names> taken_ MOTET_GUARDED_BY(mutex_);
    ReturnedMessages offered_messages_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
