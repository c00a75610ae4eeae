#include "core/sharding/placement/partition_settings.h"

#include "core/base/text.h"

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

std::vector<std::string> PartitionSettings::shared_values() const {
    const char *kind = count == 0 ? "singleton" : entities ? "entities" : "partitions";
    return {kind, std::to_string(count), key, role, std::string(strategy->name), joined(family)};
}

std::string describe_difference(const std::vector<std::string> &own, const std::vector<std::string> &theirs) {
    constexpr size_t kCount = 1;
    constexpr size_t kLongest = 300;
    constexpr const char *kSuffixes[] = {"", ".partitions", ".key", ".role", ".strategy", ".family"};
    if (theirs.size() < own.size()) {
        return {};
    }
    const auto shown = [](std::string_view value) { return printable(value.substr(0, kLongest)); };
    const std::string &kind = own[0];
    if (kind != theirs[0]) {
        return "it has the property " + kind + " here, but " + shown(theirs[0]);
    }
    std::vector<std::string> differences;
    for (size_t at = kCount; at < std::size(kSuffixes); ++at) {
        const auto text = [&](const std::string &value) {
            return at == kCount ? shown(value) : value.empty() ? "not set" : "\"" + shown(value) + "\"";
        };
        if (own[at] != theirs[at]) {
            const std::string name = at == kCount && kind == "partitions" ? kind : kind + kSuffixes[at];
            differences.push_back(name + " is " + text(own[at]) + " here, but " + text(theirs[at]));
        }
    }
    return joined(differences, ", and ");
}

}  // namespace motet
