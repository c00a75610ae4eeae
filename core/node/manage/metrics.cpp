#include "core/node/manage/metrics.h"

#include <array>
#include <charconv>

#include "core/base/block_pool.h"
#include "core/base/log_queue.h"
#include "core/features/ticket/tickets.h"

namespace motet {

namespace {

// One metric: its name, its meaning, and a number for each value of its label.
class Family {
  public:
    // label: nullptr for a metric with one number.
    Family(std::string &out, const char *type, const char *name, const char *meaning, const char *label = nullptr)
        : out_(out), name_(name), label_(label) {
        out_ += "# HELP " + name_ + " " + meaning + "\n# TYPE " + name_ + " " + type + "\n";
    }

    void add(double number, std::string_view of = {}) {
        out_ += name_;
        if (label_ != nullptr) {
            out_ += std::string("{") + label_ + "=\"";
            for (const char c : of) {
                out_ += c == '\\' || c == '"' ? std::string{'\\', c} : c == '\n' ? "\\n" : std::string(1, c);
            }
            out_ += "\"}";
        }
        std::array<char, 32> text;  // std::to_chars() does not depend on the locale
        char *end = std::to_chars(text.begin(), text.end(), number, std::chars_format::general, 15).ptr;
        *end++ = '\n';
        out_ += ' ';
        out_.append(text.begin(), end);
    }

  private:
    std::string &out_;
    const std::string name_;
    const char *const label_;
};

double seconds(Nanos time) { return static_cast<double>(time) / static_cast<double>(kSecond); }

void tell_actors(System &system, std::string &out) {
    Family dead_letters(out, "counter", "motet_dead_letters_total", "Messages that were not delivered, by cause.",
                        "cause");
    for (const auto &[cause, count] : system.dead_letters().counts()) {
        dead_letters.add(static_cast<double>(count), code_name(cause));
    }
    Family(out, "gauge", "motet_message_memory_bytes", "Memory that messages take in the process.")
        .add(static_cast<double>(counted_bytes()));
    Family stalled(out, "gauge", "motet_dispatcher_stalled_seconds",
                   "How long a dispatcher has had work without finishing any.", "dispatcher");
    for (const auto &[name, age] : system.dispatchers().stall_times(system.clock().now().mono)) {
        stalled.add(seconds(age), name);
    }
    Family(out, "counter", "motet_log_lines_dropped_total", "Log lines of the process that were not read in time.")
        .add(static_cast<double>(dropped_log_lines()));
    Family(out, "counter", "motet_trace_spans_dropped_total", "Finished spans that could not be exported.")
        .add(static_cast<double>(system.recorder().dropped()));
    Family(out, "counter", "motet_trace_baggage_lost_total", "Times that baggage was forgotten or could not be kept.")
        .add(static_cast<double>(system.recorder().baggage().lost()));
    if (const Tickets *tickets = system.extensions().find<Tickets>()) {
        Family(out, "counter", "motet_trace_spans_orphaned_total",
               "Spans that were finished here after their node was lost.")
            .add(static_cast<double>(tickets->orphaned()));
    }
}

void tell_remoting(const Remoting &remoting, const std::vector<PeerReport> &peers, std::string &out) {
    const Remoting::Counters counters = remoting.counters();
    Family frames(out, "counter", "motet_remote_frames_total", "Frames received from other nodes and sent to them.",
                  "direction");
    frames.add(static_cast<double>(counters.frames_in), "in");
    frames.add(static_cast<double>(counters.frames_out), "out");
    Family(out, "counter", "motet_remote_messages_received_total", "Messages to actors from other nodes.")
        .add(static_cast<double>(counters.envelopes_in));
    Family refused(out, "counter", "motet_remote_refused_total",
                   "Rejected input from other nodes, and gaps in it, by reason.", "reason");
    for (const auto &[reason, count] :
         {std::pair("malformed-frame", counters.malformed_frames), std::pair("stale-frame", counters.stale_frames),
          std::pair("gap", counters.gaps), std::pair("unwelcome-node", counters.refused_hellos),
          std::pair("unknown-key", counters.refused_connections), std::pair("untrusted-message", counters.untrusted)}) {
        refused.add(static_cast<double>(count), reason);
    }
    constexpr std::array kStates = {"idle", "handshaking", "active", "gated", "quarantined"};
    std::array<int, kStates.size()> counts = {};
    for (const PeerReport &peer : peers) {
        ++counts[static_cast<size_t>(peer.state)];
    }
    Family states(out, "gauge", "motet_remote_associations", "Other nodes by the state of the association with them.",
                  "state");
    for (size_t i = 0; i < kStates.size(); ++i) {
        states.add(counts[i], kStates[i]);
    }
    Family queued(out, "gauge", "motet_remote_queued_bytes", "Bytes that wait to be sent to another node.", "peer");
    for (const PeerReport &peer : peers) {
        queued.add(static_cast<double>(peer.queued), peer.address.text());
    }
    Family phi(out, "gauge", "motet_remote_phi", "Output of the failure detector for another node.", "peer");
    for (const PeerReport &peer : peers) {
        phi.add(peer.phi, peer.address.text());
    }
}

void tell_cluster(const Cluster &cluster, std::string &out) {
    const ClusterSnapshot snapshot = cluster.snapshot();
    std::map<std::string, int> counts;
    for (const Member &member : snapshot.members) {
        ++counts[status_name(member.status)];
    }
    Family members(out, "gauge", "motet_cluster_members", "Members of the cluster by their status.", "status");
    for (const auto &[status, count] : counts) {
        members.add(count, status);
    }
    Family(out, "gauge", "motet_cluster_unreachable_members", "Members that cannot be reached.")
        .add(static_cast<double>(snapshot.unreachable.size()));
    Family(out, "gauge", "motet_cluster_blocking_members", "Members that prevent convergence.")
        .add(static_cast<double>(snapshot.blockers.size()));
    Family(out, "gauge", "motet_cluster_local_health",
           "0: this node is healthy. Above 0: it has wrongly suspected several members.")
        .add(static_cast<double>(snapshot.local_health));
    Family(out, "gauge", "motet_cluster_quorum_lease_held", "Whether this node holds its quorum lease: 1 or 0.")
        .add(cluster.fence() != 0 ? 1 : 0);
    Family ignored(out, "counter", "motet_cluster_packets_ignored_total",
                   "Membership packets that had no effect, by reason.", "reason");
    for (const auto &[reason, count] : snapshot.ignored) {
        ignored.add(static_cast<double>(count), reason);
    }
}

}  // namespace

std::string metrics_text(System &system, const Ptr<Cluster> &cluster, const Ptr<Remoting> &remoting,
                         const std::vector<PeerReport> &peers) {
    std::string out;
    tell_actors(system, out);
    if (remoting) {
        tell_remoting(*remoting, peers, out);
    }
    if (cluster) {
        tell_cluster(*cluster, out);
    }
    return out;
}

}  // namespace motet
