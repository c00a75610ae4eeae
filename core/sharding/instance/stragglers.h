// Stragglers are the entities of one partition that must stop for a move, and have not done so after a moment. Each has
// the grace period for its handler and its open calls, and is interrupted after that.
//
// An entity in memory needs nothing from its partition, so the other keys move without it. But the next owner of
// durable entities claims their whole partition in the store, after which a straggler could not commit. So that keeps
// the partition on this node, which serves the other keys meanwhile (ProxyMachine::State::lingering).
//
// Knows: actors and times. Must never know: messages, where the partition goes.
#pragma once

#include <map>
#include <set>
#include <string>

#include "core/local/actor/cell.h"

namespace motet {

class Stragglers {
  public:
    explicit Stragglers(Nanos grace_period) : grace_period_(grace_period) {}

    bool empty() const { return all_.empty(); }
    size_t size() const { return all_.size(); }
    std::set<std::string> names() const;

    // since: when it was told to stop. It has no effect on a known one.
    void add(const std::string &name, Ptr<Cell> actor, Nanos since) {
        all_.try_emplace(name, Straggler{std::move(actor), since});
    }

    bool was_interrupted(const std::string &name) const { return all_.contains(name) && all_.at(name).is_interrupted; }

    // Returns whether it was one.
    bool remove(const std::string &name) { return all_.erase(name) > 0; }

    // Interrupts those whose time is over, and names slow ones in the log. Call it often.
    void advance(Nanos now);

    // Follows a moment in which the partition could have lingered, and has not. The other keys now wait, so the steps
    // that a table holds up are given back.
    void hurry() const;

    // Returns whether a durable one can still commit a step. If it is working, or waits for a locked table, that may
    // take long. Otherwise it only makes its last step, or waits for the store.
    bool need_claim(Nanos now) const;
    bool are_working(Nanos now) const;

  private:
    struct Straggler {
        Ptr<Cell> actor;
        Nanos since = 0;
        bool is_logged = false;
        bool is_interrupted = false;
    };

    bool is_working(const Straggler &straggler, Nanos now) const;

    const Nanos grace_period_;
    std::map<std::string, Straggler> all_;
};

}  // namespace motet
