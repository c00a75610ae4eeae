#include "core/features/topic/switchboard.h"

#include <thread>

#include "core/cluster/state/available_nodes.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

using SwitchboardTest = ActorTest;

TEST_F(SwitchboardTest, FastPublisherCannotKeepItClosed) {
    constexpr int kSubscribers = 300;
    Switchboard switchboard;
    const auto enqueue = [&] {
        Switchboard::Letter letter(Envelope::make(word, bytes("news"), nullptr, {}));
        bool wakes = false;
        return switchboard.enqueue(*system, {"/topics/news", TopicPath::Option::none}, letter, wakes);
    };
    for (int i = 0; i < 2000; ++i) {
        ASSERT_EQ(enqueue(), Code::OK);
    }
    std::atomic<bool> has_begun = false;
    std::atomic<bool> has_opened = false;
    std::thread actor([&] {
        do {
            for (const Switchboard::Queued &queued : switchboard.take(256)) {
                has_begun = true;
                for (int i = 0; i < kSubscribers; ++i) {
                    queued.letter->copy()->destroy();
                }
            }
        } while (!switchboard.open(AvailableNodes::of(*system).version()));
        has_opened = true;
    });
    EXPECT_TRUE(soon([&] { return has_begun.load(); }));
    Code code = Code::OK;
    while (code == Code::OK && !has_opened) {
        code = enqueue();
        switchboard.let_actor_catch_up();
    }
    actor.join();
    EXPECT_EQ(code, Code::OK);
}

}  // namespace
}  // namespace motet
