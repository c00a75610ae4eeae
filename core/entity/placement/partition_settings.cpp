#include "core/entity/placement/partition_settings.h"

#include <algorithm>

#include "core/base/text.h"

namespace motet {

bool opens_type(const std::vector<std::string> &open, std::string_view name, std::string_view type) {
    const bool is_call = type.size() > name.size() && type.starts_with(name) && type[name.size()] == '.';
    return std::ranges::any_of(open, [&](const std::string &each) {
        return each == type || (is_call && folded(each) == type.substr(name.size() + 1));
    });
}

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
