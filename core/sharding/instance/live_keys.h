// Lists the keys of entities that are not durable. No store knows them, so the partition that gets the request asks all
// partitions for their first keys, and merges the answers. Its questions are messages for entities, which wait during a
// move and follow it. So a key that moves is listed like any other.
//
// Knows: pages. Must never know: where a partition runs.
#pragma once

#include <functional>
#include <string_view>

namespace motet {

class Context;

// Returns whether a ListKeys is such a question to one partition.
bool asks_one_partition(const Context &context);

// Handles the ListKeys of a program, in the parent of some entities. The reply follows when all partitions have
// answered.
void list_live_keys(Context &context, int partitions);

// Answers the question to one partition. each_name calls its argument with each live key, as that is in a path.
using NameVisitor = std::function<void(std::string_view)>;
void answer_with_live_keys(Context &context, const std::function<void(const NameVisitor &)> &each_name);

}  // namespace motet
