// Spans that start on one simulated node and end on another. The clocks of the nodes are minutes apart.
#include <gtest/gtest.h>

#include <msgpack.hpp>

#include "core/features/ticket/tickets.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/message/decode.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"

namespace motet {
namespace {

class TicketCluster final : public TroubledCluster {
  public:
    static constexpr uint8_t kNodes = 3;

    struct Started {
        std::string ticket;
        uint64_t id;
        Nanos at;
    };
    struct Outcome {
        uint8_t node;
        Nanos at;
        std::optional<Status> status = {};  // none: it still waits
        Nanos duration = 0;
        Nanos uncertainty = 0;
        bool orphaned = false;
    };

    // With "otlp" and no exporter, the spans stay in the recorders.
    explicit TicketCluster(uint64_t seed, Settings settings = {})
        : TroubledCluster(seed, kNodes, (settings.insert({"trace.export", "otlp"}), settings)) {
        simulation.set_clock_offset(1, 7 * 60 * kSecond);
        simulation.set_clock_offset(3, 19 * 60 * kSecond);
        start_all();
    }
    ~TicketCluster() override { end_all(); }

    Nanos now() const { return simulation.scheduler.now().mono; }
    Tickets &tickets(uint8_t number) { return *nodes[number]->system().extensions().find<Tickets>(); }

    Started hand_off(uint8_t number) {
        System &system = nodes[number]->system();
        std::unique_ptr<Span> span = system.recorder().start("ship", SpanKind::internal, {}, system.clock().now());
        const uint64_t id = span->context.span;
        return {tickets(number).hand_off(span).value(), id, now()};
    }

    std::shared_ptr<Outcome> finish(uint8_t number, const Started &span) {
        msgpack::sbuffer body;
        msgpack::pack(body, std::map<std::string, std::string>{{"ticket", span.ticket}});
        const auto outcome = std::make_shared<Outcome>(Outcome{number, now()});
        const AskDone done = [outcome](Status status, Envelope *reply) {
            outcome->status = std::move(status);
            if (reply) {
                outcome->duration = decode_field<Nanos>(reply->payload(), "duration", 0).value();
                outcome->uncertainty = decode_field<Nanos>(reply->payload(), "uncertainty", 0).value();
                outcome->orphaned = decode_field<bool>(reply->payload(), "orphaned", false).value();
                reply->destroy();
            }
        };
        System &system = nodes[number]->system();
        EXPECT_TRUE(Ask::send(system, *system.resolve("/system/tickets").value(), types::finish_span,
                              {reinterpret_cast<const uint8_t *>(body.data()), body.size()}, 3600 * kSecond, {}, done)
                        .ok());
        return outcome;
    }

    Outcome finish_and_wait(uint8_t number, const Started &span) {
        const std::shared_ptr<Outcome> outcome = finish(number, span);
        EXPECT_TRUE(
            simulation.scheduler.run_until(now() + 3601 * kSecond, [&] { return outcome->status.has_value(); }));
        return std::move(*outcome);
    }

    // Returns the spans with this id that the nodes have exported.
    const std::vector<std::unique_ptr<Span>> &exported(uint64_t id) {
        for (const auto &[number, node] : nodes) {
            for (std::unique_ptr<Span> &span : node->system().recorder().take()) {
                exported_[span->context.span].push_back(std::move(span));
            }
        }
        return exported_[id];
    }

  private:
    void furnish(uint8_t, System &) override {}

    std::map<uint64_t, std::vector<std::unique_ptr<Span>>> exported_;
};

bool has_attribute(const Span &span, const std::string &key, const AttributeValue &value) {
    return std::count(span.attributes.begin(), span.attributes.end(), Attribute(key, value)) == 1;
}

TEST(Tickets, DurationIsRightWithClocksMinutesApart) {
    TicketCluster cluster(1);
    ASSERT_EQ(cluster.nodes[3]->system().clock().mono() - cluster.nodes[1]->system().clock().mono(), 720 * kSecond);
    for (uint8_t finisher = 1; finisher <= TicketCluster::kNodes; ++finisher) {
        const TicketCluster::Started span = cluster.hand_off(1);
        cluster.run_for(3 * kSecond);
        const TicketCluster::Outcome outcome = cluster.finish_and_wait(finisher, span);
        ASSERT_TRUE(outcome.status->ok()) << outcome.status->message();
        EXPECT_LE(std::abs(outcome.duration - 3 * kSecond), outcome.uncertainty);
        EXPECT_LE(outcome.uncertainty, 3 * kMillisecond);
        ASSERT_EQ(cluster.exported(span.id).size(), 1u);
        const Span &exported = *cluster.exported(span.id)[0];
        EXPECT_EQ(exported.duration, outcome.duration);
        EXPECT_TRUE(has_attribute(exported, "trace.finish.uncertainty_ns", outcome.uncertainty));
        EXPECT_TRUE(has_attribute(exported, "trace.finish.node", Simulation::address(finisher, "Sim").text()));
    }
}

TEST(Tickets, AnOutageDoesNotMakeTheSpanLonger) {
    TicketCluster cluster(1, {{"cluster.downing.strategy", "manual"}});
    const TicketCluster::Started span = cluster.hand_off(1);
    cluster.run_for(kSecond);
    cluster.simulation.network.split({1}, {2, 3});
    const auto outcome = cluster.finish(2, span);
    cluster.run_for(60 * kSecond);
    EXPECT_FALSE(outcome->status) << "a member that is only unreachable is not lost";
    cluster.simulation.network.mend_all();
    cluster.run_for(120 * kSecond);
    ASSERT_TRUE(outcome->status && outcome->status->ok());
    EXPECT_FALSE(outcome->orphaned);
    EXPECT_LE(std::abs(outcome->duration - kSecond), outcome->uncertainty);
    EXPECT_LE(outcome->uncertainty, 200 * kMillisecond);
}

// Checks that one of the finishes of a span has succeeded, and that all others name it.
void expect_one_finish(TicketCluster &cluster, const TicketCluster::Started &span,
                       const std::vector<std::shared_ptr<TicketCluster::Outcome>> &outcomes) {
    const TicketCluster::Outcome *first = nullptr;
    for (const auto &outcome : outcomes) {
        ASSERT_TRUE(outcome->status);
        if (outcome->status->ok()) {
            ASSERT_FALSE(std::exchange(first, outcome.get())) << "two finishes have succeeded";
        }
    }
    ASSERT_TRUE(first);
    EXPECT_FALSE(first->orphaned);
    EXPECT_LE(std::abs(first->duration - (first->at - span.at)), first->uncertainty);
    ASSERT_EQ(cluster.exported(span.id).size(), 1u);
    EXPECT_EQ(cluster.exported(span.id)[0]->duration, first->duration);
    for (const auto &outcome : outcomes) {
        if (outcome.get() != first) {
            EXPECT_EQ(outcome->status->code(), Code::INVALID_STATE);
            EXPECT_NE(outcome->status->message().find(Simulation::address(first->node, "Sim").text()),
                      std::string::npos)
                << outcome->status->message();
        }
    }
}

// Resets lose the questions and answers that are in flight, and so do long outages.
TEST(Tickets, AreFinishedOnceWhateverIsLost) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        TicketCluster cluster(seed, {{"cluster.downing.strategy", "manual"}});
        cluster.simulation.network.disturb({.loss = 0.1, .duplication = 0.1, .most_lateness = 30 * kMillisecond});
        std::vector<TicketCluster::Started> spans;
        std::vector<std::vector<std::shared_ptr<TicketCluster::Outcome>>> outcomes(30);
        for (auto &of_span : outcomes) {
            spans.push_back(cluster.hand_off(cluster.any()));
            cluster.run_for(cluster.some(kSecond));
            for (int tries = 0; tries < 3; ++tries) {
                of_span.push_back(cluster.finish(cluster.any(), spans.back()));
                cluster.run_for(cluster.some(100 * kMillisecond));
                const uint8_t one = cluster.any();
                cluster.simulation.reset(one, static_cast<uint8_t>(1 + one % TicketCluster::kNodes));
            }
            if (cluster.random.below(8) == 0) {
                cluster.simulation.network.split({1}, {2, 3});
                cluster.run_for(cluster.some(40 * kSecond));
                for (const uint32_t other : {2u, 3u}) {
                    cluster.simulation.network.mend(1, other);
                    cluster.simulation.network.mend(other, 1);
                }
            }
        }
        cluster.simulation.network.mend_all();
        cluster.run_for(120 * kSecond);
        for (size_t i = 0; i < spans.size(); ++i) {
            expect_one_finish(cluster, spans[i], outcomes[i]);
        }
    }
}

void expect_orphan(TicketCluster &cluster, const TicketCluster::Started &span) {
    const TicketCluster::Outcome outcome = cluster.finish_and_wait(3, span);
    ASSERT_TRUE(outcome.status->ok()) << outcome.status->message();
    EXPECT_TRUE(outcome.orphaned);
    EXPECT_EQ(cluster.finish_and_wait(3, span).status->code(), Code::INVALID_STATE);
    ASSERT_EQ(cluster.exported(span.id).size(), 1u);
    EXPECT_EQ(cluster.exported(span.id)[0]->name, "ship");
    EXPECT_TRUE(has_attribute(*cluster.exported(span.id)[0], "trace.finish.orphaned", std::string("true")));
    EXPECT_EQ(cluster.tickets(3).orphaned(), 1u);
}

TEST(Tickets, AreOrphanedAfterACrashOfTheHome) {
    for (const Nanos pause : {Nanos{0}, 120 * kSecond}) {  // before and after its removal
        TicketCluster cluster(1);
        const TicketCluster::Started span = cluster.hand_off(2);
        cluster.simulation.crash(2);
        cluster.run_for(pause);
        expect_orphan(cluster, span);
    }
}

TEST(Tickets, AreOrphanedAfterARestartOfTheHome) {
    TicketCluster cluster(1);
    const TicketCluster::Started span = cluster.hand_off(2);
    cluster.restart(2);
    cluster.run_for(60 * kSecond);
    expect_orphan(cluster, span);
}

TEST(Tickets, AreOrphanedAfterTheHomeHasLeft) {
    TicketCluster cluster(1);
    const TicketCluster::Started span = cluster.hand_off(2);
    ASSERT_TRUE(cluster.nodes[2]->close(30 * kSecond).ok());
    expect_orphan(cluster, span);
}

TEST(Tickets, EndAsFailedIfNoNodeFinishesThem) {
    TicketCluster cluster(1, {{"trace.ticket-timeout", "10s"}});
    const TicketCluster::Started span = cluster.hand_off(1);
    cluster.run_for(9 * kSecond);
    EXPECT_TRUE(cluster.exported(span.id).empty());
    cluster.run_for(2 * kSecond);
    ASSERT_EQ(cluster.exported(span.id).size(), 1u);
    EXPECT_EQ(cluster.exported(span.id)[0]->code, Code::TIMEOUT);
    EXPECT_EQ(cluster.finish_and_wait(2, span).status->code(), Code::INVALID_STATE);
    cluster.run_for(10 * kSecond);
    EXPECT_EQ(cluster.finish_and_wait(2, span).status->code(), Code::NOT_FOUND);
    EXPECT_EQ(cluster.exported(span.id).size(), 1u);
}

}  // namespace
}  // namespace motet
