#include "core/entity/task/task_payloads.h"

#include <msgpack.hpp>

#include "core/entity/step/stored_message.h"
#include "core/local/message/body.h"
#include "core/local/message/scanner.h"

namespace motet::durable {

namespace {

void pack_raw(BodyPacker &packer, std::string_view bytes) {
    packer.pack_bin_body(bytes.data(), static_cast<uint32_t>(bytes.size()));
}

// Packs the header of a map with further entries, and returns the entries that it has.
std::string_view widen_map(BodyPacker &packer, Bytes map, uint32_t more) {
    Scanner scanner(map);
    packer.pack_map(scanner.next().count + more);
    return {scanner.position(), reinterpret_cast<const char *>(map.data() + map.size())};
}

}  // namespace

ByteVector call_of_attempt(Bytes call, const std::string &id, int32_t attempt) {
    return encode_value([&](BodyPacker &packer) {
        const std::string_view entries = widen_map(packer, call, 2);
        packer.pack("$task").pack(id).pack("$attempt").pack(attempt);
        pack_raw(packer, entries);
    });
}

std::string item_of_task(std::string_view type, Bytes payload) {
    constexpr std::string_view kValue = "\x81\xa5value";
    const bool is_msgpack = type.find('+') == type.npos && !payload.empty();
    if (!is_msgpack) {
        const ByteVector binary = encode_value(payload);
        return std::string(kValue).append(binary.begin(), binary.end());
    }
    return std::string(Scanner(payload).next().is(Field::Kind::map) ? "" : kValue)
        .append(reinterpret_cast<const char *>(payload.data()), payload.size());
}

ByteVector page_of_items(std::span<const std::string> items) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(1).pack("value").pack_array(static_cast<uint32_t>(items.size()));
        for (uint64_t id = 0; const std::string &item : items) {
            const std::string_view entries = widen_map(packer, view_of(item), 1);
            packer.pack("id").pack(++id);
            pack_raw(packer, entries);
        }
    });
}

}  // namespace motet::durable
