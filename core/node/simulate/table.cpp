#include "core/node/simulate/table.h"

#include <optional>
#include <utility>

#include "core/base/assertion.h"

namespace motet {

class SimulatedTable::Link final : public TableLink, public std::enable_shared_from_this<Link> {
  public:
    Link(SimulatedTable &table, uint8_t node, std::string cluster, Nanos timeout)
        : table_(table), node_(node), cluster_(std::move(cluster)), timeout_(timeout) {}

    // Each round takes effect when it is sent, unless it has a fault. So a leave needs no time in close().
    void run(TableRound round, Answer answer) override {
        if (is_closed_) {
            return;
        }
        Nanos delay = kMillisecond + table_.some(2 * kMillisecond);
        std::optional<TableContent> content;
        if (table_.blocked_.contains(node_)) {
            delay = timeout_;
        } else if (table_.is_away_) {
            content.reset();
        } else if (table_.random_.unit() >= table_.faults_) {
            content = table_.apply(cluster_, round);
        } else {
            content = run_with_fault(round);
            delay += content ? table_.some(500 * kMillisecond) : 0;
        }
        answers_[++rounds_] = std::move(answer);
        table_.scheduler_.after(delay, [link = shared_from_this(), number = rounds_, content] {
            if (const auto waiting = link->answers_.extract(number)) {
                waiting.mapped()(content ? Result<TableContent>(*content) : Status(Code::IO, "a simulated fault"));
            }
        });
    }

    // Simulated nodes have no keys, so only clients read them, for the addresses.
    void read_keys(KeyRound, KeyAnswer answer) override {
        if (is_closed_) {
            return;
        }
        const bool is_blocked = table_.blocked_.contains(node_);
        const bool fails = is_blocked || table_.is_away_;
        std::vector<KeyRow> rows;
        for (const MemberRow &row : table_.content(cluster_).rows) {
            rows.push_back({KeyRow::Kind::member, "", row.address, ""});
        }
        key_answer_ = std::move(answer);
        table_.scheduler_.after(is_blocked ? timeout_ : kMillisecond, [link = shared_from_this(), fails, rows] {
            if (const KeyAnswer waiting = std::exchange(link->key_answer_, {})) {
                waiting(fails ? Status(Code::IO, "a simulated fault") : Result<std::vector<KeyRow>>(rows));
            }
        });
    }

    bool exists() const override { return table_.content(cluster_).founded != 0; }

    void close(Nanos) override {
        key_answer_ = {};
        is_closed_ = true;
        answers_.clear();
    }

  private:
    std::optional<TableContent> run_with_fault(const TableRound &round) {
        switch (table_.random_.below(4)) {
        case 0:
            return table_.apply(cluster_, round);
        case 1:
            table_.apply(cluster_, round);
            break;
        case 2:
            table_.scheduler_.after(table_.some(5 * kSecond),
                                    [&table = table_, cluster = cluster_, round] { table.apply(cluster, round); });
            break;
        default:
            break;
        }
        return std::nullopt;
    }

    SimulatedTable &table_;
    const uint8_t node_;
    const std::string cluster_;
    const Nanos timeout_;
    std::map<uint64_t, Answer> answers_;  // they hold the node, so they must not outlive close()
    KeyAnswer key_answer_;                // a node reads once at a time
    uint64_t rounds_ = 0;
    bool is_closed_ = false;
};

std::shared_ptr<TableLink> SimulatedTable::connect(uint8_t node, const std::string &cluster, Nanos timeout) {
    return std::make_shared<Link>(*this, node, cluster, timeout);
}

void SimulatedTable::set_blocked(uint8_t node, bool is_blocked) {
    if (is_blocked) {
        blocked_.insert(node);
    } else {
        blocked_.erase(node);
    }
}

const TableContent &SimulatedTable::apply(const std::string &cluster, const TableRound &round) {
    const Now now = scheduler_.now();
    while (!history_.empty() && history_.front().at < now.mono - kLongestLoss) {
        history_.pop_front();
    }
    TableContent &content = clusters_[cluster];
    history_.push_back({now.mono, cluster, content});
    apply_round(content, round, "era " + std::to_string(failovers_), now.wall);
    content.settled = content.settled || failovers_ == 0;  // no lease is older than the simulation
    return content;
}

void SimulatedTable::fail_over(Nanos lost) {
    MOTET_ASSERT(lost <= kLongestLoss);
    ++failovers_;
    for (; !history_.empty() && history_.back().at > scheduler_.now().mono - lost; history_.pop_back()) {
        clusters_[history_.back().cluster] = std::move(history_.back().before);
    }
}

}  // namespace motet
