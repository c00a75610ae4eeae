#include "core/features/contract/protocol.h"

#include <msgpack.hpp>
#include <sodium.h>

#include "core/cluster/state/member_data.h"
#include "core/features/contract/catalog.h"
#include "core/local/message/body.h"
#include "core/local/message/fields.h"

namespace motet::contract {

namespace {

constexpr size_t kDigestSize = 16;
static_assert(std::string_view(kTypesKey).size() + Summary::kSize <= kMaxTypesSize);

bool is_natural(const motet::Field &field) { return field.is(motet::Field::Kind::integer) && !field.negative; }

}  // namespace

std::string Summary::bytes() const {
    return std::string{static_cast<char>(refuses), static_cast<char>(count >> 8), static_cast<char>(count)} + digest;
}

// The other bits of the first byte are reserved.
std::optional<Summary> Summary::parse(std::string_view bytes) {
    if (bytes.size() != kSize) {
        return std::nullopt;
    }
    const uint64_t count = uint64_t{static_cast<uint8_t>(bytes[1])} << 8 | static_cast<uint8_t>(bytes[2]);
    const Summary summary{count, std::string(bytes.substr(kSize - kDigestSize)), (bytes[0] & 1) != 0};
    return count > 0 && count <= kMaxCatalogTypes ? std::optional(summary) : std::nullopt;
}

void Digest::add(std::string_view schema) {
    std::array<uint8_t, crypto_hash_sha256_BYTES> hash;
    crypto_hash_sha256(hash.data(), reinterpret_cast<const uint8_t *>(schema.data()), schema.size());
    hashes_.insert(hash);
}

std::string Digest::bytes() const {
    crypto_hash_sha256_state state;
    crypto_hash_sha256_init(&state);
    for (const auto &hash : hashes_) {
        crypto_hash_sha256_update(&state, hash.data(), hash.size());
    }
    uint8_t all[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_final(&state, all);
    return std::string(reinterpret_cast<const char *>(all), kDigestSize);
}

ByteVector encode(const Announcement &announcement) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(2).pack("uid").pack(announcement.uid).pack("summary");
        packer.pack_bin(Summary::kSize).pack_bin_body(announcement.summary.bytes().data(), Summary::kSize);
    });
}

ByteVector encode(const Request &request) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(2).pack("first").pack(request.first).pack("count").pack(request.count);
    });
}

ByteVector encode(const Page &page) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(3).pack("uid").pack(page.uid).pack("first").pack(page.first).pack("lines").pack(page.lines);
    });
}

std::optional<Announcement> decode_announcement(Bytes payload) {
    const auto fields = find_fields(payload, {"uid", "summary"});
    if (!fields || !is_natural((*fields)[0]) || !(*fields)[1].is(motet::Field::Kind::binary)) {
        return std::nullopt;
    }
    const std::optional<Summary> summary = Summary::parse((*fields)[1].bytes);
    return summary ? std::optional(Announcement{(*fields)[0].integer, *summary}) : std::nullopt;
}

std::optional<Request> decode_request(Bytes payload) {
    const auto fields = find_fields(payload, {"first", "count"});
    if (!fields || !is_natural((*fields)[0]) || !is_natural((*fields)[1])) {
        return std::nullopt;
    }
    return Request{(*fields)[0].integer, (*fields)[1].integer};
}

std::optional<Page> decode_page(Bytes payload) {
    const auto fields = find_fields(payload, {"uid", "first", "lines"});
    if (!fields || !is_natural((*fields)[0]) || !is_natural((*fields)[1]) ||
        !(*fields)[2].is(motet::Field::Kind::text)) {
        return std::nullopt;
    }
    const Page page{(*fields)[0].integer, (*fields)[1].integer, (*fields)[2].bytes};
    return page.lines.ends_with('\n') && page.lines.size() <= kMaxSchemaSize + 1 ? std::optional(page) : std::nullopt;
}

ByteVector encode_mismatch(std::string_view type, std::string_view node, bool incompatible,
                           std::string_view description) {
    return encode_body<keys::ContractMismatch>(type, node, incompatible, description);
}

}  // namespace motet::contract
