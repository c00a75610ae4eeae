#include "core/base/trace/exporter.h"

#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "core/base/trace/otlp.h"
#include "core/base/trace/otlp_json.h"
#include "core/base/trace/span_file.h"
#include "tests/soon.h"

namespace motet {
namespace {

using nlohmann::json;

std::string otlp_json(const std::vector<std::unique_ptr<Span>> &spans, const std::vector<Attribute> &resource) {
    return otlp::spans_as_json(otlp::batch_of(spans, resource, SIZE_MAX).request);
}

TEST(OtlpBatch, HasTheSpansThatFitAndAtLeastOne) {
    const std::vector<Attribute> resource = {{"service.name", std::string(300, 's')}};
    std::vector<std::unique_ptr<Span>> spans;
    for (int i = 0; i < 200; ++i) {
        spans.push_back(std::make_unique<Span>(std::string(100, 'n'), SpanKind::internal, TraceContext{}, 0, Now{}));
    }
    for (size_t most = 500; most < 20'000; most += 97) {
        const otlp::Batch batch = otlp::batch_of(spans, resource, most);
        EXPECT_LE(batch.request.size(), batch.spans == 1 ? 600 : most);
        EXPECT_GT(batch.request.size() + 200, most);
        EXPECT_EQ(batch.request, otlp::batch_of(std::span(spans).first(batch.spans), resource, SIZE_MAX).request);
    }
    EXPECT_EQ(otlp::batch_of(spans, resource, 0).spans, 1u);
}

TEST(OtlpJson, HasTheFieldsOfTheProtocol) {
    auto context = TraceContext::from_traceparent("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01").value();
    std::vector<std::unique_ptr<Span>> spans;
    spans.push_back(
        std::make_unique<Span>("process job", SpanKind::consumer, context, 0xabc, Now{5, 1'700'000'000'000'000'001}));
    spans[0]->set("actor.path", std::string("replaced"));
    spans[0]->set("actor.path", std::string("/user/a"));
    spans[0]->set("actor.mailbox.wait_ns", int64_t{1} << 60);
    spans[0]->end({15, 0}, Code::FAILED, "it broke");
    json line = json::parse(otlp_json(spans, {{"service.name", std::string("motet")}, {"process.pid", int64_t{42}}}));
    json resource = line["resourceSpans"][0]["resource"]["attributes"];
    EXPECT_EQ(resource[0], json::parse(R"({"key":"service.name","value":{"stringValue":"motet"}})"));
    EXPECT_EQ(resource[1], json::parse(R"({"key":"process.pid","value":{"intValue":"42"}})"));
    EXPECT_EQ(line["resourceSpans"][0]["scopeSpans"][0]["spans"][0], json::parse(R"({
        "traceId": "0af7651916cd43dd8448eb211c80319c", "spanId": "b7ad6b7169203331", "parentSpanId": "0000000000000abc",
        "flags": 1, "name": "process job", "kind": 5,
        "startTimeUnixNano": "1700000000000000001", "endTimeUnixNano": "1700000000000000011",
        "attributes": [{"key": "actor.path", "value": {"stringValue": "/user/a"}},
                       {"key": "actor.mailbox.wait_ns", "value": {"intValue": "1152921504606846976"}}],
        "status": {"code": 2, "message": "FAILED: it broke"}})"));
}

TEST(OtlpJson, AnyBytesGiveValidJson) {
    std::string name = "a\"b\\c\n\x01 \xc3\xa9 \xf0\x9f\x8e\xb5";
    for (const char *bad :
         {"\xff", "\xc3", "\xc0\xaf", "\xe0\x80\x80", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xf0\x9f"}) {
        std::vector<std::unique_ptr<Span>> spans;
        spans.push_back(std::make_unique<Span>(name + bad, SpanKind::internal, TraceContext{}, 0, Now{}));
        json line = json::parse(otlp_json(spans, {}));
        std::string read = line["resourceSpans"][0]["scopeSpans"][0]["spans"][0]["name"];
        EXPECT_TRUE(read.starts_with(name + "\xef\xbf\xbd")) << read;
    }
}

class SpanExporterTest : public ::testing::Test {
  protected:
    void SetUp() override {
        std::string pattern = (std::filesystem::temp_directory_path() / "motet-trace-XXXXXX").string();
        ASSERT_NE(mkdtemp(pattern.data()), nullptr);
        directory_ = pattern;
    }
    void TearDown() override { std::filesystem::remove_all(directory_); }

    // Starts to write to a file. Returns an error if that fails.
    Status start(const std::string &path, Nanos flush_interval) {
        Result<std::unique_ptr<SpanFile>> file = SpanFile::open(path);
        return file.ok() ? start(std::move(file.value()), flush_interval) : std::move(file.status());
    }
    Status start(std::unique_ptr<OtlpSink> sink, Nanos flush_interval) {
        auto exporter = SpanExporter::start(
            recorder_, logger_, {flush_interval, {{"service.name", std::string("motet")}}}, std::move(sink));
        exporter_ = exporter.ok() ? std::move(exporter.value()) : nullptr;
        return std::move(exporter.status());
    }

    void record(SpanRecorder &recorder, int spans) {
        for (int i = 0; i < spans; ++i) {
            recorder.finish(recorder.start("s", SpanKind::internal, TraceContext{}, Now{}), Now{});
        }
    }

    size_t spans_in_file() {
        std::ifstream file(directory_ + "/trace.jsonl");
        size_t spans = 0;
        for (std::string line; std::getline(file, line);) {
            spans += json::parse(line)["resourceSpans"][0]["scopeSpans"][0]["spans"].size();
        }
        return spans;
    }

    std::string directory_;
    Logger logger_{"test", LogLevel::off};
    SpanRecorder recorder_{true, 1.0, 10000, 7};
    std::unique_ptr<SpanExporter> exporter_;
};

TEST_F(SpanExporterTest, ClosingWritesWhatIsLeft) {
    const std::string path = directory_ + "/trace.jsonl";
    ASSERT_TRUE(start(path, 3600 * kSecond).ok());
    record(recorder_, 1300);
    exporter_.reset();
    EXPECT_EQ(spans_in_file(), 1300u);
    ASSERT_TRUE(start(path, 3600 * kSecond).ok());
    record(recorder_, 1);
    exporter_.reset();
    EXPECT_EQ(spans_in_file(), 1301u);
}

TEST_F(SpanExporterTest, WritesPeriodically) {
    ASSERT_TRUE(start(directory_ + "/trace.jsonl", kMillisecond).ok());
    record(recorder_, 1);
    ASSERT_TRUE(soon([&] { return std::filesystem::file_size(directory_ + "/trace.jsonl") != 0; }));
    exporter_.reset();
    EXPECT_EQ(spans_in_file(), 1u);
}

TEST_F(SpanExporterTest, AFileThatCannotBeOpenedIsNamed) {
    const Status status = start(directory_ + "/none/trace.jsonl", kSecond);
    EXPECT_EQ(status.code(), Code::IO);
    EXPECT_NE(status.message().find("/none/trace.jsonl"), std::string::npos);
}

TEST_F(SpanExporterTest, AFullDiskCostsSpansAndIsCounted) {
    ASSERT_TRUE(start("/dev/full", 3600 * kSecond).ok());
    record(recorder_, 600);
    exporter_.reset();
    EXPECT_EQ(recorder_.dropped(), 600u);
}

// Blocks spans until it is told to hurry.
class SlowSink final : public OtlpSink {
  public:
    explicit SlowSink(std::atomic<int> &sent) : sent_(sent) {}

    Status send(const std::string &, size_t &) override {
        ++sent_;
        hurried_.wait(false);
        return {};
    }
    void hurry(Nanos within) override {
        EXPECT_EQ(within, kSecond);
        hurried_ = true;
        hurried_.notify_all();
    }

  private:
    std::atomic<int> &sent_;
    std::atomic<bool> hurried_{false};
};

TEST_F(SpanExporterTest, SlowSinkIsHurriedAtClose) {
    std::atomic<int> sent{0};
    ASSERT_TRUE(start(std::make_unique<SlowSink>(sent), kMillisecond).ok());
    record(recorder_, 1);
    ASSERT_TRUE(soon([&] { return sent == 1; }));
    record(recorder_, 600);
    exporter_->finish(kSecond);
    EXPECT_EQ(sent, 3);
    EXPECT_EQ(recorder_.dropped(), 0u);
}

}  // namespace
}  // namespace motet
