// Sends the spans and the metrics of a node to a collector, until the node ends.
// Knows: the settings otlp.* and metrics.*. Must never know: the content of spans and metrics.
#pragma once

#include "core/node/node.h"

namespace motet::otlp {

// Errors: BAD_VALUE (a setting), NO_MEMORY, NO_THREAD.
Status export_spans(Node &node);
Status export_metrics(Node &node);

}  // namespace motet::otlp
