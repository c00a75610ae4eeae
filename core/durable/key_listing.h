// Answers the request for the stored keys of entities. Knows: pages. Must never know: which entities run.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

namespace motet {
class Context;
class Envelope;
}  // namespace motet

namespace motet::durable {

// Handles the ListKeys of the context. The reply follows when the store has been read. path: that of the entities.
void list_keys(Context &context, const std::string &path);

// A valid ListKeys.
struct KeyRequest {
    std::string prefix;
    std::string first;  // no key of the page is less
    int32_t limit = 0;  // at least 1
};

// Reads the ListKeys of the context. Drops it, and returns nothing, if it is not valid.
std::optional<KeyRequest> read_key_request(Context &context);

// Replies with the first `count` of some sorted keys. If there is a further one, the next page begins with it.
void reply_with_keys(const Envelope &request, std::span<const std::string> keys, size_t count);

}  // namespace motet::durable
