// The compaction of counters.
#include "core/features/map/counters.h"

#include "tests/unit/features/map/mesh.h"

namespace motet {
namespace {

void run_compactions(Mesh &mesh, int count) {
    for (int i = 0; i < count * Counters::kCompactionTicks; ++i) {
        mesh.tick();
    }
}

// The node that compacts is also replaced. The clocks are minutes apart.
TEST(Counters, RemovedNodesLeaveTheirSumAndNoParts) {
    for (const bool all_compact : {false, true}) {
        Mesh mesh(3);
        mesh.all_compact = all_compact;
        int64_t sum = 0;
        uint64_t newest = 3;
        for (int i = 1; i <= 4 * Counters::kCompactionTicks; ++i) {
            if (i % 170 == 0) {
                mesh.remove(i == 170 * 8 ? 1 : newest);
                mesh.add(++newest);
                mesh[newest].skew = (static_cast<Nanos>(newest % 3) - 1) * 200 * kSecond;
                mesh.deliver();
            }
            for (const auto &[node, copy] : mesh.copies) {
                if (i % 20 == 1) {
                    const int64_t amount = i % 3 == 0 ? -i : i;
                    mesh.count(node, "n", amount);
                    sum += amount;
                }
            }
            mesh.tick();
            for (const auto &[node, copy] : mesh.copies) {
                ASSERT_EQ(mesh.read(node, "n").counters.at("n"), sum) << "node " << node << ", tick " << i;
            }
        }
        run_compactions(mesh, 4);
        EXPECT_EQ(mesh.read(newest).counters.at("n"), sum);
        EXPECT_LE(mesh.parts(newest), 6u) << "two for each of the three concurrent creations";
    }
}

TEST(Counters, NothingIsCompactedWhileANodeIsCutOff) {
    Mesh mesh(3);
    mesh.count(3, "n", 1);
    run_compactions(mesh, 1);
    mesh.cut({3});
    mesh.count(3, "n", 10);
    mesh.count(1, "n", 100);
    const ByteVector before = state_of(mesh[1].replica);
    run_compactions(mesh, 2);
    EXPECT_EQ(state_of(mesh[1].replica), before);
    mesh.cut({});
    run_compactions(mesh, 4);
    EXPECT_EQ(mesh.read(2).counters.at("n"), 111);
    EXPECT_EQ(mesh.parts(2), 2u);
}

TEST(Counters, RemovedCounterLeavesNoParts) {
    Mesh mesh(2);
    mesh.count(1, "n", 1);
    run_compactions(mesh, 1);
    mesh.count(2, "n", 1);
    mesh.apply(1, {.kind = DataChange::Kind::remove, .key = "n"});
    run_compactions(mesh, 4);
    EXPECT_EQ(mesh.parts(1) + mesh.parts(2), 0u);
}

TEST(Counters, ShareThatComesBeforeItsGenerationIsKept) {
    Mesh mesh(1);
    mesh.tick();
    const std::string generation = Part::of_generation("n", 7);
    mesh[1].replica.put(mesh.now, Part::with_number(generation, 8), Part::entry(Part::with_number(ByteVector(), 5)));
    run_compactions(mesh, 1);
    EXPECT_TRUE(mesh.read(1).counters.empty());
    mesh[1].replica.put(mesh.now, generation, Part::entry({}));
    EXPECT_EQ(mesh.read(1).counters.at("n"), 5);
}

TEST(Counters, SummaryStaysWithinTheSizeLimit) {
    Mesh mesh(2, 4096);
    mesh.count(1, "n", 0);
    mesh.deliver();
    for (uint64_t seed = 100; seed < 400; ++seed) {
        Counters(mesh[2].replica, seed).add(mesh.now, "n", 1, {});
    }
    run_compactions(mesh, 6);
    EXPECT_LE(mesh.largest, 4096u);
    EXPECT_EQ(mesh.read(2).counters.at("n"), 300);
    EXPECT_EQ(mesh.parts(2), 2u);
}

}  // namespace
}  // namespace motet
