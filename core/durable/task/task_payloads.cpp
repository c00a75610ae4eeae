#include "core/durable/task/task_payloads.h"

#include <msgpack.hpp>

#include "core/base/config/value.h"
#include "core/base/text.h"
#include "core/durable/step/step_rows.h"
#include "core/durable/step/stored_message.h"
#include "core/local/message/body.h"
#include "core/local/message/fields.h"

namespace motet::durable {

ByteVector call_of_attempt(Bytes call, const std::string &id, int32_t attempt) {
    const std::vector<MapEntry> entries = entries_of_map(call).value_or(std::vector<MapEntry>());
    ByteSink sink;
    BodyPacker packer(sink);
    packer.pack_map(static_cast<uint32_t>(entries.size() + 2));
    packer.pack("$task").pack(id).pack("$attempt").pack(attempt);
    for (const MapEntry &entry : entries) {
        sink.bytes.insert(sink.bytes.end(), entry.whole.begin(), entry.whole.end());
    }
    return std::move(sink.bytes);
}

std::string item_of_task(Bytes payload) {
    constexpr std::string_view kValue = "\x81\xa5value";
    const std::optional<std::vector<MapEntry>> entries = entries_of_map(payload);
    const bool is_wrapped =
        entries && (entries->empty() || (entries->size() == 1 && equal_folded(entries->front().name, "value")));
    return std::string(is_wrapped ? "" : kValue).append(reinterpret_cast<const char *>(payload.data()), payload.size());
}

ByteVector page_of_items(std::span<const std::string> payloads) {
    std::vector<std::string> items;
    for (const std::string &payload : payloads) {
        items.push_back(make_item(std::ssize(items) + 1, payload));
    }
    return make_page(items);
}

// The time usually comes from a provider, so one that has passed or is absurd must not end the task.
std::optional<Nanos> retry_after(const Status &failure) {
    constexpr std::string_view kName = "RetryAfter: ", kUnit = "ms";
    constexpr int64_t kYear = int64_t{365} * 86'400'000;
    const std::string_view text = failure.message();
    if (failure.code() != Code::REFUSAL || !text.starts_with(kName) || !text.ends_with(kUnit)) {
        return std::nullopt;
    }
    const auto time = parse_integer(text.substr(kName.size(), text.size() - kName.size() - kUnit.size()));
    return time ? std::optional(std::clamp<int64_t>(*time, 0, kYear) * kMillisecond) : std::nullopt;
}

}  // namespace motet::durable
