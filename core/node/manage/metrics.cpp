#include "core/node/manage/metrics.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <string>

#include "core/base/block_pool.h"
#include "core/base/log_queue.h"
#include "core/base/machine.h"
#include "core/base/process_usage.h"
#include "core/base/version.h"
#include "core/cluster/membership/ignored.h"
#include "core/durable/durables.h"
#include "core/features/map/maps.h"
#include "core/features/router/pools.h"
#include "core/features/ticket/tickets.h"
#include "core/features/topic/topics.h"
#include "core/local/actor/monitor/monitor.h"
#include "core/node/manage/problems.h"
#include "core/sharding/partition/report.h"

namespace motet {

namespace {

double in_seconds(Nanos time) { return static_cast<double>(time) / static_cast<double>(kSecond); }

// Each function returns a new metric, which is valid until the next one is added.
struct MetricList {
    using Unit = Metric::Unit;

    Metric &counter(const char *name, const char *meaning, Unit unit = Unit::none) {
        return all.emplace_back(Metric{Metric::Kind::counter, name, unit, meaning});
    }
    Metric &gauge(const char *name, const char *meaning, Unit unit = Unit::none) {
        return all.emplace_back(Metric{Metric::Kind::gauge, name, unit, meaning});
    }
    Metric &histogram(const char *name, const char *meaning) {
        Metric &metric = all.emplace_back(Metric{Metric::Kind::histogram, name, Unit::seconds, meaning});
        std::ranges::transform(kDurationBounds, std::back_inserter(metric.bounds), in_seconds);
        return metric;
    }

    std::vector<Metric> all;
};

void add_times(Metric &histogram, const RunTimes &times, Metric::Labels labels) {
    histogram.series.push_back({std::move(labels), times.seconds, {times.buckets.begin(), times.buckets.end()}});
}

// Adds a series for each group. read: a member of a report, or a function of it.
template <typename Report, typename Read>
void add_groups(Metric &metric, const std::vector<Report> &groups, Read read) {
    for (const Report &group : groups) {
        metric.add(std::invoke(read, group), {{"group", group.name}});
    }
}

template <typename Report, typename Read>
void add_groups(Metric &metric, const std::map<std::string, Report> &groups, Read read) {
    for (const auto &[name, group] : groups) {
        metric.add(std::invoke(read, group), {{"group", name}});
    }
}

void measure_actors(MetricList &list, const std::vector<GroupReport> &groups) {
    add_groups(list.gauge("motet.actors", "Actors that run."), groups, &GroupReport::actors);
    add_groups(list.counter("motet.actor.starts", "Actors that were spawned."), groups, &GroupReport::started);
    add_groups(list.counter("motet.actor.messages", "Messages that were handled."), groups, &GroupReport::messages);
    add_groups(list.counter("motet.actor.asks", "Handled messages whose sender waited for a reply."), groups,
               &GroupReport::asks);
    add_groups(list.counter("motet.actor.failures", "Failures of handlers."), groups, &GroupReport::failures);
    add_groups(list.gauge("motet.actor.mailbox.waiting", "Messages that wait for slow or overloaded actors."), groups,
               &GroupReport::waiting);
    add_groups(list.gauge("motet.actor.mailbox.longest", "The most messages that wait for one of these actors."),
               groups, &GroupReport::longest);
    add_groups(list.gauge("motet.actor.handler.age", "Age of the oldest handler that runs.", Metric::Unit::seconds),
               groups, [](const GroupReport &group) { return in_seconds(group.oldest_handler); });
    Metric &durations = list.histogram("motet.actor.handler.duration", "Time of handlers, estimated from samples.");
    for (const GroupReport &group : groups) {
        add_times(durations, {group.durations, in_seconds(group.busy)}, {{"group", group.name}});
    }
}

void measure_runs(MetricList &list, const std::vector<MethodReport> &methods) {
    Metric &runs = list.counter("motet.runs", "Runs of methods and attempts of tasks, by how they have ended.");
    for (const MethodReport &each : methods) {
        for (size_t i = 0; i < kOutcomeNames.size(); ++i) {
            runs.add(each.runs[i], {{"class", each.of_class}, {"method", each.name}, {"outcome", kOutcomeNames[i]}});
        }
    }
    const auto add_all = [&methods](Metric &metric, RunTimes MethodReport::*times) {
        for (const MethodReport &each : methods) {
            add_times(metric, each.*times, {{"class", each.of_class}, {"method", each.name}});
        }
    };
    add_all(list.histogram("motet.run.duration", "Time for which they have run."), &MethodReport::durations);
    add_all(list.histogram("motet.run.wait", "Time for which they have waited to begin."), &MethodReport::waits);
}

void measure_delivery(MetricList &list, System &system) {
    std::map<Code, uint64_t> lost = system.dead_letters().counts();
    for (const Code cause : kDeadLetterCauses) {
        lost.try_emplace(cause);
    }
    Metric &dead_letters = list.counter("motet.dead_letters", "Messages that were not delivered, by cause.");
    for (const auto &[cause, count] : lost) {
        dead_letters.add(count, {{"cause", code_name(cause)}});
    }
    list.counter("motet.ask.timeouts", "Asks of this node that have timed out.").add(system.asks().timeouts());
    std::map<std::string, Nanos> stall_times = system.dispatchers().stall_times(system.clock().mono());
    for (const char *const name : {"polled", "pinned"}) {
        stall_times.try_emplace(name);
    }
    Metric &stalled = list.gauge("motet.dispatcher.stalled",
                                 "How long a dispatcher has had work without finishing any.", Metric::Unit::seconds);
    for (const auto &[name, age] : stall_times) {
        stalled.add(in_seconds(age), {{"dispatcher", name}});
    }
}

// Returns the group of the actor at a path.
std::string group_at(std::string_view path, const std::vector<GroupReport> &groups) {
    std::string name;
    while (!path.empty()) {
        const size_t end = std::min(path.find('/', 1), path.size());
        name += "/" + name_pattern(path.substr(1, end - 1));
        path.remove_prefix(end);
    }
    return std::ranges::count(groups, name, &GroupReport::name) > 0 ? name : "other";
}

void measure_partitions(MetricList &list, System &system, const std::vector<GroupReport> &actors) {
    struct Sums {
        size_t here = 0;
        int64_t configured = 0;
        uint64_t moves = 0;
        int64_t waiting = 0;
        double longest_wait = 0;
    };
    std::map<std::string, Sums> groups;
    for (const PartitionsReport &each : partition_reports(system)) {
        Sums &sums = groups[group_at(each.group, actors)];
        sums.here += each.here.size();
        sums.configured += std::max<int64_t>(each.count, 1);
        sums.moves += each.moves;
        sums.waiting += each.waiting;
        sums.longest_wait = std::max(sums.longest_wait, in_seconds(each.longest_wait));
    }
    add_groups(list.gauge("motet.partitions", "Partitions that run on this node."), groups, &Sums::here);
    add_groups(list.gauge("motet.partitions.configured", "Partitions in the whole cluster."), groups,
               &Sums::configured);
    add_groups(list.counter("motet.partition.moves", "Starts of a partition on this node."), groups, &Sums::moves);
    add_groups(list.gauge("motet.partition.waiting", "Messages that wait until their partition runs."), groups,
               &Sums::waiting);
    add_groups(list.gauge("motet.partition.wait", "How long they have waited, at most.", Metric::Unit::seconds), groups,
               &Sums::longest_wait);
}

void measure_pools(MetricList &list, System &system) {
    const Pools *const pools = system.extensions().find<Pools>();
    const auto groups = pools ? pools->report() : std::map<std::string, PoolReport>();
    Metric &routees = list.gauge("motet.pool.routees", "Routees of pools, by state.");
    for (const auto &[name, pool] : groups) {
        routees.add(pool.idle, {{"group", name}, {"state", "idle"}});
        routees.add(pool.busy, {{"group", name}, {"state", "busy"}});
    }
    add_groups(list.gauge("motet.pool.waiting", "Messages that no routee has begun."), groups, &PoolReport::waiting);
}

void measure_topics(MetricList &list, System &system) {
    const TopicsReport topics = topics_report(system);
    list.gauge("motet.topics", "Topics and services with a subscriber on any node.").add(topics.topics);
    Metric &messages = list.counter("motet.topic.messages", "Messages to topics and services, by outcome.");
    messages.add(topics.sent, {{"outcome", "sent"}});
    messages.add(topics.unheard, {{"outcome", "no-subscriber"}});
    list.gauge("motet.topic.waiting", "Messages and requests that wait for the subscriptions to be up to date.")
        .add(topics.waiting);
}

void measure_maps(MetricList &list, System &system) {
    const Maps *const maps = system.extensions().find<Maps>();
    const auto groups = maps ? maps->report() : std::map<std::string, MapReport>();
    add_groups(list.gauge("motet.map.entries", "Entries in this copy of a replicated map."), groups,
               &MapReport::entries);
    add_groups(list.gauge("motet.map.size", "Size of this copy, with removed entries.", Metric::Unit::bytes), groups,
               &MapReport::size);
    add_groups(list.gauge("motet.map.peers", "Other copies that can be reached."), groups, &MapReport::peers);
    add_groups(list.gauge("motet.map.unconfirmed", "Puts that wait until all other copies have their entry."), groups,
               &MapReport::unconfirmed);
}

void measure_store(MetricList &list, System &system) {
    using enum Metric::Unit;
    durable::Durables *const durables = system.extensions().find<durable::Durables>();
    const durable::StoreReport store = durables ? durables->report() : durable::StoreReport();
    list.counter("motet.store.steps", "Steps of durable entities that were stored.").add(store.steps);
    list.counter("motet.store.commits", "Transactions that have stored them.").add(store.commits);
    list.counter("motet.store.commit", "Time of these transactions.", seconds).add(in_seconds(store.commit_time));
    list.counter("motet.store.errors", "Requests to the store that have failed.").add(store.errors);
    list.counter("motet.store.claims.lost", "Times that the store has refused this node for a partition.")
        .add(store.lost_claims);
    list.gauge("motet.store.messages.parked", "Parked calls in the whole store.").add(store.parked);
    list.gauge("motet.store.messages.waiting", "Posts and reminders that are due.").add(store.waiting.count);
    list.gauge("motet.store.tasks.waiting", "Tasks in the whole store that are due.").add(store.tasks.waiting);
    list.gauge("motet.store.tasks.running", "Tasks that run on any node.").add(store.tasks.running);
    list.gauge("motet.store.backlog", "Size of these messages.", bytes).add(store.waiting.size);
    const Metric::Labels oldest = {{"group", store.waiting.oldest.group}};
    list.gauge("motet.store.backlog.age", "How long the oldest of them has waited.", seconds)
        .add(in_seconds(store.waiting.age), store.waiting.age >= 10 * kSecond ? oldest : Metric::Labels());
    list.gauge("motet.store.unconfirmed", "Size of the steps that wait for the store.", bytes)
        .add(store.unconfirmed_bytes);
    list.gauge("motet.store.wait", "How long the store has failed, or has not answered.", seconds)
        .add(in_seconds(store.wait(system.clock().mono())));
    list.gauge("motet.store.lag", "How late reminders were read recently, at most.", seconds)
        .add(in_seconds(store.lag));
    list.gauge("motet.store.followers", "Followers that wait for news of the keys of this node.")
        .add(durables ? durables->queue().followers().total() : 0);
}

void measure_node(MetricList &list, const MetricSources &sources, const std::vector<Problem> &problems) {
    System &system = sources.system;
    list.gauge("motet.build.info", "Always 1. Its labels describe the program.")
        .add(1, {{"version", kEngineVersion}, {"language", system.config().text("system.language")}});
    list.gauge("motet.start.time", "Start of the node, since 1970.", Metric::Unit::seconds)
        .add(in_seconds(sources.started));
    list.gauge("motet.ready", "Whether the node can receive work: 1 or 0.").add(sources.health.ready().ok());
    Metric &kinds = list.gauge("motet.problems", "Problems that the node has found, by kind.");
    for (const ProblemTraits &each : kProblemKinds) {
        kinds.add(std::ranges::count(problems, each.kind, &Problem::kind), {{"kind", std::string(each.name)}});
    }
    if (system.driver()) {  // a test has no console. In a real node, each new text would cost Prometheus a series
        Metric &texts = list.gauge("motet.problem.info", "Always 1. Its labels describe a problem in a test kit.");
        for (const Problem &problem : problems) {
            texts.add(1, {{"kind", std::string(traits_of(problem.kind).name)}, {"text", problem.text}});
        }
    }
    list.counter("motet.trace.spans.dropped", "Finished spans that could not be exported.")
        .add(system.recorder().dropped());
    list.counter("motet.trace.baggage.lost", "Times that baggage was forgotten or could not be kept.")
        .add(system.recorder().baggage().lost());
    const Tickets *const tickets = system.extensions().find<Tickets>();
    list.counter("motet.trace.spans.orphaned", "Spans that were finished here after their node was lost.")
        .add(tickets ? tickets->orphaned() : 0);
}

void measure_process(MetricList &list, const ProcessUsage &usage, Nanos paused) {
    using enum Metric::Unit;
    list.counter("motet.process.cpu", "Processor time of the process.", seconds).add(in_seconds(usage.cpu));
    list.counter("motet.process.paused", "Time in which the process has not run.", seconds).add(in_seconds(paused));
    list.gauge("motet.process.memory", "Resident memory of the process.", bytes).add(usage.memory);
    list.gauge("motet.process.memory.limit", "Memory that the process may use.", bytes).add(memory_limit());
    list.gauge("motet.process.threads", "Threads of the process.").add(usage.threads);
    list.gauge("motet.process.files", "Open files and sockets of the process.").add(usage.files);
    list.gauge("motet.process.files.limit", "Files and sockets that the process may open.").add(usage.file_limit);
    list.gauge("motet.message.memory", "Memory that messages take in the process.", bytes).add(counted_bytes());
    list.counter("motet.log.lines.dropped", "Log lines of the process that were not read in time.")
        .add(dropped_log_lines());
}

void measure_remoting(MetricList &list, const Remoting::Counters &counters) {
    Metric &frames = list.counter("motet.remote.frames", "Frames received from other nodes and sent to them.");
    frames.add(counters.frames_in, {{"direction", "in"}});
    frames.add(counters.frames_out, {{"direction", "out"}});
    list.counter("motet.remote.messages.received", "Messages to actors from other nodes.").add(counters.envelopes_in);
    list.counter("motet.remote.messages.shared", "Messages whose arrays have arrived in shared memory.")
        .add(counters.shared_in);
    Metric &refused =
        list.counter("motet.remote.refused", "Rejected input from other nodes, and gaps in it, by reason.");
    for (const auto &[reason, count] :
         {std::pair("malformed-frame", counters.malformed_frames), std::pair("stale-frame", counters.stale_frames),
          std::pair("gap", counters.gaps), std::pair("unwelcome-node", counters.refused_hellos),
          std::pair("unknown-key", counters.refused_connections), std::pair("untrusted-message", counters.untrusted)}) {
        refused.add(count, {{"reason", reason}});
    }
}

void measure_peers(MetricList &list, const std::vector<PeerReport> &peers,
                   const std::map<std::string, PeerMetrics> &named) {
    constexpr std::array kStates = {"idle", "handshaking", "active", "gated", "quarantined"};
    std::array<int, kStates.size()> counts = {};
    for (const PeerReport &peer : peers) {
        ++counts[static_cast<size_t>(peer.state)];
    }
    Metric &states = list.gauge("motet.remote.associations", "Other nodes by the state of the association with them.");
    for (size_t i = 0; i < kStates.size(); ++i) {
        states.add(counts[i], {{"state", kStates[i]}});
    }
    Metric &queued =
        list.gauge("motet.remote.queued", "Bytes that wait to be sent to another node.", Metric::Unit::bytes);
    for (const auto &[peer, values] : named) {
        queued.add(values.queued, {{"peer", peer}});
    }
    Metric &phi = list.gauge("motet.remote.phi", "Output of the failure detector for another node.");
    for (const auto &[peer, values] : named) {
        phi.add(values.phi, {{"peer", peer}});
    }
}

void measure_cluster(MetricList &list, const Cluster &cluster, const ClusterSnapshot &snapshot) {
    Metric &members = list.gauge("motet.cluster.members", "Members of the cluster by their status.");
    for (uint8_t number = 0; number < static_cast<uint8_t>(MemberStatus::removed); ++number) {
        const auto status = static_cast<MemberStatus>(number);
        members.add(std::ranges::count(snapshot.members, status, &Member::status), {{"status", status_name(status)}});
    }
    list.gauge("motet.cluster.unreachable_members", "Members that cannot be reached.").add(snapshot.unreachable.size());
    list.gauge("motet.cluster.blocking_members", "Members that prevent convergence.").add(snapshot.blockers.size());
    list.gauge("motet.cluster.local_health",
               "0: this node is healthy. Above 0: it has wrongly suspected several members.")
        .add(snapshot.local_health);
    list.gauge("motet.cluster.quorum_lease.held", "Whether this node holds its quorum lease: 1 or 0.")
        .add(cluster.fencing_token() != 0);
    std::map<std::string, uint64_t> counts = snapshot.ignored;
    counts.merge(IgnoredPackets().counts());  // a snapshot has none until the membership has run
    Metric &ignored =
        list.counter("motet.cluster.packets.ignored", "Membership packets that had no effect, by reason.");
    for (const auto &[reason, count] : counts) {
        ignored.add(count, {{"reason", reason}});
    }
}

}  // namespace

std::map<std::string, PeerMetrics> metrics_by_peer(const std::vector<PeerReport> &peers,
                                                   const std::vector<Member> &members, const Address &self) {
    std::map<std::string, PeerMetrics> named = {{"other", {}}};
    for (const Member &member : members) {
        if (member.node.address != self && named.size() <= kMaxNamedPeers) {
            named.try_emplace(member.node.address.text());
        }
    }
    for (const PeerReport &peer : peers) {
        const auto found = named.find(peer.address.text());
        PeerMetrics &values = found != named.end() ? found->second : named["other"];
        values = {values.queued + peer.queued, std::max(values.phi, peer.phi)};
    }
    return named;
}

std::vector<Metric> collect_metrics(const MetricSources &sources) {
    System &system = sources.system;
    const MonitorReport report = system.monitor().report();
    const ClusterSnapshot snapshot = sources.cluster ? sources.cluster->snapshot() : ClusterSnapshot();
    const ProcessUsage usage = usage_of(system);
    MetricList list;
    measure_node(list, sources, find_problems(system, sources.health, snapshot, report, usage));
    measure_process(list, usage, report.paused);
    measure_runs(list, report.methods);
    measure_actors(list, report.groups);
    measure_delivery(list, system);
    measure_partitions(list, system, report.groups);
    measure_pools(list, system);
    measure_topics(list, system);
    measure_maps(list, system);
    measure_store(list, system);
    if (sources.remoting) {
        measure_remoting(list, sources.remoting->counters());
        measure_peers(list, sources.peers, metrics_by_peer(sources.peers, snapshot.members, system.address()));
    }
    if (sources.cluster) {
        measure_cluster(list, *sources.cluster, snapshot);
    }
    return std::move(list.all);
}

}  // namespace motet
