#include "core/entity/task/task_payloads.h"

#include <msgpack.hpp>

#include "core/base/text.h"
#include "core/entity/step/step_rows.h"
#include "core/entity/step/stored_message.h"
#include "core/local/message/body.h"
#include "core/local/message/fields.h"

namespace motet::durable {

ByteVector call_of_attempt(Bytes call, const std::string &id, int32_t attempt) {
    const std::vector<MapEntry> entries = entries_of_map(call).value_or(std::vector<MapEntry>());
    ByteSink sink;
    BodyPacker packer(sink);
    packer.pack_map(static_cast<uint32_t>(entries.size() + 2)).pack("$task").pack(id).pack("$attempt").pack(attempt);
    for (const MapEntry &entry : entries) {
        sink.bytes.insert(sink.bytes.end(), entry.whole.begin(), entry.whole.end());
    }
    return std::move(sink.bytes);
}

std::string item_of_task(std::string_view type, Bytes payload) {
    constexpr std::string_view kValue = "\x81\xa5value";
    const bool is_msgpack = type.find('+') == type.npos && !payload.empty();
    if (!is_msgpack) {
        const ByteVector binary = encode_value(payload);
        return std::string(kValue).append(binary.begin(), binary.end());
    }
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

}  // namespace motet::durable
