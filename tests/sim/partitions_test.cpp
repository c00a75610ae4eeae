// Partitions on simulated nodes that leave, crash, restart and lose contact.
#include <gtest/gtest.h>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/context.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/lifecycle/handover.h"
#include "core/local/actor/stash.h"
#include "core/local/message/decode.h"
#include "core/local/message/type_table.h"
#include "core/node/modules.h"
#include "core/sharding/instance/entity_parent.h"
#include "tests/sim/fencing_tokens.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"
#include "tests/unit/sharding/placement/share_request.h"

namespace motet {
namespace {

// Members that share the accounts of a bank. On each member, one customer per account pays in.
class Bank final : public TroubledCluster {
  public:
    static constexpr uint8_t kNodes = 4;
    static constexpr uint8_t kPartitions = 6;
    static constexpr uint8_t kAccounts = 10;

    using Properties = std::map<std::string, std::string>;

    explicit Bank(uint64_t seed, Settings settings = {}, Properties properties = {})
        : TroubledCluster(seed, kNodes, std::move(settings)), properties_(std::move(properties)) {
        has_sender_ = properties_.erase("sender") > 0;
        properties_.insert({count_property(), std::to_string(kPartitions)});
        if (!has_entities()) {
            properties_.insert({"partitions.key", "a"});
        }
        start_all();
    }
    ~Bank() override { end_all(); }

    // Makes all customers pay in at the same time, at this interval. Each payment has the next number.
    void pay_in(Nanos every) {
        if (!open) {
            return;
        }
        for (const auto &[number, bank] : banks) {
            for (uint8_t account = 0; !nodes[number]->closed() && !bank->stopped() && account < kAccounts; ++account) {
                const uint32_t next = ++told[{number, account}];
                unhandled[{{number, account}, next}] = simulation.scheduler.now().mono;
                (void)target(number, account)
                    ->deliver(Envelope::make(payment_, payment(number, account, next), nullptr, {}));
            }
        }
        simulation.scheduler.after(every, [this, every] { pay_in(every); });
    }

    // Crashes a node, of which the others get no proof.
    void lose(uint8_t number) {
        simulation.crash(number, {});
        crashed(number);
    }

    // Stops the partitions of a node.
    void end_part(uint8_t number) {
        banks[number]->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        run_for(10 * kSecond);
    }

    // Spawns them again on a node, with this many partitions.
    void open_again(uint8_t number, int partitions) {
        divide_by(partitions);
        furnish(number, nodes[number]->system());
        run_for(10 * kSecond);
    }

    // Sets the number of partitions for later spawns.
    void divide_by(int partitions) { properties_[count_property()] = std::to_string(partitions); }

    void set_share(uint8_t number, int64_t weight, const std::string &preferred = {}) {
        (void)banks[number]->tell(types::set_partition_share, share_request(weight, preferred), nullptr, {});
    }

    // Changes the share of a random node after random pauses, as long as shares_change is set.
    void change_shares(Nanos longest_pause) {
        if (!shares_change) {
            return;
        }
        if (const uint8_t number = any(); !nodes[number]->closed() && !banks[number]->stopped()) {
            const std::string preferred = random.below(2) == 0 ? "" : std::to_string(random.below(kPartitions));
            set_share(number, static_cast<int64_t>(random.below(4)) * 100, preferred);
        }
        simulation.scheduler.after(some(longest_pause), [this, longest_pause] { change_shares(longest_pause); });
    }

    // Asks an account through a node. Returns the result and the time until the answer.
    std::pair<Status, Nanos> ask(uint8_t number, uint8_t account) {
        const Nanos begin = simulation.scheduler.now().mono;
        std::optional<Status> outcome;
        const AskDone done = [&outcome](Status status, Envelope *) { outcome = std::move(status); };
        EXPECT_TRUE(Ask::send(nodes[number]->system(), *target(number, account), payment_, payment(number, account, 0),
                              60 * kSecond, {}, done)
                        .ok());
        simulation.scheduler.run_until(begin + 61 * kSecond, [&outcome] { return outcome.has_value(); });
        return {std::move(*outcome), simulation.scheduler.now().mono - begin};
    }

    void close_counters(Nanos within) {
        open = false;
        run_for(within);
    }

    // Returns the number of running actors on each node.
    std::map<uint8_t, size_t> spread() const {
        std::map<uint8_t, size_t> counts;
        for (const auto &[partition, at] : at_work) {
            ++counts[at.node];
        }
        return counts;
    }

    size_t lost_payments() const {
        size_t lost = 0;
        for (const auto &[number, node] : nodes) {
            for (const DeadLetterBody &letter : node->system().dead_letters().recent()) {
                lost += letter.type == "test.Payment" ? 1 : 0;
            }
        }
        return lost;
    }

    using Customer = std::pair<uint8_t, uint8_t>;  // node, account
    struct Instance {
        uint8_t node = 0;
        int number = 0;
    };

    std::map<uint8_t, Ptr<Cell>> banks;
    bool open = true;
    bool shares_change = true;
    uint16_t padding = 0;  // bytes in each payment
    std::map<Customer, uint32_t> told;
    std::map<Customer, uint32_t> heard;                        // the last payment of each customer
    std::map<std::pair<Customer, uint32_t>, Nanos> unhandled;  // when each of these payments was sent
    Nanos longest_wait = 0;                                    // of a payment that was handled
    int instances = 0;
    std::map<std::pair<Id128, std::string>, Instance> at_work;  // by cluster, and by partition or account

  private:
    bool has_entities() const { return properties_.contains("entities"); }
    const char *count_property() const { return has_entities() ? "entities.partitions" : "partitions"; }

    Ref target(uint8_t node, uint8_t account) {
        return has_entities() ? EntityRef::make(nodes[node]->system(), "bank", std::to_string(account)).value()
                              : Ref(banks[node]);
    }

    // {n: node, a: account, i: number, p: padding}
    ByteVector payment(uint8_t node, uint8_t account, uint32_t number) const {
        ByteVector bytes{0x84, 0xa1, 'n', node, 0xa1, 'a', account, 0xa1, 'i', 0xce};
        for (int shift = 24; shift >= 0; shift -= 8) {
            bytes.push_back(static_cast<uint8_t>(number >> shift));
        }
        bytes.insert(bytes.end(), {0xa1, 'p', 0xc5, static_cast<uint8_t>(padding >> 8), static_cast<uint8_t>(padding)});
        bytes.resize(bytes.size() + padding);
        return bytes;
    }

    class Teller final : public Behavior {
      public:
        Teller(Bank &bank, uint8_t node, const std::string &name)
            : bank_(bank), node_(*bank.nodes[node]->cluster()),
              here_{bank.nodes[node]->cluster()->snapshot().cluster, name}, instance_(++bank.instances) {
            bank.at_work[here_] = {node, instance_};
        }

        Code receive(Context &, const Envelope &envelope) override {
            if (envelope.type() != bank_.payment_) {
                return Code::UNHANDLED;
            }
            const Instance &working = bank_.at_work[here_];
            EXPECT_EQ(instance_, working.number) << here_.second << " is at work on node " << int{working.node};
            bank_.tokens_.check(node_, here_.second);
            const auto field = [&](const char *name) {
                return decode_field<uint64_t>(envelope.payload(), name, 0).value();
            };
            const uint64_t number = field("i");
            const Customer customer(field("n"), field("a"));
            uint32_t &last = bank_.heard[customer];
            EXPECT_GT(number, last) << "of node " << int{customer.first};
            last = static_cast<uint32_t>(number);
            const auto paid = bank_.unhandled.find({customer, last});
            if (paid != bank_.unhandled.end()) {
                bank_.longest_wait = std::max(bank_.longest_wait, bank_.simulation.scheduler.now().mono - paid->second);
                bank_.unhandled.erase(paid);
            }
            return Code::OK;
        }

      private:
        Bank &bank_;
        const Cluster &node_;
        const std::pair<Id128, std::string> here_;
        const int instance_;
    };

    void furnish(uint8_t number, System &system) override {
        payment_ = system.types().intern("test.Payment").value();
        if (has_sender_ && number == kNodes) {  // it has no share that could change or stop
            const Ptr<const Props> idle(props([](Context &, const Envelope &) { return Code::OK; }));
            banks[number] = system.spawn(*system.user_guardian(), idle, "idle").value();
            return;
        }
        auto teller = make_counted<Props>();
        teller->make_behavior = [this, number](Context &context) -> Result<std::unique_ptr<Behavior>> {
            const Cell &self = context.self();
            const std::string name = has_entities() ? self.name() : self.parent()->name();
            return std::unique_ptr<Behavior>(std::make_unique<Teller>(*this, number, name));
        };
        for (const auto &[key, value] : properties_) {
            EXPECT_TRUE(set_property(*teller, key, value).ok()) << key;
        }
        banks[number] = system.spawn(*system.user_guardian(), Ptr<const Props>(teller), "bank").value();
    }

    Properties properties_;
    bool has_sender_ = false;
    TypeId payment_ = 0;
    FencingTokens tokens_;
};

const Bank::Properties kPerKey = {{"entities", "on"}};
// The last node does not host the entities, and knows only their name.
const Bank::Properties kPerKeyWithSender = {{"entities", "on"}, {"sender", ""}};

// Returns a payment as the reference of an entity of the bank sends it.
Envelope *payment_to(TypeId type, const std::string &key) {
    Envelope *message = Envelope::make(type, {}, nullptr, {});
    message->pass(make_counted<Hop>("bank/" + key));
    return message;
}

Ptr<const Props> partition_of_bank(System &system, Ptr<const Props> teller, Nanos passivate_after = 0) {
    return entity_parent_props({.count = 1, .passivate_after = passivate_after},
                               system.extensions().entities()->group("bank"),
                               make_counted<LocalPartition>(Ptr<Allocator>()), std::move(teller), 1000, 30 * kSecond);
}

TEST(Partitions, AreSpreadEvenlyAndReachedFromAll) {
    Bank bank(1);
    EXPECT_EQ(bank.at_work.size(), size_t{Bank::kPartitions});
    for (const auto &[node, count] : bank.spread()) {
        EXPECT_TRUE(count == 1 || count == 2) << "node " << int{node} << ": " << count;
    }
    bank.pay_in(10 * kMillisecond);
    bank.run_for(10 * kSecond);
    bank.close_counters(kSecond);
    EXPECT_EQ(bank.heard, bank.told);
    EXPECT_EQ(bank.lost_payments(), 0u);
}

// Each node leaves in order and comes back. All messages from the others are handled once and in order.
void move(uint64_t seed, const Bank::Properties &properties) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Bank bank(seed, {}, properties);
    bank.pay_in(50 * kMillisecond);
    for (uint8_t number = 1; number <= Bank::kNodes; ++number) {
        bank.run_for(bank.some(5 * kSecond));
        EXPECT_TRUE(bank.nodes[number]->close(30 * kSecond).ok());
        bank.run_for(bank.some(5 * kSecond));
        bank.restart(number);
        bank.run_for(10 * kSecond);
    }
    bank.close_counters(10 * kSecond);
    EXPECT_EQ(bank.heard, bank.told);
    EXPECT_EQ(bank.lost_payments(), 0u);
}

TEST(Partitions, MoveWithoutALoss) {
    for (const uint64_t seed : sim_seeds()) {
        move(seed, {});
    }
}

TEST(Partitions, MoveWithTheActorsOfTheirKeys) {
    for (const uint64_t seed : sim_seeds()) {
        move(seed, kPerKey);
    }
}

TEST(Partitions, MoveWhileANodeOnlySendsToEntities) {
    for (const uint64_t seed : sim_seeds()) {
        move(seed, kPerKeyWithSender);
    }
}

// The next node closes as soon as the previous one is ready again. Times are simulated.
TEST(Partitions, WaitBrieflyInAQuickRollingRestart) {
    const Nanos starts[] = {0, 200 * kMillisecond, 500 * kMillisecond, kSecond, 2 * kSecond};
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Bank bank(seed, {}, kPerKey);
        bank.pay_in(50 * kMillisecond);
        for (uint8_t number = 1; number <= Bank::kNodes; ++number) {
            EXPECT_TRUE(bank.nodes[number]->close(30 * kSecond).ok());
            bank.run_for(starts[seed % std::size(starts)]);
            bank.restart(number);
            EXPECT_TRUE(bank.simulation.scheduler.run_until(bank.simulation.scheduler.now().mono + 60 * kSecond,
                                                            [&] { return bank.nodes[number]->health().ready().ok(); }));
        }
        bank.run_for(5 * kSecond);
        bank.close_counters(10 * kSecond);
        EXPECT_EQ(bank.unhandled.size(), 0u);
        EXPECT_LE(bank.longest_wait, 3 * kSecond);
    }
}

// Without node 2, the balanced allocation also moves partitions between the others.
TEST(Partitions, ACrashDoesNotStallThePartitionsOfHealthyNodes) {
    constexpr uint8_t kLost = 2;
    Bank bank(1, {}, {{"partitions", "40"}});
    const auto before = bank.at_work;
    const auto of_healthy_nodes = [&before](const auto &entry) { return before.at(entry.first).node != kLost; };
    const auto expected = std::count_if(before.begin(), before.end(), of_healthy_nodes);
    ASSERT_EQ(expected, 30);
    bank.lose(kLost);
    Nanos incomplete = 0;
    for (int step = 0; step < 250; ++step) {
        bank.run_for(100 * kMillisecond);
        incomplete += std::count_if(bank.at_work.begin(), bank.at_work.end(), of_healthy_nodes) < expected
                          ? 100 * kMillisecond
                          : 0;
    }
    EXPECT_LE(incomplete, 1500 * kMillisecond);
    ASSERT_EQ(bank.at_work.size(), before.size());
    EXPECT_TRUE(std::any_of(bank.at_work.begin(), bank.at_work.end(), [&](const auto &entry) {
        return of_healthy_nodes(entry) && entry.second.node != before.at(entry.first).node;
    }));
}

// Partitions are to move from node 1 to node 3, just when node 2 crashes. Messages wait only until the crash is
// noticed, although the move takes until node 2 can no longer act. Times are simulated.
TEST(Partitions, AreServedByTheirHostUntilTheyCanMove) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Bank bank(seed, {}, seed % 2 == 0 ? Bank::Properties() : kPerKey);
        for (const uint8_t number : {2, 3, 4}) {
            bank.set_share(number, 0);
        }
        bank.run_for(10 * kSecond);
        bank.pay_in(50 * kMillisecond);
        bank.run_for(kSecond);
        bank.lose(2);
        bank.set_share(3, 100, "0-5");
        bank.run_for(30 * kSecond);
        bank.close_counters(kSecond);
        EXPECT_EQ(bank.spread().size(), 1u);
        EXPECT_TRUE(bank.spread().contains(3));
        EXPECT_EQ(std::ranges::count_if(bank.unhandled, [](const auto &each) { return each.first.first.first != 2; }),
                  0);
        EXPECT_LE(bank.longest_wait, 8 * kSecond);
    }
}

// At no time do two actors run for one partition. At the end, all nodes can reach all partitions.
void trouble(uint64_t seed, const Bank::Properties &properties, bool shares_change = false,
             const Bank::Settings &settings = {}) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Bank bank(seed, settings, properties);
    bank.pay_in(200 * kMillisecond);
    if (shares_change) {
        bank.change_shares(6 * kSecond);
    }
    for (int i = 0; i < 8; ++i) {
        bank.trouble();
    }
    bank.shares_change = false;
    bank.calm_down();
    const auto before = bank.told;
    bank.run_for(kSecond);
    bank.close_counters(kSecond);
    for (const auto &[customer, number] : before) {
        EXPECT_GT(bank.told[customer], number) << "node " << int{customer.first};
    }
    EXPECT_EQ(bank.heard, bank.told);
}

TEST(Partitions, AreNeverTwiceAtWork) {
    for (const uint64_t seed : sim_seeds()) {
        trouble(seed, seed % 2 == 0 ? Bank::Properties() : seed % 4 == 1 ? kPerKeyWithSender : kPerKey);
    }
}

TEST(Partitions, AreNeverTwiceAtWorkWithATableOfMembers) {
    for (const uint64_t seed : sim_seeds(0.5)) {
        trouble(seed, seed % 2 == 0 ? Bank::Properties() : kPerKey, false, {{"cluster.url", "sqlite:members.db"}});
    }
}

TEST(Partitions, AreNeverTwiceAtWorkWhileSharesChange) {
    for (const uint64_t seed : sim_seeds()) {
        trouble(seed, seed % 2 == 0 ? Bank::Properties() : kPerKey, true);
    }
}

// With this seed, the next owner of a partition changes while a node hands its messages over.
TEST(Partitions, KeepTheOrderOfMessagesThatTakeTwoWays) { trouble(5031, kPerKey, true); }

// With this seed, messages that a node hands over wait at a broken connection, and the partition gets another owner.
TEST(Partitions, WaitForMessagesToAnEarlierOwner) { trouble(1303, kPerKey, true); }

// Node 2 sends to node 1, and learns through the others that all partitions move to node 3.
void move_behind_a_broken_connection(Bank &bank) {
    bank.set_share(1, 100);
    bank.run_for(10 * kSecond);
    bank.pay_in(50 * kMillisecond);
    bank.run_for(kSecond);
    bank.simulation.network.cut(2, 1);
    bank.set_share(3, 100, "0-5");
    bank.run_for(2 * kSecond);
}

TEST(Partitions, WaitForMessagesBehindABrokenConnection) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Bank bank(seed, {}, {{"partitions.weight", "0"}});
        move_behind_a_broken_connection(bank);
        bank.simulation.network.mend_all();
        bank.run_for(10 * kSecond);
        bank.close_counters(kSecond);
        EXPECT_FALSE(bank.spread().contains(1));
        EXPECT_EQ(bank.unhandled.size(), 0u);
    }
}

// Large messages have their own connection, which small ones overtake.
TEST(Partitions, WaitForLargeMessages) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Bank bank(seed, {{"remote.large-message-size", "1KiB"}}, seed % 2 == 0 ? Bank::Properties() : kPerKey);
        bank.padding = 2000;
        bank.pay_in(50 * kMillisecond);
        bank.run_for(2 * kSecond);
        bank.simulation.network.delay(2, 1, 3 * kSecond);
        bank.run_for(200 * kMillisecond);
        bank.simulation.network.mend_all();
        bank.set_share(1, 0);
        bank.run_for(5 * kSecond);
        bank.close_counters(5 * kSecond);
        EXPECT_FALSE(bank.spread().contains(1));
        EXPECT_EQ(bank.unhandled.size(), 0u);
    }
}

TEST(Partitions, MoveWithoutASenderThatHasCrashed) {
    Bank bank(1, {}, {{"partitions.weight", "0"}});
    move_behind_a_broken_connection(bank);
    bank.simulation.crash(2);
    bank.run_for(20 * kSecond);
    EXPECT_EQ(bank.spread(), (std::map<uint8_t, size_t>{{3, Bank::kPartitions}}));
}

TEST(Partitions, MoveWithoutASenderThatHasEndedItsPart) {
    Bank bank(1, {}, {{"partitions.weight", "0"}});
    bank.set_share(1, 100);
    bank.pay_in(50 * kMillisecond);
    bank.run_for(10 * kSecond);
    bank.end_part(2);
    bank.set_share(3, 100, "0-5");
    bank.run_for(3 * kSecond);
    EXPECT_EQ(bank.spread(), (std::map<uint8_t, size_t>{{3, Bank::kPartitions}}));
}

// With the shortest pauses, a partition gets another owner before the previous one has started it. The delays let
// gossip overtake messages.
TEST(Partitions, MoveWithoutALossWhileSharesChange) {
    size_t instances = 0;
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Bank bank(seed, {}, seed % 2 == 0 ? Bank::Properties() : kPerKey);
        for (uint8_t from = 1; from <= Bank::kNodes; ++from) {
            for (uint8_t to = 1; to <= Bank::kNodes; ++to) {
                bank.simulation.network.delay(from, to, 80 * kMillisecond);
            }
        }
        bank.pay_in(50 * kMillisecond);
        bank.change_shares(static_cast<Nanos>(1 + seed % 5) * 700 * kMillisecond);
        bank.run_for(30 * kSecond);
        bank.shares_change = false;
        bank.close_counters(10 * kSecond);
        instances += bank.instances;
        EXPECT_EQ(bank.heard, bank.told);
        EXPECT_EQ(bank.lost_payments(), 0u);
    }
    EXPECT_GT(instances, 20 * sim_seeds().size()) << "these seeds have moved too few partitions to test much";
}

// Each move uses up a token. The first owner takes the last one of its epoch, before a quorum knows the next epoch.
TEST(Partitions, GetHigherTokensBeyondThoseOfAnEpoch) {
    Bank bank(1, {}, {{"partitions.weight", "0"}});
    bank.set_share(1, 100);
    bank.pay_in(200 * kMillisecond);
    bank.run_for(10 * kSecond);
    Cluster &first = *bank.nodes[1]->cluster();
    const uint64_t next_epoch =
        (first.fencing_token() / SharedQuorumLease::kTokensPerEpoch + 1) * SharedQuorumLease::kTokensPerEpoch;
    ASSERT_TRUE(first.raise_token_above(next_epoch - 2));
    EXPECT_FALSE(first.raise_token_above(next_epoch - 1));
    bank.set_share(1, 0);
    bank.set_share(2, 100);
    bank.run_for(10 * kSecond);
    EXPECT_EQ(bank.spread(), (std::map<uint8_t, size_t>{{2, Bank::kPartitions}}));
    EXPECT_GE(bank.nodes[2]->cluster()->fencing_token(), next_epoch);
    bank.simulation.crash(2);
    bank.run_for(30 * kSecond);
    EXPECT_FALSE(bank.spread().contains(2));
}

TEST(Partitions, FollowTheSharesOfPropertiesAndMessages) {
    Bank bank(1, {}, {{"partitions.weight", "0"}});
    bank.set_share(1, 10);
    bank.set_share(2, 20);
    bank.run_for(10 * kSecond);
    EXPECT_EQ(bank.spread(), (std::map<uint8_t, size_t>{{1, 2}, {2, 4}}));
    bank.set_share(3, 0, "0-2");
    bank.set_share(4, 10, "6");
    bank.run_for(10 * kSecond);
    EXPECT_EQ(bank.spread(), (std::map<uint8_t, size_t>{{1, 1}, {2, 2}, {3, 3}}));
    const auto letters = bank.nodes[4]->system().dead_letters().recent();
    ASSERT_FALSE(letters.empty());
    EXPECT_EQ(letters.back().cause, Code::BAD_VALUE) << "there is no partition 6";
}

TEST(Partitions, PreferenceForAMissingOneFailsTheSpawn) {
    Bank bank(1);
    const Ptr<Props> wrong = props([](Context &, const Envelope &) { return Code::OK; });
    ASSERT_TRUE(set_property(*wrong, "partitions", "6").ok() &&
                set_property(*wrong, "partitions.preferred", "2-6").ok());
    System &system = bank.nodes[1]->system();
    EXPECT_EQ(system.spawn(*system.user_guardian(), Ptr<const Props>(wrong), "wrong").status().message(),
              "actor \"wrong\": partitions.preferred: there is no partition 6; use 0 to 5");
}

// Waits until a node has no running partition and all have started on other nodes. Returns whether that happened in
// time.
bool moves_from(Bank &bank, uint8_t node, Nanos within) {
    const Nanos end = bank.simulation.scheduler.now().mono + within;
    return bank.simulation.scheduler.run_until(end, [&] { return !bank.spread().contains(node); });
}

// A node can get the messages of one that leaves, and then find that no member is left for them.
TEST(Partitions, DelayNoCloseWhenAllNodesCloseTogether) {
    for (uint64_t seed = 1; seed <= 20; ++seed) {
        Bank bank(seed);
        bank.pay_in(50 * kMillisecond);
        bank.run_for(5 * kSecond);
        for (const auto &[number, node] : bank.nodes) {
            EXPECT_TRUE(node->begin_shut_down(ShutdownReason::actor_system_terminate, "", 60 * kSecond).ok());
            bank.run_for(bank.some(kSecond));
        }
        bank.close_counters(9 * kSecond);
        for (const auto &[number, node] : bank.nodes) {
            EXPECT_TRUE(node->closed()) << "seed " << seed << ", node " << int{number};
        }
    }
}

TEST(Partitions, MoveSoon) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Bank bank(seed);
        EXPECT_TRUE(bank.nodes[1]->shutdown().run(ShutdownReason::process_exit).ok());
        EXPECT_TRUE(moves_from(bank, 1, 3 * kSecond));
        bank.run_for(10 * kSecond);  // until the node is removed
        bank.simulation.crash(2);
        EXPECT_TRUE(moves_from(bank, 2, 17 * kSecond));
    }
}

// Two nodes with different numbers of partitions would both own some keys. The others continue without the node that is
// wrong.
TEST(Partitions, AreOnlyWhereTheyAreDividedAsOnTheOldest) {
    Bank bank(1, {{"log.level", "error"}});
    bank.end_part(4);
    testing::internal::CaptureStderr();
    bank.open_again(4, 7);
    const std::string log = testing::internal::GetCapturedStderr();
    const std::string reason =
        "/user/bank: partitions is 7 here, but 6 on " + bank.nodes[1]->system().address().text() + ", which is older";
    EXPECT_EQ(log.find(reason), log.rfind(reason)) << log;
    EXPECT_NE(log.find(reason), std::string::npos) << log;
    EXPECT_FALSE(bank.spread().contains(4));
    EXPECT_EQ(bank.nodes[4]->health().ready().message().find(reason), 0u) << bank.nodes[4]->health().ready().message();
    EXPECT_TRUE(bank.nodes[1]->health().ready().ok());

    bank.pay_in(10 * kMillisecond);
    bank.run_for(kSecond);
    bank.close_counters(kSecond);
    for (const auto &[customer, last] : bank.told) {
        EXPECT_EQ(bank.heard[customer], customer.first == 4 ? 0 : last) << "node " << int{customer.first};
    }
    const auto [answer, time] = bank.ask(4, 1);
    EXPECT_EQ(answer.code(), Code::INCOMPATIBLE);
    EXPECT_NE(answer.message().find(reason), std::string::npos) << answer.message();
    EXPECT_LT(time, kSecond);

    bank.end_part(4);
    bank.open_again(4, Bank::kPartitions);
    EXPECT_TRUE(bank.spread().contains(4));
    EXPECT_TRUE(bank.nodes[4]->health().ready().ok());
}

TEST(Partitions, CanBeDividedAgainWhenAllHaveEndedTheirPart) {
    Bank bank(1, {{"log.level", "error"}});
    testing::internal::CaptureStderr();
    for (uint8_t number = 1; number <= Bank::kNodes; ++number) {
        bank.end_part(number);
    }
    for (uint8_t number = Bank::kNodes; number > 0; --number) {
        bank.open_again(number, 9);
    }
    EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
    EXPECT_EQ(bank.at_work.size(), 9u);
    EXPECT_EQ(bank.spread().size(), size_t{Bank::kNodes});
}

// Nodes that restart with another number start their partitions when the others have stopped all of theirs, never at
// the same time.
TEST(Partitions, CanBeDividedAgainByARollingRestart) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Bank bank(seed);
        bank.pay_in(50 * kMillisecond);
        bank.divide_by(9);
        for (uint8_t number = 1; number <= Bank::kNodes; ++number) {
            EXPECT_TRUE(bank.nodes[number]->close(30 * kSecond).ok());
            bank.restart(number);
            bank.run_for(10 * kSecond);
            EXPECT_EQ(bank.nodes[number]->health().ready().ok(), number == Bank::kNodes);
        }
        bank.run_for(20 * kSecond);
        const auto before = bank.told;
        bank.run_for(kSecond);
        bank.close_counters(kSecond);
        EXPECT_EQ(bank.heard, bank.told);
        EXPECT_EQ(bank.spread().size(), size_t{Bank::kNodes});
    }
}

class NeverEnds final : public Behavior {
  public:
    explicit NeverEnds(bool really = true) : really_(really) {}
    Code receive(Context &, const Envelope &) override { return Code::OK; }
    bool takes_poison() const override { return really_; }

  private:
    const bool really_;
};

TEST(Partitions, WaitForNoOthersThatAreStillToMove) {
    Bank bank(1);
    for (const auto &[number, node] : bank.nodes) {
        const auto stays = make_counted<Props>();
        EXPECT_TRUE(set_property(*stays, "partitions", "20").ok());
        stays->make_behavior = [](Context &) -> Result<std::unique_ptr<Behavior>> {
            return std::unique_ptr<Behavior>(std::make_unique<NeverEnds>());
        };
        System &system = node->system();
        ASSERT_TRUE(system.spawn(*system.user_guardian(), Ptr<const Props>(stays), "stays").ok());
    }
    bank.run_for(20 * kSecond);
    bank.simulation.crash(4);
    ASSERT_TRUE(moves_from(bank, 4, 17 * kSecond));
    bank.restart(4);
    bank.run_for(20 * kSecond);
    EXPECT_TRUE(bank.spread().contains(4));
}

// Returns the partitions of a node that spawns them last. One actor never stops on its old node.
std::set<std::string> moved(const std::string &busy) {
    std::map<std::string, uint8_t> at;
    Bank bank(1);
    for (const auto &[number, node] : bank.nodes) {
        const auto props = make_counted<Props>();
        EXPECT_TRUE(set_property(*props, "partitions", "20").ok());
        props->make_behavior = [&at, busy, here = number](Context &context) -> Result<std::unique_ptr<Behavior>> {
            const std::string name = context.self().parent()->name();
            at[name] = here;
            return std::unique_ptr<Behavior>(std::make_unique<NeverEnds>(name == busy));
        };
        System &system = node->system();
        EXPECT_TRUE(system.spawn(*system.user_guardian(), Ptr<const Props>(props), "mixed").ok());
        bank.run_for(10 * kSecond);
    }
    std::set<std::string> last;
    for (const auto &[name, number] : at) {
        if (number == Bank::kNodes) {
            last.insert(name);
        }
    }
    return last;
}

TEST(Partitions, WaitForTheBusyOneOnly) {
    std::set<std::string> free = moved("none");
    ASSERT_EQ(free.size(), 5u);
    const std::string busy = *free.begin();
    free.erase(busy);
    EXPECT_EQ(moved(busy), free);
}

TEST(Partitions, AreNotOnMembersThatHaveNotSpawnedThem) {
    Bank bank(1);
    Config config;
    for (const auto &[key, value] :
         TroubledCluster::Settings{{"system.name", "Sim"},
                                   {"log.level", "off"},
                                   {"cluster.downing.merge", "on"},
                                   {"cluster.seed-nodes", Simulation::address(1, "Sim").text()}}) {
        EXPECT_TRUE(config.set(key, value).ok());
    }
    const Ptr<Node> bare = bank.simulation.start(Bank::kNodes + 1, config).value();
    bank.pay_in(50 * kMillisecond);
    bank.run_for(20 * kSecond);
    ASSERT_EQ(bare->cluster()->snapshot().members.size(), size_t{Bank::kNodes} + 1);
    bank.close_counters(kSecond);
    EXPECT_EQ(bank.heard, bank.told);
    EXPECT_TRUE(bare->system().dead_letters().counts().empty());
}

// The actor of a key stops when no payments come. The next one gets messages that arrive meanwhile. Idle keys are
// checked every 50 ms, so payments arrive during the stop or some time after it.
TEST(Partitions, EndTheActorsOfIdleKeys) {
    Bank::Properties properties = kPerKey;
    properties["entities.passivate-after"] = "100ms";
    for (const int every : {150, 160}) {
        Bank bank(1, {}, properties);
        bank.pay_in(every * kMillisecond);
        bank.run_for(30 * kSecond);
        bank.close_counters(kSecond);
        EXPECT_EQ(bank.heard, bank.told);
        EXPECT_EQ(bank.lost_payments(), 0u);
        EXPECT_GT(bank.instances, every == 160 ? 100 * Bank::kAccounts : Bank::kAccounts);
    }
}

// Messages that arrive after a partition was told to stop go back, for the next instance.
TEST(Partitions, EndWithWhatTheyWereTold) {
    Simulation simulation(1);
    Config config;
    EXPECT_TRUE(config.set("log.level", "off").ok());
    const Ptr<Node> node = simulation.start(1, config).value();
    System &system = node->system();
    const TypeId payment = system.types().intern("test.Payment").value();
    int handled = 0;
    const Ptr<Props> teller = props([&](Context &, const Envelope &envelope) {
        handled += envelope.type() == payment ? 1 : 0;
        return Code::OK;
    });
    Ptr<Cell> partition;
    bool ends = false;
    const Ptr<Props> passes_on = props([&](Context &, const Envelope &envelope) {
        if (ends) {
            hand_over(*partition, StopAfter::messages);
        }
        return envelope.type() == payment ? partition->deliver(envelope.copy()) : Code::OK;  // without a hop
    });
    const Ptr<Cell> parent = system.spawn(*system.user_guardian(), Ptr<const Props>(passes_on), "bank").value();
    partition = system.spawner().create(*parent, partition_of_bank(system, teller), ActorName::of("17")).value();
    const auto pay = [&](int account) {
        EXPECT_EQ(parent->deliver(payment_to(payment, std::to_string(account))), Code::OK);
        simulation.scheduler.run_for(kSecond);
    };
    pay(1);
    ends = true;
    pay(2);
    EXPECT_EQ(handled, 1);
    EXPECT_TRUE(partition->stopped());
    ASSERT_EQ(parent->stash().size(), 1);
    EXPECT_TRUE(system.dead_letters().counts().empty());
    Envelope *returned = parent->stash().pop();
    EXPECT_TRUE(is_among_hops(*parent, *returned)) << "by this, it goes before newer messages";
    returned->destroy();
}

// The gate closes while messages wait in the mailbox of the entity, where its parent cannot hold them back.
TEST(Partitions, HavePlainEntitiesThatObeyTheGateOfTheirParent) {
    Simulation simulation(1);
    Config config;
    EXPECT_TRUE(config.set("log.level", "off").ok());
    const Ptr<Node> node = simulation.start(1, config).value();
    System &system = node->system();
    const TypeId payment = system.types().intern("test.Payment").value();
    int handled = 0;
    int allowed = 1;
    const Ptr<Props> teller = props([&](Context &, const Envelope &envelope) {
        handled += envelope.type() == payment ? 1 : 0;
        return Code::OK;
    });
    teller->input_gate = open_while([&] { return handled < allowed; });
    const Ptr<Cell> partition =
        system.spawner()
            .create(*system.user_guardian(), partition_of_bank(system, teller), ActorName::of("17"))
            .value();
    const auto pay = [&](int count) {
        for (; count > 0; --count) {
            EXPECT_EQ(partition->deliver(payment_to(payment, "1")), Code::OK);
        }
        simulation.scheduler.run_for(kSecond);
    };
    pay(0);
    pay(1);
    const Ptr<Cell> entity = partition->children().find("1");
    EXPECT_EQ(entity->state().cold_if_any(), nullptr) << "that would double the memory of an idle entity";
    allowed = 2;
    pay(3);
    EXPECT_EQ(handled, 2);
    EXPECT_EQ(entity->inbox().mailbox().waiting(), 2u);
    allowed = 4;
    pay(0);
    EXPECT_EQ(handled, 4);
}

// Only a faulty peer can send such keys, because no reference has them.
TEST(Partitions, RefuseKeysThatCanHaveNoEntity) {
    Simulation simulation(1);
    Config config;
    EXPECT_TRUE(config.set("log.level", "off").ok());
    const Ptr<Node> node = simulation.start(1, config).value();
    System &system = node->system();
    const TypeId payment = system.types().intern("test.Payment").value();
    const Ptr<Props> teller = props([](Context &, const Envelope &) { return Code::OK; });
    const Ptr<Cell> partition =
        system.spawner()
            .create(*system.user_guardian(), partition_of_bank(system, teller), ActorName::of("17"))
            .value();
    for (const std::string &key : {std::string(513, 'a'), std::string(), std::string("%61"), std::string("$a")}) {
        EXPECT_EQ(partition->deliver(payment_to(payment, key)), Code::OK);
    }
    simulation.scheduler.run_for(kSecond);
    EXPECT_TRUE(partition->children().empty());
    EXPECT_EQ(system.dead_letters().counts(), (std::map<Code, uint64_t>{{Code::INVALID, 4}}));
}

// After a restart by an escalated failure, idle actors must still stop.
TEST(Partitions, EndIdleActorsAfterARestartToo) {
    Simulation simulation(1);
    Config config;
    EXPECT_TRUE(config.set("log.level", "off").ok());
    const Ptr<Node> node = simulation.start(1, config).value();
    System &system = node->system();
    const TypeId payment = system.types().intern("test.Payment").value();
    bool fails = true;
    const Ptr<Props> teller = props([&](Context &, const Envelope &envelope) {
        return envelope.type() == payment && std::exchange(fails, false) ? Code::FAILED : Code::OK;
    });
    teller->supervision.directive = Directive::escalate;
    const Ptr<Cell> partition =
        system.spawner()
            .create(*system.user_guardian(), partition_of_bank(system, teller, kSecond), ActorName::of("17"))
            .value();
    const auto pay = [&] {
        EXPECT_EQ(partition->deliver(payment_to(payment, "1")), Code::OK);
        simulation.scheduler.run_for(kSecond / 10);
    };
    pay();
    EXPECT_FALSE(fails);
    pay();
    EXPECT_FALSE(partition->children().empty());
    simulation.scheduler.run_for(3 * kSecond);
    EXPECT_TRUE(partition->children().empty());
}

TEST(Partitions, CannotBeMadeOfWhatMakesNoSense) {
    Simulation simulation(1);
    const auto refusal = [&simulation](uint8_t number, const char *setting, const Bank::Properties &properties) {
        Config config;
        EXPECT_TRUE(config.set("log.level", "off").ok() && config.set(setting, "on").ok());
        const Ptr<Node> node = simulation.start(number, config).value();
        const Ptr<Props> teller = props([](Context &, const Envelope &) { return Code::OK; });
        for (const auto &[key, value] : properties) {
            EXPECT_TRUE(set_property(*teller, key, value).ok()) << key;
        }
        System &system = node->system();
        return system.spawn(*system.user_guardian(), Ptr<const Props>(teller), "bank").status().message();
    };
    const auto says = [](const std::string &text, const char *part) { return text.find(part) != std::string::npos; };
    const char *const on = "cluster.enabled";
    EXPECT_PRED2(says, refusal(1, on, {{"partitions", "5"}, {"singleton", "on"}}), "leave out one of the two");
    EXPECT_PRED2(says, refusal(2, on, {{"partitions", "5"}, {"entities", "on"}}), "cannot also be");
    EXPECT_PRED2(says, refusal(3, "remote.untrusted-mode", {{"partitions", "5"}}), "untrusted-mode");
    for (const char *const count : {"0", "10001", "many"}) {
        EXPECT_EQ(set_property(*make_counted<Props>(), "partitions", count).code(), Code::BAD_VALUE);
    }
}

TEST(Partitions, NameActorsByTheirKeys) {
    EXPECT_EQ(name_of_key("ada@example.org"), "ada@example.org");
    EXPECT_EQ(name_of_key("a b/c%"), "a%20b%2Fc%25");
    EXPECT_EQ(name_of_key(".."), "%2E.");
    EXPECT_EQ(name_of_key("\xc3\xa4"), "%C3%A4");
}

}  // namespace
}  // namespace motet
