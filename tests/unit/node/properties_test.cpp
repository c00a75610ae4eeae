// The tables of properties of all modules: their values, and the properties that each one needs. Time is simulated.
#include <gtest/gtest.h>

#include "core/node/modules.h"
#include "core/node/simulate/simulation.h"
#include "core/remote/peer/placement.h"
#include "core/sharding/placement/allocation_strategy.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

constexpr const char *kOtherNode = "motet.tcp://Other@10.0.0.9:2552";

Ptr<Props> props_with(const Properties &properties, Ptr<Props> changed = nullptr) {
    if (!changed) {
        changed = props([](Context &, const Envelope &) { return Code::OK; });
    }
    for (const auto &[key, value] : properties) {
        const Status set = set_property(*changed, key, value);
        EXPECT_TRUE(set.ok()) << set.message();
    }
    return changed;
}

// Spawns /user/a on a new node, and returns the error.
std::string spawn_error(const Properties &code, const Properties &deployed = {}, const std::string &path = "/a") {
    Config config;
    EXPECT_TRUE(config.set("log.level", "off").ok());
    for (const auto &[key, value] : deployed) {
        EXPECT_TRUE(config.set("actor.deployment.\"" + path + "\"." + key, value).ok());
    }
    Simulation simulation(1);
    const Ptr<Node> node = simulation.start(1, config).value();
    const Result<Ptr<Cell>> made = node->system().spawn(*node->system().user_guardian(), props_with(code), "a");
    return made.ok() ? "" : made.status().message();
}

TEST(PropertyTables, DefaultsAreAcceptedAndChangeNothing) {
    for (const Module *module : all_modules()) {
        for (const Property &property : module->properties) {
            const Setting &setting = property.setting;
            if (!setting.standard.empty()) {
                EXPECT_TRUE(props_with({{std::string(setting.key), std::string(setting.standard)}})->changed.empty());
            }
        }
    }
}

TEST(PropertyTables, ChoicesAreInTheOrderOfTheirConstants) {
    const Ptr<Props> changed = props_with({{"supervision.directive", "escalate"},
                                           {"supervision.on.IO", "stop"},
                                           {"supervision.on.FAILED", "resume"},
                                           {"supervision.strategy", "all-for-one"}});
    EXPECT_EQ(changed->supervision.directive, Directive::escalate);
    EXPECT_EQ(changed->supervision.by_code.at(Code::IO), Directive::stop);
    EXPECT_EQ(changed->supervision.by_code.at(Code::FAILED), Directive::resume);
    EXPECT_TRUE(changed->supervision.all_for_one);
    std::string names;
    for (const AllocationStrategy &strategy : AllocationStrategy::all()) {
        names += (names.empty() ? "" : "|") + std::string(strategy.name);
    }
    EXPECT_EQ(props_with({{"partitions.strategy", "stable"}})->changed.at(0).property->setting.accepts, names);
}

TEST(PropertyTables, ErrorsAreThoseOfSettings) {
    Props changed;
    EXPECT_EQ("actor." + set_property(changed, "stash-capacity", "0").message(),
              Config().set("actor.stash-capacity", "0").message());
    EXPECT_EQ(set_property(changed, "partitions.strategy", "best").message(),
              "partitions.strategy: \"best\" is not accepted; expected balanced or stable");
    EXPECT_EQ(set_property(changed, "singleton.role", "a b").code(), Code::BAD_VALUE);
    EXPECT_EQ(set_property(changed, "supervision.on.", "stop").code(), Code::UNKNOWN_SETTING);
}

TEST(PropertyTables, AnErrorChangesNothing) {
    Props changed;
    EXPECT_EQ(set_property(changed, "partitions.preferred", "9-1").code(), Code::BAD_VALUE);
    EXPECT_FALSE(changed.strategies[SpawnStage::distribution]);
    EXPECT_TRUE(changed.changed.empty());
}

TEST(PropertyEffects, APropertyWithoutEffectIsRefused) {
    EXPECT_EQ(spawn_error({{"partitions.key", "id"}}),
              "actor \"a\": partitions.key has no effect without partitions; set partitions, or remove partitions.key");
    const std::pair<Properties, std::string> refused[] = {
        {{{"singleton.role", "shop"}}, "singleton"},
        {{{"singleton", "false"}, {"singleton.role", "shop"}}, "singleton"},
        {{{"singleton", "on"}, {"partitions.weight", "5"}}, "partitions"},
        {{{"entities", "on"}, {"partitions.key", "id"}}, "partitions"},
        {{{"partitions", "5"}, {"entities.passivate-after", "1s"}}, "entities"},
        {{{"supervision.backoff.max", "1s"}, {"supervision.backoff.min", "0ms"}}, "supervision.backoff.min"},
    };
    for (const auto &[properties, needed] : refused) {
        EXPECT_NE(spawn_error(properties).find("; set " + needed), std::string::npos) << needed;
    }
    EXPECT_NE(spawn_error({}, {{"partitions.key", "id"}}), "");
}

TEST(PropertyEffects, CodeAndDeploymentCompleteEachOther) {
    EXPECT_EQ(spawn_error({{"partitions.key", "id"}}, {{"partitions", "5"}}), "");
    EXPECT_EQ(spawn_error({{"partitions", "5"}}, {{"partitions.key", "id"}}), "");
}

TEST(PropertyEffects, ADeploymentCanSwitchAFeatureOff) {
    EXPECT_EQ(spawn_error({{"singleton", "on"}, {"singleton.role", "shop"}}, {{"singleton", "off"}}), "");
}

TEST(PropertyEffects, AWildcardMayMatchOtherKindsOfActors) {
    EXPECT_EQ(spawn_error({}, {{"partitions.weight", "0"}}, "/*"), "");
    EXPECT_NE(spawn_error({{"partitions.key", "id"}}, {{"partitions.weight", "0"}}, "/*"), "");
}

TEST(PropertyEffects, APropertyThatWouldBeIgnoredIsRefused) {
    const std::pair<Properties, std::string> refused[] = {
        {{{"remote", kOtherNode}, {"mailbox.capacity", "5"}}, "mailbox.capacity has no effect on an actor on another"},
        {{{"remote", kOtherNode}, {"dispatcher", "pinned"}}, "dispatcher has no effect on an actor on another"},
        {{{"router", "random-pool"}, {"router.target-nodes", kOtherNode}, {"stash-capacity", "5"}},
         "stash-capacity has no effect on an actor on another"},
        {{{"router", "random-group"}, {"router.paths", "/user/b"}, {"mailbox.capacity", "5"}}, "no effect on a group"},
        {{{"router", "random-group"}, {"router.paths", "/user/b"}, {"supervision.on.IO", "stop"}}, "on a group"},
        {{{"replicated-map", "on"}, {"mailbox.overflow", "stop"}}, "no effect on a replicated map"},
        {{{"supervision.directive", "stop"}, {"supervision.max-retries", "3"}}, "no effect with the directive stop"},
    };
    for (const auto &[properties, reason] : refused) {
        EXPECT_NE(spawn_error(properties).find(reason), std::string::npos) << spawn_error(properties);
        EXPECT_NE(spawn_error({}, properties).find(reason), std::string::npos) << spawn_error({}, properties);
    }
    EXPECT_EQ(
        spawn_error(
            {{"supervision.directive", "stop"}, {"supervision.on.IO", "restart"}, {"supervision.max-retries", "3"}}),
        "");
    EXPECT_EQ(spawn_error({{"router", "random-pool"}, {"mailbox.capacity", "5"}}), "");
}

TEST(PropertyEffects, ADeploymentCanMakePropertiesOfTheCodeIneffective) {
    EXPECT_EQ(spawn_error({{"supervision.max-retries", "3"}}, {{"supervision.directive", "stop"}}), "");
    const Properties group = {{"router", "random-group"}, {"router.paths", "/user/b"}};
    EXPECT_EQ(spawn_error({{"mailbox.capacity", "5"}}, group), "");
    EXPECT_EQ(spawn_error(group, {{"mailbox.capacity", "5"}}, "/*"), "");
    EXPECT_NE(spawn_error(group, {{"mailbox.capacity", "5"}}), "");
}

TEST(PropertyEffects, ATypeHasNoPlacement) {
    for (const auto &[key, value] : Properties{{"remote", kOtherNode}, {"singleton", "on"}, {"partitions", "5"}}) {
        const Status added = ActorTypes().add("test.Till", props_with({{key, value}}));
        EXPECT_EQ(added.code(), Code::BAD_VALUE);
        EXPECT_NE(added.message().find("no effect on a registered type"), std::string::npos) << key;
    }
}

TEST(PropertyEffects, ATypeGivesDefaultsThatMayHaveNoEffect) {
    ActorTypes registered;
    const Properties of_type = {{"supervision.max-retries", "3"},
                                {"supervision.backoff.min", "1ns"},
                                {"supervision.on.IO", "stop"},
                                {"mailbox.capacity", "9"}};
    ASSERT_TRUE(registered.add("test.Till", props_with(of_type)).ok());
    const Ptr<Props> asked =
        props_with({{"supervision.max-retries", "5"}, {"supervision.on.IO", "resume"}}, make_counted<Props>());
    asked->type = "test.Till";
    const Ptr<const Props> whole = registered.complete(asked);
    EXPECT_EQ(whole->supervision.max_retries, 5);
    EXPECT_EQ(whole->supervision.backoff.least, 1);
    EXPECT_EQ(whole->supervision.by_code.at(Code::IO), Directive::resume);
    EXPECT_TRUE(check_for_other_node(*whole).ok());
}

TEST(PropertyEffects, TheMailboxOfTheCallerOverridesTheTypes) {
    ActorTypes registered;
    ASSERT_TRUE(registered.add("test.Till", props_with({{"mailbox.capacity", "9"}, {"stash-capacity", "3"}})).ok());
    const Ptr<Props> asked =
        props_with({{"mailbox.capacity", "2"}, {"mailbox.overflow", "stop"}}, make_counted<Props>());
    asked->type = "test.Till";
    const Ptr<const Props> whole = registered.complete(asked);
    EXPECT_EQ(whole->stash_capacity, 3);

    Config config;
    ASSERT_TRUE(config.set("log.level", "off").ok());
    ASSERT_TRUE(config.set("actor.mailbox.patient.overflow", "drop-oldest").ok());
    Simulation simulation(1);
    const Ptr<Node> node = simulation.start(1, config).value();
    for (const char *name : {"", "patient"}) {
        const Ptr<Props> named = props_with({{"mailbox", name}}, whole->copy());
        const MailboxSettings mailbox = node->system().mailboxes().of(*named).value();
        EXPECT_EQ(mailbox.capacity, 2);
        EXPECT_EQ(mailbox.overflow, Overflow::stop);
    }
}

}  // namespace
}  // namespace motet
