// TreeNode is the place of an actor in the tree of its system: its name, its parent, and its children.
// Knows: parents, families. Must never know: messages, the state of an actor. Any thread can use it.
#pragma once

#include <atomic>
#include <string>

#include "core/base/ref_bank.h"
#include "core/local/actor/lifecycle/family.h"
#include "core/local/actor/name.h"

namespace motet {

class Cell;

class TreeNode {
  public:
    TreeNode(Cell *parent, ActorName name);
    ~TreeNode();

    Cell *parent() const { return parent_.get(); }  // nullptr for the root
    const ActorName &name() const { return name_; }

    // Return the path without the address, "/user/a", and its size.
    std::string local_path() const;
    size_t path_size() const;

    // Returns whether this is a guardian, or below /system. Programs cannot stop these actors.
    bool is_system_actor() const;

    const Family &children() const { return *family_.load(std::memory_order_acquire); }

    // Returns the children in order to add one. Most actors have none, so the first call creates the family.
    Family &family();

    // An actor refuses new children while it stops or restarts.
    void accept_children(bool accept);

  private:
    friend class Family;

    const BankedPtr<Cell> parent_;
    const ActorName name_;
    std::atomic<Family *> family_;
    Cell *sibling_ = nullptr;  // belongs to the family of the parent
};

}  // namespace motet
