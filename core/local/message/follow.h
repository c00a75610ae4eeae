// The payloads with which a node follows an entity. A program writes the first three fields of a Follow, and its node
// then asks for one page after the other.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/text.h"
#include "core/local/message/message.h"

namespace motet {

struct FollowFields {
    std::string what;
    int64_t after = 0;
    std::string task = {};
    uint64_t mark = 0;
    bool continues = false;  // `after` and `mark` are from a page, so the answer can wait until there is news

    static constexpr std::string_view names[] = {"what", "after", "task", "mark", "continues"};
    static constexpr size_t kRequired = 1;
    auto fields(auto use) { return use(what, after, task, mark, continues); }

    // Returns the call that a host must open to clients for this.
    std::string as_call_of(std::string_view entities) const {
        return std::string(entities) + ".follow." + folded(what);
    }
};

struct FollowPage {
    std::string_view type;  // of the items
    std::vector<Bytes> items = {};
    int64_t after = 0;
    uint64_t mark = 0;  // stands for a state, one incarnation of a list, or one run of a task

    static constexpr std::string_view names[] = {"type", "items", "after", "mark"};
    auto fields(auto use) { return use(type, items, after, mark); }
};

}  // namespace motet
