#include "core/features/topic/topic_protocol.h"

#include <algorithm>
#include <msgpack.hpp>

#include "core/features/topic/topic_path.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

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
    constexpr size_t kSmallestChange = 16;
    if (bytes.size() > kMaxSubscriptionBytes + kTopicUpdateOverhead) {
        return std::nullopt;
    }
    auto update = decode<TopicUpdate>(bytes, {.depth = 3,
                                              .array = 8 + bytes.size() / kSmallestChange,
                                              .map = 0,
                                              .text = kMaxLocalPathSize + 32,
                                              .binary = 0,
                                              .extension = 0});
    const bool is_valid = update && update->from != 0 && update->version != 0 && update->base <= update->version &&
                          std::all_of(update->changes.begin(), update->changes.end(), is_valid_change);
    return is_valid ? std::move(update) : std::nullopt;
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
