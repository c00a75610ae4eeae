// Answers the request for the stored keys of entities. Knows: pages. Must never know: which entities run.
#pragma once

#include <string>

namespace motet {
class Context;
}

namespace motet::durable {

// Handles the ListKeys of the context. The reply follows when the store has been read. path: that of the entities.
void list_keys(Context &context, const std::string &path);

}  // namespace motet::durable
