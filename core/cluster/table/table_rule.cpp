#include "core/cluster/table/table_rule.h"

#include <algorithm>
#include <utility>

#include "core/base/assertion.h"

namespace motet {

// Returns when the next round is due. REQUIRES: the last one has succeeded.
Nanos TableRule::plan_round() const {
    MOTET_ASSERT(memory_.answered);
    const Memory &m = memory_;
    if (m.content.find(uid_)->beat == 0) {  // only a renewal gives a lease
        return *m.answered;
    }
    Nanos next = *m.began + interval();
    const auto advance_to = [&](Nanos due) { next = due > *m.began ? std::min(next, due) : next; };
    if (!m.content.settled) {
        advance_to(m.era_seen + era_wait());
    }
    for (const MemberRow &row : m.content.rows) {
        const Silence &silence = m.silences.at(row.uid);
        advance_to(*m.answered + row.wait - silence.duration);
        if (silence.dead_since) {
            advance_to(*silence.dead_since + times_.margin);
        }
    }
    return next;
}

// Returns how much of the time since the last answer counts as silence of the others. If this node or the database has
// stood still, the others may not have been able to renew either. Counting less is always safe.
Nanos TableRule::counted(Nanos now) const { return std::min(now - *memory_.answered, memory_.lease / 2); }

bool TableRule::is_nearly_removed(Nanos now, const MemberRow &row) const {
    return memory_.answered && memory_.silences.at(row.uid).duration + counted(now) >= row.wait - times_.margin;
}

Nanos TableRule::era_wait() const {
    Nanos longest = times_.wait;
    for (const MemberRow &row : memory_.content.rows) {
        longest = std::max(longest, row.wait);
    }
    return longest;
}

// In a new era, a node waits for the longest lease that it finds in the table. A failover can lose the row that would
// have shown it a longer one than its own. So a node uses a long lease only when no node has had a shorter one for a
// while. Its row has its own wait from the beginning, which is what keeps it from being removed.
void TableRule::choose_lease(Nanos now) {
    constexpr Nanos kLongestLoss = 60 * kSecond;  // of commits, in a failover
    constexpr Nanos kShortest = 100 * kMillisecond;
    Nanos shortest = times_.lease;
    for (const MemberRow &row : memory_.content.rows) {
        if (!row.evicted && row.wait < times_.wait) {
            shortest = std::min(shortest, std::max((row.wait - times_.margin) / 21 * 20, kShortest));
        }
    }
    if (shortest <= memory_.lease || now >= memory_.lease_until) {
        memory_.lease = shortest;
        memory_.lease_until = now + kLongestLoss;
    }
}

TableRound TableRule::begin(Nanos now, const Findings &findings) {
    MOTET_ASSERT(next_round_ != INT64_MAX && !memory_.is_running && !memory_.out);
    Memory &m = memory_;
    m.began = now;
    m.is_running = true;
    next_round_ = INT64_MAX;
    for (const uint64_t uid : findings.joined) {
        if (!is_gone(uid)) {
            m.present.insert(uid);
        }
    }
    TableRound round;
    round.kind = m.since == 0 ? TableRound::Kind::join : TableRound::Kind::renew;
    round.uid = uid_;
    round.address = address_;
    round.wait = times_.wait;
    round.unreachable = findings.unreachable;
    round.era = m.content.era;
    round.settle = m.since != 0 && !m.content.settled && now - m.era_seen >= era_wait();
    round.min_version = std::max(findings.min_version, m.epoch);
    for (const MemberRow &row : m.content.rows) {
        if (!row.evicted && (is_gone(row.uid) || findings.evict.contains(row.uid))) {
            round.evict.push_back(row.uid);
        }
        if (row.uid == uid_ || !m.answered) {
            continue;
        }
        Silence &silence = m.silences.at(row.uid);
        if (findings.dead.contains(row.uid)) {
            silence.dead_since = silence.dead_since.value_or(now);
        }
        // The wait is that of the row, because a node with another lease may be about to be refused. A process can act
        // until it ends, however old its last renewal is, so the margin counts from the news of its end.
        if (silence.duration + counted(now) >= row.wait ||
            (silence.dead_since && now - *silence.dead_since >= times_.margin)) {
            round.remove.push_back({row.uid, row.beat});
        }
    }
    return round;
}

void TableRule::failed() {
    MOTET_ASSERT(memory_.is_running);
    memory_.is_running = false;
    memory_.answered.reset();
    memory_.silences.clear();
    next_round_ = *memory_.began + interval();
}

std::vector<uint64_t> TableRule::succeeded(Nanos now, TableContent content) {
    MOTET_ASSERT(memory_.is_running && *memory_.began <= now);
    Memory &m = memory_;
    m.is_running = false;
    if (content.era != m.content.era) {
        m.era_seen = now;
        m.silences.clear();  // a beat may have been lost, and come again
    }
    count_silences(now, content);
    m.answered = now;
    m.content = std::move(content);
    const MemberRow *own = m.content.find(uid_);
    // A delayed join can insert the row again after its removal. Then it has another `since`.
    if (!own || own->evicted || (m.since != 0 && own->since != m.since)) {
        m.out = true;
        return {};
    }
    const bool has_renewed = std::exchange(m.since, own->since) != 0;
    choose_lease(now);
    std::vector<uint64_t> gone = find_gone();
    const bool is_any_back =
        std::ranges::any_of(m.content.rows, [&](const MemberRow &row) { return is_gone(row.uid); });
    if (has_renewed && m.content.settled) {
        // Even without a new lease, because the present one lets this node take over from those that are gone now.
        m.epoch = std::max(m.epoch, m.content.version);
        m.valid_until = is_any_back ? m.valid_until : std::max(m.valid_until, *m.began + m.lease);
    }
    next_round_ = plan_round();
    return gone;
}

void TableRule::count_silences(Nanos now, const TableContent &content) {
    std::map<uint64_t, Silence> silences;
    for (const MemberRow &row : content.rows) {
        const auto before = memory_.silences.find(row.uid);
        const bool is_same = before != memory_.silences.end() && before->second.beat == row.beat;
        Silence &silence = silences[row.uid];
        silence.beat = row.beat;
        if (is_same) {
            silence.duration = before->second.duration + counted(now);
            silence.dead_since = before->second.dead_since;
        }
        if (row.dead) {
            silence.dead_since = silence.dead_since.value_or(now);
        }
    }
    memory_.silences = std::move(silences);
}

// Until an era is settled, a missing row may be that of a node whose join was lost, and whose lease still runs.
std::vector<uint64_t> TableRule::find_gone() {
    constexpr size_t kMaxGone = 20'000;  // more than gossip has tombstones
    Memory &m = memory_;
    std::vector<uint64_t> gone;
    for (const uint64_t uid : m.present) {
        if (m.content.settled && !m.silences.contains(uid)) {
            gone.push_back(uid);
        }
    }
    for (const uint64_t uid : gone) {
        m.present.erase(uid);
        MOTET_ASSERT(uid != uid_);
        m.gone.insert(uid);
        gone_order_.push_back(uid);
    }
    for (; gone_order_.size() > kMaxGone; gone_order_.pop_front()) {
        m.gone.erase(gone_order_.front());
    }
    for (const MemberRow &row : m.content.rows) {
        if (!is_gone(row.uid)) {
            m.present.insert(row.uid);
        }
    }
    return gone;
}

TableRound TableRule::leave() const {
    TableRound round;
    round.kind = TableRound::Kind::leave;
    round.uid = uid_;
    round.wait = times_.margin;
    return round;
}

}  // namespace motet
