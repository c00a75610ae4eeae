#include "core/features/durable/path_watch.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/features/durable/stored_message.h"

namespace motet::durable {

Status PathWatch::heartbeat(const std::string &node) {
    constexpr Nanos kInterval = 4 * kSecond;
    constexpr store::Millis kLasts = 12'000;  // cli/state.cpp waits for that
    const Nanos now = system_.clock().mono();
    if (now < heartbeat_at_) {
        return {};
    }
    Status status = store_.heartbeat({node, wall_time(system_), kLasts});
    heartbeat_at_ = status.ok() ? now + kInterval : now;
    return status;
}

// A path has no node for a moment while a cluster starts, or while its only node restarts. So it is reported only after
// about a minute. That time is counted in surveys, because no node can send heartbeats while the store is away. A path
// that this node can run is never reported: if it does not start, the node has another problem, which says why.
Status PathWatch::survey(std::string &problem) {
    constexpr int kSurveysUntilReport = 7;
    constexpr size_t kNamed = 3;
    const Nanos now = system_.clock().mono();
    if (now < survey_at_) {
        return {};
    }
    // The paths below /archive come before /user, and are meant to have no node.
    Result<std::vector<store::StoredPath>> found = store_.list_paths({wall_time(system_), "/user", true});
    if (!found.ok()) {
        return std::move(found.status());
    }
    std::map<std::string, int> unhosted;
    std::string names;
    size_t reported = 0;
    bool has_news = false;
    for (const store::StoredPath &each : found.value()) {
        if (const auto layout = queue_.find_layout(each.path); layout && layout->can_run) {
            continue;
        }
        const int surveys = unhosted[each.path] = std::min(unhosted_[each.path], kSurveysUntilReport) + 1;
        has_news = has_news || surveys == kSurveysUntilReport;
        if (surveys >= kSurveysUntilReport && ++reported <= kNamed) {
            names += (names.empty() ? "" : ", ") + printable(each.path);
        }
    }
    unhosted_.swap(unhosted);
    survey_at_ = now + (unhosted_.empty() ? 30 : 10) * kSecond;
    problem = reported == 0 ? ""
                            : "the store " + store_.name() + " has states or messages under " + names +
                                  (reported > kNamed ? " and " + std::to_string(reported - kNamed) + " more" : "") +
                                  ", which no node hosts; if a release has changed the path, use `motet state move`";
    if (has_news) {
        system_.log().warning(problem);
    }
    return {};
}

}  // namespace motet::durable
