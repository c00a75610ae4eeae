// The payloads with which a node follows an entity. A program writes the fields that docs/messages.md lists, and its
// node then asks for one page after the other.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/text.h"
#include "core/local/message/message.h"

namespace motet {

struct FollowFields {
    static constexpr int64_t kMaxFollowers =
        256;  // a thread gives a page to all of them, and does nothing else meanwhile

    std::string what;
    int64_t after = 0;
    std::string task = {};
    uint64_t mark = 0;
    bool continues = false;   // `after` and `mark` are from a page, so the answer can wait until there is news
    int64_t followers = 1;    // that share this ask
    std::string cursor = {};  // as a program gives it. Its node turns that into the other fields
    int64_t writer = 0;       // this and the next name a commit that the store must have; 0: none
    int64_t number = 0;

    static constexpr std::string_view names[] = {"what",      "after",  "task",   "mark",  "continues",
                                                 "followers", "cursor", "writer", "number"};
    static constexpr size_t kRequired = 1;
    auto fields(auto use) { return use(what, after, task, mark, continues, followers, cursor, writer, number); }

    // Returns the call that a host must open to clients for this.
    std::string as_call_of(std::string_view entities) const {
        return std::string(entities) + ".follow." + folded(what);
    }
};

struct FollowPage {
    std::string_view type;  // of the items
    std::vector<Bytes> items = {};
    int64_t after = 0;
    uint64_t mark = 0;   // stands for a state, one incarnation of a list, or one run of a task
    int64_t writer = 0;  // this and the next name a commit after which the store had these rows
    int64_t number = 0;

    // A follower need not have declared the class, so the host tells it which unknown fields are not renamed ones.
    std::vector<std::string> retired = {};
    std::vector<std::string> state = {};  // the keys of its fields, if the items are states

    static constexpr std::string_view names[] = {"type",   "items",  "after",   "mark",
                                                 "writer", "number", "retired", "state"};
    static constexpr size_t kRequired = 4;
    auto fields(auto use) { return use(type, items, after, mark, writer, number, retired, state); }
};

}  // namespace motet
