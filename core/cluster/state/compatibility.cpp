#include "core/cluster/state/compatibility.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/config/cluster_use.h"
#include "core/base/config/key.h"
#include "core/base/config/value.h"
#include "core/base/status.h"

namespace motet {

namespace {

// AcceptedValues are a program's own check of compatibility: the values of other nodes with which it can work.

// The rules have commas between them. Each is a value, a prefix ("2.*"), or a range of versions ("1.4..2", "3..").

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

// Errors: BAD_VALUE, with the rule.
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

// An invalid rule accepts nothing.
bool is_accepted_value(std::string_view rules, std::string_view value) {
    const std::vector<std::string> all = parse_list(rules);
    return std::any_of(all.begin(), all.end(), [value](const std::string &rule) { return rule_accepts(rule, value); });
}

// The settings that must be equal on all members. A new key or default here would refuse the release before.
constexpr const char *kOwnKeys[] = {"cluster.downing.strategy", "cluster.downing.role", "cluster.downing.merge",
                                    "cluster.quorum-lease.duration", "cluster.quorum-lease.margin"};

// The rules of the second prefix travel like values, but are not compared.
constexpr std::string_view kValuePrefix = "cluster.compatibility.value.";
constexpr std::string_view kAcceptPrefix = "cluster.compatibility.accept.";

// Whether one side has a rule that accepts the value of the other one.
bool accepts_value_of(const Requirements &side, const Requirements &other, const std::string &key) {
    if (!key.starts_with(kValuePrefix)) {
        return false;
    }
    const auto rules = side.by_key.find(std::string(kAcceptPrefix) + key.substr(kValuePrefix.size()));
    const auto theirs = other.by_key.find(key);
    return rules != side.by_key.end() &&
           is_accepted_value(rules->second.value, theirs == other.by_key.end() ? "" : theirs->second.value);
}

// Errors: BAD_VALUE.
Status add_values_of_program(const Config &config, Requirements &requirements) {
    for (const std::string &name : config.names("cluster.compatibility.value")) {
        requirements.by_key[std::string(kValuePrefix) + name] = {
            config.text("cluster.compatibility.value.<name>", name)};
    }
    for (const std::string &name : config.names("cluster.compatibility.accept")) {
        const std::string key = std::string(kAcceptPrefix) + name;
        const std::string value_key = std::string(kValuePrefix) + name;
        const std::string rules = config.text("cluster.compatibility.accept.<name>", name);
        if (!requirements.by_key.contains(value_key)) {
            return Status(Code::BAD_VALUE, key + ": this node has no such value; expected " + value_key + " too");
        }
        if (Status checked = check_accepted_values(rules); !checked.ok()) {
            return Status(Code::BAD_VALUE, key + ": " + checked.message());
        }
        requirements.by_key[key] = {rules};
    }
    return {};
}

// Returns the keys of a list as the table spells them.
std::vector<std::string> known_spellings(std::vector<std::string> keys) {
    for (std::string &key : keys) {
        if (std::optional<KnownKey> known = find_key(key)) {
            key = std::move(known->key);
        }
    }
    return keys;
}

// The settings whose values must never be sent to other nodes.
bool is_secret(const std::string &key) {
    return key == "remote.cookie" || key == "store.url" || key == "cluster.url" || key == "otlp.endpoint" ||
           key == "otlp.headers" || key.rfind("remote.curve.", 0) == 0;
}

bool have_same_meaning(const Requirements &left, const Requirements &right, const std::string &key) {
    const std::optional<KnownKey> known = find_key(key);
    return known && left.by_key.contains(key) && right.by_key.contains(key) &&
           mean_the_same(*known->setting, left.by_key.at(key).value, right.by_key.at(key).value);
}

std::string told(const Requirements &side, const std::string &key) {
    const auto found = side.by_key.find(key);
    return found == side.by_key.end() ? "not set" : "\"" + found->second.value + "\"";
}

Status check(const Requirements &requirements) {
    size_t bytes = 0;
    for (const auto &[key, requirement] : requirements.by_key) {
        bytes += key.size() + requirement.value.size() + 8;
        if (key.size() > kMaxRequirementKey || requirement.value.size() > kMaxRequirementValue) {
            return Status(Code::BAD_VALUE, "cluster.compatibility: key \"" + key.substr(0, kMaxRequirementKey) +
                                               "\": expected a key of at most " + std::to_string(kMaxRequirementKey) +
                                               " bytes and a value of at most " + std::to_string(kMaxRequirementValue));
        }
    }
    if (requirements.by_key.size() > kMaxRequirements || bytes > kMaxRequirementBytes) {
        return Status(Code::BAD_VALUE, "cluster.compatibility: " + std::to_string(requirements.by_key.size()) +
                                           " keys with " + std::to_string(bytes) + " bytes; expected at most " +
                                           std::to_string(kMaxRequirements) + " keys with " +
                                           std::to_string(kMaxRequirementBytes) + " bytes");
    }
    return {};
}

}  // namespace

Result<Requirements> Requirements::from(const Config &config) {
    Requirements requirements;
    requirements.enforced = config.boolean("cluster.compatibility.enforce");
    std::vector<std::string> keys(std::begin(kOwnKeys), std::end(kOwnKeys));
    if (uses_member_table(config)) {  // each row has the lease of its node
        std::erase(keys, "cluster.quorum-lease.duration");
    }
    for (const std::string &key : known_spellings(config.list("cluster.compatibility.keys"))) {
        if (is_secret(key)) {
            return Status(Code::BAD_VALUE,
                          "cluster.compatibility.keys: \"" + key +
                              "\" is a secret, and would be sent to other nodes; expected another key");
        }
        keys.push_back(key);
    }
    for (const std::string &key : keys) {
        Result<std::string> value = config.get(key);
        if (!value.ok()) {
            return Status(Code::BAD_VALUE, "cluster.compatibility.keys: " + value.status().message());
        }
        requirements.by_key[key] = {std::move(value.value())};
    }
    if (Status added = add_values_of_program(config, requirements); !added.ok()) {
        return added;
    }
    for (const std::string &key : known_spellings(config.list("cluster.compatibility.log-only"))) {
        const auto found = requirements.by_key.find(key);
        if (found == requirements.by_key.end()) {
            return Status(Code::BAD_VALUE, "cluster.compatibility.log-only: \"" + key +
                                               "\" is not compared; expected one of the keys that are");
        }
        found->second.enforced = false;
    }
    if (Status checked = check(requirements); !checked.ok()) {
        return checked;
    }
    return requirements;
}

Difference difference(const Requirements &joiner, const Requirements &member) {
    std::set<std::string> keys;
    for (const Requirements *side : {&joiner, &member}) {
        for (const auto &[key, requirement] : side->by_key) {
            keys.insert(key);
        }
    }
    Difference difference;
    for (const std::string &key : keys) {
        const std::string theirs = told(joiner, key);
        const std::string ours = told(member, key);
        if (theirs == ours || have_same_meaning(joiner, member, key) || key.starts_with(kAcceptPrefix) ||
            accepts_value_of(joiner, member, key) || accepts_value_of(member, joiner, key)) {
            continue;
        }
        const auto enforces = [&](const Requirements &side) {
            const auto found = side.by_key.find(key);
            return found == side.by_key.end() || found->second.enforced;
        };
        const std::string text = key + " is " + theirs + " on the new node and " + ours + " in the cluster";
        difference.logged += (difference.logged.empty() ? "" : ", ") + text;
        if (joiner.enforced && enforces(joiner) && enforces(member)) {
            difference.fatal += (difference.fatal.empty() ? "" : ", ") + text;
        }
    }
    return difference;
}

}  // namespace motet
