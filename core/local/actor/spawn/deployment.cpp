#include "core/local/actor/spawn/deployment.h"

#include <algorithm>
#include <ranges>
#include <string_view>

#include "core/base/text.h"
#include "core/local/actor/path.h"

namespace motet {

namespace {

constexpr std::string_view kRest = "**";

enum class PatternKind { exact, any, prefix, rest };

PatternKind kind_of(std::string_view pattern) {
    if (pattern == kRest) {
        return PatternKind::rest;
    }
    return pattern == "*" ? PatternKind::any : pattern.ends_with('*') ? PatternKind::prefix : PatternKind::exact;
}

bool has_rest(const std::vector<std::string> &pattern) { return pattern.back() == kRest; }

bool matches_path(const std::vector<std::string> &pattern, const std::vector<std::string> &names) {
    size_t fixed = has_rest(pattern) ? pattern.size() - 1 : pattern.size();
    if (has_rest(pattern) ? names.size() <= fixed : names.size() != fixed) {
        return false;
    }
    return std::equal(pattern.begin(), pattern.begin() + static_cast<ptrdiff_t>(fixed), names.begin(),
                      [](std::string_view part, std::string_view name) { return motet::matches(part, name); });
}

// Returns whether left takes precedence over right.
bool before(const std::vector<std::string> &left, const std::vector<std::string> &right) {
    if (has_rest(left) != has_rest(right)) {
        return has_rest(right);
    }
    return std::lexicographical_compare(left.begin(), left.end(), right.begin(), right.end(),
                                        [](const std::string &one, const std::string &other) {
                                            PatternKind kind = kind_of(one);
                                            return kind != kind_of(other)        ? kind < kind_of(other)
                                                   : kind == PatternKind::prefix ? one.size() > other.size()
                                                                                 : false;
                                        });
}

Result<std::vector<std::string>> parse(const std::string &path) {
    auto bad = [&](const char *problem) {
        return Status(Code::BAD_VALUE, "actor.deployment.\"" + path + "\": " + problem);
    };
    if (!path.starts_with('/') || path.size() < 2) {
        return bad("a path begins with '/' and has a name, such as \"/service/worker\" or \"/service/*\"");
    }
    const auto pattern = std::ranges::to<std::vector<std::string>>(split_at(std::string_view(path).substr(1), '/'));
    for (const std::string &part : pattern) {
        if (part == kRest ? &part != &pattern.back() : part.find('*') < part.size() - 1) {
            return bad("\"*\" may stand for a whole name or at its end, \"**\" only for the last of the path");
        }
        const std::string_view name = std::string_view(part).substr(0, part.find('*'));
        if (part != kRest && part != "*" && !check_actor_name(name).ok()) {
            return bad(("\"" + part + "\" is not a name of an actor").c_str());
        }
    }
    return pattern;
}

}  // namespace

Result<Deployments> Deployments::read(const Config &config) {
    Deployments deployments;
    for (const std::string &path : config.names("actor.deployment")) {
        Result<std::vector<std::string>> pattern = parse(path);
        if (!pattern.ok()) {
            return std::move(pattern.status());
        }
        deployments.entries_.push_back(
            {std::move(pattern.value()), {path, config.texts("actor.deployment.<path>.<property>", path)}});
    }
    std::stable_sort(deployments.entries_.begin(), deployments.entries_.end(),
                     [](const Entry &left, const Entry &right) { return before(left.pattern, right.pattern); });
    return deployments;
}

std::vector<Deployment> Deployments::all() const {
    std::vector<Deployment> all;
    for (const Entry &entry : entries_) {
        all.push_back(entry.deployment);
    }
    return all;
}

const Deployment *Deployments::find(const std::vector<std::string> &names) const {
    auto found = std::find_if(entries_.begin(), entries_.end(),
                              [&](const Entry &entry) { return matches_path(entry.pattern, names); });
    return found == entries_.end() ? nullptr : &found->deployment;
}

}  // namespace motet
