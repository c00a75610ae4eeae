#include "core/features/client/protocol.h"

#include <msgpack.hpp>
#include <set>

#include "core/cluster/state/state.h"
#include "core/local/message/fields.h"

namespace motet {

using Packer = msgpack::packer<msgpack::sbuffer>;

static ByteVector packed_bytes(const msgpack::sbuffer &buffer) {
    return {buffer.data(), buffer.data() + buffer.size()};
}

ByteVector encode_question(const ClientQuestion &question) {
    msgpack::sbuffer buffer;
    Packer(buffer).pack_map(2).pack("search").pack(question.search).pack("change").pack(question.change);
    return packed_bytes(buffer);
}

ByteVector encode_answer(const ClientAnswer &answer) {
    msgpack::sbuffer buffer;
    Packer packer(buffer);
    packer.pack_map(answer.state.empty() ? 2 : 3).pack("search").pack(answer.search).pack("change").pack(answer.change);
    if (!answer.state.empty()) {
        packer.pack("state").pack_bin(static_cast<uint32_t>(answer.state.size()));
        packer.pack_bin_body(reinterpret_cast<const char *>(answer.state.data()),
                             static_cast<uint32_t>(answer.state.size()));
    }
    return packed_bytes(buffer);
}

std::optional<ClientQuestion> decode_question(Bytes bytes) {
    const auto fields = find_fields(bytes, {"search", "change"});
    if (!fields || !(*fields)[0].is(Field::Kind::integer) || !(*fields)[1].is(Field::Kind::integer)) {
        return std::nullopt;
    }
    return ClientQuestion{(*fields)[0].integer, (*fields)[1].integer};
}

std::optional<ClientAnswer> decode_answer(Bytes bytes) {
    const std::optional<ClientQuestion> head = decode_question(bytes);
    const auto fields = find_fields(bytes, {"state"});
    if (!head || !fields || !(*fields)[0].is_optional(Field::Kind::binary)) {
        return std::nullopt;
    }
    const std::string_view state = (*fields)[0].bytes;
    return ClientAnswer{head->search, head->change, {reinterpret_cast<const uint8_t *>(state.data()), state.size()}};
}

std::optional<AvailableNodes::Nodes> decode_available(Bytes state) {
    using Map = std::map<std::string, msgpack::object>;
    constexpr size_t kMaxText = 1024;
    constexpr size_t kMaxDepth = 8;
    AvailableNodes::Nodes nodes;
    try {
        const msgpack::unpack_limit limit(kMaxMembers, kMaxMembers * kMaxRoles, kMaxText, 0, 0, kMaxDepth);
        const msgpack::object_handle handle =
            msgpack::unpack(reinterpret_cast<const char *>(state.data()), state.size(), nullptr, nullptr, limit);
        const Map fields = handle->as<Map>();
        const auto unreachable = fields.at("unreachable").as<std::set<std::string>>();
        for (const Map &member : fields.at("members").as<std::vector<Map>>()) {
            const auto text = member.at("address").as<std::string>();
            const std::optional<MemberStatus> status = status_of(member.at("status").as<std::string>());
            Result<Address> address = Address::parse(text);
            if (!status || !address.ok()) {
                return std::nullopt;
            }
            if (takes_work(*status) && !unreachable.contains(text)) {
                nodes.emplace(UniqueAddress{std::move(address.value()), member.at("uid").as<uint64_t>()},
                              member.at("roles").as<std::vector<std::string>>());
            }
        }
    } catch (const std::exception &) {  // from msgpack or at()
        return std::nullopt;
    }
    return nodes;
}

}  // namespace motet
