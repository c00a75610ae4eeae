// Sends the spans of a node to a collector.
// Knows: the settings trace.otlp.*. Must never know: the content of spans.
#pragma once

#include "core/node/node.h"

namespace motet::otlp {

// Errors: BAD_VALUE (a setting), NO_MEMORY, NO_THREAD.
Status export_spans(Node &node);

}  // namespace motet::otlp
