#include "capi/plugins/otlp/metrics_exporter.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <nlohmann/json.hpp>
#include <numeric>
#include <string>
#include <vector>

#include "core/base/thread.h"

namespace motet::otlp {
namespace {

using nlohmann::json;

json attribute_json(const std::string &key, const std::string &value) {
    return {{"key", key}, {"value", {{"stringValue", value}}}};
}

// Numbers of 64 bits are strings in this JSON.
json attribute_json(const std::string &key, int64_t value) {
    return {{"key", key}, {"value", {{"intValue", std::to_string(value)}}}};
}

json point_json(const Metric &metric, const Metric::Series &series, Nanos started, Nanos now) {
    json point = {{"attributes", json::array()},
                  {"startTimeUnixNano", std::to_string(started)},
                  {"timeUnixNano", std::to_string(now)}};
    for (const auto &[label, value] : series.labels) {
        point["attributes"].push_back(attribute_json(label, value));
    }
    if (metric.kind != Metric::Kind::histogram) {
        point["asDouble"] = std::min(series.value, std::numeric_limits<double>::max());  // JSON has no infinity
        return point;
    }
    point["sum"] = series.value;
    point["count"] = std::to_string(std::accumulate(series.buckets.begin(), series.buckets.end(), uint64_t{0}));
    point["explicitBounds"] = metric.bounds;
    for (const uint64_t count : series.buckets) {
        point["bucketCounts"].push_back(std::to_string(count));
    }
    return point;
}

json metric_json(const Metric &metric, Nanos started, Nanos now) {
    constexpr int kCumulative = 2;
    json data;
    for (const Metric::Series &series : metric.series) {
        data["dataPoints"].push_back(point_json(metric, series, started, now));
    }
    if (metric.kind != Metric::Kind::gauge) {
        data["aggregationTemporality"] = kCumulative;
    }
    if (metric.kind == Metric::Kind::counter) {
        data["isMonotonic"] = true;
    }
    constexpr const char *kKinds[] = {"sum", "gauge", "histogram"};
    constexpr const char *kUnits[] = {"", "s", "By"};
    return {{"name", metric.name},
            {"description", metric.meaning},
            {"unit", kUnits[static_cast<size_t>(metric.unit)]},
            {kKinds[static_cast<size_t>(metric.kind)], std::move(data)}};
}

// Returns an ExportMetricsServiceRequest, and adds the number of its data points to points.
std::string request_json(const Node &node, const std::vector<Metric> &metrics, size_t &points) {
    const Nanos now = std::max(node.system().clock().now().wall, node.started());
    json request;
    json &resource = request["resourceMetrics"][0];
    // Prometheus makes the label job from the service, and the alerts compare the nodes of one job.
    std::vector<Attribute> attributes = node.resource();
    std::ranges::find(attributes, "service.name", &Attribute::first)->second = node.system().name();
    for (const Attribute &attribute : attributes) {
        const auto &[key, value] = attribute;
        const int64_t *const number = std::get_if<int64_t>(&value);
        resource["resource"]["attributes"].push_back(number ? attribute_json(key, *number)
                                                            : attribute_json(key, std::get<std::string>(value)));
    }
    json &scope = resource["scopeMetrics"][0];
    scope["scope"]["name"] = "motet";
    for (const Metric &metric : metrics) {
        if (!metric.series.empty()) {
            scope["metrics"].push_back(metric_json(metric, node.started(), now));
            points += metric.series.size();
        }
    }
    return request.dump(-1, ' ', false, json::error_handler_t::replace);
}

}  // namespace

Status MetricsExporter::start(Nanos interval) {
    Result<std::thread> thread = start_thread("motet-metrics", [this, interval] { run(interval); });
    if (!thread.ok()) {
        return std::move(thread.status());
    }
    thread_ = std::move(thread.value());
    return {};
}

void MetricsExporter::finish() {
    constexpr Nanos kLastExport = 500 * kMillisecond;
    {
        const std::lock_guard lock(mutex_);
        end_ = true;
    }
    ending_.notify_one();
    if (thread_.joinable()) {
        collector_->hurry(kLastExport);
        thread_.join();
    }
}

// The first export is at once, so that the collector has the counters while they are 0.
void MetricsExporter::run(Nanos interval) {
    for (bool last = false;;) {
        const auto next = std::chrono::steady_clock::now() + std::chrono::nanoseconds(interval);
        send();
        if (last) {
            return;
        }
        std::unique_lock lock(mutex_);
        last = ending_.wait_until(lock, next, [this] { return end_; });
    }
}

void MetricsExporter::send() {
    Result<std::vector<Metric>> metrics = node_.metric_values();
    if (metrics.status().code() == Code::CLOSED) {  // the node was killed
        return;
    }
    size_t points = 0;
    const Status sent = metrics.ok() ? collector_->send(request_json(node_, metrics.value(), points), points)
                                     : std::move(metrics.status());
    if (!sent.ok() && !failed_) {
        node_.system().log().warning("metrics are not exported: " + sent.message());
    } else if (sent.ok() && failed_) {
        node_.system().log().info("metrics are exported again");
    }
    failed_ = !sent.ok();
}

}  // namespace motet::otlp
