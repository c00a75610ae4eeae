#include "core/features/contract/protocol.h"

#include <msgpack.hpp>
#include <sodium.h>

#include "core/cluster/state/member_data.h"
#include "core/features/contract/catalog.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet::contract {

namespace {

constexpr size_t kDigestSize = 16;
static_assert(std::string_view(kTypesKey).size() + Summary::kSize <= kMaxTypesSize);

struct AnnouncementFields {
    uint64_t uid = 0;
    Bytes summary;

    static constexpr std::string_view names[] = {"uid", "summary"};
    auto fields(auto use) { return use(uid, summary); }
};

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
    const std::string summary = announcement.summary.bytes();
    return encode_fields(
        AnnouncementFields{announcement.uid, {reinterpret_cast<const uint8_t *>(summary.data()), summary.size()}});
}

ByteVector encode(const Request &request) { return encode_fields(request); }

ByteVector encode(const Page &page) { return encode_fields(page); }

std::optional<Announcement> decode_announcement(Bytes payload) {
    const auto read = decode<AnnouncementFields>(payload);
    const std::optional<Summary> summary =
        read ? Summary::parse({reinterpret_cast<const char *>(read->summary.data()), read->summary.size()})
             : std::nullopt;
    return summary ? std::optional(Announcement{read->uid, *summary}) : std::nullopt;
}

std::optional<Request> decode_request(Bytes payload) { return decode<Request>(payload); }

std::optional<Page> decode_page(Bytes payload) {
    const auto page = decode<Page>(payload);
    return page && page->lines.ends_with('\n') && page->lines.size() <= kMaxSchemaSize + 1 ? page : std::nullopt;
}

ByteVector encode_mismatch(std::string_view type, std::string_view node, bool incompatible,
                           std::string_view description) {
    return encode_body<keys::ContractMismatch>(type, node, incompatible, description);
}

}  // namespace motet::contract
