#include "core/local/actor/lifecycle/guardians.h"

#include <future>

#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

using GuardiansTest = ActorTest;

TEST_F(GuardiansTest, LateCloseNamesTheBusyActor) {
    std::promise<void> running;
    std::promise<void> released;
    const Ptr<Props> busy = props([&](Context &, const Envelope &envelope) {
        if (envelope.type() == word) {
            running.set_value();
            released.get_future().wait();
        }
        return Code::OK;
    });
    busy->is_metered = true;  // as the actors of programs are
    const Ptr<Cell> actor = spawn(busy);
    tell(actor, "work");
    running.get_future().wait();
    const Status stopped = system->guardians().stop_users(0);
    released.set_value();
    wait_stopped(actor);
    EXPECT_TRUE(stopped.message().ends_with("its actors had not stopped after 0 ms; a handler still runs in " +
                                            ActorMonitor::id_of(*actor).text()))
        << stopped.message();
}

}  // namespace
}  // namespace motet
