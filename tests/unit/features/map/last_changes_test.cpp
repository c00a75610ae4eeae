#include "core/features/map/last_changes.h"

#include "tests/unit/features/map/mesh.h"

namespace motet {
namespace {

void put_notes(Replica &replica, int count) {
    for (int i = 0; i < count; ++i) {
        replica.put(kMeshStart, "note " + std::to_string(i),
                    {.type = "test.Note", .payload = ByteVector(1000), .version = {}});
    }
}

TEST(LastChanges, ArriveDespiteLostMessages) {
    Mesh mesh(3, 4096);
    put_notes(mesh[1].replica, 50);
    LastChanges changes(mesh[1].replica, 1, false, {{2, 3}, {}});
    EXPECT_EQ(changes.unconfirmed(), 50u);
    for (int sent = 0; !changes.is_done();) {
        const std::vector<Replica::Sending> sendings = changes.take_sendings();
        for (const Replica::Sending &sending : sendings) {
            ByteVector answer;
            EXPECT_LE(sending.exchange->size(), 4096u);
            if (++sent % 5 != 0) {
                EXPECT_TRUE(mesh[sending.to].replica.receive(0, *sending.exchange, answer).ok());
                changes.receive(sending.to, answer);
            }
        }
        if (sendings.empty()) {
            changes.tick();
        }
    }
    EXPECT_EQ(changes.unconfirmed(), 0u);
    EXPECT_EQ(mesh[2].replica.entries().sums(), mesh[1].replica.entries().sums());
    EXPECT_EQ(mesh[3].replica.entries().sums(), mesh[1].replica.entries().sums());
}

TEST(LastChanges, ConfirmedEntriesAreNotSentAgain) {
    Mesh mesh(2);
    put_notes(mesh[1].replica, 5);
    mesh.deliver();
    EXPECT_TRUE(LastChanges(mesh[1].replica, 1, false, {{2}, {}}).is_done());
    EXPECT_TRUE(LastChanges(mesh[2].replica, 2, false, {{1}, {}}).is_done());
}

TEST(LastChanges, AreLostOnlyIfAnotherCopyRemains) {
    Mesh mesh(2);
    put_notes(mesh[1].replica, 5);
    LastChanges changes(mesh[1].replica, 1, false, {{2}, {}});
    changes.receive(2, encode_exchange({Exchange::Kind::taken, 6, {}}));  // more than it has sent
    for (int ticks = 0; ticks < LastChanges::kMaxSilentTicks; ++ticks) {
        EXPECT_FALSE(changes.is_done());
        changes.tick();
    }
    EXPECT_TRUE(changes.is_done());
    EXPECT_EQ(changes.unconfirmed(), 5u);
    changes.ended(2);
    EXPECT_EQ(changes.unconfirmed(), 0u);
    EXPECT_EQ(LastChanges(mesh[1].replica, 1, false, {{}, {}, true}).unconfirmed(), 5u);
}

}  // namespace
}  // namespace motet
