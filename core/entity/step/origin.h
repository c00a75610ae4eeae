// The origin of a post says where its outcome goes: its reply, or the news that it was parked. It is stored with the
// post, so that any later owner of the receiver can store the outcome in the same transaction that ends the post.
// Knows: how an outcome is stored for each kind of sender. Must never know: actors, asks.
#pragma once

#include <string>

#include "core/features/contract/content_hash.h"
#include "core/local/message/message.h"
#include "core/store/store.h"

namespace motet::durable {

struct Origin {
    enum class Kind : uint8_t {
        none,    // a reminder, or a post from outside without an id
        actor,   // a durable actor, which gets the outcome as a post
        caller,  // a post with an id, whose receipt gets the outcome
        reply,   // the message is an outcome itself. It has none, so two actors never reply to each other for ever
    };
    Kind kind = Kind::none;
    std::string key = {};        // of the actor; for a caller, the value of store::Post::once
    std::string path = {};       // of the actor
    int32_t count = 0;           // of its partitions
    bool is_for_entity = false;  // the key of the receiver means something to the actor, unlike that of a job

    // Of a caller; see store::Receipt.
    store::Millis expires = 0;
    int64_t digest = 0;
    int64_t client = 0;
    uint64_t seed = 0;  // the hash of the id of the store if the caller waits for the reply; see message_id_of()

    auto fields(auto use) { return use(kind, key, path, count, is_for_entity, expires, digest, client, seed); }

    static Origin of(const store::Message &message);
    std::string encode() const;
};

// A post that its receiver gets at once, without a row. Its step stores only its receipt, or the post if it fails.
inline bool is_unstored(const store::Message &message) { return message.id == 0; }

// A digest tells whether a post repeats another. It has two halves, because a host may not have declared the type yet:
// hash_of_content() without the schema, and with it. reader: nullptr if there is none.
inline bool is_same_digest(int64_t first, int64_t second) {
    return first >> 32 == second >> 32 || static_cast<uint32_t>(first) == static_cast<uint32_t>(second);
}
int64_t digest_of(const store::Message &message, const contract::Schema *reader);

// Returns how the values of store::Post::once begin for one key, and for no other.
inline std::string prefix_of_ids(const std::string &key) { return std::to_string(key.size()) + ":" + key; }

// Returns the id that the handler of a post or reminder sees.
std::string message_id_of(const store::Message &message);

// Returns a message with the id that its origin has, if any.
store::Post post_of(store::Message message);

// Returns what a step keeps of the reply to a post; no type if it is not worth keeping. Errors: those of make_row().
Result<store::Message> make_reply(const store::Message &post, TypeId type, Bytes payload, const TraceContext &trace);

// Add the outcome of a post to the batch that ends it. reply: nullptr if its handler has sent none.
void add_success(store::Batch &batch, const store::Message &post, const store::Message *reply);
void add_parking(store::Batch &batch, const store::Message &post, std::string_view error);

}  // namespace motet::durable
