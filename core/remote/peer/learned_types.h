// LearnedTypes are the message types that one peer has sent, and that the program does not use itself. If there are too
// many, the oldest is removed. So no peer can use up the numbers that others need.
// Knows: the numbers. Must never know: messages.
#pragma once

#include <algorithm>
#include <deque>

#include "core/local/message/type_table.h"

namespace motet {

class LearnedTypes {
  public:
    explicit LearnedTypes(TypeTable &table) : table_(table) {}
    ~LearnedTypes() { clear(); }
    LearnedTypes(const LearnedTypes &) = delete;
    LearnedTypes &operator=(const LearnedTypes &) = delete;

    // Returns the number of a name.
    Result<TypeId> learn(std::string_view name) {
        Result<TypeId> type = table_.learn(name);
        if (!type.ok() || type.value() < TypeTable::kFirstLearned) {
            return type;
        }
        if (holds(type.value())) {
            table_.release(type.value());
            return type;
        }
        held_.push_back(type.value());
        if (held_.size() > kMax) {
            table_.release(held_.front());
            held_.pop_front();
        }
        return type;
    }

    // Returns whether a number from kFirstLearned on still stands for the name for which learn() returned it.
    bool holds(TypeId type) const { return std::find(held_.begin(), held_.end(), type) != held_.end(); }

    void clear() {
        std::for_each(held_.begin(), held_.end(), [this](TypeId type) { table_.release(type); });
        held_.clear();
    }

  private:
    static constexpr size_t kMax = 128;

    TypeTable &table_;
    std::deque<TypeId> held_;  // the oldest first
};

}  // namespace motet
