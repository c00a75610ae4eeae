#include "core/local/actor/lifecycle/grace_period.h"

#include "core/local/actor/ask/future.h"
#include "core/local/actor/lifecycle/handover.h"
#include "simulated.h"

namespace motet {
namespace grace_period_test {

// Keeps all messages waiting, as the gate of a durable actor does while it loads its state.
struct GateThatOpensSoon final : InputGate {
    bool allows_handlers() const override { return false; }
    bool opens_soon() const override { return true; }
};

using GracePeriodTest = SimulatedActorTest;

// The actor will never begin that call, so a wait for it would stall the move for the whole grace period.
TEST_F(GracePeriodTest, CallBehindAGateIsNoLongerAwaitedWhenItsActorMoves) {
    const Ptr<Props> gated = props([](Context &, const Envelope &) { return Code::OK; });
    gated->input_gate = std::make_shared<GateThatOpensSoon>();
    const Ptr<Cell> actor = spawn(gated, "actor");
    const Ptr<Future> call = Future::ask(*actor, word, bytes("waits"), 600 * kSecond, {}).value();
    system->extensions().get<GracePeriod>().await_actor(*actor, 60 * kSecond, [this] { journal.push_back("over"); });
    pass(kSecond);
    EXPECT_EQ(lines(), Lines());

    hand_over(*actor, StopAfter::open_calls);
    pass(kSecond);
    EXPECT_FALSE(call->done());
    EXPECT_EQ(lines(), Lines{"over"});
}

}  // namespace grace_period_test
}  // namespace motet
