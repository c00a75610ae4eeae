// Reads and writes that wait for other copies. The replicas send nothing here, so only the quorums spread parts.
#include "core/features/map/quorums.h"

#include "tests/unit/features/map/mesh.h"

namespace motet {
namespace {

// Ticks until the only request of a node ends. Returns whether enough copies have answered.
bool succeeds(Mesh &mesh, uint64_t node, size_t copies) {
    for (int i = 0; i <= Quorums::kMaxTicks + 1; ++i) {
        mesh.deliver_quorums();
        if (const auto outcomes = mesh[node].quorums.take_outcomes(copies); !outcomes.empty()) {
            return outcomes.at(0).answered >= outcomes.at(0).needed;
        }
        mesh[node].quorums.tick();
    }
    ADD_FAILURE() << "the request does not end";
    return false;
}

TEST(Quorums, MajorityReadSeesMajorityWrite) {
    Mesh mesh(5);
    mesh.cut({4, 5});
    mesh[1].quorums.begin({.prefix = mesh.count(1, "n", 7), .writes = true});
    EXPECT_TRUE(succeeds(mesh, 1, 5));
    mesh[5].quorums.begin({.prefix = Part::at_and_below("n")});
    EXPECT_FALSE(succeeds(mesh, 5, 5));
    mesh.cut({1, 2});
    mesh[5].quorums.begin({.prefix = Part::at_and_below("n")});
    EXPECT_TRUE(succeeds(mesh, 5, 5));
    EXPECT_EQ(mesh.read(5).counters.at("n"), 7);
}

TEST(Quorums, WriteToAllWaitsForAnUnreachableCopy) {
    Mesh mesh(3);
    mesh.cut({3});
    mesh[1].quorums.begin({.prefix = mesh.count(1, "n", 1), .writes = true, .needs_all = true});
    mesh.deliver_quorums();
    EXPECT_TRUE(mesh[1].quorums.take_outcomes(3).empty());
    mesh.cut({});
    EXPECT_TRUE(succeeds(mesh, 1, 3));
    EXPECT_EQ(mesh.read(3).counters.at("n"), 1);
}

TEST(Quorums, RemovedCopyDoesNotCount) {
    Mesh mesh(3);
    mesh.cut({3});
    mesh[1].quorums.begin({.prefix = mesh.count(1, "n", 1), .writes = true, .needs_all = true});
    mesh.deliver_quorums();
    mesh.remove(2);
    EXPECT_FALSE(succeeds(mesh, 1, 2));
}

TEST(Quorums, IncompleteCopyDoesNotAnswerARead) {
    Mesh mesh(1);
    mesh.add(2);
    mesh[1].quorums.begin({.prefix = Part::at_and_below("")});
    EXPECT_FALSE(succeeds(mesh, 1, 2));
}

TEST(Quorums, LargeValueGoesInPagesDespiteLoss) {
    Mesh mesh(3, 4096);
    for (int i = 0; i < 500; ++i) {
        mesh.apply(1, {.kind = DataChange::Kind::add_to_set, .key = "s", .text = std::to_string(i)});
    }
    mesh.loss = 10;
    mesh.cut({3});
    mesh[1].quorums.begin({.prefix = Part::at_and_below("s"), .writes = true});
    EXPECT_TRUE(succeeds(mesh, 1, 3));
    mesh.cut({1});
    mesh[3].quorums.begin({.prefix = Part::at_and_below("s")});
    EXPECT_TRUE(succeeds(mesh, 3, 3));
    EXPECT_EQ(mesh.read(3).sets.at("s").size(), 500u);
    EXPECT_LE(mesh.largest, 4096u);
}

TEST(Quorums, RemovalsThatAPeerHasAreNotSentAgain) {
    using Kind = DataChange::Kind;
    Mesh mesh(3);
    for (int i = 0; i < 2000; ++i) {
        mesh.apply(1, {.kind = Kind::add_to_set, .key = "s", .text = "ada"});
        mesh.apply(1, {.kind = Kind::remove_from_set, .key = "s", .text = "ada"});
    }
    mesh.deliver();
    mesh.bytes = 0;
    const std::string prefix = mesh.apply(1, {.kind = Kind::add_to_set, .key = "s", .text = "ada"});
    mesh[1].quorums.begin({.prefix = prefix, .writes = true, .needs_all = true});
    EXPECT_TRUE(succeeds(mesh, 1, 3));
    mesh[2].quorums.begin({.prefix = Part::at_and_below("s"), .needs_all = true});
    EXPECT_TRUE(succeeds(mesh, 2, 3));
    EXPECT_EQ(mesh.read(2).sets.at("s").size(), 1u);
    EXPECT_LT(mesh.bytes, 5000u);

    mesh.apply(1, {.kind = Kind::remove_from_set, .key = "s", .text = "ada"});
    mesh[2].quorums.begin({.prefix = Part::at_and_below("s"), .needs_all = true});
    EXPECT_TRUE(succeeds(mesh, 2, 3));
    EXPECT_FALSE(mesh.read(2).sets.contains("s"));
}

TEST(Quorums, MalformedMessageIsRefused) {
    Mesh mesh(3);
    Quorums &quorums = mesh[1].quorums;
    quorums.begin({.prefix = Part::at_and_below("n")});
    const uint64_t question = decode_exchange(*quorums.take_sendings().at(0).exchange)->number;
    const auto accepts = [&](uint64_t from, const Exchange &exchange) {
        ByteVector answer;
        return quorums.receive(from, encode_exchange(exchange), answer).ok();
    };
    EXPECT_FALSE(accepts(2, {Exchange::Kind::put, question, {}}));
    EXPECT_FALSE(accepts(2, {Exchange::Kind::fetch, 1, Part::with_number(ByteVector(), 1)}));
    EXPECT_FALSE(accepts(2, {Exchange::Kind::fetch, 1, encode_sums({}, Part::with_number(std::string(), 1))}));
    EXPECT_FALSE(accepts(2, {Exchange::Kind::more, question, {}}));
    EXPECT_TRUE(accepts(3, {Exchange::Kind::done, question, {}}));
    EXPECT_TRUE(quorums.take_outcomes(3).empty()) << "the question went to node 2";
    EXPECT_TRUE(accepts(2, {Exchange::Kind::done, question, {}}));
    EXPECT_EQ(quorums.take_outcomes(3).size(), 1u);
}

}  // namespace
}  // namespace motet
