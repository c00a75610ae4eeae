#include "core/cluster/membership/settings.h"

#include <algorithm>
#include <set>

#include "core/base/config/cluster_use.h"

namespace motet {

namespace {

Status bad(const std::string &what) { return Status(Code::BAD_VALUE, what); }

DowningSettings downing_settings(const Config &config) {
    DowningSettings settings;
    if (config.text("cluster.downing.strategy") == "manual") {
        settings.strategy = DowningStrategy::manual;
    }
    settings.stable_after = config.duration("cluster.downing.stable-after");
    settings.grace_period = config.duration("cluster.downing.grace-period");
    settings.merge = config.boolean("cluster.downing.merge");
    settings.role = config.text("cluster.downing.role");
    return settings;
}

Status check_roles(const std::vector<std::string> &roles) {
    if (roles.size() > kMaxRoles) {
        return bad(std::to_string(roles.size()) + " roles are more than " + std::to_string(kMaxRoles));
    }
    std::set<std::string> known;
    for (const std::string &role : roles) {
        if (role.empty() || role.size() > kMaxRoleSize || role.find(',') != std::string::npos) {
            return bad("role \"" + role + "\" is not 1 to " + std::to_string(kMaxRoleSize) + " bytes without a comma");
        }
        if (!known.insert(role).second) {
            return bad("role \"" + role + "\" is named twice");
        }
    }
    return {};
}

Status check_discovery(const Config &config, const std::vector<Address> &seeds) {
    if (!seeds.empty()) {
        return bad("cluster.discovery.method: with cluster.seed-nodes nothing is discovered; expected one of them");
    }
    const std::string name = config.text("cluster.discovery.dns-name");
    if (config.text("cluster.discovery.method") == "dns" &&
        (name.empty() || name.size() > kMaxHost || name.find_first_of(" /:@,") != std::string::npos)) {
        return bad("cluster.discovery.dns-name \"" + name +
                   "\": expected a name of the DNS such as "
                   "nodes.example.org or _motet._tcp.example.org");
    }
    if (config.text("cluster.discovery.method") == "dns" && name.front() != '_' &&
        config.integer("cluster.discovery.port") == 0) {
        return bad("cluster.discovery.port of 0: expected the port of the nodes, since \"" + name +
                   "\" is not a service, which would contain ports");
    }
    return {};
}

std::string milliseconds(Nanos duration) { return std::to_string(duration / kMillisecond) + " ms"; }

}  // namespace

Status check_seeds(const std::vector<Address> &seeds, const Address &self) {
    for (const Address &seed : seeds) {
        if (seed.system != self.system || !seed.has_host()) {
            return Status(Code::BAD_ADDRESS, "seed node " + seed.text() + " is not an address of the system " +
                                                 self.system + ": expected motet.tcp://" + self.system + "@host:port");
        }
    }
    return {};
}

Result<ClusterSettings> ClusterSettings::from(const Config &config) {
    ClusterSettings settings;
    settings.roles = config.list("cluster.roles");
    std::sort(settings.roles.begin(), settings.roles.end());
    settings.version = config.text("cluster.version");
    settings.listens_at_address = config.text("remote.bind-host").empty() && config.integer("remote.bind-port") < 0;
    Result<std::vector<Address>> seeds = Address::parse_all(config.list("cluster.seed-nodes"));
    if (!seeds.ok()) {
        return Status(Code::BAD_ADDRESS, "cluster.seed-nodes: " + seeds.status().message());
    }
    settings.seeds = std::move(seeds.value());
    settings.has_table = uses_member_table(config);
    if (settings.has_table && (!settings.seeds.empty() || config.text("cluster.discovery.method") != "none")) {
        return bad("cluster.url: nodes find each other in its table; expected neither cluster.seed-nodes nor "
                   "cluster.discovery.method with it");
    }
    if (settings.has_table && config.text("cluster.downing.strategy") == "manual") {
        return bad("cluster.downing.strategy of manual: with cluster.url, the table removes a silent member; expected "
                   "one of the two settings");
    }
    Result<Requirements> requirements = Requirements::from(config);
    if (!requirements.ok()) {
        return std::move(requirements.status());
    }
    settings.requirements = std::move(requirements.value());
    settings.up.min_members = static_cast<size_t>(config.integer("cluster.min-members"));
    for (const std::string &role : config.names("cluster.role")) {
        settings.up.min_members_by_role[role] =
            static_cast<size_t>(config.integer("cluster.role.<name>.min-members", role));
    }
    if (!config.boolean("cluster.allow-weakly-up-members")) {
        settings.weakly_up_after = -1;
    }
    settings.join.seed_timeout = config.duration("cluster.seed-contact-timeout");
    settings.join.join_timeout = config.duration("cluster.join-retry");
    settings.join.give_up = config.duration("cluster.join-timeout");
    if (config.text("cluster.discovery.method") != "none") {
        settings.join.discovery_interval = config.duration("cluster.discovery.interval");
        settings.join.required_contacts = static_cast<size_t>(config.integer("cluster.discovery.required-contacts"));
        if (Status discovery = check_discovery(config, settings.seeds); !discovery.ok()) {
            return discovery;
        }
    }
    settings.gossip_interval = config.duration("cluster.gossip-interval");
    settings.idle_interval = std::max(settings.idle_interval, settings.gossip_interval);
    settings.leader_interval = config.duration("cluster.leader-interval");
    settings.monitors_per_member = static_cast<size_t>(config.integer("cluster.monitors-per-member"));
    settings.monitor.interval = config.duration("cluster.heartbeat-interval");
    if (config.text("cluster.failure-detector.kind") == "deadline") {
        settings.monitor.detector = MonitorSettings::Detector::deadline;
    }
    PhiAccrualSettings &phi = settings.monitor.phi;
    phi.threshold = config.real("cluster.failure-detector.threshold");
    phi.min_deviation = config.duration("cluster.failure-detector.min-standard-deviation");
    phi.acceptable_pause = config.duration("cluster.failure-detector.acceptable-pause");
    phi.max_samples = static_cast<int>(config.integer("cluster.failure-detector.max-samples"));
    phi.first_estimate = config.duration("cluster.failure-detector.expected-response");
    settings.flap_damping = config.duration("cluster.flap-damping");
    settings.downing = downing_settings(config);
    settings.quorum_lease.duration = config.duration("cluster.quorum-lease.duration");
    settings.quorum_lease.margin = config.duration("cluster.quorum-lease.margin");
    return settings;
}

Status ClusterSettings::check(const Address &self) const {
    if (Status status = check_roles(roles); !status.ok()) {
        return status;
    }
    if (version.size() > kMaxVersionSize) {
        return bad("version \"" + version + "\" is longer than " + std::to_string(kMaxVersionSize) + " bytes");
    }
    if (Status status = check_seeds(seeds, self); !status.ok()) {
        return status;
    }
    if (!seeds.empty() && seeds.front() == self && join.give_up > 0 && join.give_up <= join.seed_timeout) {
        return bad("cluster.join-timeout of " + milliseconds(join.give_up) +
                   ": as the first seed node this node founds a cluster after cluster.seed-contact-timeout, " +
                   milliseconds(join.seed_timeout) + "; expected more than that, or 0");
    }
    if (gossip_interval <= 0 || idle_interval < gossip_interval) {
        return bad("the gossip interval must be above 0 and not above the idle interval");
    }
    if (monitor.interval <= 0) {
        return bad("the heartbeat interval must be above 0");
    }
    if (Status status = monitor.phi.check(); !status.ok()) {
        return status;
    }
    return check_fit();
}

// Checks the settings that are valid alone, but not in combination.
Status ClusterSettings::check_fit() const {
    const Nanos silence = monitor.phi.acceptable_pause;
    const bool decides = downing.strategy != DowningStrategy::manual && downing.stable_after > 0;
    if (decides && downing.stable_after < silence) {
        return bad("cluster.downing.stable-after of " + milliseconds(downing.stable_after) +
                   " is shorter than cluster.failure-detector.acceptable-pause, " + milliseconds(silence) +
                   ": it would decide before all unreachable members are found; expected at least " +
                   milliseconds(silence) + ", or 0");
    }
    const Nanos tick = std::min(gossip_interval, leader_interval);
    if (quorum_lease.duration < 12 * tick) {
        return bad("cluster.quorum-lease.duration of " + milliseconds(quorum_lease.duration) +
                   " is too short to be renewed in time with a cluster.gossip-interval or cluster.leader-interval of " +
                   milliseconds(tick) + "; expected at least " + milliseconds(12 * tick));
    }
    return {};
}

}  // namespace motet
