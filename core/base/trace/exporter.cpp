#include "core/base/trace/exporter.h"

#include <chrono>
#include <span>

#include "core/base/thread.h"
#include "core/base/trace/otlp.h"

namespace motet {

constexpr size_t kSpansAtOnce = 512;  // the receiver reads a whole request into memory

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
    while (!rest.empty()) {
        auto some = rest.subspan(0, std::min(rest.size(), kSpansAtOnce));
        size_t lost = some.size();
        const Status sent = sink_->send(otlp_json(some, options_.resource), lost);
        if (!sent.ok()) {
            recorder_.count_dropped(lost);
        }
        if (!sent.ok() && !failed_) {
            logger_.error("spans are lost: " + sent.message());
        }
        failed_ = !sent.ok();
        rest = rest.subspan(some.size());
    }
}

}  // namespace motet
