// OwnEntry is what this node publishes about itself: its roles, its version, and its member data.
// Knows: this node's own entry. Must never know: the entries of others, what a value means.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/cluster/membership/local_node.h"

namespace motet {

// Changes a value of the member data in place. The value is empty if the key is new. After an error, nothing changes.
using DataUpdate = std::function<Status(std::string &value)>;

class OwnEntry {
  public:
    explicit OwnEntry(LocalNode &node) : node_(node) {}

    // Sets a value of the program. nullopt: removes it. Errors: INVALID (the key, also a reserved one), TOO_LARGE.
    Status set_data(const std::string &key, std::optional<std::string> value);

    // Changes a value of the engine. An empty result removes it. REQUIRES: the key is reserved. Errors: those of
    // update, TOO_LARGE.
    Status update_reserved(const std::string &key, const DataUpdate &update);

    // Writes the changes into this node's entry in the state, if it is a member.
    void publish(Now now);

    // Returns this node as it joins.
    Member newcomer() const;

  private:
    Status store(const std::string &key, std::optional<std::string> value);

    LocalNode &node_;
    MemberData data_;
    uint32_t early_changes_ = 0;  // before this node was a member: its requests to join may have had different values
};

}  // namespace motet
