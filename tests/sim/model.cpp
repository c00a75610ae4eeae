#include "tests/sim/model.h"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "core/base/random.h"
#include "tests/sim/model_view.h"

namespace motet {

namespace {

using StepKind = ModelStep::Kind;
using Addresses = uint32_t;  // a bit for each address

std::vector<uint32_t> list_of(Addresses addresses) {
    std::vector<uint32_t> list;
    for (uint32_t address = 0; address < 5; ++address) {
        if (has(addresses, address)) {
            list.push_back(address);
        }
    }
    return list;
}

std::string names_of(const std::vector<uint32_t> &addresses) {
    std::string names;
    for (const uint32_t address : addresses) {
        names += static_cast<char>('A' + address);
    }
    return names;
}

struct World {
    std::array<ViewId, 5> nodes{};
    Uids doubted = 0;  // some node has declared them down, so they have had no quorum recently

    friend bool operator==(const World &, const World &) = default;
};

struct WorldHash {
    size_t operator()(const World &world) const {
        uint64_t hash = world.doubted;
        for (const ViewId id : world.nodes) {
            hash = Random::mix(hash ^ id);
        }
        return hash;
    }
};

struct Move {
    StepKind kind;
    uint8_t node;
    uint8_t others;
};

// Searches in breadth: all worlds with some number of events, and then those with one more.
class ModelSearch {
  public:
    explicit ModelSearch(const ModelBounds &bounds) : bounds_(bounds), views_(bounds) {}

    ModelOutcome run() {
        const Addresses all = (1u << bounds_.addresses) - 1;
        for (uint32_t size = 1; size <= bounds_.addresses; ++size) {  // ties go to the lowest address
            found((1u << size) - 1);
            found(all & ~(all >> size));
        }
        size_t level = 0;
        for (uint32_t events = 0; events <= bounds_.events; ++events) {
            for (from_ = level; from_ < visits_.size(); ++from_) {
                if (const std::vector<Addresses> sides = two_sides(*visits_[from_].world); !sides.empty()) {
                    return history(sides);
                }
                each_node(&ModelSearch::free_steps);
            }
            const size_t end = visits_.size();
            for (from_ = level; from_ < end && events < bounds_.events; ++from_) {
                each_node(&ModelSearch::events_of);
            }
            level = end;
        }
        return {.states = visits_.size()};
    }

  private:
    struct Visit {
        const World *world;
        uint32_t from;  // itself: the start of a history
        Move move;
    };

    const ModelView &at(const World &world, uint32_t address) const { return views_[world.nodes[address]]; }

    void found(Addresses founders) {
        World world;
        for (const uint32_t address : list_of(founders)) {
            world.nodes[address] = views_.founded(model_uid(address, 0), founders << 1);
        }
        from_ = visits_.size();
        reach(world, StepKind::gossip, 0, founders);
    }

    void reach(const World &world, StepKind kind, uint32_t node, Addresses others) {
        if (const auto [place, is_new] = worlds_.insert(world); is_new) {
            visits_.push_back({&*place,
                               static_cast<uint32_t>(from_),
                               {kind, static_cast<uint8_t>(node), static_cast<uint8_t>(others)}});
        }
    }

    // A step that changes one view.
    void step(World world, uint32_t changed, ViewId view, StepKind kind, uint32_t node, Addresses others) {
        if (std::exchange(world.nodes[changed], view) != view) {
            reach(world, kind, node, others);
        }
    }

    void each_node(void (ModelSearch::*steps)(const World &, uint32_t)) {
        for (uint32_t node = 0; node < bounds_.addresses; ++node) {
            (this->*steps)(*visits_[from_].world, node);
        }
    }

    ViewId closed(ViewId id) {
        ModelView view = views_[id];
        view.closed = true;
        return views_.add(view);
    }

    void free_steps(const World &world, uint32_t node) {
        const ModelView &own = at(world, node);
        if (!own.runs()) {
            return;
        }
        for (Addresses group = 0; group < 1u << bounds_.addresses; ++group) {
            if (has(group, node)) {
                lead(world, node, group);
            }
        }
        if (matters_that_it_had_quorum(world, node)) {
            step(world, node, views_.with_successors(world.nodes[node]), StepKind::name_successors, node, 0);
        }
    }

    // Whether a node knows of deaths, and may have had a quorum so recently that no side has decided against it.
    bool matters_that_it_had_quorum(const World &world, uint32_t node) const {
        const ModelView &own = at(world, node);
        return own.dead != 0 && views_.own(own).up_number != 0 && !has(world.doubted, own.self);
    }

    void send(const World &world, uint32_t node, uint32_t other) {
        const ModelView &own = at(world, node);
        const ModelView &theirs = at(world, other);
        if (!has(own.living, theirs.self)) {
            return;
        }
        const Member &sender = views_.own(own);
        if (has(theirs.living, own.self)) {
            step(world, other, views_.merged(world.nodes[other], world.nodes[node]), StepKind::gossip, node,
                 1u << other);
        } else if (!has(theirs.known, own.self) && sender.up_number == 0) {  // it asks to join again
            step(world, other, views_.marked(world.nodes[other], own.self, MemberStatus::joining), StepKind::gossip,
                 node, 1u << other);
        }
        if (sender.status >= MemberStatus::leaving &&
            has(theirs.known & ~theirs.removed & ~theirs.departed, own.self)) {
            World next = world;
            next.nodes[node] = closed(world.nodes[node]);
            ModelView told = views_[views_.marked(world.nodes[other], own.self, MemberStatus::leaving, false, true)];
            told.departed |= 1u << own.self;
            step(next, other, views_.add(told), StepKind::notice, node, 1u << other);
        }
    }

    // All of the group exchange their states. Only the leader knows what it does then.
    void lead(const World &world, uint32_t node, Addresses group) {
        Uids seen = 0;
        Uids awaited = ~0u;
        for (uint32_t member = 0; member < bounds_.addresses; ++member) {
            if (has(group, member) &&
                (!at(world, member).runs() || !has(at(world, node).living, at(world, member).self))) {
                return;
            }
            seen |= has(group, member) ? 1u << at(world, member).self : 0;
            awaited &= has(group, member) ? at(world, member).full : ~0u;
        }
        if ((awaited & ~seen & ~at(world, node).departed) != 0) {
            return;
        }
        World next = world;
        for (World before; !(before == next);) {
            before = next;
            for (uint32_t member = 0; member < bounds_.addresses; ++member) {
                if (has(group, member) && member != node) {
                    next.nodes[node] = views_.merged(next.nodes[node], next.nodes[member]);
                    next.nodes[member] = views_.merged(next.nodes[member], next.nodes[node]);
                }
            }
        }
        const ModelView &agreed = at(next, node);
        if ((seen & ~agreed.living) != 0) {
            return;
        }
        for (uint32_t member = 0; member < bounds_.addresses && (agreed.known & ~agreed.removed) == seen; ++member) {
            next.nodes[member] = has(group, member) ? views_.settled(next.nodes[member]) : next.nodes[member];
        }
        for (const bool had_quorum : {false, matters_that_it_had_quorum(next, node)}) {
            World after = next;
            after.nodes[node] = views_.led(next.nodes[node], seen, had_quorum);
            if (!(after == next) || at(next, node).settled != at(world, node).settled) {
                reach(after, StepKind::lead, node, group);
            }
        }
    }

    void events_of(const World &world, uint32_t node) {
        const ModelView &own = at(world, node);
        const ViewId id = world.nodes[node];
        for (uint32_t other = 0; other < bounds_.addresses; ++other) {
            const ModelView &theirs = at(world, other);
            if (other != node && theirs.runs()) {
                start(world, node, other);
                send(world, node, other);
            }
            if (other != node && own.runs() && has(own.living, theirs.self)) {
                World next = world;
                next.nodes[other] = closed(world.nodes[other]);
                step(next, node, views_.marked(id, theirs.self, MemberStatus::down, true), StepKind::kill, node,
                     1u << other);
                step(world, node, views_.marked(id, theirs.self, MemberStatus::leaving), StepKind::ask_to_leave, node,
                     1u << other);
            }
        }
        if (!own.runs()) {
            return;
        }
        step(world, node, views_.marked(id, own.self, MemberStatus::leaving, false, true), StepKind::leave, node, 0);
        const Uids others = own.living & ~(1u << own.self);
        for (Uids missing = others; missing != 0; missing = (missing - 1) & others) {
            World next = world;
            next.doubted |= missing;
            Addresses addresses = 0;
            for (uint64_t uid = 1; uid < kModelUids; ++uid) {
                addresses |= has(missing, uid) ? 1u << address_of_uid(uid) : 0;
            }
            step(next, node, views_.decided(id, missing), StepKind::down, node, addresses);
        }
    }

    void start(const World &world, uint32_t node, uint32_t through) {
        const uint64_t uid = world.nodes[node] == 0 ? model_uid(node, 0) : at(world, node).self + 5;
        if (uid >= kModelUids) {
            return;
        }
        World next = world;
        next.nodes[through] = views_.marked(world.nodes[through], uid, MemberStatus::joining);
        const ViewId welcomed = views_.add({.self = static_cast<uint8_t>(uid), .versions = at(next, through).versions});
        step(next, node, welcomed, StepKind::start, node, 1u << through);
    }

    // Returns the members that would acknowledge a node as their grantor of the quorum lease; 0: too few would.
    Addresses side_of(const World &world, uint32_t node) {
        const ModelView &own = at(world, node);
        if (!own.runs() || !has(own.full, own.self)) {
            return 0;
        }
        Addresses side = 0;
        Uids votes = 0;
        for (uint32_t other = 0; other < bounds_.addresses; ++other) {
            const ModelView &theirs = at(world, other);
            if (theirs.runs() && has(own.living, theirs.self) && has(theirs.full, own.self)) {
                side |= 1u << other;
                votes |= views_.own(theirs).votes() ? 1u << theirs.self : 0;
            }
        }
        return views_.is_quorum(world.nodes[node], votes) ? side : 0;
    }

    // Two nodes may act, although one has removed the other, or no member of their sides knows both.
    std::vector<Addresses> two_sides(const World &world) {
        std::array<Addresses, 5> sides{};
        for (uint32_t node = 0; node < bounds_.addresses; ++node) {
            sides[node] = side_of(world, node);
            for (uint32_t other = 0; other < node && sides[node] != 0; ++other) {
                const ModelView &one = at(world, node);
                const ModelView &two = at(world, other);
                const bool removed = has(one.removed, two.self) || has(two.removed, one.self);
                const bool strangers =
                    !has(one.known, two.self) && !has(two.known, one.self) && (sides[node] & sides[other]) == 0;
                if (sides[other] != 0 && (removed || strangers)) {
                    return {sides[other], sides[node]};
                }
            }
        }
        return {};
    }

    ModelOutcome history(const std::vector<Addresses> &sides) const {
        ModelOutcome outcome{.states = visits_.size(), .sides = {list_of(sides[0]), list_of(sides[1])}};
        size_t index = from_;
        for (; visits_[index].from != index; index = visits_[index].from) {
            const auto [kind, node, others] = visits_[index].move;
            const bool arrives = kind == StepKind::gossip || kind == StepKind::notice;
            outcome.steps.push_back({kind, node, list_of(others),
                                     views_.members(at(*visits_[index].world, arrives ? list_of(others)[0] : node))});
        }
        std::reverse(outcome.steps.begin(), outcome.steps.end());
        outcome.founders = list_of(visits_[index].move.others);
        return outcome;
    }

    const ModelBounds bounds_;
    ModelViews views_;
    std::unordered_set<World, WorldHash> worlds_;
    std::deque<Visit> visits_;
    size_t from_ = 0;  // the visit whose steps are tried
};

}  // namespace

std::string ModelStep::text() const {
    constexpr std::array kVerbsOfSteps = {
        " leads ",         " names successors",          " gossips to ",        " sends its leave notice to ",
        " declares down ", " starts and joins through ", " sees the death of ", " leaves",
        " asks to leave: "};
    std::string text = names_of({node}) + kVerbsOfSteps[static_cast<size_t>(kind)] + names_of(others) + "  [";
    for (const Member &member : members) {
        text += " " + names_of({address_of_uid(member.uid())}) + std::string((member.uid() - 1) / 5, '\'') + "=" +
                status_name(member.status) + (member.votes() ? "*" : "") +
                (member.successor == kNoSuccessor ? "-"
                 : member.successor != 0          ? ">"
                                                  : "");
    }
    return text + " ]";
}

std::string ModelOutcome::text() const {
    std::string text = std::to_string(states) + " states\n";
    if (sides.empty()) {
        return text;
    }
    text += names_of(founders) + " are up; * marks a voter, > one with a successor, - one that will have none\n";
    for (const ModelStep &step : steps) {
        text += step.text() + "\n";
    }
    return text + names_of(sides[0]) + " and " + names_of(sides[1]) + " continue\n";
}

ModelOutcome search_model(const ModelBounds &bounds) { return ModelSearch(bounds).run(); }

}  // namespace motet
