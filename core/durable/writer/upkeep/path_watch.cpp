#include "core/durable/writer/upkeep/path_watch.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/durable/step/stored_message.h"

namespace motet::durable {

constexpr store::Millis kFreshHeartbeat = 2500;

// A member of a cluster sends one in each round of its writer, which comes at least once a second. The first one
// precedes the claims. Now and then another one uses the connection of the commits, so that no firewall forgets it.
void PathWatch::heartbeat(Jobs &jobs, const std::string &node) {
    const Nanos interval = is_in_cluster_ ? kSecond / 2 : 4 * kSecond;
    const Nanos now = system_.clock().mono();
    if (now < heartbeat_at_ || heartbeats_.any()) {
        return;
    }
    const bool is_in_turn = now >= in_turn_at_;
    in_turn_at_ = is_in_turn ? now + 30 * kSecond : in_turn_at_;
    jobs.add(
        is_in_turn ? Lane::in_turn : Lane::routine, store::Heartbeat{node, wall_time(system_), kHeartbeatLasts},
        &store::StoreQueries::heartbeat,
        [this, now, interval](const store::Heartbeat &, Status written) {
            heartbeat_at_ = written.ok() ? now + interval : now;
            return written;
        },
        heartbeats_.token());
}

void PathWatch::withdraw(Jobs &jobs, const std::string &node) {
    if (in_turn_at_ != 0) {  // it has sent a heartbeat
        jobs.add(Lane::in_turn, store::Heartbeat{node, wall_time(system_), 0}, &store::StoreQueries::heartbeat,
                 [](const store::Heartbeat &, Status written) { return written; });
    }
}

// After a restart of the whole cluster, the claims are those of another cluster too. So a rival counts only while its
// last heartbeat is fresh, which delays a start after a crash by 2.5 s. One that has shown that it runs keeps its
// partitions until its heartbeat has expired. It also gets some more checks, because no node can send heartbeats while
// the store is away.
Result<bool> PathWatch::admits(const Layout &layout, int32_t cluster) {
    constexpr Nanos kBetweenChecks = 200 * kMillisecond;
    constexpr int kChecksAfterExpiry = 12;
    const std::string &path = layout.path;
    const Nanos now = system_.clock().mono();
    heartbeat_at_ = std::exchange(is_in_cluster_, true) ? heartbeat_at_ : now;
    const auto known = refusals_.find(path);
    if (known != refusals_.end() && now - known->second.checked_at < kBetweenChecks) {
        return false;
    }
    Result<std::vector<store::Rival>> found = store_.find_rivals({wall_time(system_), path, cluster});
    if (!found.ok()) {
        return std::move(found.status());
    }
    const auto rival = std::ranges::find_if_not(found.value(), layout.is_member, &store::Rival::node);
    const bool is_absent = rival == found.value().end();
    const bool is_fresh = !is_absent && kHeartbeatLasts - rival->left < kFreshHeartbeat;
    Refusal &refusal = refusals_.try_emplace(path, Refusal{"", now}).first->second;
    refusal.checked_at = now;
    refusal.absent = is_absent ? refusal.absent + 1 : 0;
    if (refusal.is_confirmed ? refusal.absent >= kChecksAfterExpiry : !is_fresh) {
        refusals_.erase(path);
        return true;
    }
    if (is_fresh) {
        refusal.node = rival->node;
        if (now - refusal.since > (kFreshHeartbeat + 500) * kMillisecond &&
            !std::exchange(refusal.is_confirmed, true)) {
            system_.log().error(describe_rival());
        }
    }
    return false;
}

// The owners stay the same, so no actor notices it.
Status PathWatch::follow_cluster(Hosted &hosted) {
    const Nanos now = system_.clock().mono();
    if (now < follow_at_) {
        return {};
    }
    follow_at_ = now + kSecond / 2;
    std::vector<store::Claim> changed;
    int32_t cluster = 0;
    for (const auto &[id, each] : hosted) {
        if (const Layout &layout = *each.partition->layout; each.claim && !layout.is_plain()) {
            cluster = cluster != 0 ? cluster : layout.cluster();
            if (each.claim->cluster != cluster && !each.is_over() && layout.may_claim(id.second)) {
                changed.push_back(*each.claim);
            }
        }
    }
    Status status = changed.empty() ? Status() : store_.change_cluster(changed, cluster);
    for (size_t at = 0; status.ok() && at < changed.size(); ++at) {
        hosted.at({changed[at].path, changed[at].partition}).claim->cluster = cluster;
    }
    return status;
}

// A path that is no longer checked is no longer wanted here.
std::string PathWatch::describe_rival() const {
    for (const auto &[path, refusal] : refusals_) {
        if (refusal.is_confirmed && system_.clock().mono() - refusal.checked_at < 5 * kSecond) {
            return "another cluster runs " + printable(path) + " from the store " + store_name_ + ", on " +
                   printable(refusal.node) +
                   "; give both the same cluster.url, so that they form one cluster, or give each a store of its own";
        }
    }
    return {};
}

}  // namespace motet::durable
