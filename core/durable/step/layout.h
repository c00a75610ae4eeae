// Layout describes the durable actors that were spawned under one path. A ClaimGroup is those of them that share a
// claim, for as long as they run on this node. Knows: how a message finds its key and partition. Must never know: how
// nodes agree where a partition runs.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/local/message/address.h"
#include "core/store/rows.h"

namespace motet::durable {

// See properties.def.
struct TaskSettings {
    int32_t limit = 0;
    Nanos attempt_timeout = 0;  // 0: the default
    int32_t cluster_limit = 0;  // this and the next two: 0 for none
    double rate = 0;
    int32_t group_limit = 0;
};

// See properties.def.
struct Durability {
    bool is_on = false;
    int32_t version = 0;
    std::vector<std::string> retired_fields;
    int32_t attempts = 20;
    Nanos remember_ids = 168 * 3600 * kSecond;
    int64_t max_backlog = int64_t{256} << 20;
    std::vector<std::string> row_lists;
    std::vector<std::string> row_maps;
    bool publishes_state = false;
    std::string indexes;
    std::vector<std::string> followed;
    std::vector<std::string> open_to_sql;
    TaskSettings tasks;
};

// Returns the name of an instance in the store: in its claims, its heartbeats and its tasks.
inline std::string name_in_store(const UniqueAddress &node) {
    return node.address.text() + "#" + std::to_string(instance_of(node.uid));
}

struct Layout {
    std::string path;
    Durability settings;
    int32_t count = 1;
    bool is_keyed = false;  // they are entities
    bool can_run = true;    // this node has their handler, and their role
    bool passivates = false;

    // For a cluster. Return the node that runs a partition, and whether this node may claim it now.
    std::function<std::optional<Address>(int32_t number)> owner_of = {};
    std::function<bool(int32_t number)> may_claim = {};
    std::function<int32_t()> cluster = {};  // returns its number for store::Claim::cluster, which is above 0
    std::function<bool(const std::string &node)> is_member = {};  // node: see name_in_store()
    // Returns INCOMPATIBLE if the members that run the actors do not read the store of this node.
    std::function<Status()> check_post = {};
    std::vector<store::TableRef> tables = {};  // see tables_of()
    std::string of_class = {};                 // empty if it has no methods
    int64_t release = 0;                       // store::Release::names; 0 unless this node runs it in a cluster

    bool has_entities() const { return is_keyed; }
    bool is_plain() const { return !may_claim; }
    bool has_collections() const { return !settings.row_lists.empty() || !settings.row_maps.empty(); }
    // Whether the store must check its tables, or number its release, before it runs.
    bool needs_preparation() const { return release != 0 || !tables.empty(); }
    std::string name() const { return path.substr(path.rfind('/') + 1); }
    bool can_be_followed(std::string_view what) const;
};

using PartitionId = std::pair<std::string, int32_t>;  // path and number

struct ClaimGroup {
    ClaimGroup(std::shared_ptr<const Layout> of, int32_t number) : layout(std::move(of)), id(layout->path, number) {}

    const std::shared_ptr<const Layout> layout;
    const PartitionId id;
};

}  // namespace motet::durable
