// FencingTokens checks an invariant: within one cluster, each new owner of a key has a higher fencing token than all
// earlier owners had.
// Knows: the last token of each key. Must never know: why a key moves.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "core/cluster/driver/cluster.h"

namespace motet {

class FencingTokens {
  public:
    // Call it whenever a node handles a message for a key.
    void check(const Cluster &node, const std::string &key) {
        const Id128 cluster = node.inspect([](const Membership &machine, Now) { return machine.cluster(); });
        const Write write{node.self().uid, node.fencing_token()};
        const Write before = std::exchange(last_[{cluster, key}], write);
        EXPECT_GE(write.token, before.token + (write.node == before.node ? 0 : 1))
            << "the token of " << key << " on " << node.self().address.text();
    }

  private:
    struct Write {
        uint64_t node = 0;
        uint64_t token = 0;
    };

    std::map<std::pair<Id128, std::string>, Write> last_;
};

}  // namespace motet
