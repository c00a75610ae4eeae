// Writes metrics in the text format of Prometheus, version 0.0.4.
// Knows: the format, and how Prometheus translates the names of OpenTelemetry. Must never know: a single metric.
#pragma once

#include <string>
#include <vector>

#include "core/node/manage/metric.h"

namespace motet {

// Each name is the one that Prometheus gives the metric if it arrives by OTLP.
std::string prometheus_text(const std::vector<Metric> &metrics);

}  // namespace motet
