// OwnEntry is what this node publishes about itself: its roles, its version, and its member data.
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
    explicit OwnEntry(LocalNode &node) : node_(node), data_(node.settings().initial_data) {}

    // Sets a value of the program. nullopt: removes it. Errors: INVALID (the key, also a reserved one), TOO_LARGE.
    Status set_data(const std::string &key, std::optional<std::string> value);

    // Changes a value of the engine. An empty result removes it. REQUIRES: the key is reserved. Errors: those of
    // update, TOO_LARGE.
    Status update_reserved(const std::string &key, const DataUpdate &update);

    // Writes the changes into this node's entry in the state, if it is a member. Changes of the program wait while
    // they would keep the cluster from converging.
    void publish(Now now);
    // Follows the convergence, and publishes what has waited. Call it often. REQUIRES: this node is a member.
    void run(Now now);

    const MemberData &data() const { return data_; }

    // Returns this node as it joins.
    Member newcomer() const;

  private:
    Status store(const std::string &key, std::optional<std::string> value);

    static constexpr Nanos kPause = 500 * kMillisecond;  // in which the leader and the singletons take their next step
    static constexpr Nanos kLongestPause = 3 * kSecond;
    static constexpr Nanos kLongestWait = 20 * kSecond;

    LocalNode &node_;
    MemberData data_;
    uint32_t early_changes_ = 0;  // before this node was a member: its requests to join may have had different values
    bool urgent_ = false;         // a value of the engine has changed
    std::optional<Nanos> agreed_at_;    // when all reachable members last had the same state
    Nanos resume_at_ = INT64_MIN;       // the end of the pause
    std::optional<Nanos> waits_since_;  // a change that is not published
};

}  // namespace motet
