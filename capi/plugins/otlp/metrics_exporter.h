// MetricsExporter sends the metrics of a node to a collector at regular intervals, on its own thread.
// The values are cumulative, so it keeps nothing of an export that has failed.
// Knows: the node, the form of metrics in OTLP. Must never know: a single metric, or HTTP.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

#include "core/base/trace/exporter.h"
#include "core/node/node.h"

namespace motet::otlp {

class MetricsExporter {
  public:
    // The node must exist until finish() returns.
    MetricsExporter(Node &node, std::unique_ptr<OtlpSink> collector) : node_(node), collector_(std::move(collector)) {}
    ~MetricsExporter() { finish(); }

    // Errors: NO_THREAD.
    Status start(Nanos interval);

    // Sends the last values, and ends the thread. It waits only a moment for the collector.
    void finish();

  private:
    void run(Nanos interval);
    void send();

    Node &node_;
    const std::unique_ptr<OtlpSink> collector_;
    Code failure_ = Code::OK;  // of the last export; the log contains it
    std::mutex mutex_;
    std::condition_variable ending_;
    bool end_ = false;
    std::thread thread_;
};

}  // namespace motet::otlp
