#include "core/features/router/logic.h"

#include <algorithm>
#include <atomic>
#include <numeric>

#include "core/base/random.h"
#include "core/features/router/hash_key.h"
#include "core/local/actor/mailbox/mailbox_load.h"

namespace motet {

namespace {

// Counts messages, for logics whose choice changes with each one.
class Turn {
  public:
    uint64_t next() { return turn_.fetch_add(1, std::memory_order_relaxed); }

  private:
    std::atomic<uint64_t> turn_{0};
};

// Replaces a routee that is not available. The others take its messages in turn.
class Substitution {
  public:
    Choice choose(size_t index, const Routees &routees) {
        if (routees[index].is_available()) [[likely]] {
            return {Choice::Who::one, index};
        }
        const auto available = static_cast<uint64_t>(std::ranges::count_if(routees, &Routee::is_available));
        uint64_t skipped = available > 0 ? turn_.next() % available : 0;
        for (size_t other = 0; other < routees.size(); ++other) {
            if (routees[other].is_available() && skipped-- == 0) {
                return {Choice::Who::one, other};
            }
        }
        return {Choice::Who::one, index};
    }

  private:
    Turn turn_;
};

class RoundRobin final : public RoutingLogic {
  public:
    Choice choose(const Message &, std::optional<uint64_t>, const Routees &routees) override {
        return substitution_.choose(turn_.next() % routees.size(), routees);
    }

  private:
    Turn turn_;
    Substitution substitution_;
};

class RandomLogic final : public RoutingLogic {
  public:
    explicit RandomLogic(uint64_t seed) : seed_(seed) {}

    Choice choose(const Message &, std::optional<uint64_t>, const Routees &routees) override {
        return substitution_.choose(Random::keyed(seed_, turn_.next()).below(routees.size()), routees);
    }

  private:
    const uint64_t seed_;
    Turn turn_;
    Substitution substitution_;
};

// Chooses the routee with the fewest waiting messages. Each search begins at another routee, so that equal ones get
// turns. The number is unknown for routees on other nodes, so they come last.
class SmallestMailbox final : public RoutingLogic {
  public:
    Choice choose(const Message &, std::optional<uint64_t>, const Routees &routees) override {
        const size_t start = turn_.next() % routees.size();
        size_t best = start;
        int64_t least = kUnknown + 2;
        for (size_t step = 0; step < routees.size() && least > 0; ++step) {
            const size_t index = start + step < routees.size() ? start + step : start + step - routees.size();
            const int64_t load = this->load(routees[index]);
            if (load < least) {
                least = load;
                best = index;
            }
        }
        return {Choice::Who::one, best};
    }

  private:
    static constexpr int64_t kUnknown = INT64_MAX - 2;
    static constexpr int64_t kUnavailable = INT64_MAX / 2;

    static int64_t load(const Routee &routee) {
        if (!routee.actor) {
            return kUnknown;
        }
        const MailboxLoad load(*routee.actor);
        if (routee.actor->stopped()) {
            return kUnknown + 1;
        }
        const Offload *offload = offload_of(*routee.actor);
        const bool is_dormant = offload && offload->state() == Offload::State::dormant;
        return load.queued() + (load.is_idle() && !is_dormant ? 0 : 1) + (load.is_available() ? 0 : kUnavailable);
    }

    Turn turn_;
};

// Gives each routee a share of the messages that falls with the load of its member.
class Adaptive final : public RoutingLogic {
  public:
    void arrange(Routees &routees) const override {
        std::vector<double> weights(routees.size(), 1);
        for (const auto &[metric, values] : routees.loads) {
            weigh(routees, values, weights);
        }
        routees.weights.resize(weights.size());
        std::partial_sum(weights.begin(), weights.end(), routees.weights.begin());
    }

    // The multiples of the golden ratio cover the range evenly, so even a few messages follow the weights.
    Choice choose(const Message &, std::optional<uint64_t>, const Routees &routees) override {
        const double unit = static_cast<double>(turn_.next() * 0x9e3779b97f4a7c15u >> 11) * 0x1.0p-53;
        const std::vector<double> &sums = routees.weights;
        const auto chosen = std::upper_bound(sums.begin(), sums.end() - 1, unit * sums.back());
        return {Choice::Who::one, static_cast<size_t>(chosen - sums.begin())};
    }

  private:
    static constexpr double kHalving = 10;  // the value of a metric that halves a weight

    // A member without a value counts as the average of the others.
    static void weigh(const Routees &routees, const std::map<std::string, int64_t> &values,
                      std::vector<double> &weights) {
        double average = 0;
        for (const auto &[node, value] : values) {
            average += static_cast<double>(value) / static_cast<double>(values.size());
        }
        for (size_t i = 0; i < routees.size(); ++i) {
            const auto found = values.find(routees[i].node);
            weights[i] *=
                kHalving / (kHalving + (found == values.end() ? average : static_cast<double>(found->second)));
        }
    }

    Turn turn_;
};

// For broadcast, balancing, scatter-gather and tail-chopping, which do not choose a single routee.
class Always final : public RoutingLogic {
  public:
    explicit Always(Choice::Who who) : who_(who) {}

    Choice choose(const Message &, std::optional<uint64_t>, const Routees &) override { return {who_}; }

  private:
    const Choice::Who who_;
};

// Returns the key in a message.
std::optional<uint64_t> find_key(const Message &message, const std::string &configured) {
    return hash_of_key(find_key_field(message.type(), message.payload(), configured));
}

// Chooses by the key of a message: one of its fields, or the key in its envelope.
class ByKey : public RoutingLogic {
  public:
    explicit ByKey(std::string field) : field_(std::move(field)) {}

    std::string lack() const override {
        return field_.empty() ? "it is in no envelope with a key, and no property says which field is its key"
                              : "it is neither a MessagePack map with the field \"" + field_ +
                                    "\" nor in an envelope with a key; a key is a text, bytes or a whole number";
    }

  protected:
    const std::string field_;
};

class ConsistentHashing final : public ByKey {
  public:
    ConsistentHashing(int virtual_nodes_factor, std::string field)
        : ByKey(std::move(field)), virtual_nodes_factor_(virtual_nodes_factor) {}

    void arrange(Routees &routees) const override {
        std::vector<std::string> paths;
        for (const Routee &routee : routees) {
            paths.push_back(routee.ref->path());
        }
        routees.ring = HashRing(paths, virtual_nodes_factor_);
    }

    Choice choose(const Message &message, std::optional<uint64_t> key, const Routees &routees) override {
        key = key ? key : find_key(message, field_);
        return key ? Choice{Choice::Who::one, routees.ring.owner(*key)} : Choice{Choice::Who::none};
    }

  private:
    const int virtual_nodes_factor_;
};

class Partitioning final : public ByKey {
  public:
    Partitioning(std::string field, bool keeps_wrappers) : ByKey(std::move(field)), keeps_wrappers_(keeps_wrappers) {}

    bool keeps_wrappers() const override { return keeps_wrappers_; }

    Choice choose(const Message &message, std::optional<uint64_t> key, const Routees &routees) override {
        key = key ? key : find_key(message, field_);
        return key ? Choice{Choice::Who::one, *key % routees.size()} : Choice{Choice::Who::none};
    }

  private:
    const bool keeps_wrappers_;
};

}  // namespace

std::unique_ptr<RoutingLogic> make_partitioning(std::string key, bool keeps_wrappers) {
    return std::make_unique<Partitioning>(std::move(key), keeps_wrappers);
}

std::unique_ptr<RoutingLogic> make_logic(const RouterSettings &settings, uint64_t seed) {
    switch (settings.logic) {
    case Logic::random:
        return std::make_unique<RandomLogic>(seed);
    case Logic::smallest_mailbox:
        return std::make_unique<SmallestMailbox>();
    case Logic::adaptive:
        return std::make_unique<Adaptive>();
    case Logic::broadcast:
        return std::make_unique<Always>(Choice::Who::all);
    case Logic::balancing:
        return std::make_unique<Always>(Choice::Who::first_idle);
    case Logic::scatter_gather:
    case Logic::tail_chopping:
        return std::make_unique<Always>(Choice::Who::first_answer);
    case Logic::consistent_hashing:
        return std::make_unique<ConsistentHashing>(settings.virtual_nodes_factor, settings.hash_key);
    default:
        return std::make_unique<RoundRobin>();
    }
}

}  // namespace motet
