// The grammar of baggage, and the table of a node.
#include "core/base/trace/baggage.h"

#include <gtest/gtest.h>

#include "core/base/trace/import.h"
#include "core/base/trace/recorder.h"
#include "core/base/trace/wire_context.h"

namespace motet {
namespace {

TEST(Baggage, HeaderReplacesMembersAndLosesItsBlanks) {
    EXPECT_EQ(merge_baggage("a=1,b=2", " a = x=y ;p ;\tq = 3, c=").value(), "b=2,a=x=y;p;q=3,c=");
    EXPECT_EQ(merge_baggage("a=1", " ").value(), "a=1");
    EXPECT_EQ(baggage_value("ab=1,a=x%20%c3%A4%2;p=4", "a"), "x \xc3\xa4%2");
    EXPECT_EQ(baggage_value("ab=1", "a"), "");
}

TEST(Baggage, MalformedMembersAreLeftOut) {
    for (const std::string member : {"a", "=1", "", " ", "a b=1", "a=1 2", "a=\"1\"", "a=1;", "a=\xc3\xa4", "a;b=1"}) {
        EXPECT_EQ(merge_baggage("a=0", "x=1," + member + ",y=2," + member).value(), "a=0,x=1,y=2") << member;
    }
}

TEST(Baggage, HasTheLimitsOfW3c) {
    std::string header = "k0=";
    for (size_t i = 1; i < kMaxBaggageMembers; ++i) {
        header += ",k" + std::to_string(i) + "=";
    }
    header.resize(kMaxBaggageSize, 'x');
    EXPECT_EQ(merge_baggage("", header).value(), header);
    EXPECT_EQ(merge_baggage(header, "k0=1").status().code(), Code::TOO_LARGE);
    EXPECT_EQ(merge_baggage(header, "k63=,k64=").status().code(), Code::TOO_LARGE);
}

TEST(Baggage, ImportKeepsTheMembersThatFit) {
    BaggageTable table(BaggageTable::kDefaultSize);
    const std::string parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    const TraceContext context =
        import_context(table, parent, "", "a=1,b=" + std::string(kMaxBaggageSize, 'x') + ",c,d=4");
    EXPECT_EQ(context.to_traceparent(), parent);
    EXPECT_FALSE(is_baggage_carrier(context));
    EXPECT_EQ(table.get(context), "a=1,d=4");

    std::string many;
    for (int i = 0; i < 100'000; ++i) {
        many += "k" + std::to_string(i) + "=v,";
    }
    EXPECT_EQ(fitting_baggage(many), many.substr(0, many.find(",k64=")));
}

TEST(Baggage, ImportWithoutASpanMakesACarrier) {
    BaggageTable table(BaggageTable::kDefaultSize);
    EXPECT_TRUE(import_context(table, "nonsense", "", "nonsense").none());
    for (int i = 0; i < 1000; ++i) {
        const std::string header = "user=" + std::to_string(i);
        const TraceContext context = import_context(table, "", "", header);
        EXPECT_TRUE(is_baggage_carrier(context) && !context.sampled());
        EXPECT_EQ(table.get(context), header);
    }
}

std::string passed_on(const std::string &tracestate, const std::string &flags = "00") {
    BaggageTable table(BaggageTable::kDefaultSize);
    const std::string parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-" + flags;
    return tracestate_in(table.get(import_context(table, parent, tracestate, "")));
}

std::string numbered_entries(int count, const std::string &value) {
    std::string header;
    for (int i = 0; i < count; ++i) {
        header += (i == 0 ? "k" : ",k") + std::to_string(i) + "=" + value;
    }
    return header;
}

TEST(Tracestate, TravelsWithEveryValidTraceparent) {
    for (const char *flags : {"00", "01", "02", "03"}) {
        EXPECT_EQ(passed_on("ot=th:8;rv:1,7_a-b*c/d@e= \"100%25\\", flags), "ot=th:8;rv:1,7_a-b*c/d@e= \"100%25\\");
    }
    EXPECT_EQ(passed_on("shop=1", "zz"), "");
}

TEST(Tracestate, LosesBlanksAndRepeatedKeys) {
    EXPECT_EQ(passed_on(",\tshop=new , ,till=2\t,shop=old,"), "shop=new,till=2");
}

TEST(Tracestate, AMalformedOneIsDroppedAsAWhole) {
    const std::string longest(256, 'x');
    for (const std::string &entry :
         std::vector<std::string>{"bad", "=x", "a=", "a =1", "Shop=1", "a.b=1", "_a=1", "a=1=2", "a=\n", "a=\xc3\xa4",
                                  longest + "x=1", "a=x" + longest}) {
        EXPECT_EQ(passed_on("first=1," + entry + ",last=1"), "") << entry;
    }
    EXPECT_EQ(passed_on(numbered_entries(33, "v")), "");
    for (const std::string &header : {longest + "=1", "a=" + longest, numbered_entries(32, "v")}) {
        EXPECT_EQ(passed_on(header), header);
    }
}

TEST(Tracestate, ALongOneLosesItsLongEntriesAndThenItsLast) {
    const std::string value(248, 'x'), full = "a=" + value + ",b=" + value + ",c=12345678";
    ASSERT_EQ(full.size(), 512u);
    EXPECT_EQ(passed_on(full), full);
    EXPECT_EQ(passed_on(full + "9"), "a=" + value + ",c=123456789");
    EXPECT_EQ(passed_on("a=" + value + "," + numbered_entries(6, value.substr(0, 100))),
              numbered_entries(4, value.substr(0, 100)));
}

TEST(BaggageTable, KeepsEachBaggageOfATraceApart) {
    BaggageTable table(BaggageTable::kDefaultSize);
    const TraceContext plain{1, 2, 3, TraceContext::kSampled};
    std::vector<TraceContext> contexts;
    for (size_t i = 0; i < TraceContext::kMaxBaggageNumber; ++i) {
        contexts.push_back(table.add(plain, "n=" + std::to_string(i)).value());
    }
    for (size_t i = 0; i < contexts.size(); ++i) {
        EXPECT_EQ(table.get(contexts[i]), "n=" + std::to_string(i));
        EXPECT_EQ(contexts[i].to_traceparent(), plain.to_traceparent());
    }
    EXPECT_EQ(table.receive(plain, "n=7"), contexts[7]);
    EXPECT_EQ(table.add(plain, "n=99").status().code(), Code::QUEUE_FULL);
    EXPECT_EQ(table.receive(plain, "n=99"), plain);
    EXPECT_EQ(table.lost(), 1u);
}

TEST(BaggageTable, ForgetsTheTracesThatAreNotUsed) {
    BaggageTable table(10'000);
    const TraceContext used = table.add({1, 1, 1, 0}, "a=1").value();
    const TraceContext unused = table.add({1, 2, 1, 0}, "a=2").value();
    for (uint64_t trace = 3; trace < 100; ++trace) {
        ASSERT_TRUE(table.add({1, trace, 1, 0}, "a=3").ok());
        ASSERT_EQ(table.get(used), "a=1");
    }
    EXPECT_EQ(table.get(unused), "");
    EXPECT_EQ(table.lost(), 1u);
}

TEST(BaggageTable, NumberOfAnotherNodeIsIgnored) {
    const TraceContext context{1, 2, 3, 0xff};
    uint8_t bytes[TraceContext::kSize];
    context.to_bytes(bytes);
    EXPECT_EQ(TraceContext::from_local_bytes(bytes, sizeof bytes), context);
    EXPECT_EQ(TraceContext::from_bytes(bytes, sizeof bytes).baggage(), 0);
}

TEST(BaggageTable, BaggageSurvivesALongChainOfHandlers) {
    SpanRecorder recorder(true, 1, 10, 1);
    const TraceContext first = recorder.baggage().add(recorder.root(), "a=1").value();
    TraceContext context = first;
    for (uint64_t i = 0; i <= SpanRecorder::kMaxDepth; ++i) {
        context = recorder.start_handler("tick", SpanKind::internal, context, {})->context;
    }
    EXPECT_NE(context.trace_low, first.trace_low);
    EXPECT_EQ(recorder.baggage().get(context), "a=1");
}

TEST(WireContext, HasNoNumberOfBaggage) {
    TraceContext context{1, 2, 3, TraceContext::kSampled};
    context.set_baggage(5);
    uint8_t bytes[TraceContext::kSize];
    write_wire_context(context, bytes);
    EXPECT_EQ(bytes[TraceContext::kSize - 1], 1);
}

}  // namespace
}  // namespace motet
