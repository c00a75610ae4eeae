// Sender sends spans or metrics to a collector over OTLP/HTTP.
//
// Knows: HTTP, the answers of collectors. Must never know: the content of a request.
// Source: https://opentelemetry.io/docs/specs/otlp, OTLP/HTTP
#pragma once

#include <motet/codes.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/base/trace/otlp_json.h"

namespace motet::otlp {

// The result of a request: MOTET_OK, or a code with the reason.
struct Outcome {
    int32_t code = MOTET_OK;
    std::string message;

    bool ok() const { return code == MOTET_OK; }
};

// What differs between spans and metrics.
struct Signal {
    const char *path;     // what OTLP appends to the URL of the collector
    const char *name;     // in the variables of OpenTelemetry
    const char *setting;  // that turns its export on
    std::string (*as_json)(const std::string &request);
};
constexpr Signal kSpans = {"/v1/traces", "TRACES", "trace.export", spans_as_json};
constexpr Signal kMetrics = {"/v1/metrics", "METRICS", "metrics.export", metrics_as_json};

struct SenderSettings {
    Signal signal = kSpans;
    std::string endpoint;                           // "http://host:port/v1/traces"
    std::vector<std::string> headers;               // "name: value", in addition to those of every request
    std::string ca_file;                            // certificates of the authorities; empty: those of the system
    std::string certificate_file;                   // of this program, for a collector that asks for one; empty: none
    std::string key_file;                           // of that certificate
    std::chrono::milliseconds timeout{10'000};      // of a request with all its attempts
    bool is_json = false;                           // otherwise Protocol Buffers are sent
    std::function<void(const std::string &)> warn;  // gets what the collector says if nothing is lost
};

class Sender {
  public:
    explicit Sender(SenderSettings settings);
    ~Sender();
    Sender(const Sender &) = delete;
    Sender &operator=(const Sender &) = delete;

    // Sends a request that is in Protocol Buffers. lost: the number of its spans or data points; if the collector
    // accepts only some, it becomes the number of the others. One thread at a time.
    Outcome send(const std::string &request, size_t &lost);

    // Limits the time of the present request and all further ones together. Can be called from any thread.
    void hurry(std::chrono::nanoseconds within) {
        end_ = Clock::now() + std::chrono::duration_cast<Clock::duration>(within);
    }

  private:
    using Clock = std::chrono::steady_clock;

    // again: the pause that the collector asks for before another attempt, or 0; nothing if that would not help.
    Outcome post(const std::string &body, Clock::time_point deadline, std::optional<Clock::duration> &again);
    Outcome read_failure(long status, std::optional<Clock::duration> &again) const;
    Outcome read_success(size_t &lost) const;
    bool wait_until(Clock::time_point time, Clock::time_point deadline) const;
    std::string collector() const;
    int perform(Clock::time_point deadline);
    bool is_late(Clock::time_point deadline) const { return Clock::now() >= std::min(deadline, end_.load()); }

    struct Handle;
    const SenderSettings settings_;
    const std::unique_ptr<Handle> handle_;
    Random jitter_{random_number()};
    Clock::time_point not_before_;  // the end of the pause that the collector has asked for
    std::atomic<Clock::time_point> end_{Clock::time_point::max()};
};

}  // namespace motet::otlp
