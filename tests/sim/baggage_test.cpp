// Traces and their baggage on simulated nodes.
#include "core/base/trace/baggage.h"

#include <gtest/gtest.h>

#include "core/local/actor/context.h"
#include "core/node/simulate/simulation.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

// The messages of a row share frames, in which most of them refer to the context of an earlier one.
TEST(RemoteBaggage, EachMessageArrivesWithItsOwn) {
    Simulation simulation(1);
    Config config;
    ASSERT_TRUE(config.set("log.level", "off").ok());
    std::vector<std::string> received;
    const Ptr<Node> sender = simulation.start(1, config).value();
    const Ptr<Node> receiver = simulation.start(2, config).value();
    const Ptr<const Props> reader(props([&received](Context &context, const Envelope &message) {
        if (message.type() >= types::first_user) {
            received.push_back(context.system().recorder().baggage().get(context.trace()));
        }
        return Code::OK;
    }));
    System &there = receiver->system();
    const Ref target =
        sender->system().resolve(there.spawn(*there.user_guardian(), reader, "reader").value()->path()).value();
    const TypeId type = sender->system().types().intern("test.Note").value();
    SpanRecorder &recorder = sender->system().recorder();
    const TraceContext plain = recorder.root();
    const std::string largest = "a=" + std::string(kMaxBaggageSize - 2, 'x');
    std::vector<std::string> sent;
    for (const size_t size : {size_t{1}, size_t{1} << 20}) {  // in one frame, and in pieces
        for (const std::string &header :
             std::vector<std::string>{"a=1", "a=1", "", "a=1", "a=2", largest, largest, ""}) {
            sent.push_back(header);
            ASSERT_EQ(target->tell(type, ByteVector(size), nullptr, recorder.baggage().add(plain, header).value()),
                      Code::OK);
        }
        simulation.scheduler.run_for(5 * kSecond);
    }
    EXPECT_EQ(received, sent);
    simulation.crash(2);
}

TEST(TracedActor, IsNotCreatedIfItIsStoppedBeforeItsFirstTurn) {
    Simulation simulation(1);
    Config config;
    ASSERT_TRUE(config.set("log.level", "off").ok());
    const Ptr<Node> node = simulation.start(1, config).value();
    const auto never = make_counted<Props>();
    never->make_behavior = [](Context &) -> Result<std::unique_ptr<Behavior>> {
        ADD_FAILURE() << "it was created";
        return Status(Code::FAILED);
    };
    for (const TraceContext &trace : {TraceContext(), node->system().recorder().root()}) {
        const CurrentTrace current(trace);
        const Ptr<Cell> actor = node->system().spawn(*node->system().user_guardian(), never, "", false).value();
        actor->deliver_system(SystemMessage::certain({SystemKind::watch, node->system().user_guardian()}));
        actor->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        simulation.scheduler.run_for(kSecond);
        EXPECT_TRUE(actor->stopped());
    }
}

}  // namespace
}  // namespace motet
