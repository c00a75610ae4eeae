#include "core/cluster/membership/gossip.h"

#include <algorithm>

#include "core/base/random.h"

namespace motet {

namespace {

constexpr size_t kMaxAnswers = 16;    // packets in one answer
constexpr uint32_t kLongestTalk = 8;  // replies to replies; remaining differences wait for the next round

// Fills a packet with members as long as they fit.
class Filler {
  public:
    Filler(const State &state, const Id128 &cluster) {
        packet.cluster = cluster;
        packet.fingerprint = state.fingerprint();
        packet.epoch = state.epoch();
        if (!state.seen_bits().all()) {
            packet.seen = state.seen_bits().bytes();
        }
        size_ = kGossipOverhead + packet.seen.size();
    }

    // limit: the maximum size of the whole packet.
    bool add(const PackedMember &member, size_t limit = kFullGossip) {
        const size_t size = member.size();
        if (size_ + size > limit && !packet.members.empty()) {
            return false;
        }
        size_ += size;
        packet.members.push_back(member);
        return true;
    }

    // Adds as many members as fit. Returns whether all did.
    bool add_all(const std::vector<PackedMember> &members) {
        return std::all_of(members.begin(), members.end(), [this](const PackedMember &member) { return add(member); });
    }

    // Adds as many recent changes as fit, except those of the given members. Returns whether all did.
    bool add_recent_changes(const State &state, const std::set<uint64_t> &except = {}) {
        bool all = true;
        state.changes().each_recent(
            [&](const MemberRef &member) { return all = except.count(member->uid()) != 0 || add(member->packed); });
        return all;
    }

    void reserve_buckets() { size_ += kBuckets * 8 + 8; }

    Gossip packet;

  private:
    size_t size_ = 0;
};

std::vector<uint64_t> bucket_words(const State &state) { return {state.buckets().begin(), state.buckets().end()}; }

Gossip ask_for_difference(const State &state, const Id128 &cluster) {
    Filler filler(state, cluster);
    filler.packet.buckets = bucket_words(state);
    return std::move(filler.packet);
}

// Returns the members in the buckets that differ from theirs. If the first bucket has too much data for one answer, its
// members must not always begin with the same one. So they begin anywhere.
std::vector<const MemberVersion *> find_difference(const State &state, const Gossip &theirs, Nanos now) {
    std::bitset<kBuckets> different;
    for (size_t index = 0; index < kBuckets; ++index) {
        different[index] = theirs.buckets[index] != state.buckets()[index];
    }
    std::vector<const MemberVersion *> members = state.in_buckets(different);
    const auto end = std::find_if(members.begin(), members.end(), [&members](const MemberVersion *member) {
        return bucket_of(member->uid()) != bucket_of(members.front()->uid());
    });
    if (end != members.begin()) {
        const uint64_t skipped = Random::mix(static_cast<uint64_t>(now)) % static_cast<uint64_t>(end - members.begin());
        std::rotate(members.begin(), members.begin() + static_cast<ptrdiff_t>(skipped), end);
    }
    return members;
}

// Sends all members in the buckets that differ from the peer's, or as many whole buckets as fit. Those buckets are then
// equal, and the next answer continues after them. The last packet carries this node's hashes if the peer has not yet
// sent its members of those buckets.
std::vector<Gossip> send_difference(const State &state, const Gossip &theirs, Nanos now) {
    std::vector<Gossip> answers;
    const auto start = [&] {
        Filler filler(state, theirs.cluster);
        filler.reserve_buckets();
        return filler;
    };
    Filler filler = start();
    for (const MemberVersion *member : find_difference(state, theirs, now)) {
        if (!filler.add(member->packed) && answers.size() + 1 < kMaxAnswers) {
            answers.push_back(std::move(filler.packet));
            filler = start();
            filler.add(member->packed);
        }
    }
    if (theirs.members.empty()) {
        filler.packet.buckets = bucket_words(state);
    }
    answers.push_back(std::move(filler.packet));
    return answers;
}

// Merges the members of a packet. Returns this node's versions of those for which it has a later one.
std::vector<PackedMember> take_in(State &state, const Gossip &gossip, Nanos now, GossipOutcome &outcome) {
    std::vector<PackedMember> corrections;
    for (const PackedMember &packed : gossip.members) {
        const MemberVersion *known = state.known(packed.uid);
        if (known && known->packed == packed) {
            continue;
        }
        const Result<MemberRef> read = state.versions()->read(packed);
        if (!read.ok()) {
            outcome.malformed = read.status().message();
            continue;
        }
        const MemberRef &received = read.value();
        const Member *living = state.find(packed.uid);
        if (living && !(living->node == received->node)) {
            outcome.implausible = "uid " + std::to_string(packed.uid) + " at " + received->node.address.text() +
                                  ", which is that of " + living->node.address.text();
        } else if (living && packed.uid == state.self() &&
                   (received->incarnation > living->incarnation || received->observed > living->observed)) {
            outcome.implausible = "a version of this node that it has never sent";
            continue;
        }
        outcome.changed |= state.apply(received, now);
        known = state.known(packed.uid);
        if (known && !(*known == *received) && !(known->removed() && received->removed())) {
            corrections.push_back(known->packed);
        }
    }
    return corrections;
}

std::vector<Gossip> answer_same(State &state, const Gossip &gossip, uint64_t from) {
    if (gossip.seen.empty()) {
        state.mark_all_seen();
        return {};
    }
    state.merge_seen_bits(gossip.seen);
    state.mark_seen(from);
    if (state.seen_bits().bytes() == gossip.seen || gossip.answers > 0) {
        return {};
    }
    Filler filler(state, gossip.cluster);
    return {std::move(filler.packet)};
}

GossipOutcome take_in_and_answer(State &state, const Gossip &gossip, uint64_t from, Nanos now, Repair repair) {
    GossipOutcome outcome;
    const std::vector<PackedMember> corrections = take_in(state, gossip, now, outcome);
    if (gossip.fingerprint == state.fingerprint()) {
        outcome.answers = answer_same(state, gossip, from);
        return outcome;
    }
    if (!gossip.buckets.empty()) {
        outcome.repair.tell = repair.tell;
        outcome.answers = repair.tell ? send_difference(state, gossip, now) : std::vector<Gossip>();
        return outcome;
    }
    Filler filler(state, gossip.cluster);
    bool explained = filler.add_all(corrections) && !gossip.welcome;
    if (gossip.answers == 0) {
        std::set<uint64_t> received;  // the peer's versions of these are current, or corrected above
        for (const PackedMember &member : gossip.members) {
            received.insert(member.uid);
        }
        explained = explained && filler.add_recent_changes(state, received);
    }
    if (explained && !filler.packet.members.empty()) {
        outcome.answers.push_back(std::move(filler.packet));
    } else if (repair.ask && (gossip.answers == 0 || !outcome.changed)) {
        outcome.repair.ask = true;
        outcome.answers.push_back(ask_for_difference(state, gossip.cluster));
    }
    return outcome;
}

}  // namespace

Gossip compose_gossip(const State &state, const Id128 &cluster) {
    Filler filler(state, cluster);
    filler.add_recent_changes(state);
    return std::move(filler.packet);
}

Gossip compose_welcome(const State &state, const Id128 &cluster, uint64_t joiner,
                       const std::vector<uint64_t> &may_still_act) {
    Filler filler(state, cluster);
    filler.packet.welcome = true;
    for (const uint64_t uid : {state.self(), joiner}) {
        if (state.find(uid)) {
            filler.add(state.find(uid)->packed, kMaxPacket);  // without both, the joiner cannot use the packet
        }
    }
    for (const uint64_t uid : may_still_act) {
        if (!filler.add(state.known(uid)->packed, kMaxPacket)) {
            break;  // one is enough to make the joiner wait
        }
    }
    // The joiner declares the instance down that it replaces.
    const Member *const newcomer = state.find(joiner);
    const auto is_replaced = [&](uint64_t uid) {
        return newcomer && uid != joiner && state.find(uid)->node.address == newcomer->node.address;
    };
    for (const uint64_t uid : state.members().uids()) {
        if (is_replaced(uid)) {
            filler.add(state.find(uid)->packed, kMaxPacket);
        }
    }
    for (const uint64_t uid : state.members().uids()) {
        if (uid != state.self() && uid != joiner && !is_replaced(uid) && !filler.add(state.find(uid)->packed)) {
            break;
        }
    }
    return std::move(filler.packet);
}

Gossip compose_tombstone(const State &state, const Id128 &cluster, uint64_t gone) {
    Filler filler(state, cluster);
    filler.packet.answers = 1;
    filler.add(state.known(gone)->packed);
    return std::move(filler.packet);
}

std::optional<Member> member_in(const Gossip &gossip, uint64_t uid) {
    const auto found = std::find_if(gossip.members.begin(), gossip.members.end(),
                                    [uid](const PackedMember &member) { return member.uid == uid; });
    if (found == gossip.members.end()) {
        return std::nullopt;
    }
    Result<Member> member = unpack(*found);
    return member.ok() ? std::optional<Member>(std::move(member.value())) : std::nullopt;
}

bool changes_votes(const State &state, const Gossip &gossip) {
    return std::any_of(gossip.members.begin(), gossip.members.end(), [&state](const PackedMember &packed) {
        const Result<Member> read = unpack(packed);
        if (!read.ok()) {
            return false;
        }
        const Member &received = read.value();
        const Member *known = state.known(packed.uid);
        if (known && known->votes()) {
            return received.removed() || received.successor > known->successor || received.vote_ended;
        }
        const bool is_up_already = known && (known->up_number != 0 || known->removed());
        return !is_up_already && received.elders >= state.own()->up_number;
    });
}

GossipOutcome receive_gossip(State &state, const Gossip &gossip, uint64_t from, Nanos now, Repair repair) {
    state.raise_epoch(gossip.epoch);
    GossipOutcome outcome = take_in_and_answer(state, gossip, from, now, repair);
    if (gossip.answers >= kLongestTalk) {
        outcome.answers.clear();
    }
    for (Gossip &answer : outcome.answers) {
        answer.answers = gossip.answers + 1;
    }
    return outcome;
}

}  // namespace motet
