#include "tests/sim/swarm.h"

#include <algorithm>
#include <array>
#include <numeric>

#include "core/base/random.h"

namespace motet {

namespace {

class Swarm {
  public:
    Swarm(uint64_t seed, const SwarmSettings &settings) : random_(Random::keyed(seed, 11)), settings_(settings) {
        plan_.seed = seed;
        plan_.nodes = between(settings.least_nodes, settings.most_nodes);
    }

    Plan make() {
        choose_cluster();
        choose_weights();
        start_nodes();
        const uint32_t faults = between(1, settings_.most_faults);
        for (uint32_t i = 0; i < faults; ++i) {
            plan_.faults.push_back(fault());
            if (plan_.faults.back().verb == Verb::kill) {
                surround(plan_.faults.back());
            }
        }
        std::stable_sort(plan_.faults.begin(), plan_.faults.end(),
                         [](const Fault &a, const Fault &b) { return a.at < b.at; });
        const bool ends = std::any_of(plan_.faults.begin(), plan_.faults.end(),
                                      [](const Fault &fault) { return fault.verb == Verb::prepare; });
        plan_.merge = !ends && chance(0.3);  // a cluster that prepares for its shutdown accepts no member
        plan_.in_order = plan_.nodes <= 100 && chance(0.5);  // late packets make a plan long
        return plan_;
    }

    Plan make_series() {
        choose_cluster();
        choose_weights();
        plan_.nodes = std::max(plan_.nodes, 4u);
        plan_.grace = between(45, 120) * kSecond;
        plan_.merge = chance(0.3);
        uint32_t started = between(2, plan_.nodes - 2);
        std::vector<uint32_t> winners(started);
        std::iota(winners.begin(), winners.end(), 0u);
        plan_.faults.push_back({.nodes = winners, .duration = kSecond});
        Nanos at = 15 * kSecond;
        for (uint32_t round = between(1, 3); round > 0 && winners.size() >= 2; --round) {
            at = add_round(at, winners, started);
        }
        plan_.heal = at;
        if (chance(0.5)) {
            plan_.faults.push_back(fault());
            plan_.merge = plan_.merge && plan_.faults.back().verb != Verb::prepare;
        }
        std::stable_sort(plan_.faults.begin(), plan_.faults.end(),
                         [](const Fault &a, const Fault &b) { return a.at < b.at; });
        return plan_;
    }

  private:
    // Returns the time at which the next round can begin.
    Nanos add_round(Nanos split, std::vector<uint32_t> &winners, uint32_t &started) {
        const auto take = [&] {
            const auto chosen = winners.begin() + static_cast<ptrdiff_t>(random_.below(winners.size()));
            const uint32_t node = *chosen;
            winners.erase(chosen);
            return node;
        };
        std::vector<uint32_t> losers(between(1, static_cast<uint32_t>(winners.size()) / 2));
        std::generate(losers.begin(), losers.end(), take);
        std::sort(losers.begin(), losers.end());
        const uint32_t mover = take();
        const Nanos grown = split + 10 * kSecond + time(0, 15 * kSecond);
        for (uint32_t more = between(1, 3); more > 0 && started < plan_.nodes; --more) {
            plan_.faults.push_back({.at = grown, .nodes = {started}, .duration = kSecond});
            winners.push_back(started++);
        }
        const Nanos moved = grown + time(kSecond, 15 * kSecond);
        const Nanos end = moved + 10 * kSecond + time(0, 30 * kSecond);
        const auto cut = [&](Nanos from, Nanos until, std::vector<uint32_t> one, std::vector<uint32_t> other) {
            if (!other.empty()) {
                plan_.faults.push_back({from, Verb::cut, std::move(one), std::move(other), 0, 0, until - from});
            }
        };
        cut(split, end, losers, winners);
        cut(split, moved, losers, {mover});
        cut(moved, end, {mover}, winners);
        if (chance(0.3)) {
            plan_.faults.push_back({moved, Verb::kill, {mover}, chance(0.5) ? losers : std::vector<uint32_t>()});
        }
        plan_.faults.push_back(
            {moved, chance(0.8) ? Verb::restart : Verb::leave, {mover}, {}, 0, time(0, 8 * kSecond)});
        return end;
    }

    uint32_t between(uint32_t least, uint32_t most) {
        return least + static_cast<uint32_t>(random_.below(most - least + 1));
    }
    // Returns a short time in most cases, sometimes a long one.
    Nanos time(Nanos least, Nanos most) {
        const double unit = random_.unit();
        const auto span = static_cast<double>(most - least) / kMillisecond;
        return least + static_cast<Nanos>(unit * unit * span) * kMillisecond;
    }
    bool chance(double share) { return random_.unit() < share; }

    void choose_cluster() {
        plan_.seed_nodes = std::min(between(1, settings_.series ? 3 : 5), plan_.nodes);  // a series starts with two
        plan_.stable_after = chance(0.5) ? 0 : chance(0.7) ? 5 * kSecond : between(3, 15) * kSecond;  // 0: derived
        plan_.grace = chance(0.5) ? 0 : chance(0.7) ? 60 * kSecond : between(5, 60) * kSecond;
        plan_.loss = chance(0.7) ? 0 : 0.01 * between(1, 10);
        plan_.delay = chance(0.6) ? 2 * kMillisecond : between(5, 100) * kMillisecond;
        plan_.heal = settings_.chaos;
        plan_.restart = chance(0.5);
    }

    void choose_weights() {
        for (uint32_t &weight : weights_) {
            weight = chance(0.4) ? between(1, 4) : 0;
        }
        weights_[static_cast<size_t>(Verb::start)] = 0;
        weights_[static_cast<size_t>(Verb::prepare)] = chance(0.1) ? 1 : 0;  // not much happens after it
        weights_[random_.below(kVerbs - 1) + 1] = 3;
    }

    // Starts most nodes at the beginning and some later. These join a cluster that is in the middle of a change.
    void start_nodes() {
        Fault early;
        early.duration = time(0, 10 * kSecond);
        uint32_t left_for_later = settings_.most_late;
        for (uint32_t node = 0; node < plan_.nodes; ++node) {
            if (node <= plan_.seed_nodes / 2 || !chance(0.2) || left_for_later == 0) {
                early.nodes.push_back(node);
            } else {
                --left_for_later;
                Fault late;
                late.at = time(kSecond, plan_.heal);
                late.nodes = {node};
                plan_.faults.push_back(late);
            }
        }
        plan_.faults.push_back(early);
    }

    Verb verb() {
        uint64_t sum = 0;
        for (const uint32_t weight : weights_) {
            sum += weight;
        }
        uint64_t drawn = random_.below(sum);
        size_t index = 0;
        while (drawn >= weights_[index]) {
            drawn -= weights_[index++];
        }
        return static_cast<Verb>(index);
    }

    std::vector<uint32_t> some_nodes(uint32_t count) {
        std::vector<uint32_t> nodes(plan_.nodes);
        for (uint32_t i = 0; i < plan_.nodes; ++i) {
            nodes[i] = i;
        }
        for (uint32_t i = 0; i < count; ++i) {
            std::swap(nodes[i], nodes[i + random_.below(plan_.nodes - i)]);
        }
        nodes.resize(count);
        std::sort(nodes.begin(), nodes.end());
        return nodes;
    }
    std::vector<uint32_t> a_few() { return some_nodes(chance(0.6) ? 1 : up_to(std::max(plan_.nodes / 2, 1u))); }
    std::vector<uint32_t> a_side() { return some_nodes(up_to(plan_.nodes - 1)); }
    uint32_t up_to(uint32_t most) { return between(1, std::min(most, settings_.most_hit)); }
    // An empty list stands for all nodes.
    std::vector<uint32_t> all_or_a_few() {
        return chance(0.5) && settings_.most_hit >= plan_.nodes ? std::vector<uint32_t>() : a_few();
    }

    // A proof of a crash is most dangerous during a split, and if the killed nodes start again.
    void surround(Fault kill) {
        if (chance(0.5)) {
            const Nanos at = std::max<Nanos>(kill.at + kSecond - time(0, 20 * kSecond), 0);
            plan_.faults.push_back({.at = at, .verb = Verb::split, .nodes = a_side(), .duration = 40 * kSecond});
        }
        if (chance(0.5)) {
            plan_.faults.push_back({.at = kill.at + time(kMillisecond, 10 * kSecond), .nodes = kill.nodes});
        }
    }

    Fault fault() {
        Fault fault;
        fault.verb = verb();
        fault.at = static_cast<Nanos>(random_.below(static_cast<uint64_t>(plan_.heal / kMillisecond))) * kMillisecond;
        switch (fault.verb) {
        case Verb::start:
        case Verb::crash:
        case Verb::leave:
            fault.nodes = a_few();
            break;
        case Verb::kill:  // often most nodes, and some sides know of it while others do not
            fault.nodes = chance(0.5) ? a_side() : a_few();
            fault.others = chance(0.5) ? a_side() : all_or_a_few();
            fault.by = chance(0.5) ? 0 : time(0, 20 * kSecond);
            break;
        case Verb::restart:
            fault.nodes = a_few();
            fault.by = time(0, 20 * kSecond);
            break;
        case Verb::down:
            fault.nodes = some_nodes(1);
            fault.others = some_nodes(1);
            break;
        case Verb::pause:
            fault.nodes = a_few();
            fault.duration = time(50 * kMillisecond, 40 * kSecond);
            break;
        case Verb::slow:
            fault.nodes = a_few();
            fault.by = time(10 * kMillisecond, 3 * kSecond);
            fault.duration = time(kSecond, 30 * kSecond);
            break;
        case Verb::drift:
            fault.nodes = a_few();
            fault.share = 0.01 * (chance(0.8) ? between(1, 5) : between(5, 50)) * (chance(0.5) ? 1 : -1);
            fault.duration = time(kSecond, 60 * kSecond);
            break;
        case Verb::split:
        case Verb::mute:
        case Verb::deafen:
            fault.nodes = chance(0.5) ? a_side() : some_nodes(1);
            fault.duration = time(100 * kMillisecond, 40 * kSecond);
            break;
        case Verb::cut:
        case Verb::block:
            fault.nodes = a_few();
            fault.others = a_few();
            fault.duration = time(100 * kMillisecond, 40 * kSecond);
            break;
        case Verb::flap:
            fault.nodes = a_few();
            fault.by = time(200 * kMillisecond, 10 * kSecond);
            fault.duration = time(kSecond, 40 * kSecond);
            break;
        case Verb::loss:
            fault.nodes = all_or_a_few();
            fault.share = 0.01 * between(1, fault.nodes.empty() ? 40 : 90);
            fault.duration = time(kSecond, 40 * kSecond);
            break;
        case Verb::burst:
            fault.nodes = all_or_a_few();
            fault.share = 0.01 * between(20, 95);
            fault.by = time(100 * kMillisecond, 10 * kSecond);
            fault.duration = time(kSecond, 40 * kSecond);
            break;
        case Verb::delay:
            fault.nodes = all_or_a_few();
            fault.by = time(10 * kMillisecond, 3 * kSecond);
            fault.duration = time(kSecond, 40 * kSecond);
            break;
        case Verb::duplicate:
            fault.nodes = all_or_a_few();
            fault.share = 0.01 * between(1, 50);
            fault.by = time(0, 60 * kSecond);
            fault.duration = time(kSecond, 40 * kSecond);
            break;
        case Verb::reset:
            fault.nodes = a_few();
            fault.others = chance(0.5) ? a_few() : std::vector<uint32_t>();
            break;
        case Verb::jump:
            fault.nodes = a_few();
            fault.share = chance(0.5) ? 1 : -1;
            fault.by = time(kSecond, 10 * 3600 * kSecond);
            break;
        case Verb::prepare:
            fault.nodes = some_nodes(1);
            break;
        }
        return fault;
    }

    Random random_;
    SwarmSettings settings_;
    Plan plan_;
    std::array<uint32_t, kVerbs> weights_{};
};

}  // namespace

Plan make_plan(uint64_t seed, const SwarmSettings &settings) {
    Swarm swarm(seed, settings);
    return settings.series ? swarm.make_series() : swarm.make();
}

}  // namespace motet
