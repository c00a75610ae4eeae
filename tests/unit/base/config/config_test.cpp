#include "core/base/config/config.h"

#include <array>

#include <gtest/gtest.h>

#include "core/base/config/key.h"
#include "core/base/config/value.h"

namespace motet {
namespace {

TEST(Settings, EveryDefaultIsAcceptedAndEveryKeyIsFoundOnce) {
    for (const Setting &setting : kSettings) {
        bool must_be_chosen = setting.standard.empty() && setting.kind == Kind::list;
        EXPECT_TRUE(must_be_chosen || accepted(setting, setting.standard)) << setting.key;
        EXPECT_FALSE(describe_accepted(setting).empty()) << setting.key;
        EXPECT_TRUE(setting.meaning.ends_with(".")) << setting.key;
        std::string key(setting.key);
        for (size_t open = key.find('<'); open != std::string::npos; open = key.find('<')) {
            key.replace(open, key.find('>') - open + 1, "chosen");
        }
        EXPECT_EQ(find_setting(split_key(key).value()), &setting) << setting.key;
    }
}

TEST(Config, StartsWithDefaults) {
    Config config;
    EXPECT_EQ(config.text("system.name"), "motet");
    EXPECT_TRUE(config.boolean("remote.enabled"));
    EXPECT_EQ(config.integer("remote.port"), 0);
    EXPECT_EQ(config.real("cluster.failure-detector.threshold"), 8.0);
    EXPECT_EQ(config.duration("cluster.failure-detector.acceptable-pause"), 3 * kSecond);
    EXPECT_EQ(config.size("remote.max-frame-size"), 256 * 1024);
    EXPECT_TRUE(config.list("cluster.roles").empty());
    EXPECT_EQ(config.get("cluster.downing.strategy").value(), "keep-majority");
}

TEST(Config, SetIsReadBackAndCopyIsIndependent) {
    Config config;
    ASSERT_TRUE(config.set("remote.port", " 4711 ").ok());
    ASSERT_TRUE(config.set("cluster.roles", "frontend, backend").ok());
    ASSERT_TRUE(config.set("trace.flush-interval", "1.5s").ok());
    ASSERT_TRUE(config.set("remote.queue-size", "64MB").ok());
    Config copy = config;
    ASSERT_TRUE(copy.set("remote.port", "1").ok());
    EXPECT_EQ(config.integer("remote.port"), 4711);
    EXPECT_EQ(config.get("remote.port").value(), "4711");
    EXPECT_EQ(config.list("cluster.roles"), (std::vector<std::string>{"frontend", "backend"}));
    EXPECT_EQ(config.duration("trace.flush-interval"), 1500 * kMillisecond);
    EXPECT_EQ(config.size("remote.queue-size"), 64'000'000);
}

TEST(Config, UnknownKeyNamesTheNearest) {
    Config config;
    Status status = config.set("cluster.seednodes", "x");
    EXPECT_EQ(status.code(), Code::UNKNOWN_SETTING);
    EXPECT_EQ(status.message(), "unknown key \"cluster.seednodes\"; did you mean \"cluster.seed-nodes\"?");
    EXPECT_EQ(Config().set("partitions.weight", "1").message(),
              "unknown key \"partitions.weight\"; docs/configuration.md lists all keys");
    for (std::string key : {"", ".", "remote", "remote.", "remote.port.", "remote..port", "remote port",
                            "\"remote.port", "cluster.role.<name>.min-members", "cluster.role.a.b.min-members"}) {
        EXPECT_EQ(config.set(key, "1").code(), Code::UNKNOWN_SETTING) << key;
        EXPECT_EQ(config.get(key).status().code(), Code::UNKNOWN_SETTING) << key;
    }
    EXPECT_EQ(config.set(std::string(1 << 20, 'x'), "1").code(), Code::UNKNOWN_SETTING);
}

TEST(Config, BadValueNamesKeyValueAndWhatIsAccepted) {
    Config config;
    Status status = config.set("remote.port", "70000");
    EXPECT_EQ(status.code(), Code::BAD_VALUE);
    EXPECT_EQ(status.message(), "remote.port: \"70000\" is not accepted; expected an integer from 0 to 65535");
    EXPECT_EQ(config.integer("remote.port"), 0);
    EXPECT_EQ(config.set("log.level", "loud").message(),
              "log.level: \"loud\" is not accepted; expected debug, info, warning, error or off");
    EXPECT_EQ(config.set("trace.sample-ratio", "2").message(),
              "trace.sample-ratio: \"2\" is not accepted; expected a number from 0 to 1");
}

TEST(Config, RefusesValuesOfAnotherKind) {
    const std::pair<const char *, std::vector<std::string>> cases[] = {
        {"remote.enabled", {"", "maybe", "2", "o n", "-0", "o_n"}},
        {"remote.port", {"", "x", "1x", "1.0", "0x10", "99999999999999999999", "-1"}},
        {"trace.sample-ratio", {"", "nan", "inf", "-0.1", "1e"}},
        {"trace.flush-interval",
         {"", "200", "ms", "2 00ms", "1m30", "30s1m", "1s1s", "1m-30s", "1,5s", "PT", "1 month", "-1s", "1w",
          "99999999999d", "0s"}},
        {"remote.max-frame-size",
         {"", "1", "1TiB", "KiB", "1MiB4KiB", "8,192", "64 M iB", "-4KiB", "99999999999999GiB"}},
        {"system.name", {"", "-a", "a b", "a/b", "\xc3\xa9"}},
        {"remote.host", {"", "a b", "[::1]", "::g", "host:1"}},
        {"cluster.roles", {"a,,b", "a,a", ",", "a,,", ",a", "a b", "-a"}},
        {"cluster.seed-nodes",
         {"x", "h:", ":1", "h:0", "::1:5", "h:1/user", "motet.tcp://S@h", "motet.tcp://S@h:0", "motet.tcp://S@h:70000",
          "motet.tcp://S@::1:5", "tcp://S@h:1", "motet.tcp://@h:1", "motet.tcp://S@:1",
          "motet.tcp://S@h:1,motet.tcp://S@h:1", "motet.tcp://S:1@h"}},
        {"log.level", {"", "debug|info", "0", "in_fo"}},
    };
    Config config;
    for (const auto &[key, values] : cases) {
        for (const std::string &value : values) {
            EXPECT_EQ(config.set(key, value).code(), Code::BAD_VALUE) << key << " = " << value;
        }
    }
    EXPECT_EQ(config.set("remote.cookie", std::string(65537, 'x')).code(), Code::BAD_VALUE);
    EXPECT_TRUE(config.set("remote.cookie", std::string(65537, 'x')).message().ends_with("more than 65536 bytes"));
}

TEST(Config, NegativeAndTooLongDurationsAreRefused) {
    Config config;
    EXPECT_EQ(config.set("remote.reconnect-backoff", "-1s").message(),
              "remote.reconnect-backoff: \"-1s\" is not accepted; expected a duration from 1ms to 1h (units ns, us, "
              "ms, s, m, h, d)");
    for (const Setting &setting : kSettings) {
        if (setting.kind != Kind::duration) {
            continue;
        }
        for (const char *value : {"-1ns", "-0.5h", "300000d", "9999999999999999999s", "1e9s"}) {
            std::string key(setting.key);
            if (size_t name = key.find('<'); name != std::string::npos) {
                key.replace(name, key.find('>') + 1 - name, "any");
            }
            Status refused = config.set(key, value);
            EXPECT_EQ(refused.code(), Code::BAD_VALUE) << key << " = " << value;
            EXPECT_NE(refused.message().find("expected a duration"), std::string::npos) << refused.message();
        }
    }
}

TEST(Config, AcceptsValuesOfTheRightKind) {
    const std::pair<const char *, std::vector<std::string>> cases[] = {
        {"remote.enabled", {"on", "off", "true", "false"}},
        {"cluster.join-timeout", {"0", "0s", "5ms", "1h", "2d", "1.5m", "100us", "7ns"}},
        {"remote.max-frame-size", {"65536", "4KiB", "64MiB", "1MB", "5000B", "5kB", "5KB", "1.5MiB"}},
        {"remote.host", {"localhost", "10.0.0.1", "::1", "fe80::1:2", "node-1.example.org"}},
        {"remote.bind-host", {"", "*", "0.0.0.0"}},
        {"cluster.roles", {"", "a", "a,b_c,d.e-f"}},
        {"cluster.seed-nodes",
         {"", "motet.tcp://S@h:1", "motet.tcp://S@[::1]:65535 , motet.tcp://S@10.0.0.1:7", "motet.ipc://S@worker-1"}},
    };
    Config config;
    for (const auto &[key, values] : cases) {
        for (const std::string &value : values) {
            EXPECT_TRUE(config.set(key, value).ok()) << config.set(key, value).message();
        }
    }
}

Config config_with(std::string_view key, std::string_view value) {
    Config config;
    const Status status = config.set(key, value);
    EXPECT_TRUE(status.ok()) << status.message();
    return config;
}

TEST(Config, SwitchesChoicesAndSchemesGetTheirUsualSpelling) {
    const std::array<const char *, 3> cases[] = {
        {"remote.enabled", "True", "on"},
        {"remote.enabled", "YES", "on"},
        {"remote.enabled", "1", "on"},
        {"remote.enabled", "no", "off"},
        {"remote.enabled", "0", "off"},
        {"remote.enabled", "false", "false"},
        {"log.level", "INFO", "info"},
        {"log.level", "Warn", "warning"},
        {"log.level", "False", "off"},
        {"log.category.actor", "WARN", "warning"},
        {"messages.contracts", "warning", "warn"},
        {"trace.export", "none", "off"},
        {"cluster.discovery.method", "off", "none"},
        {"cluster.downing.strategy", "KEEP_MAJORITY", "keep-majority"},
        {"cluster.url", "Memory", "memory"},
        {"store.url", "SQLite:Shop.db", "sqlite:Shop.db"},
        {"store.url", "PostgreSQL://Ada@db/Shop", "postgresql://Ada@db/Shop"},
        {"remote.cookie", "True", "True"},
    };
    for (const auto &[key, typed, usual] : cases) {
        EXPECT_EQ(config_with(key, typed).get(key).value(), usual) << key << " = " << typed;
    }
}

TEST(Config, DurationsAndSizesAreReadAsPeopleTypeThem) {
    for (const char *text : {"90 s", "90S", "1m30s", "1m 30s", "1M30S", "1.5 min", "0h1m30s", "90 Seconds", "PT1M30S",
                             "1 minute 30 seconds", "90000000\u00b5s"}) {
        EXPECT_EQ(config_with("store.timeout", text).duration("store.timeout"), 90 * kSecond) << text;
    }
    EXPECT_EQ(parse_duration("PT5M"), 300 * kSecond);
    EXPECT_EQ(parse_duration("1w1d"), 8 * 86400 * kSecond);
    EXPECT_EQ(parse_duration("-1m30s"), -90 * kSecond);
    for (const char *text : {"64Mi", "64 MiB", "64mib", "64MIB", "65536 Ki", "0.0625Gi", "67108864 bytes"}) {
        EXPECT_EQ(config_with("store.cache-size", text).size("store.cache-size"), 64 << 20) << text;
    }
    for (const char *text : {"64mb", "64 MB", "64000kb"}) {
        EXPECT_EQ(config_with("store.cache-size", text).size("store.cache-size"), 64'000'000) << text;
    }
}

TEST(Config, AmbiguousValueIsRefusedWithItsMeanings) {
    const std::array<const char *, 3> cases[] = {
        {"store.timeout", "30", "; it lacks a unit, as in 30s or 30ms"},
        {"store.timeout", "6M", "; M is ambiguous, because it can mean months: for minutes, write 6m"},
        {"store.cache-size", "64M", "; M is ambiguous: write 64MiB for powers of 1024, or 64MB for powers of 1000"},
        {"store.cache-size", "2 g", "; g is ambiguous: write 2GiB for powers of 1024, or 2GB for powers of 1000"},
    };
    for (const auto &[key, typed, cause] : cases) {
        const Status refused = Config().set(key, typed);
        EXPECT_EQ(refused.code(), Code::BAD_VALUE);
        EXPECT_TRUE(refused.message().ends_with(cause)) << refused.message();
    }
}

TEST(Config, ListMayEndWithAComma) {
    EXPECT_EQ(config_with("cluster.roles", "web, worker, ").list("cluster.roles"),
              (std::vector<std::string>{"web", "worker"}));
}

TEST(Config, HostAndPortGetTheNameOfTheSystemWheneverThatIsSet) {
    Config config = config_with("cluster.seed-nodes", "shop_node_1:7355, [::1]:7, other@b:1, motet.ipc://S@c,");
    ASSERT_TRUE(config.set("system.name", "shop").ok());
    const std::vector<std::string> full{"motet.tcp://shop@shop_node_1:7355", "motet.tcp://shop@[::1]:7",
                                        "motet.tcp://other@b:1", "motet.ipc://S@c"};
    EXPECT_EQ(config.list("cluster.seed-nodes"), full);
    EXPECT_EQ(parse_list(config.get("cluster.seed-nodes").value()), full);
}

TEST(Config, KeyHasAnyLetterCaseExceptInTheNamesOfTheUser) {
    EXPECT_EQ(config_with("Remote.PORT", "7").integer("remote.port"), 7);
    const Config config = config_with("CLUSTER.Role.Web_1.min_members", "2");
    EXPECT_EQ(config.names("cluster.role"), std::vector<std::string>{"Web_1"});
    EXPECT_EQ(config.integer("cluster.role.<name>.min-members", "Web_1"), 2);
}

TEST(Config, APartOfAKeyMayBeChosenByTheUser) {
    Config config;
    EXPECT_EQ(config.integer("cluster.role.<name>.min-members", "backend"), 0);
    ASSERT_TRUE(config.set("cluster.role.backend.min-members", "3").ok());
    ASSERT_TRUE(config.set("cluster.role.\"a.b\".min-members", "2").ok());
    ASSERT_TRUE(config.set("cluster.role.\"plain\".min-members", "1").ok());
    EXPECT_EQ(config.integer("cluster.role.<name>.min-members", "backend"), 3);
    EXPECT_EQ(config.integer("cluster.role.<name>.min-members", "a.b"), 2);
    EXPECT_EQ(config.get("cluster.role.plain.min-members").value(), "1");
    EXPECT_EQ(config.names("cluster.role"), (std::vector<std::string>{"a.b", "backend", "plain"}));
    EXPECT_TRUE(config.names("actor.dispatcher").empty());
    EXPECT_EQ(config.set("cluster.role.backend.min-members", "x").message().substr(0, 35),
              "cluster.role.backend.min-members: \"");
}

TEST(Config, LogCategoryFollowsTheLevelUntilItIsSet) {
    Config config;
    ASSERT_TRUE(config.set("log.level", "off").ok() && config.set("log.category.actor", "info").ok());
    EXPECT_EQ(config.get("log.category.actor").value(), "info");
    EXPECT_EQ(config.get("log.category.remote").value(), "off");
}

TEST(Key, PartsAreSplitAndJoined) {
    EXPECT_EQ(split_key("a.b-c.\"/d/*.e\".f"), (std::vector<std::string>{"a", "b-c", "/d/*.e", "f"}));
    EXPECT_EQ(join_key({"a", "/d/*.e", "f"}), "a.\"/d/*.e\".f");
    for (const char *bad : {"", ".", "a.", ".a", "a..b", "\"a", "\"\"", "a\"b\"", "\"a\"b", "a b", "a.\"b\"c"}) {
        EXPECT_FALSE(split_key(bad)) << bad;
    }
}

}  // namespace
}  // namespace motet
