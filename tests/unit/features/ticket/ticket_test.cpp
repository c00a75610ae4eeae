// The parts of tickets that need no node: their text, the estimate of an end, and the table of a home.
#include "core/features/ticket/ticket.h"

#include <gtest/gtest.h>

#include "core/features/ticket/end_estimate.h"
#include "core/features/ticket/protocol.h"
#include "core/features/ticket/ticket_table.h"

namespace motet {
namespace {

std::unique_ptr<Span> make_span(std::string_view name = "ship") {
    return std::make_unique<Span>(name, SpanKind::internal, TraceContext{1, 2, 3, TraceContext::kSampled}, 4,
                                  Now{5, 6});
}

TEST(Ticket, TextKeepsAllFieldsOnOneLine) {
    const Ticket ticket = Ticket::of(*make_span("ship it\nnow"), "motet.tcp://S@host:1/system/tickets#7", UINT64_MAX);
    EXPECT_EQ(ticket.text().find('\n'), std::string::npos);
    EXPECT_EQ(Ticket::parse(ticket.text()), ticket);
}

TEST(Ticket, CanNameOnlyATicketActor) {
    for (const char *home : {"motet.tcp://S@host:1/user/tickets#7", "motet.tcp://S@host:1/system/tickets",
                             "motet.tcp://S@host:1/system/*#7", "/system/tickets#7"}) {
        EXPECT_FALSE(Ticket::parse(Ticket::of(*make_span(), home, 1).text())) << home;
    }
}

TEST(FinishRequest, IsLimitedInSize) {
    EXPECT_EQ(FinishRequest::decode(ByteVector(FinishRequest::kMaxSize + 1)).status().code(), Code::TOO_LARGE);
    EXPECT_EQ(FinishRequest::decode(ByteVector(FinishRequest::kMaxSize)).status().code(), Code::MALFORMED);
}

TEST(EndEstimate, HoldsTheEndWithAnyDelaysAndClockRates) {
    Random random(1);
    const auto some = [&random](Nanos most) { return static_cast<Nanos>(random.below(static_cast<uint64_t>(most))); };
    for (int round = 0; round < 10'000; ++round) {
        const Nanos duration = some(100 * kSecond);
        const Nanos parts_per_million = some(1800) - 900;
        const auto here = [&](Nanos since_end) { return since_end + since_end * parts_per_million / 1'000'000; };
        const Nanos longest_delay = round % 2 == 0 ? kMillisecond : 20 * kSecond;
        EndEstimate estimate;
        for (Nanos asked = some(600 * kSecond); !estimate.is_settled();) {
            const Nanos read = asked + some(longest_delay);
            const Nanos answered = read + some(longest_delay);
            ASSERT_TRUE(estimate.add(duration + read, here(asked), here(answered)));
            ASSERT_LE(std::abs(estimate.duration() - duration), estimate.uncertainty());
            ASSERT_LE(estimate.uncertainty(), here(answered - asked) / 2 + here(answered) / 1000 + 2);
            asked = answered;
        }
    }
}

TEST(EndEstimate, LateAnswersToOldQuestionsDoNotSettleIt) {
    EndEstimate estimate;
    EXPECT_TRUE(estimate.add(60 * kSecond, 0, 50 * kSecond));
    EXPECT_FALSE(estimate.add(60 * kSecond, kSecond, 50 * kSecond));
    EXPECT_FALSE(estimate.add(60 * kSecond, 3 * kSecond, 50 * kSecond));
    EXPECT_FALSE(estimate.is_settled());
}

TEST(TicketTable, OnlyTheFirstFinishSucceedsAgain) {
    TicketTable table(4096, 10);
    std::unique_ptr<Span> span = make_span();
    ASSERT_TRUE(table.open(1, span, 0).ok());
    EXPECT_TRUE(table.close(1, 7, "by seven", 5));
    EXPECT_TRUE(table.outcome(1, 7).ok());
    EXPECT_EQ(table.outcome(1, 8).message(), "by seven");
    EXPECT_TRUE(table.expire(14).empty());
    EXPECT_EQ(table.deadline(), 15);
    EXPECT_TRUE(table.expire(15).empty());
    EXPECT_EQ(table.outcome(1, 7).code(), Code::NOT_FOUND);
    EXPECT_EQ(table.deadline(), INT64_MAX);
}

TEST(TicketTable, ForgetsClosedSpansButNoOpenOnes) {
    TicketTable table(4096, 10);
    for (uint64_t key = 0; key < 1000; ++key) {
        std::unique_ptr<Span> span = make_span();
        ASSERT_TRUE(table.open(key, span, 0).ok());
        ASSERT_TRUE(table.close(key, 1, "first", 0));
    }
    EXPECT_FALSE(table.knows(900));
    EXPECT_TRUE(table.knows(999));
    size_t opened = 0;
    std::unique_ptr<Span> span = make_span();
    while (table.open(1000 + opened, span, 0).ok()) {
        ASSERT_LT(++opened, 4096 / sizeof(Span));
        span = make_span();
    }
    EXPECT_TRUE(span) << "the caller keeps a refused span";
    EXPECT_EQ(table.expire(10).size(), opened);
    EXPECT_TRUE(table.open(5000, span, 10).ok());
}

}  // namespace
}  // namespace motet
