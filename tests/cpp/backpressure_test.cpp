// Backpressure with real threads and sockets: senders that wait for room lose nothing and keep their order.
#include "support.h"

#include <thread>

namespace {

constexpr std::int64_t kFlood = 3000;

motet::Config narrow() {
    return quiet().set("remote.enabled", "on").set("actor.mailbox-capacity", "4").set("remote.queue-size", "64KiB");
}

bool is_full(motet::Code code) { return code == motet::Code::mailbox_full || code == motet::Code::queue_full; }

// Two threads flood the target, each with its own numbers.
void expect_whole_flood(const motet::Ref &target, Box<Number> &arrived) {
    const auto flood = [&target](std::int64_t first) {
        for (std::int64_t number = first; number < first + kFlood; ++number) {
            motet::Code code = target.tell(Number{number});
            while (is_full(code)) {
                ASSERT_EQ(target.wait_writable(16, patience), motet::Code::ok);
                code = target.tell(Number{number});
            }
            ASSERT_EQ(code, motet::Code::ok);
        }
    };
    {
        const std::jthread other(flood, kFlood);
        flood(0);
    }
    std::int64_t next[] = {0, kFlood};
    for (const Number &each : arrived.take(2 * kFlood)) {
        ASSERT_EQ(each.number, next[each.number / kFlood]++);
    }
}

TEST(CppBackpressure, ThreadsFloodAnEntityOnTheirNodeAndOnAnother) {
    motet::System there(narrow());
    there.cluster().join(there.address());
    motet::System here(narrow().set("cluster.seed-nodes", there.address()));
    here.cluster().wait_up(patience);
    for (const auto &[name, sender] : {std::pair("near", &there), std::pair("far", &here)}) {
        auto [arrived, props] = collector<Number>();
        there.host(name, props);
        expect_whole_flood(sender->entity(name, "a"), *arrived);
    }
    here.close(patience);
    there.close(patience);
}

TEST(CppBackpressure, AHandlerAwaitsRoomAtTheNextStage) {
    motet::System here(narrow());
    motet::System there(narrow());
    auto [arrived, last] = collector<Number>();
    const motet::Ref next = here.ref(there.spawn(last).path());
    const motet::Ref stage = here.spawn(motet::actor([next](motet::Context &, Number number) -> motet::Coroutine<> {
        while (is_full(next.tell(number))) {
            co_await next.writable(number, patience);
        }
    }));
    expect_whole_flood(stage, *arrived);
    here.close(patience);
    there.close(patience);
}

}  // namespace
