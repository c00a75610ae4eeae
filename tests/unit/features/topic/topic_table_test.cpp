#include "core/features/topic/topic_table.h"

#include <thread>

#include "core/cluster/state/available_nodes.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

using TopicTableTest = ActorTest;

TEST_F(TopicTableTest, FastPublisherCannotKeepItClosed) {
    constexpr int kSubscribers = 300;
    TopicTable topic_table;
    const auto enqueue = [&] {
        TopicTable::OwnedEnvelope envelope(Envelope::make(word, bytes("news"), nullptr, {}));
        bool wakes = false;
        return topic_table.enqueue(*system, {"/topics/news", TopicPath::Option::none}, envelope, wakes);
    };
    for (int i = 0; i < 2000; ++i) {
        ASSERT_EQ(enqueue(), Code::OK);
    }
    std::atomic<bool> has_begun = false;
    std::atomic<bool> has_opened = false;
    std::thread actor([&] {
        do {
            for (const TopicTable::Queued &queued : topic_table.take(256)) {
                has_begun = true;
                for (int i = 0; i < kSubscribers; ++i) {
                    queued.envelope->copy()->destroy();
                }
            }
        } while (!topic_table.open(AvailableNodes::of(*system).version()));
        has_opened = true;
    });
    EXPECT_TRUE(soon([&] { return has_begun.load(); }));
    Code code = Code::OK;
    while (code == Code::OK && !has_opened) {
        code = enqueue();
        topic_table.let_actor_catch_up();
    }
    actor.join();
    EXPECT_EQ(code, Code::OK);
}

}  // namespace
}  // namespace motet
