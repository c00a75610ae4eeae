// SpanExporter sends the spans of a recorder to a sink at regular intervals, on its own thread.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "core/base/log.h"
#include "core/base/trace/recorder.h"

namespace motet {

// Accepts spans or metrics as a request of OTLP in Protocol Buffers, one at a time.
class OtlpSink {
  public:
    virtual ~OtlpSink() = default;

    // May block. An error means that its spans or data points are lost, or only some of them if lost is set. After
    // TOO_LARGE, it may accept them in smaller requests.
    virtual Status send(const std::string &request, size_t &lost) = 0;

    // The system ends. All present and later requests together have this time. Can be called from any thread.
    virtual void hurry(Nanos within) { (void)within; }
};

class SpanExporter {
  public:
    struct Options {
        Nanos flush_interval;
        std::vector<Attribute> resource;  // of the process: service.name, service.instance.id, ...
    };

    // Errors: NO_THREAD. recorder and logger must outlive it.
    static Result<std::unique_ptr<SpanExporter>> start(SpanRecorder &recorder, Logger &logger, Options options,
                                                       std::unique_ptr<OtlpSink> sink);

    // Sends the remaining spans, and ends the thread. Further calls have no effect.
    void finish(Nanos within);
    ~SpanExporter() { finish(0); }

  private:
    SpanExporter(SpanRecorder &recorder, Logger &logger, Options options, std::unique_ptr<OtlpSink> sink);

    void run();
    void flush();

    SpanRecorder &recorder_;
    Logger &logger_;
    const Options options_;
    const std::unique_ptr<OtlpSink> sink_;
    Code failure_ = Code::OK;  // of the last request; the log contains it
    std::mutex mutex_;
    std::condition_variable ending_;
    bool end_ = false;
    std::thread thread_;
};

}  // namespace motet
