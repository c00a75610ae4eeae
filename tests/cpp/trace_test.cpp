// Spans of the C++ binding, as the exporter writes them.
#include "support.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include <unistd.h>

namespace {

// Returns the spans of a system in which this function has run.
template <class Work> std::string exported(Work work) {
    const std::string file = testing::TempDir() + "motet-spans-" + std::to_string(getpid());
    motet::System system(quiet().set("trace.export", "file").set("trace.file", file));
    work(system);
    system.close(patience);
    std::ostringstream spans;
    spans << std::ifstream(file).rdbuf();
    std::filesystem::remove(file);
    return spans.str();
}

TEST(CppSpan, ExceptionEndsItAsFailed) {
    const std::string spans = exported([](motet::System &system) {
        const auto sell = [&] {
            const motet::Span span = system.span("sell");
            throw std::runtime_error("sold out");
        };
        EXPECT_THROW(sell(), std::runtime_error);
    });
    EXPECT_TRUE(contains(spans, "an exception has ended the span")) << spans;
}

TEST(CppSpan, SpanOfACleanupSucceeds) {
    struct Cleanup {
        motet::System &system;
        ~Cleanup() { const motet::Span span = system.span("cleanup"); }
    };
    const std::string spans = exported([](motet::System &system) {
        const auto sell = [&] {
            const Cleanup cleanup{system};
            throw std::runtime_error("sold out");
        };
        EXPECT_THROW(sell(), std::runtime_error);
    });
    EXPECT_TRUE(contains(spans, "cleanup") && !contains(spans, "an exception")) << spans;
}

TEST(CppSpan, EndedSpanKeepsItsTrace) {
    motet::System system(quiet());
    motet::Span span = system.span("sell");
    const motet::Trace trace = span.set_baggage("user", "Ada").trace();
    span.end();
    span.end();
    EXPECT_EQ(span.trace(), trace);
    try {
        span.set_baggage("plan", "gold");
        FAIL() << "accepted";
    } catch (const motet::Error &error) {
        EXPECT_EQ(error.code(), motet::Code::invalid_state);
    }
    system.close(patience);
}

TEST(CppSpan, NulIsEscaped) {
    using namespace std::string_literals;
    const std::string spans = exported(
        [](motet::System &system) { system.span("sell").set("k\0l"s, "a\0b"s).end(motet::Code::failed, "c\0d"s); });
    for (const char *text : {R"(k\\0l)", R"(a\\0b)", R"(c\\0d)"}) {
        EXPECT_TRUE(contains(spans, text)) << spans;
    }
}

}  // namespace
