#include "core/features/map/entry_body.h"

#include <msgpack.hpp>

#include "core/features/map/crdts.h"
#include "core/local/message/body.h"

namespace motet {

using Packer = msgpack::packer<msgpack::sbuffer>;

static void pack_entry(Packer &packer, std::string_view key, const Entry *entry) {
    const bool there = entry && !entry->removed();
    packer.pack_map(there ? 3 : 1).pack("key").pack(key);
    if (there) {
        const auto size = static_cast<uint32_t>(entry->payload.size());
        packer.pack("type").pack(entry->type).pack("payload").pack_bin(size);
        packer.pack_bin_body(reinterpret_cast<const char *>(entry->payload.data()), size);
    }
}

static ByteVector bytes_of(const msgpack::sbuffer &buffer) { return {buffer.data(), buffer.data() + buffer.size()}; }

ByteVector encode_entry(std::string_view key, const Entry *entry) {
    msgpack::sbuffer buffer;
    Packer packer(buffer);
    pack_entry(packer, key, entry);
    return bytes_of(buffer);
}

ByteVector encode_entries(const Entries::Selection &entries) {
    msgpack::sbuffer buffer;
    Packer packer(buffer);
    packer.pack_map(1).pack("entries").pack_array(static_cast<uint32_t>(entries.size()));
    for (const auto &[key, entry] : entries) {
        pack_entry(packer, key, entry);
    }
    return bytes_of(buffer);
}

ByteVector encode_merged_data(std::string_view key, const Entries &entries) {
    const DataValues values = DataValues::read(entries, key);
    return encode_body<keys::MergedData>(key, values.counters, values.sets, values.flags, values.registers);
}

ByteVector encode_data_updated(std::string_view key) { return encode_body<keys::DataUpdated>(key); }

}  // namespace motet
