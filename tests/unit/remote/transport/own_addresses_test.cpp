#include "core/remote/transport/own_addresses.h"

#include <algorithm>
#include <array>
#include <gtest/gtest.h>
#include <map>
#include <unistd.h>

#include "core/remote/transport/name_lookup.h"

namespace motet {
namespace {

Result<ListenPlan> plan(const std::map<std::string, std::string> &settings) {
    Config config;
    for (const auto &[key, value] : settings) {
        EXPECT_TRUE(config.set(key, value).ok()) << key;
    }
    return ListenPlan::of(config, 7);
}

// The suite `network` has nodes that reach their database through a real interface.
TEST(ListenPlan, ALocalDatabaseOpensNoOtherInterface) {
    EXPECT_EQ(host_facing({}).value(), "");
    EXPECT_EQ(host_facing({"localhost", "127.0.0.2", "::1"}).value(), "");
}

// The resolver reads 127.0.257 as 127.0.1.1, so it stands in for the name of a machine with Debian.
TEST(ListenPlan, ADatabaseUnderTheNameOfThisMachineGivesThatName) {
    EXPECT_EQ(host_facing({"127.0.257"}).value(), "127.0.257");
}

TEST(ListenPlan, OnlyTheNameOfThisMachineHidesItBehindALoopbackAddress) {
    std::array<char, 256> name = {};
    ASSERT_EQ(gethostname(name.data(), name.size() - 1), 0);
    const std::string own = name.data();
    EXPECT_EQ(hides_machine(own + ".example.org", "127.0.0.2"), !own.starts_with("localhost"));
    EXPECT_TRUE(hides_machine("alias", "127.0.1.1"));
    EXPECT_FALSE(hides_machine(own, "10.0.0.1"));
    EXPECT_FALSE(hides_machine("not-" + own, "127.0.0.2"));
    EXPECT_FALSE(hides_machine("localhost", "127.0.1.1"));
    EXPECT_FALSE(hides_machine("127.0.1.1", "127.0.1.1"));
}

TEST(ListenPlan, TheSourceOfARouteIsAnAddressOfThisMachine) {
    EXPECT_EQ(source_host_for("127.0.0.2"), "127.0.0.1");
    EXPECT_EQ(source_host_for("localhost"), std::nullopt) << "names are looked up before";
    const std::vector<std::string> own = interface_hosts();
    EXPECT_EQ(std::ranges::count(own, "127.0.0.1"), 1);
    for (const std::string &host : own) {
        EXPECT_EQ(std::ranges::count(own, source_host_for(host).value_or("no route")), 1) << host;
    }
}

TEST(ListenPlan, SeparatesBoundAndPublicAddress) {
    const Result<ListenPlan> same = plan({{"remote.host", "::1"}, {"remote.port", "2552"}});
    EXPECT_EQ(same.value().bind_host, "::1");
    EXPECT_EQ(same.value().bind_port, 2552);
    const Result<ListenPlan> apart = plan({{"remote.host", "my.example.org"},
                                           {"remote.port", "8000"},
                                           {"remote.bind-host", "*"},
                                           {"remote.bind-port", "2552"}});
    EXPECT_EQ(apart.value().host, "my.example.org");
    EXPECT_EQ(apart.value().port, 8000);
    EXPECT_EQ(apart.value().bind_host, "*");
    EXPECT_EQ(apart.value().bind_port, 2552);
    const Result<ListenPlan> chosen = plan({{"remote.host", "10.0.0.1"}, {"remote.bind-host", "0.0.0.0"}});
    EXPECT_EQ(chosen.value().bind_port, 0);
}

TEST(ListenPlan, UnnamedLocalSocketUsesTheUid) {
    EXPECT_EQ(plan({{"remote.tcp", "off"}}).value().host, "node-7");
    const ListenPlan named = plan({{"remote.tcp", "off"}, {"remote.ipc.name", "worker-1"}}).value();
    EXPECT_EQ(named.host, "worker-1");
    EXPECT_TRUE(named.local);
    const OwnAddresses own(Address::ipc("S", "worker-1"), named, 0, {});
    EXPECT_TRUE(own.include(Address::ipc("S", "worker-1")));
    EXPECT_FALSE(own.include(Address::ipc("S", "worker-2")));
    EXPECT_FALSE(own.include(Address::tcp("S", "worker-1", 0)));
}

TEST(ListenPlan, InvalidSettingErrorNamesAValidValue) {
    const auto refused = [](const std::map<std::string, std::string> &settings, const std::string &reason) {
        const Result<ListenPlan> result = plan(settings);
        ASSERT_FALSE(result.ok()) << reason;
        EXPECT_EQ(result.status().code(), Code::BAD_VALUE);
        EXPECT_EQ(result.status().message(), reason);
    };
    for (const std::string host : {"0.0.0.0", "::", "0:0::0"}) {
        refused({{"remote.host", host}},
                "remote.host: \"" + host +
                    "\" is not an address at which other nodes can reach this one; set it to a "
                    "name or address of this machine, and remote.bind-host to \"" +
                    host + "\"");
    }
    refused(
        {{"remote.bind-port", "2552"}},
        "remote.port: 0 is not a port at which other nodes can reach this one, when remote.bind-port is 2552; set it "
        "to the port that leads there, or remote.bind-port to -1");
    refused(
        {{"remote.port", "8000"}, {"remote.bind-port", "0"}},
        "remote.bind-port: 0 lets the operating system choose, and then nothing leads from port 8000 of remote.port "
        "to it; set it to the port to which that one leads, or to -1");
}

TEST(OwnAddresses, IncludeEveryNameOfTheNode) {
    const Address advertised = Address::tcp("S", "My.example.org", 8000);
    const OwnAddresses own(advertised, {"*", 2552, "My.example.org", 8000, false}, 2552, {"10.0.0.1", "2001:db8::1"});
    for (const char *text : {"motet.tcp://S@my.example.ORG:8000", "motet.tcp://S@10.0.0.1:2552",
                             "motet.tcp://S@[2001:DB8:0::1]:2552", "motet.tcp://S@localhost:2552"}) {
        EXPECT_TRUE(own.include(Address::parse(text).value())) << text;
    }
    for (const char *text : {"motet.tcp://S@my.example.org:2552", "motet.tcp://S@10.0.0.1:8000",
                             "motet.tcp://T@10.0.0.1:2552", "motet.tcp://S@10.0.0.2:2552", "motet://S"}) {
        EXPECT_FALSE(own.include(Address::parse(text).value())) << text;
    }
}

TEST(OwnAddresses, ExcludeOtherNodesOfTheMachine) {
    const Address advertised = Address::tcp("S", "127.0.0.1", 2552);
    const OwnAddresses own(advertised, {"127.0.0.1", 2552, "127.0.0.1", 2552, false}, 2552, {"127.0.0.1"});
    EXPECT_TRUE(own.include(Address::tcp("S", "localhost", 2552)));
    EXPECT_FALSE(own.include(Address::tcp("S", "127.0.0.2", 2552)));
    EXPECT_FALSE(own.include(Address::tcp("S", "::1", 2552)));
    const OwnAddresses outside(Address::tcp("S", "10.0.0.1", 2552), {"10.0.0.1", 2552, "10.0.0.1", 2552, false}, 2552,
                               {});
    EXPECT_FALSE(outside.include(Address::tcp("S", "localhost", 2552)));
}

}  // namespace
}  // namespace motet
