#include "core/base/trace/exporter.h"

#include <chrono>
#include <span>

#include "core/base/thread.h"
#include "core/base/trace/otlp.h"

namespace motet {

// The receiver reads a whole request into memory. By default, nginx accepts 1 MiB.
constexpr size_t kSpansAtOnce = 512;
constexpr size_t kBytesAtOnce = 1'000'000;

Result<std::unique_ptr<SpanExporter>> SpanExporter::start(SpanRecorder &recorder, Logger &logger, Options options,
                                                          std::unique_ptr<OtlpSink> sink) {
    std::unique_ptr<SpanExporter> exporter(new SpanExporter(recorder, logger, std::move(options), std::move(sink)));
    auto thread = start_thread("motet-trace", [raw = exporter.get()] { raw->run(); });
    if (!thread.ok()) {
        return std::move(thread.status());
    }
    exporter->thread_ = std::move(thread.value());
    return exporter;
}

SpanExporter::SpanExporter(SpanRecorder &recorder, Logger &logger, Options options, std::unique_ptr<OtlpSink> sink)
    : recorder_(recorder), logger_(logger), options_(std::move(options)), sink_(std::move(sink)) {}

void SpanExporter::finish(Nanos within) {
    {
        std::lock_guard lock(mutex_);
        end_ = true;
    }
    ending_.notify_one();
    if (thread_.joinable()) {
        sink_->hurry(within);
        thread_.join();
    }
}

void SpanExporter::run() {
    std::unique_lock lock(mutex_);
    bool last = false;
    while (!last) {
        last = ending_.wait_for(lock, std::chrono::nanoseconds(options_.flush_interval), [&] { return end_; });
        lock.unlock();
        flush();
        lock.lock();
    }
}

void SpanExporter::flush() {
    std::vector<std::unique_ptr<Span>> spans = recorder_.take();
    std::span<const std::unique_ptr<Span>> rest(spans);
    for (size_t max_bytes = kBytesAtOnce; !rest.empty();) {
        const otlp::Batch batch =
            otlp::batch_of(rest.first(std::min(rest.size(), kSpansAtOnce)), options_.resource, max_bytes);
        size_t lost = batch.spans;
        const Status sent = sink_->send(batch.request, lost);
        if (sent.code() == Code::TOO_LARGE && batch.spans > 1) {
            max_bytes = batch.request.size() / 2;
            continue;
        }
        if (!sent.ok()) {
            recorder_.count_dropped(lost);
        }
        if (!sent.ok() && sent.code() != failure_) {
            logger_.error("spans are lost: " + sent.message());
        }
        failure_ = sent.code();
        rest = rest.subspan(batch.spans);
    }
}

}  // namespace motet
