#include "core/features/topic/topic_protocol.h"

#include <algorithm>
#include <msgpack.hpp>

#include "core/features/topic/topic_path.h"
#include "core/local/message/body.h"
#include "core/local/message/fields.h"

namespace motet {

ByteVector encode_topic_update(const TopicUpdate &update) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_array(8).pack(update.from).pack(update.to).pack(update.from_client).pack(update.wants_reply);
        packer.pack(update.received).pack(update.base).pack(update.version);
        packer.pack_array(static_cast<uint32_t>(update.changes.size()));
        for (const SubscriptionChange &change : update.changes) {
            packer.pack_array(3).pack(change.topic).pack(change.actor).pack(change.group);
        }
    });
}

// A subscriber is one incarnation of an actor on the node that sends the change.
static bool is_valid_change(const SubscriptionChange &change) {
    const Result<ActorPath> actor = ActorPath::parse(change.actor);
    const size_t max_group = is_service(change.topic) ? 0 : kMaxGroupSize;
    return is_topic_name(change.topic) && actor.ok() && actor.value().exact() && actor.value().incarnation != 0 &&
           actor.value().local_text() == change.actor && (!change.group || change.group->size() <= max_group);
}

std::optional<TopicUpdate> decode_topic_update(Bytes bytes) {
    constexpr size_t kDepth = 3;
    constexpr size_t kSmallestChange = 16;
    using Parts = std::vector<msgpack::object>;
    if (bytes.size() > kMaxSubscriptionBytes + kTopicUpdateOverhead) {
        return std::nullopt;
    }
    try {
        const msgpack::unpack_limit limit(8 + bytes.size() / kSmallestChange, 0, kMaxLocalPathSize + 32, 0, 0, kDepth);
        const msgpack::object_handle handle =
            msgpack::unpack(reinterpret_cast<const char *>(bytes.data()), bytes.size(), nullptr, nullptr, limit);
        const auto parts = handle->as<Parts>();
        TopicUpdate update{.from = parts.at(0).as<uint64_t>(),
                           .to = parts.at(1).as<uint64_t>(),
                           .from_client = parts.at(2).as<bool>(),
                           .wants_reply = parts.at(3).as<bool>(),
                           .received = parts.at(4).as<uint64_t>(),
                           .base = parts.at(5).as<uint64_t>(),
                           .version = parts.at(6).as<uint64_t>()};
        for (const Parts &change : parts.at(7).as<std::vector<Parts>>()) {
            update.changes.push_back({change.at(0).as<std::string>(), change.at(1).as<std::string>(),
                                      change.at(2).as<std::optional<std::string>>()});
        }
        const bool is_valid = update.from != 0 && update.version != 0 && update.base <= update.version &&
                              std::all_of(update.changes.begin(), update.changes.end(), is_valid_change);
        return is_valid ? std::optional(std::move(update)) : std::nullopt;
    } catch (const std::exception &) {  // from msgpack or at()
        return std::nullopt;
    }
}

ByteVector encode_listing(const std::string &topic, const std::vector<std::string> &actors) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(2).pack("path").pack(topic).pack("actors").pack_array(static_cast<uint32_t>(actors.size()));
        for (const std::string &path : actors) {
            packer.pack_ext(path.size(), kRefExtension).pack_ext_body(path.data(), static_cast<uint32_t>(path.size()));
        }
    });
}

}  // namespace motet
