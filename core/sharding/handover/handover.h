// Handover ensures that no node starts a partition or singleton that another node still runs. A node that wants to
// start one asks all others. Each answers which partitions and actors it still runs although they belong to other
// nodes. Every node answers, also one without partitions.
//
// An answer is valid for some partitions and one state of the cluster, until the asking node sees another state.
// See docs/internals/handover.md.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>

#include "core/base/lock_check.h"
#include "core/cluster/driver/cluster.h"
#include "core/sharding/handover/layouts.h"

namespace motet {

class Handover final : public RefCounted {
  public:
    // The partitions that a node still runs although they belong to others: some completely, and of others only the
    // actors with these names.
    using Names = std::set<std::string>;
    struct Kept {
        std::set<size_t> whole;
        std::map<size_t, Names> actors;
        uint64_t token = 0;   // the highest fencing token that the node has had
        uint64_t member = 0;  // its uid
    };

    // The answers of all other nodes about a partition that none of them runs completely.
    struct Released {
        Names elsewhere;     // its actors that still run there
        uint64_t token = 0;  // the highest fencing token of these nodes
    };

    // Returns what this node still runs of the partitions with this path, in the state of the cluster with this
    // fingerprint. Returns nothing if that is not the present state.
    using Keeps = std::function<std::optional<Kept>(std::string_view partitions, std::string_view state)>;

    // Errors: those of System::spawn().
    static Result<Ptr<Handover>> create(Ptr<System> system, Keeps keeps);

    // This node no longer takes part in the partitions with this path.
    void end(const std::string &partitions);

    // Stores why this node has none of some partitions: it has another layout than the cluster. Empty: it
    // can have some. mismatch() returns one of these texts, or an empty one.
    void set_mismatch(const std::string &partitions, std::string text, bool logs);
    std::string mismatch();

    Layouts &layouts() { return layouts_; }

    // Sends a question of layouts().
    void ask_about_layout(const Address &node, Bytes question);

    // Returns the answers if all nodes have answered for this state that they do not run the whole partition. Otherwise
    // returns nothing, and asks the remaining nodes. Can be called from any thread.
    std::optional<Released> ask_all(const std::string &partitions, size_t number, const StateVersion &state,
                                    const std::vector<UniqueAddress> &others);

    // Returns a node whose last answer has named the whole partition.
    std::optional<uint64_t> keeper_of(const std::string &partitions, size_t number);

    // Releases the system.
    void close();

  private:
    static constexpr Nanos kAskAgain = 100 * kMillisecond;
    class Endpoint;

    // The question about the partitions with one path.
    struct Round {
        StateVersion state;
        uint64_t question = 0;  // a secret number that each answer contains
        Nanos asked_at = INT64_MIN / 2;
        std::map<uint64_t, Kept> kept;  // the answers by node
    };

    Handover(Ptr<System> system, Keeps keeps) : keeps_(std::move(keeps)), system_(std::move(system)) {}

    void on_question(Context &context, Bytes question);
    void on_answer(const Envelope &answer);

    const Keeps keeps_;
    Layouts layouts_;

    std::mutex mutex_;
    Ptr<System> system_ MOTET_GUARDED_BY(mutex_);
    Ptr<Cell> endpoint_ MOTET_GUARDED_BY(mutex_);
    std::map<std::string, Round, std::less<>> rounds_ MOTET_GUARDED_BY(mutex_);  // by the path of the partitions
    std::map<std::string, std::string> mismatches_ MOTET_GUARDED_BY(mutex_);     // by the same path
};

}  // namespace motet
