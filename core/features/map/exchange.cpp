#include "core/features/map/exchange.h"

#include <msgpack.hpp>

#include "core/base/trace/wire_context.h"
#include "core/features/map/parts.h"
#include "core/local/message/fields.h"
#include "core/local/message/type_table.h"

namespace motet {

namespace {

constexpr uint32_t kEntryElements = 6;  // without the trace

// Appends MessagePack to existing bytes.
struct Sink {
    ByteVector &bytes;
    void write(const char *data, size_t size) { bytes.insert(bytes.end(), data, data + size); }
};
using SinkPacker = msgpack::packer<Sink>;

void pack_bytes(SinkPacker &packer, Bytes bytes) {
    packer.pack_bin(static_cast<uint32_t>(bytes.size()));
    packer.pack_bin_body(reinterpret_cast<const char *>(bytes.data()), static_cast<uint32_t>(bytes.size()));
}

std::pair<std::string, Entry> read_entry(const msgpack::object &object) {
    const auto elements = object.as<std::vector<msgpack::object>>();
    const ByteVector trace = elements.size() > kEntryElements ? elements.back().as<ByteVector>() : ByteVector();
    return {elements.at(0).as<std::string>(),
            {.type = elements.at(1).as<std::string>(),
             .payload = elements.at(2).as<ByteVector>(),
             .ephemeral = elements.at(3).as<bool>(),
             .version = {elements.at(4).as<uint64_t>(), elements.at(5).as<uint64_t>()},
             .trace = TraceContext::from_bytes(trace.data(), trace.size())}};
}

bool is_valid_entry(const std::string &key, const Entry &entry) {
    return entry.version.time <= INT64_MAX &&
           (is_part(key) ? Part::is_valid(key, entry)
                         : !key.empty() && key.size() <= kMaxKey && entry.type.size() <= TypeTable::kMaxNameSize);
}

}  // namespace

ByteVector encode_exchange(const Exchange &exchange) {
    ByteVector bytes;
    Sink sink{bytes};
    SinkPacker packer(sink);
    packer.pack_map(3).pack("kind").pack(static_cast<uint8_t>(exchange.kind)).pack("number").pack(exchange.number);
    packer.pack("data");
    pack_bytes(packer, exchange.data);
    return bytes;
}

std::optional<Exchange> decode_exchange(Bytes bytes) {
    const auto fields = find_fields(bytes, {"kind", "number", "data"});
    if (!fields || !(*fields)[0].is(Field::Kind::integer) || !(*fields)[1].is(Field::Kind::integer) ||
        !(*fields)[2].is(Field::Kind::binary)) {
        return std::nullopt;
    }
    const auto &[kind, number, data] = *fields;
    if (kind.integer < static_cast<uint8_t>(Exchange::Kind::begin) ||
        kind.integer > static_cast<uint8_t>(Exchange::Kind::done)) {
        return std::nullopt;
    }
    return Exchange{static_cast<Exchange::Kind>(kind.integer),
                    number.integer,
                    {reinterpret_cast<const uint8_t *>(data.bytes.data()), data.bytes.size()}};
}

void append_entry(ByteVector &entries, std::string_view key, const Entry &entry) {
    Sink sink{entries};
    SinkPacker packer(sink);
    packer.pack_array(kEntryElements + (entry.trace.none() ? 0 : 1)).pack(key).pack(entry.type);
    pack_bytes(packer, entry.payload);
    packer.pack(entry.ephemeral).pack(entry.version.time).pack(entry.version.node);
    if (!entry.trace.none()) {
        std::array<uint8_t, TraceContext::kSize> trace;
        write_wire_context(entry.trace, trace.data());
        pack_bytes(packer, trace);
    }
}

std::optional<std::vector<std::pair<std::string, Entry>>> decode_entries(Bytes entries) {
    constexpr size_t kMaxDepth = 2;
    const msgpack::unpack_limit limit(kEntryElements + 1, 0, 2 * kMaxKey + Part::kMaxAdded, kMaxValue, 0, kMaxDepth);
    std::vector<std::pair<std::string, Entry>> read;
    try {
        for (size_t at = 0; at < entries.size();) {
            const msgpack::object_handle handle = msgpack::unpack(reinterpret_cast<const char *>(entries.data()),
                                                                  entries.size(), at, nullptr, nullptr, limit);
            read.push_back(read_entry(*handle));
            if (!is_valid_entry(read.back().first, read.back().second)) {
                return std::nullopt;
            }
        }
    } catch (const std::exception &) {  // from msgpack or at()
        return std::nullopt;
    }
    return read;
}

ByteVector encode_sums(const Entries::Sums &sums, std::string_view after) {
    ByteVector bytes;
    bytes.reserve(sizeof sums + after.size());
    for (const uint64_t sum : sums) {
        for (int shift = 0; shift < 64; shift += 8) {
            bytes.push_back(static_cast<uint8_t>(sum >> shift));
        }
    }
    bytes.insert(bytes.end(), after.begin(), after.end());
    return bytes;
}

std::optional<std::pair<Entries::Sums, std::string_view>> decode_sums(Bytes bytes) {
    Entries::Sums sums{};
    if (bytes.size() < sizeof sums) {
        return std::nullopt;
    }
    for (size_t i = 0; i < sizeof sums; ++i) {
        sums[i / 8] |= static_cast<uint64_t>(bytes[i]) << i % 8 * 8;
    }
    const Bytes after = bytes.subspan(sizeof sums);
    return std::pair(sums, std::string_view(reinterpret_cast<const char *>(after.data()), after.size()));
}

}  // namespace motet
