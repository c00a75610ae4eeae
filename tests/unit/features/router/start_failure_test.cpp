// A pool whose routees fail at their first start. Time is simulated.
#include "core/features/router/router.h"
#include "core/local/actor/ask/future.h"
#include "core/node/modules.h"
#include "tests/unit/local/actor/simulated.h"

namespace motet {
namespace {

class StartFailureTest : public SimulatedActorTest {
  protected:
    // Returns a pool in which this many starts fail.
    Ptr<Cell> pool(int failures) {
        const Ptr<Props> routee = props([this](Context &context, const Envelope &envelope) {
            return envelope.type() == word ? context.reply(word, {}) : Code::OK;
        });
        routee->make_behavior = [left = std::make_shared<int>(failures),
                                 make = routee->make_behavior](Context &context) -> Result<std::unique_ptr<Behavior>> {
            return (*left)-- > 0 ? Status(Code::IO, "no database") : make(context);
        };
        EXPECT_TRUE(set_property(*routee, "router", "round-robin-pool").ok());
        EXPECT_TRUE(set_property(*routee, "router.instances", "4").ok());
        Ptr<Cell> router = spawn(routee, "pool");
        pass();
        return router;
    }

    static size_t size(const Ptr<Cell> &router) {
        return static_cast<const Router &>(*router->routing()).routees()->size();
    }

    std::string ask(const Ptr<Cell> &router) {
        Result<Ptr<Future>> asked = Future::ask(*router, word, {}, 60 * kSecond, {});
        EXPECT_TRUE(asked.ok());
        pass();
        return asked.value()->status().message();
    }
};

TEST_F(StartFailureTest, PoolMakesAnotherRoutee) {
    const Ptr<Cell> router = pool(1);
    EXPECT_EQ(size(router), 3u);
    pass(2 * kSecond);
    EXPECT_EQ(size(router), 4u);
}

TEST_F(StartFailureTest, PoolRetriesUntilItsRouteesStart) {
    const Ptr<Cell> router = pool(4 * 5);
    EXPECT_EQ(size(router), 0u);
    EXPECT_EQ(ask(router), router->path() +
                               ": there are no routees; the last one could not start: the actor has failed "
                               "and was stopped: no database");
    pass(300 * kSecond);
    EXPECT_FALSE(router->stopped());
    EXPECT_EQ(size(router), 4u);
    EXPECT_EQ(ask(router), "success");
}

}  // namespace
}  // namespace motet
