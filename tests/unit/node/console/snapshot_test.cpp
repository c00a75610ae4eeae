// The snapshot of the console: its limits, the parts of other nodes, and the place of a key.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "core/base/hash.h"
#include "core/node/console/snapshot.h"

namespace motet::console {
namespace {

nlohmann::json snapshot_of(const std::vector<MemberPart> &members, std::string_view key = {}) {
    return nlohmann::json::parse(encode_snapshot("bank", "a", 0, members, key));
}

std::string part_with(std::vector<Problem> problems, std::vector<PartitionsReport> partitions = {}) {
    return encode_part({.actors = {.problems = std::move(problems)}, .partitions = std::move(partitions)});
}

TEST(ConsoleSnapshot, APartIsBoundedAndKeepsItsFirstProblem) {
    const std::string part =
        part_with(std::vector<Problem>(100, {.kind = ProblemKind::stuck, .stack = std::string(9000, '\xff')}));
    EXPECT_LE(part.size(), kLargestPart);
    EXPECT_EQ(nlohmann::json::parse(part)["problems"][0]["kind"], "stuck");
}

TEST(ConsoleSnapshot, OnlyKnownFieldsOfOtherNodesAreKept) {
    EXPECT_FALSE(check_part("[]"));
    EXPECT_FALSE(check_part("{\"cpu\":"));
    EXPECT_FALSE(check_part("{}" + std::string(kLargestPart, ' ')));
    const std::string nested = std::string(100, '[') + std::string(100, ']');
    const nlohmann::json node = snapshot_of({{.address = "b",
                                              .status = "up",
                                              .part = *check_part(R"({"address":"a","extra":1,"cpu":"much","memory":7,
            "partitions":[{"count":0},{"count":-1},3],"groups":)" +
                                                                  nested + "}")}},
                                            "key")["nodes"][0];
    EXPECT_EQ(node["address"], "b");
    EXPECT_FALSE(node.contains("extra"));
    EXPECT_EQ(node["cpu"], 0);
    EXPECT_EQ(node["memory"], 7);
    EXPECT_EQ(node["groups"][0]["name"], "");
}

TEST(ConsoleSnapshot, TheMostSeriousProblemOfTheClusterComesFirst) {
    const nlohmann::json problems =
        snapshot_of({{.address = "a", .part = part_with({{ProblemKind::hot, "x"}})},
                     {.address = "b", .part = part_with({{ProblemKind::stuck, "y"}})},
                     {.address = "c", .silence = kSecond, .part = part_with({{ProblemKind::stuck, "long ago"}})},
                     {.address = "d", .is_reachable = false}})["problems"];
    std::vector<std::string> found;
    for (const nlohmann::json &problem : problems) {
        found.push_back(problem["kind"].get<std::string>() + " " + problem["node"].get<std::string>());
    }
    EXPECT_EQ(found, (std::vector<std::string>{"unreachable d", "silent c", "stuck b", "hot a"}));
}

TEST(ConsoleSnapshot, AFloodOfOneKindHidesNoOtherAndEqualProblemsAreOneLine) {
    std::vector<Problem> many;
    for (int i = 0; i < 30; ++i) {
        many.push_back({ProblemKind::stuck, "key" + std::to_string(i) + " for 11 s"});
    }
    many.push_back({ProblemKind::asks, "they fail"});
    const nlohmann::json problems =
        snapshot_of({{.address = "a", .part = part_with(many)},
                     {.address = "b", .part = part_with({{ProblemKind::stuck, "key1 for 12 s"}})},
                     {.address = "c", .status = "exiting", .is_reachable = false}})["problems"];
    ASSERT_EQ(problems.size(), 20u);
    EXPECT_EQ(problems[0]["nodes"].dump() + problems[1]["nodes"].dump(), R"(["a"]["a","b"])");
    EXPECT_EQ(problems[19]["kind"], "asks");
}

TEST(ConsoleSnapshot, AKeyIsWhereItsPartitionRuns) {
    const size_t number = stable_hash("c17") % 50;
    const nlohmann::json places = snapshot_of(
        {{.address = "a", .part = part_with({}, {{"/user/accounts", 50, {(number + 1) % 50}}, {"/user/idle", 50}})},
         {.address = "b", .part = part_with({}, {{"/user/accounts", 50, {number}}, {"/user/one", 0, {0}}})}},
        "c17")["places"];
    ASSERT_EQ(places.size(), 2u);
    EXPECT_EQ(places[0],
              (nlohmann::json{{"group", "/user/accounts"}, {"key", "c17"}, {"partition", number}, {"node", "b"}}));
    EXPECT_EQ(places[1]["node"], "");
}

TEST(ConsoleSnapshot, ALargeClusterHasAllMembersButFewDetails) {
    const std::string part = encode_part({.events = std::vector<LogLine>(100, {.text = std::string(600, 'x')})});
    const std::string text =
        encode_snapshot("bank", "a", 0, std::vector<MemberPart>(300, {.address = "a", .part = part}), {});
    EXPECT_LT(text.size(), size_t{5} << 20);
    EXPECT_EQ(nlohmann::json::parse(text)["nodes"].size(), 300u);
}

}  // namespace
}  // namespace motet::console
