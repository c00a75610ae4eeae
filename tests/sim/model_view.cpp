#include "tests/sim/model_view.h"

#include <algorithm>

#include "core/base/random.h"

namespace motet {

namespace {

std::set<uint64_t> set_of_uids(Uids uids) {
    std::set<uint64_t> set;
    for (uint64_t uid = 1; uid < kModelUids; ++uid) {
        if (has(uids, uid)) {
            set.insert(uid);
        }
    }
    return set;
}

Member model_member(uint64_t uid, MemberStatus status, uint32_t up_number = 0) {
    Member member;
    member.node = {Address::tcp("Sim", "10.0.0.1", static_cast<uint16_t>(1000 + address_of_uid(uid))), uid};
    member.status = status;
    member.up_number = up_number;
    return member;
}

}  // namespace

void weaken(Weakness weakness, State &state) {
    std::vector<Member> members;
    for (const MemberRef &member : state.members()) {
        Member &weak = members.emplace_back(*member);
        if (const Member *next = state.living_at(weak.node.address);
            weakness == Weakness::late_successor && next && weak.gone() && weak.successor == 0) {
            weak.successor = next->uid();
        }
        weak.vote_ended = weak.vote_ended || (weakness == Weakness::proof_ends_vote && weak.dead) ||
                          (weakness == Weakness::down_ends_vote && weak.gone()) ||
                          (weakness == Weakness::request_ends_vote && weak.status == MemberStatus::leaving);
        weak.elders = weakness == Weakness::no_joint_quorum ? 0 : weak.elders;
    }
    for (const Member &member : members) {
        state.apply(member, 0);
    }
}

size_t ModelViews::Hash::operator()(const ModelView &view) const {
    uint64_t hash =
        view.self + (uint64_t{view.settled} << 8) + (uint64_t{view.departed} << 16) + (view.closed ? 128 : 0);
    for (const uint16_t version : view.versions) {
        hash = hash * 1'000'003 + version;
    }
    return Random::mix(hash);
}

ModelViews::ModelViews(const ModelBounds &bounds) : weakness_(bounds.weakness) {
    for (uint32_t age = 0; age <= UINT8_MAX; ++age) {
        tombstones_.push_back(shared_->write(model_member(kModelUids, MemberStatus::removed, age)));
    }
    views_.push_back(&ids_.try_emplace({}, 0).first->first);
}

uint16_t ModelViews::number_of(Member member) {
    if (member.removed()) {  // the age stays, for State::last_up_number()
        member.successor = member.elders = 0;
        member.dead = member.vote_ended = false;
    }
    uint64_t key = member.uid();
    for (const uint32_t field :
         {static_cast<uint32_t>(member.status), member.up_number, member.elders,
          static_cast<uint32_t>(member.successor & UINT8_MAX), member.dead ? 1u : 0u, member.vote_ended ? 1u : 0u}) {
        key = key << 8 | field;
    }
    const auto [found, is_new] = numbers_.try_emplace(key, static_cast<uint16_t>(versions_.size()));
    if (is_new) {
        versions_.push_back(shared_->write(member));
    }
    return found->second;
}

void ModelViews::apply(ModelView &view, uint64_t uid, uint16_t version) {
    uint16_t &known = view.versions[uid];
    if (known == 0 || version == 0 || known == version) {
        known = std::max(known, version);
        return;
    }
    uint16_t &joined = merges_[uint32_t{known} << 16 | version];
    known = joined = joined != 0 ? joined : number_of(merge(*versions_[known], *versions_[version]));
}

std::vector<Member> ModelViews::members(const ModelView &view) const {
    std::vector<Member> members;
    for (const uint64_t uid : set_of_uids(view.known)) {
        members.push_back(*versions_[view.versions[uid]]);
    }
    return members;
}

State ModelViews::state_of(const ModelView &view, Uids seen) const {
    State state(view.self, shared_);
    state.apply(tombstones_[view.settled], 0);
    state.mark_all_seen();
    for (uint64_t uid = 1; uid < kModelUids; ++uid) {
        if (view.versions[uid] != 0 && uid != view.self) {
            state.apply(versions_[view.versions[uid]], 0);
        }
    }
    state.apply(versions_[view.versions[view.self]], 0);  // last: a state with only this node counts as seen by all
    for (const uint64_t uid : set_of_uids(seen)) {
        state.mark_seen(uid);
    }
    return state;
}

// As DeadMembers::update() and Leaving::follow_own_status().
void ModelViews::react(ModelView &view) {
    for (uint64_t uid = 1 + address_of_uid(view.self); uid < view.self; uid += 5) {
        if (view.versions[uid] != 0 && !versions_[view.versions[uid]]->gone()) {
            Member previous = *versions_[view.versions[uid]];
            previous.dead = previous.status < MemberStatus::leaving;
            previous.status = MemberStatus::down;
            apply(view, previous);
        }
    }
    if (own(view).status >= MemberStatus::leaving && !own(view).gone() && !own(view).vote_ended) {
        Member leaver = own(view);
        leaver.vote_ended = true;
        apply(view, leaver);
    }
    if (weakness_ != Weakness::none) {
        State state = state_of(view);
        weaken(weakness_, state);
        for (const MemberRef &member : state.members()) {
            apply(view, *member);
        }
    }
}

ViewId ModelViews::add(ModelView view) {
    react(view);
    view.known = view.living = view.full = view.dead = view.removed = 0;
    for (uint64_t uid = 1; uid < kModelUids; ++uid) {
        if (const Member *member = versions_[view.versions[uid]].get()) {
            view.known |= 1u << uid;
            view.living |= member->gone() ? 0 : 1u << uid;
            view.full |= member->full() ? 1u << uid : 0;
            view.dead |= member->dead ? 1u << uid : 0;
            view.removed |= member->removed() ? 1u << uid : 0;
        }
    }
    view.departed &= ~view.removed;
    const auto [found, is_new] = ids_.try_emplace(view, static_cast<ViewId>(views_.size()));
    if (is_new) {
        views_.push_back(&found->first);
    }
    return found->second;
}

template <typename Compute>
uint32_t ModelViews::remembered(uint64_t question, ViewId id, uint32_t argument, Compute compute) {
    const auto [found, is_new] = answers_.try_emplace(question << 60 | uint64_t{id} << 32 | argument);
    return is_new ? found->second = compute(ModelView(*views_[id])) : found->second;
}

ViewId ModelViews::founded(uint64_t self, Uids members) {
    ModelView view{.self = static_cast<uint8_t>(self)};
    for (const uint64_t uid : set_of_uids(members)) {
        apply(view, model_member(uid, MemberStatus::up, ++view.settled));
    }
    return add(view);
}

ViewId ModelViews::merged(ViewId id, ViewId from) {
    ModelView view = *views_[id];
    for (uint64_t uid = 1; uid < kModelUids; ++uid) {
        apply(view, uid, views_[from]->versions[uid]);
    }
    return view.versions == views_[id]->versions ? id : add(view);
}

ViewId ModelViews::settled(ViewId id) {
    ModelView view = *views_[id];
    for (const uint16_t version : view.versions) {
        view.settled = std::max(view.settled, static_cast<uint8_t>(version == 0 ? 0 : versions_[version]->up_number));
    }
    return view.settled == views_[id]->settled ? id : add(view);
}

// As DeadMembers::update().
ViewId ModelViews::with_successors(ViewId id) {
    return remembered(3, id, 0, [&](ModelView view) {
        const State state = state_of(view);
        for (const MemberRef &member : state.members()) {
            if (const Member *next = state.living_at(member->node.address);
                next && member->dead && member->successor == 0 && member->votes()) {
                Member inherited = *member;
                inherited.successor = next->uid();
                apply(view, inherited);
            }
        }
        return add(view);
    });
}

// As LeaderActions::run().
ViewId ModelViews::led(ViewId id, Uids seen, bool had_quorum) {
    return remembered(had_quorum ? 4 : 0, id, seen, [&](ModelView known) {
        const State state = state_of(known, seen);
        const std::set<uint64_t> unreachable;
        const std::set<uint64_t> departed = set_of_uids(known.departed);
        const View view{state, known.self, unreachable, departed};
        // After the last voter has left, the members that join found the cluster anew. That is another history.
        const bool is_over = std::none_of(state.members().begin(), state.members().end(),
                                          [](const MemberRef &member) { return member->votes(); });
        if (is_over || leader_of(view) != known.self || !converged(view)) {
            return id;
        }
        for (const Member &next : allowed_actions(settings_, view, leader_actions(view, {}), had_quorum)) {
            apply(known, next);
        }
        return add(known);
    });
}

ViewId ModelViews::decided(ViewId id, Uids missing) {
    return remembered(1, id, missing, [&](const ModelView &view) {
        const std::vector<uint64_t> down =
            decide_downing(settings_, view.self, state_of(view).members(), set_of_uids(missing), {}, view.settled);
        ViewId after = id;
        for (const uint64_t uid : down) {
            after = marked(after, uid, MemberStatus::down);
        }
        return views_[after]->runs() ? after : id;
    });
}

ViewId ModelViews::marked(ViewId id, uint64_t uid, MemberStatus status, bool dead, bool vote_ended) {
    Member member = model_member(uid, status);
    member.dead = dead;
    member.vote_ended = vote_ended;
    ModelView view = *views_[id];
    apply(view, member);
    return add(view);
}

bool ModelViews::is_quorum(ViewId id, Uids side) {
    return remembered(2, id, side, [&](const ModelView &view) {
               return motet::is_quorum(settings_, state_of(view).members(), set_of_uids(side), view.settled) ? 1u : 0u;
           }) != 0;
}

}  // namespace motet
