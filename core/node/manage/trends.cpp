#include "core/node/manage/trends.h"

#include <cmath>
#include <memory>

namespace motet {

void Trends::add_to(System &system, Ptr<Remoting> remoting) {
    system.monitor().add_source(
        [&system, remoting, trends = std::make_shared<Trends>()](std::vector<Problem> &problems) {
            Reading reading{.at = system.clock().mono(),
                            .quota = system.driver() ? CpuQuota() : cpu_quota(),
                            .groups = system.monitor().report().groups};
            if (remoting) {
                reading.remoting = remoting->counters();
                reading.queued = remoting->queued();
            }
            if (const Pools *pools = system.extensions().find<Pools>()) {
                reading.pools = pools->report();
            }
            trends->update(std::move(reading), problems);
        });
}

void Trends::note(const std::string &subject, Streak streak) {
    const auto known = streaks_.find(subject);
    streak.first = known == streaks_.end() ? streak.last : known->second.first;
    streaks_[subject] = std::move(streak);
}

void Trends::check_quota(const Reading &reading, std::vector<Problem> &problems) {
    const Nanos elapsed_ms = std::max<Nanos>((reading.at - last_.at) / kMillisecond, 1);
    throttled_.add(last_.quota.cores > 0 ? (reading.quota.throttled - last_.quota.throttled) / elapsed_ms * 1000 : 0);
    if (const Nanos percent = std::min(throttled_.usual(), kSecond) * 100 / kSecond;
        percent >= 25 && reading.quota.cores > 0) {
        problems.push_back(
            {ProblemKind::throttled, "its CPU quota of " + std::to_string(std::lround(reading.quota.cores * 100)) +
                                         " % of a core throttles the process in " + std::to_string(percent) +
                                         " % of all periods; raise the CPU limit of its container"});
    }
}

// A node that was refused tries again after some seconds.
void Trends::check_refusals(const Reading &reading) {
    using Counters = Remoting::Counters;
    for (const auto &[count, what] : {std::pair(&Counters::refused_connections, "connections without a valid key"),
                                      std::pair(&Counters::refused_hellos, "the handshakes of other nodes"),
                                      std::pair(&Counters::untrusted, "messages that their sender may not send"),
                                      std::pair(&Counters::malformed_frames, "malformed frames")}) {
        if (reading.remoting.*count > last_.remoting.*count) {
            note(what, {.last = reading.at,
                        .longest_pause = 15 * kSecond,
                        .needed = 20 * kSecond,
                        .problem = {ProblemKind::refused,
                                    std::string("the node keeps refusing ") + what + "; its log says why"}});
        }
    }
}

// A routee that keeps failing in its start is not missing while it starts.
void Trends::check_pools(const Reading &reading) {
    for (const auto &[group, pool] : reading.pools) {
        if (pool.idle == 0 && pool.waiting > 0) {
            note(group, {.last = reading.at,
                         .needed = 300 * kSecond,
                         .problem = {ProblemKind::pool,
                                     "the pool " + group + " has no idle routee, and " + std::to_string(pool.waiting) +
                                         " messages wait",
                                     {group, group, {}}}});
        }
        if (pool.missing > 0) {
            note("routees of " + group,
                 {.last = reading.at,
                  .longest_pause = 5 * kSecond,
                  .needed = 10 * kSecond,
                  .problem = {ProblemKind::routees,
                              "the pool " + group + " misses " + std::to_string(pool.missing) + " of its routees" +
                                  (pool.why_missing.empty() ? "" : "; " + pool.why_missing),
                              {group, group, {}}}});
        }
    }
}

// Entities that passivate start far more often than their number grows.
void Trends::check_growth(const Reading &reading, std::vector<Problem> &problems) {
    constexpr Nanos kPeriod = 1800 * kSecond;
    for (const GroupReport &group : reading.groups) {
        Growth &growth = growth_.try_emplace(group.name, Growth{reading.at, group.actors, group.started}).first->second;
        if (reading.at - growth.at >= kPeriod) {
            const int64_t more = group.actors - growth.actors;
            const bool grows = more > 1000 && 2 * static_cast<uint64_t>(more) > group.started - growth.started;
            growth = {reading.at, group.actors, group.started, grows ? growth.periods + 1 : 0};
        }
        if (growth.periods >= 3) {
            problems.push_back(
                {ProblemKind::leak,
                 group.name + " has grown to " + std::to_string(group.actors) +
                     " actors, and most new ones never stop; for entities, host them with passivate_after",
                 {group.name, group.name, {}},
                 growth.periods * kPeriod});
        }
    }
}

void Trends::update(Reading reading, std::vector<Problem> &problems) {
    check_quota(reading, problems);
    check_refusals(reading);
    check_growth(reading, problems);
    for (const auto &[peer, bytes] : reading.queued) {
        if (const size_t mebibytes = bytes >> 20; mebibytes > 0) {
            note(peer.text(), {.last = reading.at,
                               .needed = 60 * kSecond,
                               .problem = {ProblemKind::link, "the link to " + peer.text() + " is slow: " +
                                                                  std::to_string(mebibytes) + " MiB wait to be sent"}});
        }
    }
    check_pools(reading);
    std::erase_if(streaks_,
                  [&](const auto &each) { return reading.at - each.second.last > each.second.longest_pause; });
    for (const auto &[subject, streak] : streaks_) {
        if (streak.last - streak.first >= streak.needed) {
            problems.emplace_back(Problem(streak.problem).about(subject)).age = reading.at - streak.first;
        }
    }
    last_ = std::move(reading);
}

}  // namespace motet
