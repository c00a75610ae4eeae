// The payloads that the engine makes for the handler of a task, and from its items.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/local/message/message.h"
#include "core/local/message/signals.h"

namespace motet::durable {

// Returns the map of a call with "$task" and "$attempt" before its entries.
ByteVector call_of_attempt(Bytes call, const std::string &id, int32_t attempt);

// Returns an item of a stream as {"value": X}, which that of a method is already.
std::string item_of_task(Bytes payload);

// Returns the page of such items, as motet/binding/step.h describes it.
ByteVector page_of_items(std::span<const std::string> payloads);

// Returns the pause if a failure is a refusal such as "RetryAfter: 1500ms". That is how each language asks for one,
// because a refusal passes streams, and restarts nothing.
std::optional<Nanos> retry_after(const Status &failure);

}  // namespace motet::durable
