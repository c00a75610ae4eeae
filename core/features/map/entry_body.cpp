#include "core/features/map/entry_body.h"

#include <msgpack.hpp>

#include "core/features/map/crdts.h"
#include "core/local/message/body.h"

namespace motet {

static void pack_entry(BodyPacker &packer, std::string_view key, const Entry *entry) {
    const bool there = entry && !entry->removed();
    packer.pack_map(there ? 3 : 1).pack("key").pack(key);
    if (there) {
        packer.pack("type").pack(entry->type).pack("payload");
        pack_value(packer, Bytes(entry->payload));
    }
}

ByteVector encode_entry(std::string_view key, const Entry *entry) {
    return encode_value([&](BodyPacker &packer) { pack_entry(packer, key, entry); });
}

ByteVector encode_entries(const Entries::Selection &entries) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(1).pack("entries").pack_array(static_cast<uint32_t>(entries.size()));
        for (const auto &[key, entry] : entries) {
            pack_entry(packer, key, entry);
        }
    });
}

ByteVector encode_merged_data(std::string_view key, const Entries &entries) {
    const DataValues values = DataValues::read(entries, key);
    return encode_body<keys::MergedData>(key, values.counters, values.sets, values.flags, values.registers);
}

ByteVector encode_data_updated(std::string_view key) { return encode_body<keys::DataUpdated>(key); }

}  // namespace motet
