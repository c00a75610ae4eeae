// TableUpkeep does the work on tables that is too large for one commit, in small batches between those of the steps.
//
// It finishes long clears. Their step is stored, and the store remembers what is left. The actor's replies wait
// meanwhile, so that no query after them finds its rows, and so does the load of an actor that starts again.
//
// It also fills the table of a published state. A partition needs that unless it has a mark, which each commit of a
// host that does not publish deletes. Only the owner writes a row, right after it has read the state, so no older
// state replaces a newer one.
//
// Knows: what is unfinished. Must never know: how a batch is committed.
#pragma once

#include <variant>

#include "core/durable/writer/hosted/round.h"

namespace motet::contract {
struct Schema;
}

namespace motet::durable {

// Returns what stands for the fields of a state, which can be nullptr. Each Published::form ends with it.
std::string published_fields(const contract::Schema *state);
std::string published_fields(System &system, const Layout &layout);

// Returns whether the marks of a path say that all its states are published. fields: unless empty, no others count.
bool covers_all_partitions(std::span<const store::Published> marks, const std::string &fields);

// Checks the tables of a path and creates the missing ones. Returns those that a user had dropped. Error that leaves
// the store open: INVALID.
Result<std::vector<std::string>> create_tables_of(store::StoreQueries &store, const Layout &layout);

class TableUpkeep {
  public:
    TableUpkeep(System &system, WriterQueue &queue) : system_(system), queue_(queue) {}

    // Numbers the release and creates the tables of each path that this node has just begun to host, even if it never
    // gets a partition. For the same reason it checks refused tables again each second.
    void prepare_tables(Jobs &jobs, WriterQueue &queue);

    // Precedes each claim, so that a dropped table comes back, and a restored store has the release again.
    // `then` gets false if the path must not be
    // claimed. It is called at once if the path has no tables, and not at all after an error of the store.
    Status create_tables(Jobs &jobs, const Layout &layout, const std::function<Status(bool exist)> &then);
    void claimed(const Layout &layout);

    // Pauses the output of an actor whose step with a long clear has just been stored.
    void await_clear(const Ptr<Cell> &actor, const PartitionWriter &hosted);

    // Follows PartitionWriter::edited(), which has made the actor wait for its state again. An erasure can leave a
    // clear.
    void edited(const store::ActorId &actor);

    // Return true if they keep a receipt or an actor until its clear has finished.
    bool delays(const store::Receipt &receipt);
    bool delays_load(const Ptr<Cell> &actor);

    // Does the same for the stored replies that repeated calls have found, and lets them look as if they had none yet.
    void delay_replies(const store::Recall &request, std::span<store::Recalled> answers);

    // Learns which clears are unfinished, if that may have changed. It must come before the loads.
    Status list_clears(Partitions &partitions, store::StoreCommits &store);

    // Prepares the next batch if it is time, with jobs if that needs requests. A fill is safe only if no commit comes
    // between these and its batch.
    void prepare_batch(Round &round);

    // Returns that batch, if there is one. One of the next two functions follows, unless a claim is lost.
    std::optional<store::Batch> take_batch() { return std::exchange(prepared_, std::nullopt); }
    void confirmed(Nanos begin, Nanos end);
    void rejected(const Status &why, Nanos now, bool was_too_slow = false);

    Nanos next_time() const { return needs_list_ ? 0 : clears_.empty() && fills_.empty() ? INT64_MAX : next_at_; }

    // It has a text while the store rejects this work.
    Problem problem() const;

  private:
    struct Stuck {
        std::string why;
        Nanos until = 0;
        int32_t times_too_slow = 0;
    };

    struct Clearing {
        PartitionId partition;
        int64_t owner = 0;  // of the claim under which the others wait
        std::vector<store::Clear> left = {};
        Ptr<Cell> paused = {};
        Ptr<Cell> unloaded = {};
        std::vector<store::Receipt> receipts = {};
        Stuck stuck = {};
    };

    // One pass over a path. It first deletes the rows without a state, and then writes all states.
    struct Fill {
        enum class Stage : uint8_t { marks, rows, states };
        struct Cursor {
            Stage stage = Stage::marks;
            std::optional<std::string> after = {};
        };

        Cursor cursor;
        Cursor next;                        // when its batch is stored
        std::map<int32_t, int64_t> owners;  // of the partitions that it fills
        Stuck stuck;
        int32_t page = 500;        // keys
        int32_t narrowed = 500;    // a lower limit, while it looks for a state that the table refuses
        bool has_skipped = false;  // it has left out such a state, so another pass must follow
        Nanos began = 0;
    };

    void add_creation(Jobs &jobs, const Layout &layout, std::function<Status(Status)> then);
    static void release(const Clearing &clearing, PartitionWriter &hosted);
    void pass_refused_state(Fill &fill, const Status &why);
    void go_on_with_fill(Round &round);
    void begin_fill(Hosted &all, std::span<const store::Published> marks);
    void read_page(Round &round);
    void add_deletions(Round &round, const Layout &layout, std::vector<store::Claim> claims);
    void add_states(Round &round, const Layout &layout, std::vector<store::Claim> claims);
    Status end_page(const Round &round, Status status, store::Batch batch, Nanos begin);
    const std::string &filled_path() const { return std::get<std::string>(last_); }

    System &system_;
    WriterQueue &queue_;
    Nanos recheck_at_ = 0;
    bool needs_list_ = false;
    std::map<store::ActorId, Clearing> clears_;
    std::map<std::string, Fill> fills_;  // by path
    Nanos next_at_ = 0;
    std::variant<store::ActorId, std::string> last_;  // whose batch was the last one, or is being prepared
    std::optional<store::Batch> prepared_;
};

}  // namespace motet::durable
