#include "core/cluster/membership/table_actions.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/base/host.h"
#include "core/cluster/downing/shared_quorum_lease.h"
#include "core/cluster/membership/cluster_merge.h"
#include "core/cluster/membership/gossip.h"
#include "core/remote/keys/curve_key.h"

namespace motet {

constexpr char kSameUrl[] = ". Either all programs of one SQLite file set cluster.url, which gives them keys, or none";

namespace {

constexpr uint32_t kLinkPing = 0;  // the failure detector numbers its heartbeats from 1
constexpr uint32_t kRemovalWarning = UINT32_MAX;

Id128 cluster_of_table(const TableContent &table, const std::string &system) {
    return {table.founded << 16, stable_hash(system)};
}

// Returns which address may be wrong when nodes do not reach each other.
std::string advise_on_addresses(const TableContent &table, const Address &own) {
    for (const MemberRow &row : table.rows) {
        const Result<Address> other = Address::parse(row.address);
        if (other.ok() && is_loopback_host(other.value().host) && !is_loopback_host(own.host)) {
            return "No other machine can reach the member " + row.address + ": set remote.host there";
        }
    }
    return "They must be able to reach it at " + own.text() + " (remote.host)";
}

}  // namespace

TableActions::TableActions(LocalNode &node, const OwnEntry &own_entry, Takeover &takeover, Admission &admission)
    : node_(node), own_entry_(own_entry), takeover_(takeover), admission_(admission),
      links_(node.self().uid, node.settings().monitor.interval,
             std::max(node.settings().monitor.phi.acceptable_pause, 2 * node.settings().monitor.interval)),
      splits_(node) {}

void TableActions::run(Now now) {
    warn_the_silent(now);
    for (const uint64_t uid : links_.due(now.mono)) {
        send(*rule().content().find(uid), Heartbeat{kLinkPing, node_.self().uid});
    }
    if (!node_.own()) {
        join(now);
    } else if (rule().next_round() != INT64_MAX && failure_.empty() && awaits_the_table()) {
        begin_round(now);
    }
}

// Gossip can be ahead of the last round. Work waits for the table then, so the next round comes early.
bool TableActions::awaits_the_table() const {
    bool awaits = node_.state().epoch() > rule().content().version;
    node_.state().tombstones().each(
        [&](const MemberRef &member, const Removal &) { awaits = awaits || !rule().is_gone(member->uid()); });
    return awaits;
}

// A member that the gossip has ended, for example at the request of an operator, is evicted.
void TableActions::begin_round(Now now) {
    TableRule::Findings findings;
    findings.evict = std::exchange(evict_, {});
    findings.unreachable = links_.unreachable(now.mono);
    findings.min_version =
        std::min(node_.state().epoch(), SharedQuorumLease::kLastToken / SharedQuorumLease::kTokensPerEpoch);
    const auto add = [&](const Member &member) {
        if (!rule().is_gone(member.uid())) {
            findings.joined.push_back(member.uid());
            if (member.gone()) {
                findings.evict.insert(member.uid());
            }
            if (member.dead || member.inactive) {
                findings.dead.insert(member.uid());
            }
        }
    };
    for (const MemberRef &member : node_.state().members()) {
        add(*member);
    }
    node_.state().tombstones().each([&](const MemberRef &member, const Removal &) { add(*member); });
    TableRound round = rule().begin(now.mono, findings);
    spare_the_running(now, round);
    node_.want(RunRound{std::move(round)});
}

void TableActions::spare_the_running(Now now, TableRound &round) {
    const bool is_new = !node_.own() && !node_.rejoin().was_member;
    const MemberRow *running = is_new ? copy_.restrain(now.mono, rule().content(), round) : nullptr;
    const bool was_known = !std::exchange(on_copy_, {}).empty();
    if (running) {
        on_copy_ = "cluster.url seems to lead to a copy of the database: the member " + running->address +
                   " runs, but does not renew its row there. This node does not act while that lasts. Give it the "
                   "database of the members, or make the copy a store of its own with `motet state fork`";
    }
    if (running && !was_known) {
        node_.log(LogLevel::error, on_copy_);
    }
}

// A node whose row is in a copy of the table must not join. The last round can be older than a row, so only a later
// one decides. The reply tells such a node that this member runs.
void TableActions::await_row(Now now, const Packet &packet, const Address &from) {
    constexpr size_t kMaxApplicants = 256;
    node_.send(from, packet.from, HeartbeatReply{kLinkPing, packet.from, node_.self().uid});
    if (applicants_.size() < kMaxApplicants) {
        applicants_.try_emplace(packet.from, Applicant{packet, from, now.mono});
    }
    if (rule().next_round() != INT64_MAX && failure_.empty()) {
        begin_round(now);
    }
}

void TableActions::admit_those_with_rows(Now now) {
    for (auto &[uid, applicant] : std::exchange(applicants_, {})) {
        if (has_row(uid, applicant.from)) {
            admission_.on_join(now, applicant.packet, applicant.from, std::get<Join>(applicant.packet.body));
        } else if (applicant.since > *rule().memory().began) {
            applicants_.emplace(uid, std::move(applicant));
        } else {
            admission_.warn(now, applicant.from.text() +
                                     " may not join, because it has no row in the table of members; "
                                     "its cluster.url may lead to a copy of the database");
        }
    }
    if (!applicants_.empty()) {
        begin_round(now);
    }
}

bool TableActions::on_round(Now now, Result<TableContent> result) {
    if (!result.ok()) {
        rule().failed();
        splits_.restart();
        const bool is_unusable = result.status().code() == Code::INCOMPATIBLE;
        failure_ = std::string("the database with the table of members (cluster.url) ") +
                   (is_unusable ? "cannot be used: " : "does not answer: ") + result.status().message();
        if (is_unusable && !node_.own() && !node_.rejoin().was_member) {  // no repetition would help
            if (!has_given_up_) {
                give_up(node_.self().address, Code::INCOMPATIBLE, failure_);
            }
        } else if (const std::optional<std::string> more = failures_logged_.admit(now.mono)) {
            has_logged_failure_ = true;
            node_.log(LogLevel::warning,
                      failure_ + "; singletons and partitions wait" + (is_unusable ? "" : " until it does") + *more);
        }
        return true;
    }
    failure_.clear();
    if (std::exchange(has_logged_failure_, false)) {
        node_.log(LogLevel::info, "the table of members answers again");
    }
    const bool is_any_gone = !rule().succeeded(now.mono, std::move(result.value())).empty();
    const TableContent &table = rule().content();
    if (rule().is_out()) {
        node_.log(LogLevel::warning,
                  table.find(node_.self().uid)
                      ? "this node was evicted from the table of members: it was declared down, or it and other nodes "
                        "do not reach each other. " +
                            advise_on_addresses(table, node_.self().address) + kSameUrl
                      : "the table of members no longer has the row of this node: it has not renewed it in time "
                        "(cluster.quorum-lease.duration), or the database has lost it");
        return false;
    }
    links_.follow(now.mono, table.rows);
    readmit();
    evict_ = splits_.resolve(now, table);
    if (!node_.own()) {
        copy_.follow(now.mono, table, node_.self().uid);
        join(now);
        return true;
    }
    remove_members(now);
    takeover_.renew_quorum_lease(now);
    if (is_any_gone) {
        node_.want(NotifyModules{});
    }
    // The oldest node asks no other to admit it. So if all older ones have ended early, it knows no member.
    if (const MemberRow &oldest = table.rows.front(); !node_.state().known(oldest.uid)) {
        send(oldest, compose_gossip(node_.state(), node_.cluster()));
    }
    admit_those_with_rows(now);
    return true;
}

// A node that was evicted before any member had admitted it has a wrong address or key, which no attempt will mend.
bool TableActions::may_return() const {
    return node_.own() || node_.rejoin().was_member || node_.state().was_removed(node_.self().uid) ||
           !rule().content().find(node_.self().uid);
}

// A node that misses the database lets its handlers run on, because usually all others miss it too. If they do not, it
// must cancel them before its row is removed. An earlier warning would also reach a node whose round has only hung at
// the end of an outage, for up to one lease.
void TableActions::warn_the_silent(Now now) {
    for (const MemberRow &row : rule().content().rows) {
        if (!row.evicted && row.uid != node_.self().uid && rule().is_nearly_removed(now.mono, row)) {
            send(row, Heartbeat{kRemovalWarning, node_.self().uid});
        }
    }
}

bool TableActions::may_be_removed(Now now) const {
    return now.mono < warned_until_ ||
           std::ranges::any_of(
               node_.state().members(),
               [&](const MemberRef &member) {
                   return member->status < MemberStatus::leaving && links_.is_silent(now.mono, member->uid());
               });
}

// The removal of a member has quarantined its instance. That must end before the instance can ask to join again.
void TableActions::readmit() {
    for (const MemberRow &row : rule().content().rows) {
        if (std::max(row.uid, node_.self().uid) < kNextMember || row.evicted || node_.state().known(row.uid)) {
            continue;
        }
        if (const Result<Address> at = Address::parse(row.address); at.ok() && !(at.value() == node_.self().address)) {
            node_.want(Readmit{{at.value(), row.uid}});
        }
    }
}

// A node that was evicted for a broken link would only be evicted again, and each time it would take keys from the
// others and lose them. So it waits until all older nodes have answered it, and until its own earlier row is gone.
const MemberRow *TableActions::find_missing_elder() const {
    const uint64_t self = node_.self().uid;
    for (const MemberRow &row : rule().content().rows) {
        if (row.uid == self || !node_.rejoin().was_member) {
            break;
        }
        if (instance_of(row.uid) == instance_of(self) || (!row.evicted && !links_.has_answered(row.uid))) {
            return &row;
        }
    }
    return nullptr;
}

// The removal of an exiting member says that it has left in order, and that its connections may stay until it closes
// them. So that is left to the leader, which gets the notice of the member, or else declares it down first.
void TableActions::remove_members(Now now) {
    const View view = node_.view();
    const auto is_gone = [this](uint64_t uid) { return rule().is_gone(uid); };
    std::vector<Member> changed;
    for (const MemberRef &member : view.state.members()) {
        if (is_gone(member->uid()) && member->status != MemberStatus::exiting) {
            changed.push_back(*member);
            changed.back().status = MemberStatus::removed;
        } else if (is_gone(member->uid()) && !view.departed.contains(member->uid()) && leader_of(view) == view.self) {
            changed.push_back(*member);
            changed.back().status = MemberStatus::down;
        }
    }
    for (const Member &member : changed) {
        node_.log(LogLevel::info, member.node.address.text() + " no longer has a row in the table of members");
        node_.state().apply(member, now.mono);
    }
}

// The oldest node is a member by itself. Each other one asks an older one, every second time the oldest.
void TableActions::join(Now now) {
    const JoinSettings &settings = node_.settings().join;
    const TableContent &table = rule().content();
    const MemberRow *own = table.find(node_.self().uid);
    started_ = started_.value_or(now.mono);
    if (has_given_up_) {
        return;
    }
    if (settings.give_up > 0 && !node_.rejoin().was_member && now.mono - *started_ >= settings.give_up) {
        give_up(node_.self().address, Code::TIMEOUT,
                "no cluster has admitted this node within " + std::to_string(settings.give_up / kMillisecond) +
                    " ms: " + situation());
    } else if (own && own == table.rows.data()) {
        node_.set_cluster(cluster_of_table(table, node_.self().address.system));
        node_.state().apply(own_entry_.newcomer(), now.mono);
        node_.log(LogLevel::info, "this node is the oldest one in the table of members");
    } else if (!own) {
        node_.explain(now,
                      "this node adds its row to the table of members, in the database of cluster.url or its store");
    } else if (const MemberRow *missing = find_missing_elder()) {
        node_.explain(now, "this node was removed before, and waits until " + missing->address +
                               " answers it or has no row in the table of members");
    } else if (now.mono >= next_attempt_) {
        next_attempt_ = now.mono + settings.retry_interval;
        const auto older = static_cast<uint64_t>(own - table.rows.data());
        const MemberRow &asked = table.rows[attempts_++ % 2 == 0 ? 0 : node_.random().below(older)];
        node_.explain(now,
                      asked.address == own->address
                          ? "this node waits until the row of an earlier process at its address has expired"
                          : "this node asks " + asked.address + " to admit it, which is older in the table of members");
        send(asked, Join{kClusterProtocol, own_entry_.newcomer(), node_.settings().requirements});
    }
}

// A node that is not admitted must not keep its row, because younger nodes wait for it.
void TableActions::give_up(const Address &address, Code code, const std::string &text) {
    has_given_up_ = true;
    node_.log(LogLevel::error, text);
    node_.report_refusal(address, code, text);
    node_.want(GiveUpJoining{code == Code::INCOMPATIBLE});
}

// A node that reaches the members but not the table learns of its removal only in this way. If it still has a lease,
// the cause is another one, and the table resolves it like any broken link.
bool TableActions::on_refused(Now now, const Address &by, Code code, const std::string &reason, Reason detail) {
    const std::vector<MemberRow> &rows = rule().content().rows;
    const auto newest = std::find_if(rows.rbegin(), rows.rend(), [&](auto &row) { return row.address == by.text(); });
    if (newest != rows.rend() && detail == Reason::unknown_key) {
        copy_.heard(now.mono, newest->uid);  // an older row with that address is of an earlier process
    }
    // Nodes with different protocols refuse each other. Only the younger one gives up, so that the other can go on.
    if (code == Code::VERSION_MISMATCH && !node_.own() && !has_given_up_ && newest != rows.rend() &&
        std::none_of(newest, rows.rend(), [&](auto &row) { return row.uid == node_.self().uid; })) {
        give_up(by, code, by.text() + " refused this node: " + reason);
        return true;
    }
    const bool is_removed =
        code == Code::QUARANTINED && takeover_.is_cut_off(now) && node_.state().living_at(by, node_.self().uid);
    if (code == Code::QUARANTINED && !node_.own() && node_.rejoin().was_member) {
        return true;  // it has not seen the new row yet
    }
    if (const std::optional<std::string> more = is_removed ? "" : refusals_logged_.admit(now.mono)) {
        node_.log(LogLevel::warning, by.text() + " refuses this node: " + reason + *more);
    }
    return !is_removed;
}

std::string TableActions::situation() const {
    const TableContent &table = rule().content();
    if (!failure_.empty() || !on_copy_.empty()) {
        return failure_.empty() ? on_copy_ : failure_;
    }
    if (table.rows.empty() || rule().memory().is_running) {
        return "it waits for an answer of the database with the table of members (cluster.url)";
    }
    if (node_.own() && !table.settled) {
        return "the database of cluster.url has started or failed over, and earlier leases must expire first";
    }
    const MemberRow *missing = find_missing_elder();
    return "it waits for an older node in the table of members, such as " +
           (missing ? missing : table.rows.data())->address;
}

bool TableActions::has_row(uint64_t uid, const Address &at) const {
    const MemberRow *row = rule().content().find(uid);
    return row && row->address == at.text();
}

// Another row with the address of this node is that of an earlier instance, or of a node that cannot be reached.
void TableActions::send(const MemberRow &to, const Body &body) {
    const Result<Address> address = Address::parse(to.address);
    if (address.ok() && !(address.value() == node_.self().address)) {
        node_.send(address.value(), to.uid, body);
    }
}

bool TableActions::intercepts(Now now, const Packet &packet, const Address &from) {
    if (packet.to != node_.self().uid) {
        if (std::holds_alternative<Hello>(packet.body)) {
            node_.explain(now, "this node refuses " + from.text() +
                                   ", which takes it for a seed node, because its cluster has a table of members");
            node_.send(from, packet.from,
                       Refusal{Code::INCOMPATIBLE,
                               "this cluster has no seed nodes, because its members meet in a database; "
                               "use the same cluster.url as they do, or none if they have none"});
        }
        return true;
    }
    links_.heard(now.mono, packet.from);
    copy_.heard(now.mono, packet.from);
    if (std::holds_alternative<Join>(packet.body) && node_.own() && !has_row(packet.from, from)) {
        await_row(now, packet, from);
        return true;
    }
    if (const auto *ping = std::get_if<Heartbeat>(&packet.body); ping && ping->sequence == kLinkPing) {
        node_.send(from, packet.from, HeartbeatReply{kLinkPing, packet.from, node_.self().uid});
        return true;
    }
    if (const auto *ping = std::get_if<Heartbeat>(&packet.body); ping && ping->sequence == kRemovalWarning) {
        warned_until_ = now.mono + rule().memory().lease / 2;
        return true;
    }
    if (const auto *reply = std::get_if<HeartbeatReply>(&packet.body)) {
        return reply->sequence == kLinkPing;
    }
    if (const auto *refusal = std::get_if<Refusal>(&packet.body)) {
        // QUARANTINED: this node was admitted and removed meanwhile, which its next round will show.
        if (!node_.own() && !has_given_up_ && has_row(packet.from, from) && refusal->code != Code::QUARANTINED) {
            const std::string text = from.text() + " refused this node: " + refusal->reason;
            is_banned_ = refusal->code == Code::STOPPED;
            is_banned_ ? node_.log(LogLevel::warning, text) : give_up(from, refusal->code, text);
        }
        return true;
    }
    const PacketKind kind = kind_of(packet.body);
    return kind == PacketKind::hello || kind == PacketKind::merge_request || kind == QuorumLeaseRequest::kKind ||
           kind == QuorumLeaseReply::kKind;
}

// Each node with a row belongs to the cluster, so its gossip counts even if no member has named it yet.
bool TableActions::check_gossip(Now now, const Packet &packet, const Address &from, const Gossip &gossip) {
    const State &state = node_.state();
    if (rule().content().rows.empty() || has_given_up_) {
        return false;
    }
    if (!(gossip.cluster == cluster_of_table(rule().content(), node_.self().address.system))) {
        node_.ignore(now, IgnoredPackets::Reason::other_cluster, from, describe_other_cluster(gossip.cluster));
        return false;
    }
    if (!node_.own()) {
        const std::optional<Member> own = member_in(gossip, node_.self().uid);
        const bool is_welcome = gossip.welcome && own && !own->gone() && has_row(packet.from, from);
        node_.set_cluster(is_welcome ? gossip.cluster : Id128());
        if (is_welcome) {
            node_.explain(now, from.text() + " has admitted this node");
        }
        return is_welcome;
    }
    const Member *sender = state.known(packet.from);
    if (sender && sender->gone() && gossip.answers == 0) {
        node_.send(from, packet.from, compose_tombstone(state, node_.cluster(), packet.from));
    }
    return sender ? !sender->gone() : has_row(packet.from, from) && !rule().is_gone(packet.from);
}

}  // namespace motet
