#include "tests/sim/table_search.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <unordered_set>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/cluster/downing/quorum_lease.h"
#include "core/cluster/table/table_rule.h"

namespace motet {

namespace {

constexpr QuorumLeaseSettings kSearchLease{2 * kSecond, kSecond};
constexpr QuorumLeaseSettings kLongerLease{4 * kSecond, kSecond};

struct SearchNode {
    TableRule rule;
    TableTimes times;
    Nanos rate = 100;                         // of its clock, in percent
    std::optional<TableRound> sent = {};      // a slow round that has not reached the table
    std::optional<TableContent> answer = {};  // one that has
    std::vector<uint64_t> older = {};         // the rows before its own when it joined
    bool has_ended = false;
    Nanos extra = 0;  // of its lease, if a part of the rule is missing
};

// The oldest node owns the work. An owner keeps it in its memory, and continues whenever it has a lease.
struct SearchWorld {
    int64_t tick = 1;
    TableContent table;
    std::optional<TableContent> standby;
    bool has_failed_over = false;
    int slow_rounds = 0;
    int restarts = 0;
    int rejoins = 0;
    Nanos longest_wait = kSearchLease.wait();
    size_t started = 2;                                    // the later nodes wait for a restart
    std::vector<TableRound> late;                          // they have failed, and can still take effect
    std::vector<std::shared_ptr<const SearchNode>> nodes;  // the uid is the index plus 1
    uint64_t actor = 0;                                    // the last one
    uint64_t epoch = 0;                                    // of that node
    Nanos busy_until = 0;                                  // its last action can last until then
    std::string steps;

    std::string era() const { return has_failed_over ? "2" : "1"; }
    Nanos rate(size_t node) const { return nodes[node]->rate; }
    Nanos clock(size_t node) const { return tick * kSecond / 100 * rate(node); }
};

// Two states are the same if they differ only in ways that the rule cannot tell apart: times count from now and only as
// long as they matter, beats count from that in the table, and of an epoch it matters only if it is high enough.
class SearchKey {
  public:
    explicit SearchKey(const SearchWorld &world) : world_(world) {
        add(world.has_failed_over, world.slow_rounds, world.actor, world.standby.has_value(), world.late.size(),
            world.started, world.rejoins);
        add(std::max<Nanos>(world.busy_until - world.tick * kSecond, 0));
        add_content(world.table);
        if (world.standby) {
            add_content(*world.standby);
        }
        std::ranges::for_each(world.late, [this](const TableRound &round) { add_round(round); });
        for (size_t node = 0; node < world.nodes.size(); ++node) {
            add_node(*world.nodes[node], world.clock(node));
        }
    }
    uint64_t hash() const { return hash_; }

  private:
    template <typename... Values> void add(Values... values) {
        ((hash_ = Random::mix(hash_ + 0x9e3779b97f4a7c15 + static_cast<uint64_t>(values))), ...);
    }
    // Within an era, a beat that is behind stays behind. Only a failover can take the table back to it.
    void add_beat(uint64_t uid, uint64_t beat) {
        const MemberRow *row = world_.table.find(uid);
        const int64_t least = world_.standby ? -2 : -1;
        add(uid, row ? std::clamp<int64_t>(static_cast<int64_t>(beat - row->beat), least, 2) : 9);
    }
    void add_content(const TableContent &content) {
        add(content.era == world_.era(), content.settled, content.rows.size());
        for (const MemberRow &row : content.rows) {
            add(row.evicted, row.wait);
            add_beat(row.uid, row.beat);
        }
    }
    void add_round(const TableRound &round) {
        add(round.kind, round.uid, round.era == world_.era(), round.settle, round.remove.size(), round.evict.size());
        std::ranges::for_each(round.remove, [this](const TableRound::Removal &one) { add_beat(one.uid, one.beat); });
        std::ranges::for_each(round.evict, [this](uint64_t uid) { add(uid); });
    }
    void add_node(const SearchNode &node, Nanos now) {
        const TableRule::Memory &m = node.rule.memory();
        add(node.has_ended);
        if (node.has_ended) {
            return;
        }
        const MemberRow *own = world_.table.find(m.content.rows.empty() ? 0 : node.rule.leave().uid);
        add(m.out, m.since != 0, own && own->since == m.since, m.epoch > world_.epoch, node.older.size());
        add(std::max<Nanos>(m.valid_until + node.extra - now, 0), node.sent.has_value(), node.answer.has_value());
        std::ranges::for_each(node.older, [&](uint64_t uid) { add(uid, node.rule.is_gone(uid)); });
        if (m.out) {
            return;
        }
        add(m.lease, node.times.lease, node.rate);
        add(m.is_running ? std::min(now - *m.began, world_.longest_wait) : -1);
        add(m.answered ? std::min(now - *m.answered, m.lease / 2) : -1);
        add(m.content.settled || m.since == 0 ? -1 : std::min(now - m.era_seen, world_.longest_wait));
        add_content(m.content);
        for (const auto &[uid, silence] : m.silences) {
            add(std::min(silence.duration, m.content.find(uid)->wait));
        }
        for (uint64_t uid = 1; uid <= world_.nodes.size(); ++uid) {
            add(m.present.contains(uid), m.gone.contains(uid));
        }
        if (node.sent) {
            add_round(*node.sent);
        }
        if (node.answer) {
            add_content(*node.answer);
        }
    }

    const SearchWorld &world_;
    uint64_t hash_ = 0;
};

class Searcher {
  public:
    explicit Searcher(const TableSearch &search) : search_(search) {}

    TableSearch::Outcome run() {
        Nanos wait = kSearchLease.wait();
        wait -= lacks(RulePart::wait_for_slow_clocks) ? kSearchLease.duration / 20 : 0;
        wait -= lacks(RulePart::wait_for_the_margin) ? kSearchLease.margin : 0;
        SearchWorld first;
        first.slow_rounds = search_.slow_rounds;
        first.restarts = search_.restarts;
        first.rejoins = search_.rejoins;
        first.longest_wait = search_.longer_lease != 0 ? kLongerLease.wait() : first.longest_wait;
        for (int uid = 1; uid <= 2 + search_.restarts + search_.rejoins; ++uid) {
            const TableTimes times = uid == search_.longer_lease
                                         ? TableTimes{kLongerLease.duration, kLongerLease.margin, kLongerLease.wait()}
                                         : TableTimes{kSearchLease.duration, kSearchLease.margin, wait};
            first.nodes.push_back(std::make_shared<SearchNode>(
                SearchNode{TableRule(static_cast<uint64_t>(uid), "", times), times, uid % 2 == 1 ? 96 : 100}));
        }
        for (open_.push_back(first); !open_.empty() && outcome_.violation.empty(); open_.pop_front()) {
            expand(open_.front());
        }
        outcome_.states = seen_.size();
        return outcome_;
    }

  private:
    bool lacks(RulePart part) const { return search_.without == part; }

    void expand(const SearchWorld &from) {
        step(from, "tick", [](SearchWorld &world) { ++world.tick; });
        const bool may_copy = search_.longer_lease == 0 || !from.table.rows.empty();  // a cluster runs before it rolls
        if (search_.fails_over && !from.has_failed_over && !from.standby && may_copy) {
            step(from, "copy", [](SearchWorld &world) { world.standby = world.table; });
        } else if (from.standby) {
            step(from, "failover", [](SearchWorld &world) {
                world.table = *std::exchange(world.standby, {});
                world.has_failed_over = true;
            });
        }
        for (size_t at = 0; at < from.late.size(); ++at) {
            step(from, "late", [&](SearchWorld &world) {
                apply(world, world.late[at]);
                world.late.erase(world.late.begin() + static_cast<ptrdiff_t>(at));
            });
        }
        for (size_t at = 0; at < from.started && (at == 0 || from.nodes[at - 1]->rule.memory().began); ++at) {
            if (!from.nodes[at]->has_ended) {
                expand_node(from, at);
            }
        }
    }

    void expand_node(const SearchWorld &from, size_t at) {
        const auto node_step = [&](const char *name, const auto &change) {
            step(from, name + std::to_string(at + 1), [&](SearchWorld &world) {
                const auto node = std::make_shared<SearchNode>(*world.nodes[at]);
                world.nodes[at] = node;
                change(world, *node);
            });
        };
        const SearchNode &before = *from.nodes[at];
        if (from.rejoins > 0 && before.rule.memory().since != 0) {
            node_step("rejoin", [&](SearchWorld &world, SearchNode &node) { rejoin(world, at, node); });
        }
        if (from.restarts > 0 && before.rule.memory().began && !before.rule.memory().is_running) {
            node_step("restart", [](SearchWorld &world, SearchNode &node) {
                --world.restarts;
                node.has_ended = true;
                ++world.started;
            });
        }
        if (before.rule.next_round() != INT64_MAX) {
            node_step("round", [&](SearchWorld &world, SearchNode &node) {
                apply(world, node.rule.begin(world.clock(at), {}));
                answer(world, at, node, world.table);
            });
        }
        if (before.rule.next_round() != INT64_MAX && from.slow_rounds > 0) {
            node_step("begin", [&](SearchWorld &world, SearchNode &node) {
                --world.slow_rounds;
                node.sent = node.rule.begin(world.clock(at), {});
            });
        }
        if (before.sent) {
            node_step("apply", [&](SearchWorld &world, SearchNode &node) {
                apply(world, *std::exchange(node.sent, {}));
                node.answer = world.table;
            });
            node_step("fail", [&](SearchWorld &world, SearchNode &node) {
                world.late.push_back(*std::exchange(node.sent, {}));
                node.rule.failed();
            });
        } else if (before.answer) {
            node_step("answer", [&](SearchWorld &world, SearchNode &node) {
                answer(world, at, node, *std::exchange(node.answer, {}));
            });
        } else if (from.actor == at + 1) {
            node_step("leave", [&](SearchWorld &world, SearchNode &node) {
                node.has_ended = true;
                world.busy_until = std::min(world.busy_until, world.tick * kSecond + kSearchLease.margin);
                apply(world, node.rule.leave());
            });
        }
    }

    // A node can learn of its removal from gossip, so that can happen at any moment. The last action of the old member
    // goes on. If it has none, it sends a leave, which can take effect at any later time.
    static void rejoin(SearchWorld &world, size_t at, SearchNode &node) {
        if (node.sent) {
            world.late.push_back(*node.sent);
        } else if (world.actor != at + 1) {
            world.late.push_back(node.rule.leave());
        }
        node.has_ended = true;
        --world.rejoins;
        const size_t next = world.started++;
        world.nodes[next] =
            std::make_shared<SearchNode>(SearchNode{TableRule(next + 1, "", node.times), node.times, node.rate});
    }

    void apply(SearchWorld &world, TableRound round) const {
        for (TableRound::Removal &removal : round.remove) {
            const MemberRow *row = world.table.find(removal.uid);
            removal.beat = row && lacks(RulePart::removal_needs_the_beat) ? row->beat : removal.beat;
        }
        round.era = lacks(RulePart::removal_needs_the_era) && !round.settle ? world.era() : round.era;
        apply_round(world.table, round, world.era(),
                    lacks(RulePart::version_from_the_time_of_day) ? 0 : world.tick * kSecond);
        // No lease is older than the first era.
        world.table.settled = world.table.settled || !world.has_failed_over || lacks(RulePart::wait_in_a_new_era);
    }

    void answer(const SearchWorld &world, size_t at, SearchNode &node, TableContent content) const {
        if (lacks(RulePart::stop_for_a_row_that_is_back)) {
            std::erase_if(content.rows, [&](const MemberRow &row) { return node.rule.is_gone(row.uid); });
        }
        for (MemberRow &row : content.rows) {
            row.wait = lacks(RulePart::shortest_lease) && !row.evicted ? std::max(row.wait, node.times.wait) : row.wait;
        }
        for (size_t row = 0; node.rule.memory().since == 0 && content.rows[row].uid != at + 1; ++row) {
            node.older.push_back(content.rows[row].uid);
        }
        const Nanos until = node.rule.valid_until();
        node.rule.succeeded(world.clock(at), std::move(content));
        if (lacks(RulePart::lease_from_the_beginning) && node.rule.valid_until() != until) {
            node.extra = world.clock(at) - *node.rule.memory().began;
        }
    }

    template <typename Change> void step(const SearchWorld &from, const std::string &name, const Change &change) {
        SearchWorld world = from;
        change(world);
        world.steps += " " + name;
        for (size_t at = 0; at < world.nodes.size(); ++at) {
            act(world, at);
        }
        if (seen_.insert(SearchKey(world).hash()).second) {
            open_.push_back(std::move(world));
        }
    }

    void act(SearchWorld &world, size_t at) {
        const SearchNode &node = *world.nodes[at];
        const Nanos until = node.rule.valid_until() + node.extra;
        if (node.has_ended || world.clock(at) >= until ||
            !std::ranges::all_of(node.older, [&](uint64_t uid) { return node.rule.is_gone(uid); })) {
            return;
        }
        if (world.actor != 0 && world.actor != at + 1) {
            ++outcome_.takeovers;
            if (world.busy_until > world.tick * kSecond) {
                outcome_.violation = "two owners after" + world.steps;
            } else if (node.rule.epoch() <= world.epoch) {
                outcome_.violation = "the epoch has not grown after" + world.steps;
            }
        }
        world.actor = at + 1;
        world.epoch = node.rule.epoch();
        world.busy_until = until / world.rate(at) * 100 + kSearchLease.margin;
    }

    const TableSearch &search_;
    std::deque<SearchWorld> open_;
    std::unordered_set<uint64_t> seen_;
    TableSearch::Outcome outcome_;
};

}  // namespace

TableSearch::Outcome TableSearch::run() const { return Searcher(*this).run(); }

}  // namespace motet
