// A term is a time in which no other node can have taken over the work of this one. It ends when the node learns that
// it was removed, and goes on as another member. All acts that have begun in an earlier term must end. Until they have,
// the node is recovering: it has no quorum lease, because an old handler would take that for its own.
//
// Any thread can read it and count acts. The cluster changes it under its lock.
#pragma once

#include <atomic>
#include <cstdint>

#include "core/cluster/membership/membership.h"

namespace motet {

class Term {
  public:
    Term(uint64_t uid, bool has_table) : uid_(uid), has_table_(has_table) {}

    uint64_t number() const { return number_.load(); }
    bool is_recovering() const { return is_recovering_.load(); }
    uint64_t uid() const { return uid_.load(); }  // of the member that this node is now
    bool has_table() const { return has_table_.load(std::memory_order_relaxed); }  // of members

    // Acts are running activities that no two nodes may do at once. A negative number ends that many.
    void add_acts(int64_t count) { acts_.fetch_add(count); }
    bool has_acts() const { return acts_.load() > 0; }

    // Only a node that was alone, and goes of its own accord, can be sure that no other node has taken over its work.
    void pass_to(const Successor &next, const State &last) {
        is_undecided_ = next.rejoin.pause == 0 && last.members().size() <= 1;
        if (!is_undecided_) {
            end();
        }
        uid_.store(next.self.uid);
        has_table_.store(next.settings.has_table);
    }

    // Such a node keeps its work if it starts the next cluster too. If it joins one, the same keys may run there
    // already. Call it after each input. Returns whether a term or a recovery has ended since the last call.
    bool follow(const State &state) {
        if (state.own() && std::exchange(is_undecided_, false) && state.members().size() > 1) {
            end();
        }
        if (is_recovering() && !has_acts()) {
            is_recovering_.store(false);
            has_changed_ = true;
        }
        return std::exchange(has_changed_, false);
    }

  private:
    void end() {
        is_recovering_.store(true);
        ++number_;
        has_changed_ = true;
    }

    std::atomic<uint64_t> number_{0};
    std::atomic<bool> is_recovering_{false};
    std::atomic<uint64_t> uid_;
    std::atomic<bool> has_table_;
    std::atomic<int64_t> acts_{0};
    bool is_undecided_ = false;
    bool has_changed_ = false;
};

}  // namespace motet
