// Makes the table of members for a value of cluster.url. Its forms are here because they share the connections of the
// stores.
#pragma once

#include <memory>
#include <string>

#include "core/cluster/table/member_table.h"

namespace motet::store {

// Does not connect yet. cluster: the name of the system. timeout: of each request. key: the public one of this node,
// for its row. Errors: BAD_VALUE.
Result<std::unique_ptr<MemberTable>> make_member_table(const std::string &url, const std::string &cluster,
                                                       Nanos timeout, const std::string &key = {});

}  // namespace motet::store
