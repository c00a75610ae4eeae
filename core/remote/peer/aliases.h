// Aliases gives a remote child one reference on each of its two nodes. The child has two paths: that of its proxy on
// the node of its parent, and its real one. On each node, the path that leads to the other one is an alias of the local
// cell, so a program can compare the senders and the references in messages with those that it has.
//
// A message can name an actor after its end, so an alias lasts as long as anything else holds its cell.
//
// Any thread can use it. Knows: paths, cells. Must never know: which of the two a cell is.
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <unordered_map>

#include "core/base/lock_check.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/extensions.h"

namespace motet {

class Aliases final : public Extension {
  public:
    // other: the ref on the other node. Without an incarnation, it stands for each.
    void add(const ActorRef &other, Ptr<Cell> cell);

    // Notes that one of the cells has ended, or is about to.
    void note_end();

    // Returns the cell of which a ref is an alias, or else the ref.
    Ref replace(Ref ref) const;

    // Returns the cell for a full path on the other node; nullptr if that is not an alias.
    Ref find(const std::string &path) const;

    void clear();

  private:
    using Table = std::unordered_map<std::string, Ptr<Cell>>;  // by full path

    void sweep_if_due();

    std::atomic<bool> is_empty_{true};
    mutable std::mutex mutex_;
    Table cells_ MOTET_GUARDED_BY(mutex_);
    size_t changes_ MOTET_GUARDED_BY(mutex_) = 0;  // since the last sweep
};

}  // namespace motet
