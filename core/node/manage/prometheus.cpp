#include "core/node/manage/prometheus.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

#include "core/base/json.h"

namespace motet {

namespace {

std::string prometheus_name(const Metric &metric) {
    std::string name = metric.name;
    std::replace(name.begin(), name.end(), '.', '_');
    name += metric.unit == Metric::Unit::seconds ? "_seconds" : metric.unit == Metric::Unit::bytes ? "_bytes" : "";
    return metric.kind == Metric::Kind::counter ? name + "_total" : name;
}

std::string prometheus_number(double number) {
    std::array<char, 32> text;  // std::to_chars() does not depend on the locale
    return {text.data(), std::to_chars(text.begin(), text.end(), number, std::chars_format::general, 15).ptr};
}

// A byte that is not UTF-8 would make Prometheus reject the whole scrape.
void put_label_value(std::string &out, std::string_view value) {
    while (!value.empty()) {
        const size_t length = utf8_length(value);
        if (length == 0) {
            out += "\xEF\xBF\xBD";
        } else if (value[0] == '\\' || value[0] == '"' || value[0] == '\n') {
            out += {'\\', value[0] == '\n' ? 'n' : value[0]};
        } else {
            out += value.substr(0, length);
        }
        value.remove_prefix(std::max<size_t>(length, 1));
    }
}

void put_sample(std::string &out, const std::string &name, const Metric::Labels &labels, double value) {
    out += name;
    char separator = '{';
    for (const auto &[label, text] : labels) {
        out.append(1, std::exchange(separator, ',')).append(label).append("=\"");
        put_label_value(out, text);
        out += '"';
    }
    out.append(labels.empty() ? " " : "} ").append(prometheus_number(value)).append("\n");
}

void put_histogram(std::string &out, const std::string &name, const std::vector<double> &bounds,
                   const Metric::Series &series) {
    const std::string bucket = name + "_bucket";
    Metric::Labels labels = series.labels;
    labels.emplace_back("le", "");
    double count = 0;
    for (size_t i = 0; i < series.buckets.size(); ++i) {
        count += static_cast<double>(series.buckets[i]);
        labels.back().second = i < bounds.size() ? prometheus_number(bounds[i]) : "+Inf";
        put_sample(out, bucket, labels, count);
    }
    put_sample(out, name + "_sum", series.labels, series.value);
    put_sample(out, name + "_count", series.labels, count);
}

}  // namespace

std::string prometheus_text(const std::vector<Metric> &metrics) {
    constexpr std::array kKinds = {"counter", "gauge", "histogram"};
    std::string out;
    for (const Metric &metric : metrics) {
        const std::string name = prometheus_name(metric);
        out += "# HELP " + name + " " + metric.meaning + "\n# TYPE " + name + " " +
               kKinds[static_cast<size_t>(metric.kind)] + "\n";
        for (const Metric::Series &series : metric.series) {
            if (metric.kind == Metric::Kind::histogram) {
                put_histogram(out, name, metric.bounds, series);
            } else {
                put_sample(out, name, series.labels, series.value);
            }
        }
    }
    return out;
}

}  // namespace motet
