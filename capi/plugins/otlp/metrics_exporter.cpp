#include "capi/plugins/otlp/metrics_exporter.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <numeric>
#include <string>
#include <vector>

#include "core/base/thread.h"
#include "core/base/trace/otlp.h"

namespace motet::otlp {
namespace {

void put_point(Writer &out, const Metric &metric, const Metric::Series &series, Nanos started, Nanos now) {
    const bool is_histogram = metric.kind == Metric::Kind::histogram;
    Writer point(out, DataField::points);
    point.add_fixed64(PointField::start, static_cast<uint64_t>(started));
    point.add_fixed64(PointField::time, static_cast<uint64_t>(now));
    for (const auto &[label, value] : series.labels) {
        put_attribute(point, is_histogram ? HistogramField::attributes : NumberField::attributes, label, value);
    }
    if (!is_histogram) {  // JSON has no infinity
        return point.add_double(NumberField::value, std::min(series.value, std::numeric_limits<double>::max()));
    }
    point.add_fixed64(HistogramField::count,
                      std::accumulate(series.buckets.begin(), series.buckets.end(), uint64_t{0}));
    point.add_double(HistogramField::sum, series.value);
    point.add_packed_fixed64(HistogramField::buckets, series.buckets.begin(), series.buckets.end());
    point.add_packed_double(HistogramField::bounds, metric.bounds.begin(), metric.bounds.end());
}

void put_metric(Writer &out, const Metric &metric, Nanos started, Nanos now) {
    constexpr int32_t kCumulative = 2;
    constexpr uint32_t kKinds[] = {MetricField::sum, MetricField::gauge, MetricField::histogram};
    constexpr const char *kUnits[] = {"", "s", "By"};
    Writer item(out, ScopeItemsField::items);
    item.add_string(MetricField::name, metric.name);
    item.add_string(MetricField::description, metric.meaning);
    item.add_string(MetricField::unit, kUnits[static_cast<size_t>(metric.unit)]);
    Writer data(item, kKinds[static_cast<size_t>(metric.kind)]);
    for (const Metric::Series &series : metric.series) {
        put_point(data, metric, series, started, now);
    }
    if (metric.kind != Metric::Kind::gauge) {
        data.add_enum(DataField::temporality, kCumulative);
    }
    if (metric.kind == Metric::Kind::counter) {
        data.add_bool(DataField::is_monotonic, true);
    }
}

// Returns an ExportMetricsServiceRequest, and adds the number of its data points to points.
std::string request_of_metrics(const Node &node, const std::vector<Metric> &metrics, size_t &points) {
    const Nanos now = std::max(node.system().clock().now().wall, node.started());
    // Prometheus makes the label job from the service, and the alerts compare the nodes of one job.
    std::vector<Attribute> resource = node.resource();
    std::ranges::find(resource, "service.name", &Attribute::first)->second = node.system().name();
    std::string items;
    Writer out(items);
    for (const Metric &metric : metrics) {
        if (!metric.series.empty()) {
            put_metric(out, metric, node.started(), now);
            points += metric.series.size();
        }
    }
    return request_of(resource, items);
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
    const Status sent = metrics.ok() ? collector_->send(request_of_metrics(node_, metrics.value(), points), points)
                                     : std::move(metrics.status());
    if (!sent.ok() && sent.code() != failure_) {
        node_.system().log().warning("metrics are not exported: " + sent.message());
    } else if (sent.ok() && failure_ != Code::OK) {
        node_.system().log().info("metrics are exported again");
    }
    failure_ = sent.code();
}

}  // namespace motet::otlp
