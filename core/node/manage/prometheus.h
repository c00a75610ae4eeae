// Writes metrics in the text format of Prometheus, version 0.0.4.
#pragma once

#include <string>
#include <vector>

#include "core/node/manage/metric.h"

namespace motet {

// Each name is the one that Prometheus gives the metric if it arrives by OTLP.
std::string prometheus_text(const std::vector<Metric> &metrics);

}  // namespace motet
