// Asks between simulated nodes that leave, crash, restart and lose contact. Each ask ends once and in time, and each
// reply belongs to its ask.
#include <gtest/gtest.h>

#include <deque>
#include <set>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/context.h"
#include "core/local/message/type_table.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

// What a clerk does with a request. The first byte of the request says it.
enum class Wish : uint8_t { answer, answer_much, fail, pass_on, wait, ignore, count };

class AskCluster final : public TroubledCluster {
  public:
    explicit AskCluster(uint64_t seed) : TroubledCluster(seed, kNodes) { start_all(); }
    ~AskCluster() override { end_all(); }  // ends pending asks

    // Asks random clerks from random nodes repeatedly.
    void go_on_asking() {
        const uint8_t from = any();
        if (!nodes[from]->closed()) {
            ask(from, any(), static_cast<Wish>(random.below(static_cast<uint64_t>(Wish::count))),
                kMillisecond + some(10 * kSecond));
        }
        if (asks) {
            simulation.scheduler.after(some(20 * kMillisecond), [this] { go_on_asking(); });
        }
    }

    // Returns the number of the request.
    size_t ask(uint8_t from, uint8_t to, Wish wish, Nanos timeout) {
        const size_t number = questions_.size();
        questions_.push_back({simulation.scheduler.now().mono + timeout});
        ByteVector body(1 + sizeof number);
        body[0] = static_cast<uint8_t>(wish);
        std::memcpy(body.data() + 1, &number, sizeof number);
        System &system = nodes[from]->system();
        const Ref clerk = clerk_of(system, to);
        const Result<Ptr<Ask>> sent =
            !clerk ? Status(Code::CLOSED, "")
                   : Ask::send(system, *clerk, word_, body, timeout, {},
                               [this, number](Status status, Envelope *answer) { end(number, status, answer); });
        if (!sent.ok()) {
            end(number, sent.status(), nullptr);
        }
        return number;
    }

    Code outcome(size_t question) const { return questions_[question].outcome; }

    // Each node asks each other node, and all get a reply.
    void check_all_answer() {
        for (uint8_t from = 1; from <= kNodes; ++from) {
            for (uint8_t to = 1; to <= kNodes; ++to) {
                for (const Wish wish : {Wish::answer, Wish::answer_much, Wish::pass_on, Wish::wait}) {
                    const size_t question = ask(from, to, wish, 20 * kSecond);
                    run_for(20 * kSecond);
                    EXPECT_EQ(outcome(question), Code::OK)
                        << "from " << int{from} << " to " << int{to} << ", wish " << static_cast<int>(wish);
                }
            }
        }
    }

    void check_ends() const {
        for (size_t number = 0; number < questions_.size(); ++number) {
            EXPECT_EQ(questions_[number].ends, 1) << "question " << number;
        }
    }

    bool asks = true;
    std::set<Code> outcomes;

  private:
    static constexpr uint8_t kNodes = 3;

    struct Question {
        Nanos deadline;
        int ends = 0;
        Code outcome = Code::OK;
    };

    void furnish(uint8_t number, System &system) override {
        word_ = system.types().intern("test.Question").value();
        const Ptr<Props> clerk = props([this, number](Context &context, const Envelope &envelope) {
            return envelope.type() == word_ ? serve(context, envelope, number) : Code::OK;
        });
        EXPECT_TRUE(system.spawn(*system.user_guardian(), Ptr<const Props>(clerk), "clerk").ok());
    }

    Code serve(Context &context, const Envelope &envelope, uint8_t number) {
        ByteVector answer(envelope.payload().begin(), envelope.payload().end());
        switch (static_cast<Wish>(answer[0])) {
        case Wish::answer_much:
            answer.resize(300'000);
            [[fallthrough]];
        case Wish::answer:
            return context.reply(word_, answer);
        case Wish::fail:
            return context.fail(Code::FAILED, "as wished");
        case Wish::pass_on:
            answer[0] = static_cast<uint8_t>(Wish::answer);
            if (const Ref next = clerk_of(context.system(), static_cast<uint8_t>(1 + number % kNodes))) {
                (void)next->tell(word_, answer, envelope.sender(), context.trace());
            }
            return Code::OK;
        case Wish::wait:
            simulation.scheduler.after(kSecond, [this, asker = hold(envelope.sender()), answer] {
                (void)asker->tell(word_, answer, nullptr, {});
            });
            return Code::OK;
        default:
            return Code::OK;
        }
    }

    // Returns null after the system was closed.
    static Ref clerk_of(System &system, uint8_t number) {
        Result<Ref> clerk = system.resolve(Simulation::address(number, "Sim").text() + "/user/clerk");
        return clerk.ok() ? std::move(clerk.value()) : Ref();
    }

    void end(size_t number, const Status &status, Envelope *answer) {
        Question &question = questions_[number];
        ++question.ends;
        question.outcome = status.code();
        outcomes.insert(status.code());
        EXPECT_LE(simulation.scheduler.now().mono, question.deadline + 10 * kMillisecond) << status.message();
        if (answer) {
            size_t of = 0;
            std::memcpy(&of, answer->payload().data() + 1, sizeof of);
            EXPECT_EQ(of, number);
            answer->destroy();
        }
    }

    std::deque<Question> questions_;
    TypeId word_ = 0;
};

TEST(RemoteAsks, EndOnceAndInTime) {
    std::set<Code> outcomes;
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        AskCluster nodes(seed);
        nodes.go_on_asking();
        for (int i = 0; i < 8; ++i) {
            nodes.trouble();
        }
        nodes.asks = false;
        nodes.calm_down();
        nodes.check_all_answer();
        nodes.check_ends();
        outcomes.insert(nodes.outcomes.begin(), nodes.outcomes.end());
    }
    for (const Code code : {Code::OK, Code::FAILED, Code::TIMEOUT, Code::CLOSED}) {
        EXPECT_TRUE(outcomes.contains(code)) << code_name(code);
    }
}

TEST(RemoteAsks, OfAnEarlierInstanceAreNotAnsweredToThisOne) {
    AskCluster nodes(1);
    nodes.restart(1);
    (void)nodes.ask(1, 2, Wish::wait, 10 * kSecond);
    nodes.run_for(100 * kMillisecond);
    nodes.restart(1);
    const size_t question = nodes.ask(1, 2, Wish::ignore, 10 * kSecond);
    nodes.run_for(20 * kSecond);
    EXPECT_EQ(nodes.outcome(question), Code::TIMEOUT);
}

}  // namespace
}  // namespace motet
