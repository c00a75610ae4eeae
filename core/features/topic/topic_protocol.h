// Encodes and decodes the updates between the directories of two nodes, and encodes listings.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/features/topic/subscriptions.h"
#include "core/local/message/signals.h"

namespace motet {

// The bytes of an update besides its changes are fewer than this.
constexpr size_t kTopicUpdateOverhead = 128;

// Versions count the changes of the subscriptions of one node, from 1. 0 stands for no copy.
struct TopicUpdate {
    uint64_t from = 0;  // the uids of the two nodes
    uint64_t to = 0;
    bool from_client = false;
    bool wants_reply = false;
    uint64_t received = 0;  // the version of the sender's copy of the receiver's subscriptions
    uint64_t base = 0;      // the changes lead from this version of the sender's subscriptions
    uint64_t version = 0;   // to this one
    std::vector<SubscriptionChange> changes = {};

    auto fields(auto use) { return use(from, to, from_client, wants_reply, received, base, version, changes); }
};

ByteVector encode_topic_update(const TopicUpdate &update);

// Returns nothing for other bytes, and if a path, a group or the sender's uid is not valid.
std::optional<TopicUpdate> decode_topic_update(Bytes bytes);

// actors: full paths.
ByteVector encode_listing(const std::string &topic, const std::vector<std::string> &actors);

}  // namespace motet
