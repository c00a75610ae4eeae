#include "core/cluster/state/accepted_values.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <vector>

#include "core/base/config/value.h"

namespace motet {

namespace {

using VersionNumbers = std::vector<uint64_t>;  // without zeros at the end, so that 2 equals 2.0

std::optional<VersionNumbers> version_numbers(std::string_view text) {
    VersionNumbers numbers;
    for (size_t at = 0; at <= text.size();) {
        const size_t dot = std::min(text.find('.', at), text.size());
        const auto [end, error] = std::from_chars(text.data() + at, text.data() + dot, numbers.emplace_back());
        if (error != std::errc() || end != text.data() + dot) {
            return std::nullopt;
        }
        at = dot + 1;
    }
    while (!numbers.empty() && numbers.back() == 0) {
        numbers.pop_back();
    }
    return numbers;
}

struct VersionRange {
    VersionNumbers least;
    VersionNumbers most;
};

// REQUIRES: the rule contains "..".
std::optional<VersionRange> version_range(std::string_view rule) {
    const size_t dots = rule.find("..");
    const auto least = dots == 0 ? VersionNumbers() : version_numbers(rule.substr(0, dots));
    const auto most = dots + 2 == rule.size() ? VersionNumbers{UINT64_MAX} : version_numbers(rule.substr(dots + 2));
    return least && most && *least <= *most ? std::optional(VersionRange{*least, *most}) : std::nullopt;
}

bool is_range_rule(std::string_view rule) { return rule.find("..") != std::string_view::npos; }

bool rule_accepts(std::string_view rule, std::string_view value) {
    if (is_range_rule(rule)) {
        const std::optional<VersionRange> range = version_range(rule);
        const std::optional<VersionNumbers> version = version_numbers(value);
        return range && version && range->least <= *version && *version <= range->most;
    }
    return rule.ends_with('*') ? value.starts_with(rule.substr(0, rule.size() - 1)) : value == rule;
}

}  // namespace

Status check_accepted_values(std::string_view rules) {
    for (const std::string &rule : parse_list(rules)) {
        if (is_range_rule(rule) && !version_range(rule)) {
            return Status(Code::BAD_VALUE, "range \"" + rule +
                                               "\": expected the lowest and the highest version, each as numbers with "
                                               "dots, such as 3..5, 1.4..2.0 or 3..");
        }
    }
    return {};
}

bool is_accepted_value(std::string_view rules, std::string_view value) {
    const std::vector<std::string> all = parse_list(rules);
    return std::any_of(all.begin(), all.end(), [value](const std::string &rule) { return rule_accepts(rule, value); });
}

}  // namespace motet
