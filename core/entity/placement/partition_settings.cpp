#include "core/entity/placement/partition_settings.h"

namespace motet {

std::string PartitionSettings::describe_placement() const {
    std::string text = role.empty() ? "" : " on members with the role \"" + role + "\"";
    if (strategy != &AllocationStrategy::all()[0]) {
        text += " with the strategy " + std::string(strategy->name);
    }
    for (const std::string &path : family) {
        text += (&path == &family[0] ? " in the family " : ", ") + path;
    }
    return text;
}

}  // namespace motet
