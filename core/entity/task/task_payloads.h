// The payloads that the engine makes for the handler of a task, and from its items.
#pragma once

#include <span>
#include <string>

#include "core/local/message/message.h"
#include "core/local/message/signals.h"

namespace motet::durable {

// Returns the map of a call with "$task" and "$attempt" before its entries.
ByteVector call_of_attempt(Bytes call, const std::string &id, int32_t attempt);

// Returns an item of a stream as {"value": X}, which that of a method is already. X has the bytes of another codec.
std::string item_of_task(std::string_view type, Bytes payload);

// Returns the page of such items, as motet/rows.h describes it.
ByteVector page_of_items(std::span<const std::string> payloads);

}  // namespace motet::durable
