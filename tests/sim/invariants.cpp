#include "tests/sim/invariants.h"

#include <algorithm>
#include <bit>

#include "core/cluster/state/reachability.h"
#include "core/sharding/placement/allocation.h"

namespace motet {

namespace {

constexpr size_t kMaxViolations = 10;

std::pair<uint64_t, uint64_t> key(const Id128 &id) { return {id.high, id.low}; }

// The lifecycle: whether a status may directly follow another one.
bool may_follow(MemberStatus before, MemberStatus after) {
    using enum MemberStatus;
    switch (after) {
    case joining:
        return false;
    case weakly_up:
        return before == joining;
    case up:
        return before <= weakly_up;
    case preparing_for_shutdown:
        return before == up;
    case ready_for_shutdown:
        return before == preparing_for_shutdown;
    case leaving:
        return before <= ready_for_shutdown;
    case exiting:
        return before == leaving;
    case down:
        return before <= exiting;
    case removed:
        return before == exiting || before == down;
    }
    return false;
}

}  // namespace

std::string Violation::text() const { return invariant + " at " + std::to_string(at / kMillisecond) + " ms: " + what; }

void Invariants::fail(const std::string &invariant, const std::string &what) {
    if (violations_.size() < kMaxViolations) {
        violations_.push_back({invariant, simulation_.scheduler.now().mono, what + "\n" + simulation_.picture()});
    }
}

void Invariants::never_down(std::set<uint32_t> slots) {
    never_down_ = [this, slots = std::move(slots)](const Member &member, const Membership &) {
        return slots.count(simulation_.slot_of(member.node.address)) != 0;
    };
}

void Invariants::before(const Life &life, bool timer) {
    const Membership &machine = *life.machine;
    fingerprint_before_ = machine.state().fingerprint();
    const Member *own = machine.state().own();
    suspected_before_.clear();
    if (own) {
        for (const SuspicionRecord &suspicion : own->suspicions) {
            suspected_before_.push_back(suspicion.subject);
        }
    }
    was_member_ = own != nullptr;
    // Leaders and resolvers act only in calls of the timer.
    was_converged_ = timer && was_member_ && converged(machine.view());
}

void Invariants::after(const Life &life, const std::vector<Effect> &effects) {
    const Membership &machine = *life.machine;
    const State &state = machine.state();
    Observer &observer = observers_[machine.self().uid];
    check_one_cluster(life);
    check_packets(life, effects);
    const bool changed = !(state.fingerprint() == fingerprint_before_) || !(state.fingerprint() == observer.checked);
    const bool judged = changed || machine.view().unreachable != observer.checked_unreachable;
    std::vector<MemberRef> changes;
    if (changed) {
        note_fingerprints(machine, effects);
        if (const Member *own = state.find(machine.self().uid)) {
            observer.incarnation = std::max(observer.incarnation, own->incarnation);
        }
        changes = take_changes(life);
        check_no_verdict_after_a_pause(life);
        check_equal_fingerprints_mean_equal_states(life);
    }
    if (changed || state.seen_bits().count() != observer.checked_seen) {
        check_unique(life);
        check_seen_is_true(life);
    }
    std::erase_if(given_up_, [this](const auto &entry) {
        const auto [uid, slot] = entry;
        return !simulation_.active(slot) || simulation_.life(slot).machine->self().uid != uid;
    });
    if (!machine.ended()) {
        const bool told = std::any_of(effects.begin(), effects.end(),
                                      [](const Effect &effect) { return std::holds_alternative<EmitEvent>(effect); });
        if (judged || told) {
            check_events_rebuild_the_state(life, changes, effects);
        }
        if (judged) {
            check_unreachable_is_corroborated(life);
        }
        if (judged || observer.opposed_since) {
            check_no_two_sides(life);
        }
        check_returns_are_told(life, observer);
    }
    check_quorum_leases(life);
    check_singleton(life);
    observer.checked = state.fingerprint();
    observer.checked_changes = state.changes().count();
    observer.checked_seen = state.seen_bits().count();
    observer.checked_unreachable = machine.view().unreachable;
}

// A cluster starts when its first member becomes Up, because only such a member can get a quorum lease.
void Invariants::check_one_cluster(const Life &life) {
    const Nanos now = simulation_.scheduler.now().mono;
    if (seeds_.empty() || life.machine->cluster().zero()) {
        return;
    }
    Founding &own = clusters_.try_emplace(life.machine->cluster(), Founding{now}).first->second;
    const bool starts = !own.has_started && life.machine->state().last_up_number() != 0;
    for (auto &entry : clusters_) {
        const auto is_member = [&](const Address &seed) {
            const uint32_t slot = simulation_.slot_of(seed);
            return simulation_.active(slot) && simulation_.life(slot).machine->cluster() == entry.first;
        };
        if (2 * static_cast<size_t>(std::count_if(seeds_.begin(), seeds_.end(), is_member)) < seeds_.size()) {
            entry.second.short_at = now;
        }
        if (starts && entry.second.has_started && entry.second.short_at < own.at) {
            fail("no cluster starts beside one with half of the seeds",
                 life.machine->self().address.text() + " has started one");
        }
    }
    own.has_started = own.has_started || starts;
}

// A machine may have had several states within one step. Each state that it acted upon is in a packet.
void Invariants::note_fingerprints(const Membership &machine, const std::vector<Effect> &effects) {
    std::set<std::pair<uint64_t, uint64_t>> &had = observers_[machine.self().uid].had;
    had.insert(key(machine.state().fingerprint()));
    for (const Effect &effect : effects) {
        const auto *packet = std::get_if<SendPacket>(&effect);
        const Result<Packet> decoded = packet ? decode(packet->bytes) : Result<Packet>(Status(Code::INVALID, ""));
        if (const Gossip *gossip = decoded.ok() ? std::get_if<Gossip>(&decoded.value().body) : nullptr) {
            had.insert(key(gossip->fingerprint));
        }
    }
}

// The first node that has a status has caused the change.
std::vector<MemberRef> Invariants::take_changes(const Life &life) {
    const State &state = life.machine->state();
    const uint64_t before = observers_[life.machine->self().uid].checked_changes;
    if (state.changes().count() < before) {
        fail("a member only moves forward", life.machine->self().address.text() + " has forgotten what it knew");
    }
    std::vector<MemberRef> changes;
    state.changes().each_since(before, [&](const MemberRef &member) {
        check_move(life, *member);
        check_member(life, member);
        changes.push_back(member);
        return true;
    });
    return changes;
}

void Invariants::check_member(const Life &life, const MemberRef &member) {
    const MemberRef before = observers_[life.machine->self().uid].knowledge.put(member);
    if (before &&
        (member->status < before->status || (!member->removed() && member->incarnation < before->incarnation))) {
        fail("a member only moves forward",
             member->node.address.text() + " went back to " + status_name(member->status));
    }
    const uint32_t slot = simulation_.slot_of(member->node.address);
    if (member->dead && simulation_.alive(slot) && simulation_.life(slot).machine->self() == member->node) {
        fail("only ended processes are marked as dead", member->node.address.text());
    }
    const auto owner = observers_.find(member->uid());
    if (owner == observers_.end() || member->incarnation > owner->second.incarnation) {
        fail("only a member itself raises its incarnation", member->node.address.text());
    }
}

void Invariants::check_unique(const Life &life) {
    const Membership &machine = *life.machine;
    const Knowledge &knowledge = observers_[machine.self().uid].knowledge;
    // Two members may each have accepted another instance. The running instance ends the other one as soon as it hears
    // of it.
    const auto knows_the_same = [this, &machine](uint32_t port) {
        const uint32_t slot = simulation_.slot_of(Address::tcp({}, {}, static_cast<uint16_t>(port)));
        return simulation_.active(slot) &&
               simulation_.life(slot).machine->state().fingerprint() == machine.state().fingerprint();
    };
    const std::optional<uint32_t> port = knowledge.port_of_two();
    if (port && (!limits.two_lives_until_converged || (knows_the_same(*port) && converged(machine.view())))) {
        fail("each address has one instance",
             machine.self().address.text() + " knows two at port " + std::to_string(*port));
    }
    if (const std::optional<uint32_t> age = knowledge.age_of_two()) {
        fail("ages are unique", machine.self().address.text() + " knows two of " + std::to_string(*age));
    }
}

void Invariants::check_move(const Life &life, const Member &member) {
    const auto [found, fresh] = furthest_.try_emplace(member.uid(), MemberStatus::joining);
    const MemberStatus before = found->second;
    const MemberStatus after = member.status;
    if (after <= before) {
        return;
    }
    found->second = after;
    if (after == MemberStatus::down) {
        downed_by_[member.uid()] = life.machine->self().uid;
    }
    if (member.gone()) {
        given_up_[member.uid()] = simulation_.slot_of(member.node.address);
    }
    const bool founds = !was_member_ && life.machine->state().members().size() == 1;
    const bool leaders_alone =
        after == MemberStatus::up || after == MemberStatus::exiting || after == MemberStatus::removed;
    // Just before it acted as leader, the node may have withdrawn a suspicion of a member that stays, and so
    // converged.
    const State &state = life.machine->state();
    const bool withdrew =
        state.own() && std::any_of(suspected_before_.begin(), suspected_before_.end(), [&](uint64_t uid) {
            const std::vector<SuspicionRecord> &now = state.own()->suspicions;
            const Member *subject = state.find(uid);
            return subject && !subject->gone() &&
                   std::none_of(now.begin(), now.end(), [uid](const SuspicionRecord &a) { return a.subject == uid; });
        });
    if (leaders_alone && !was_converged_ && !withdrew && !founds) {
        fail("a leader acts only with convergence", std::string("moved a member to ") + status_name(after));
    }
    if (!may_follow(before, after)) {
        fail("statuses follow their order",
             member.node.address.text() + " went from " + status_name(before) + " to " + status_name(after));
    }
    const bool replaced = life.machine->state().living_at(member.node.address, member.uid()) != nullptr;
    if (after == MemberStatus::down && !replaced && never_down_ && never_down_(member, *life.machine)) {
        fail("healthy members are not declared down",
             member.node.address.text() + " was, by " + life.machine->self().address.text());
    }
}

void Invariants::check_equal_fingerprints_mean_equal_states(const Life &life) {
    const State &state = life.machine->state();
    const uint64_t mask = limits.fingerprint_bits >= 64 ? UINT64_MAX : (uint64_t{1} << limits.fingerprint_bits) - 1;
    const std::pair<uint64_t, uint64_t> fingerprint{state.fingerprint().high & mask, state.fingerprint().low & mask};
    const uint64_t hash = observers_[life.machine->self().uid].knowledge.hash();
    const auto [found, fresh] = states_.emplace(fingerprint, hash);
    if (!fresh && found->second != hash) {
        fail("equal fingerprints mean equal states", state.fingerprint().text());
    }
}

void Invariants::check_seen_is_true(const Life &life) {
    const State &state = life.machine->state();
    const std::vector<uint8_t> bits = state.seen_bits().bytes();
    std::vector<uint8_t> &true_bits = seen_[key(state.fingerprint())];
    true_bits.resize(bits.size());
    for (size_t i = 0; i < bits.size(); ++i) {
        for (unsigned left = bits[i] & ~true_bits[i]; left != 0; left &= left - 1) {
            const uint64_t uid = state.members().uids()[i * 8 + static_cast<size_t>(std::countr_zero(left))];
            if (observers_[uid].had.count(key(state.fingerprint())) == 0) {
                fail("seen states were received",
                     life.machine->self().address.text() + " says so of uid " + std::to_string(uid));
            }
        }
        true_bits[i] |= bits[i];
    }
}

void Invariants::check_packets(const Life &life, const std::vector<Effect> &effects) {
    for (const Effect &effect : effects) {
        const auto *packet = std::get_if<SendPacket>(&effect);
        if (packet && packet->bytes.size() > limits.packet) {
            fail("packets are within their size limit", std::to_string(packet->bytes.size()) + " bytes");
        }
    }
    using enum IgnoredPackets::Reason;
    for (const IgnoredPackets::Reason reason : {malformed, oversized, unknown_kind}) {
        if (life.machine->ignored().count(reason) > 0 && !simulation_.tamper) {
            fail("packets are valid", "one that reached " + life.machine->self().address.text() + " is not");
        }
    }
}

// An unreachable member has two suspecters, or it suspects two members that have denied this. Otherwise this node
// suspects it, and no other node is left to confirm or deny that.
void Invariants::check_unreachable_is_corroborated(const Life &life) {
    const Membership &machine = *life.machine;
    const Knowledge &knowledge = observers_[machine.self().uid].knowledge;
    const Member *self = machine.state().own();
    const auto suspected = [self](uint64_t uid) {
        return self && std::any_of(self->suspicions.begin(), self->suspicions.end(),
                                   [uid](const SuspicionRecord &a) { return a.subject == uid; });
    };
    for (const uint64_t subject : machine.view().unreachable) {
        const Members &members = machine.state().members();
        const Member *observer = members.find(subject);
        const bool misses_refutations =
            observer && 1 < std::count_if(observer->suspicions.begin(), observer->suspicions.end(),
                                          [&](const SuspicionRecord &a) { return !stands(a, members); });
        if (misses_refutations || knowledge.unrefuted_suspecters_of(subject) >= limits.suspecters) {
            continue;
        }
        const bool others_left = std::any_of(members.begin(), members.end(), [&](const MemberRef &member) {
            return member->uid() != machine.self().uid && member->uid() != subject &&
                   member->status < MemberStatus::leaving && !suspected(member->uid());
        });
        if (!suspected(subject) || others_left) {
            fail("unreachable members have enough suspicions", "uid " + std::to_string(subject));
        }
    }
}

void Invariants::check_no_verdict_after_a_pause(const Life &life) {
    const Membership &machine = *life.machine;
    const Member *own = machine.state().own();
    const bool just_back = life.resumed_at - life.paused_at > limits.stop &&
                           simulation_.scheduler.now().mono - life.resumed_at < 1 * kSecond;
    if (just_back && own && own->suspicions.size() > suspected_before_.size()) {
        fail("a paused node suspects no other node", own->node.address.text());
    }
}

// Checks only the changes and events of this step. The rest was correct before.
void Invariants::check_events_rebuild_the_state(const Life &life, const std::vector<MemberRef> &changed,
                                                const std::vector<Effect> &effects) {
    const Membership &machine = *life.machine;
    const auto is_told = [&](uint64_t uid) {
        const Member *member = machine.state().find(uid);
        const auto told = life.told.find(uid);
        return member ? told != life.told.end() && told->second == member->status : told == life.told.end();
    };
    const bool changes_told =
        std::all_of(changed.begin(), changed.end(), [&](const MemberRef &member) { return is_told(member->uid()); });
    const bool events_true = std::all_of(effects.begin(), effects.end(), [&](const Effect &effect) {
        const auto *event = std::get_if<EmitEvent>(&effect);
        return !event || is_told(event->event.member.uid());
    });
    const bool unreachable_told = std::includes(life.told_unreachable.begin(), life.told_unreachable.end(),
                                                machine.view().unreachable.begin(), machine.view().unreachable.end());
    std::optional<Address> leader;
    if (const std::optional<uint64_t> uid = leader_of(machine.view())) {
        leader = machine.state().find(*uid)->node.address;
    }
    if (!changes_told || !events_true || !unreachable_told || !(leader == life.told_leader)) {
        fail("the events lead to the current state", machine.self().address.text());
    }
}

// Independent of the code of FlapDamping. A first return is reported at once. A second one within five minutes may be
// delayed by two seconds, and each further one by twice as long, and then until the next timer. All times are those of
// the node's own clock.
void Invariants::check_returns_are_told(const Life &life, Observer &observer) {
    constexpr Nanos kTogether = 300 * kSecond;
    const Membership &machine = *life.machine;
    const Nanos now = life.clock.local(simulation_.scheduler.now().mono);
    for (const uint64_t uid : machine.view().unreachable) {
        observer.returns[uid].away = true;
    }
    for (const uint64_t uid : life.told_unreachable) {
        if (!observer.told_unreachable.contains(uid)) {  // it may have come and gone since the last check
            observer.returns[uid].away = true;
        }
    }
    observer.told_unreachable = life.told_unreachable;
    for (auto &[uid, returns] : observer.returns) {
        if (machine.view().unreachable.count(uid) != 0) {
            continue;
        }
        if (std::exchange(returns.away, false)) {
            returns.count = returns.count > 0 && now - returns.last <= kTogether ? returns.count + 1 : 1;
            returns.last = now;
        }
        const Nanos allowed = returns.count < 2
                                  ? 0
                                  : std::min(2 * kSecond << std::min(returns.count - 2, 30), limits.hold) +
                                        machine.settings().gossip_interval;
        if (life.told_unreachable.count(uid) != 0 && now - returns.last >= allowed) {
            fail("MemberReachable follows in time", "uid " + std::to_string(uid));
        }
    }
}

// Uses true time. A process may act until its own clock forbids it, and finish one more act, even after a pause.
void Invariants::check_quorum_leases(const Life &life) {
    const Nanos now = simulation_.scheduler.now().mono;
    const QuorumLease &quorum_lease = life.machine->quorum_lease();
    const uint64_t uid = life.machine->self().uid;
    if (quorum_lease.valid_until() > life.clock.local(now)) {
        observers_[uid].quorum_lease_epoch = quorum_lease.epoch();
    }
    if (two_sides_allowed_ || overlap_allowed_) {
        return;
    }
    for (const auto &[gone, gone_slot] : given_up_) {
        for (uint32_t slot = 0; gone == uid && slot < simulation_.size(); ++slot) {
            if (simulation_.active(slot) && slot != life.slot) {
                check_takeover(simulation_.life(slot), life);
            }
        }
        if (gone != uid && simulation_.active(life.slot)) {
            check_takeover(life, simulation_.life(gone_slot));
        }
    }
}

void Invariants::check_takeover(const Life &by, const Life &from) {
    if (!(by.machine->cluster() == from.machine->cluster())) {
        return;  // the member founded its own cluster before it heard of this one, so it never had work here
    }
    const Nanos now = simulation_.scheduler.now().mono;
    const UniqueAddress &self = from.machine->self();
    const Result<Nanos> wait = by.machine->takeover_wait({by.clock.local(now), 0}, self.uid);
    if (!wait.ok() || wait.value() > 0) {
        return;
    }
    const Nanos until = from.machine->quorum_lease().valid_until();
    if (until > 0 && until + from.machine->settings().quorum_lease.margin > from.clock.local(now)) {
        fail("no node takes over from one that may still act",
             by.machine->self().address.text() + " for " + self.address.text());
    }
    if (by.machine->quorum_lease().epoch() <= observers_[self.uid].quorum_lease_epoch) {
        fail("a node that takes over has a higher epoch",
             by.machine->self().address.text() + " for " + self.address.text());
    }
}

// Whether none of these nodes has the singleton and all have the same state.
bool Invariants::is_given_up_by(const std::vector<UniqueAddress> &others, const State &state) const {
    return std::all_of(others.begin(), others.end(), [&](const UniqueAddress &node) {
        const uint32_t slot = simulation_.slot_of(node.address);
        const Membership *machine = simulation_.active(slot) ? simulation_.life(slot).machine.get() : nullptr;
        return machine && machine->self() == node && machine->state().fingerprint() == state.fingerprint() &&
               !partitions_.contains(node.uid);
    });
}

// Every member starts the singleton when it may, and stops it when it must. Uses true time, as above.
void Invariants::check_singleton(const Life &life) {
    const Nanos now = simulation_.scheduler.now().mono;
    const Nanos local = life.clock.local(now);
    const Membership &machine = *life.machine;
    const uint64_t uid = machine.self().uid;
    Observer &observer = observers_[uid];
    if (!(observer.divided == machine.state().fingerprint())) {
        const Member *incumbent = ClusterSimulation::kSingleton.oldest_candidate(machine.state(), {});
        observer.divided = machine.state().fingerprint();
        observer.is_incumbent = incumbent && incumbent->uid() == uid;
    }
    const bool is_own = observer.is_incumbent;
    const bool has = partitions_.contains(uid);
    if (machine.ended() || (!has && !is_own)) {
        partitions_.erase(uid);
        return;
    }
    if (has != is_own) {
        Allocation allocation(ClusterSimulation::kSingleton, {}, 0);
        const Assignment assignment = allocation.assignment(machine, {local, 0}, 0);
        if (has && !assignment.keeps) {
            partitions_.erase(uid);
            return;
        }
        if (!has && (assignment.wait > 0 || !is_given_up_by(allocation.others(), machine.state()))) {
            return;
        }
        partitions_[uid] = life.slot;
    }
    if (machine.quorum_lease().valid_until() <= local || two_sides_allowed_ || overlap_allowed_) {
        return;
    }
    std::erase_if(partitions_, [this](const auto &entry) {
        return !simulation_.active(entry.second) || simulation_.life(entry.second).machine->self().uid != entry.first;
    });
    for (const auto &[holder, slot] : partitions_) {
        const Life &other = simulation_.life(slot);
        const Nanos until = other.machine->quorum_lease().valid_until();
        if (slot != life.slot && other.machine->cluster() == machine.cluster() && until > 0 &&
            until + other.machine->settings().quorum_lease.margin > other.clock.local(now)) {
            fail("a cluster has one singleton",
                 machine.self().address.text() + " and " + other.machine->self().address.text() + " have it");
        }
    }
}

// A member that both sides know will soon inform one of them.
bool Invariants::have_in_common(const Membership &one, const Membership &other) const {
    const Members &members = one.state().members();
    return std::any_of(members.begin(), members.end(), [&](const MemberRef &member) {
        const Member *seen_by_other = other.state().find(member->uid());
        const uint32_t slot = simulation_.slot_of(member->node.address);
        return !member->gone() && seen_by_other && !seen_by_other->gone() && simulation_.active(slot) &&
               simulation_.life(slot).machine->self().uid == member->uid();
    });
}

// Whether the node that declared it down also declared itself down. Then its side has ended, even if it has not heard
// of that yet.
bool Invariants::given_up_by_its_own(uint64_t uid) const {
    const auto by = downed_by_.find(uid);
    const auto himself = by == downed_by_.end() ? by : downed_by_.find(by->second);
    return himself != downed_by_.end() && himself->second == by->second;
}

// Whether each has declared the other one down, and nothing will settle that but the end of one of them.
bool Invariants::are_opposed(const Membership &one, const Membership &other) const {
    const auto has_given_up = [](const Membership &by, const Membership &whom) {
        const Member *member = by.state().find(whom.self().uid);
        return by.state().own() && (member ? member->gone() : by.state().was_removed(whom.self().uid));
    };
    return has_given_up(one, other) && has_given_up(other, one) &&
           one.cluster() == other.cluster() &&  // otherwise they founded two clusters, which accepted the same nodes
           !have_in_common(one, other) &&
           !(given_up_by_its_own(one.self().uid) && given_up_by_its_own(other.self().uid));
}

// To declare a member down is only a proposal. A node that has not removed its opponent and may not act has lost. It
// must end within the window and the grace period.
bool Invariants::survives(const Life &life, const Life &opponent) {
    const Nanos now = simulation_.scheduler.now().mono;
    const Membership &machine = *life.machine;
    std::optional<Nanos> &since = observers_[machine.self().uid].opposed_since;
    since = since.value_or(now);
    const Member *member = machine.state().find(opponent.machine->self().uid);
    return !member || member->removed() || machine.quorum_lease().valid_until() > life.clock.local(now) ||
           now - *since >= limits.window + machine.settings().downing.grace_period;
}

void Invariants::check_no_two_sides(const Life &life) {
    const UniqueAddress &self = life.machine->self();
    if (two_sides_allowed_ || given_up_.count(self.uid) == 0) {
        return;
    }
    for (const auto &[uid, slot] : given_up_) {
        const Life &other = simulation_.life(slot);
        if (uid != self.uid && are_opposed(*life.machine, *other.machine)) {
            const bool this_one = survives(life, other), that_one = survives(other, life);
            if (this_one && that_one) {
                fail("at most one side survives", self.address.text() + " and " + other.machine->self().address.text());
            }
        }
    }
}

}  // namespace motet
