#include "core/local/actor/lifecycle/tree_node.h"

#include "core/local/actor/cell.h"

namespace motet {

TreeNode::TreeNode(Cell *parent, ActorName name)
    : parent_(parent), name_(std::move(name)), family_(&Family::none(false)) {}

TreeNode::~TreeNode() {
    if (Family *family = family_.load(); family != &Family::none(false) && family != &Family::none(true)) {
        delete family;
    }
}

std::string TreeNode::local_path() const { return parent_ ? parent_->tree().local_path() + "/" + name_.text() : ""; }

size_t TreeNode::path_size() const {
    size_t size = 0;
    for (const TreeNode *node = this; node->parent_; node = &node->parent_->tree()) {
        size += 1 + node->name_.size();
    }
    return size;
}

bool TreeNode::is_system_actor() const {
    const TreeNode *top = this;
    while (top->parent_ && top->parent_->parent()) {
        top = &top->parent_->tree();
    }
    return top == this || top->name_.is("system");
}

Family &TreeNode::family() {
    Family *family = family_.load(std::memory_order_acquire);
    if (family == &Family::none(false)) {
        auto made = std::make_unique<Family>();
        if (family_.compare_exchange_strong(family, made.get(), std::memory_order_acq_rel)) {
            family = made.release();
        }
    }
    return *family;
}

void TreeNode::accept_children(bool accept) {
    Family *family = family_.load(std::memory_order_acquire);
    if (family == &Family::none(accept) && family_.compare_exchange_strong(family, &Family::none(!accept))) {
        return;
    }
    if (family != &Family::none(!accept)) {
        family->close(!accept);
    }
}

}  // namespace motet
