// The origin of a post says where its outcome goes: its reply, or the news that it was parked. It is stored with the
// post, so that any later owner of the receiver can store the outcome in the same transaction that ends the post.
// Knows: how an outcome is stored for each kind of sender. Must never know: actors, asks.
#pragma once

#include <string>

#include "core/call/post.h"
#include "core/durable/step/fate.h"
#include "core/local/message/message.h"
#include "core/store/store.h"

namespace motet {
class Contracts;
}
namespace motet::contract {
struct Schema;
}

namespace motet::durable {

struct Origin {
    enum class Kind : uint8_t {  // the numbers are stored
        none = 0,                // a reminder, or a post from outside without an idempotency key
        caller = 2,              // a call with such a key, whose receipt gets the outcome
        inbox = 3,               // a row of that table; see store/inbox.h
        call = 4,                // a post of an entity, which has named the calls that get the outcome
        outcome = 5,             // the outcome of such a post or of a task. Its receiver gets the call in `done`
    };
    Kind kind = Kind::none;
    std::string id = {};  // for a caller, its idempotency key; for the outcome of a task, the id of that

    int32_t count = 0;        // of the partitions of the sender, if that is an entity
    store::Millis first = 0;  // the first time of a reminder with an interval, because a retry changes that of its row

    // Of a caller; see store::Receipt.
    store::Millis lasts = 0;  // for how long the receipt stays after the end of the call
    int64_t digest = 0;
    int64_t client = 0;
    uint64_t seed = 0;  // the hash of the id of the store if the caller waits for the reply; see message_id_of()

    // Of a call. An empty type stands for none.
    struct Callback {
        std::string type = {};
        std::string data = {};

        auto fields(auto use) { return use(type, data); }
    };
    Callback done = {};
    Callback failed = {};

    std::string trace = {};  // of the attempt that has ended a task, if it has a span; see stored_trace()

    static constexpr size_t kRequired = 8;
    auto fields(auto use) { return use(kind, id, count, first, lasts, digest, client, seed, done, failed, trace); }

    // Returns whether the post has come with a wish for its reply, so that no caller has been told that it is stored.
    bool is_awaited() const { return seed != 0; }

    // Work whose origin is unreadable must not run, because its outcome would be lost. of() returns an empty origin for
    // it, so it has no listener, and its refusal parks it.
    static bool is_readable(std::string_view stored);
    static Origin of(const store::Message &message);
    static Kind kind_of(const store::Message &message);  // without decoding the rest
    std::string encode() const;
};

// Returns the refusal that parks work of which a stored column is unreadable.
Status unreadable_work(std::string_view column);

// A post that its receiver gets at once, without a row. Its step stores only its receipt, or the post if its
// handler was interrupted.
inline bool is_unstored(const store::Message &message) { return message.id == 0; }

// A receipt stays for days, also if no caller ever wants its reply.
constexpr size_t kMaxRememberedReply = size_t{1} << 20;

// A digest tells whether a call repeats another. It has hashes of the method, and of the values of its arguments as a
// host reads them. reader: the schema of that host; nullptr if it has none.
int64_t digest_of(const PostFields &call, const contract::Schema *reader);

// Returns the digest that this node stores.
int64_t digest_at_host(const PostFields &call, const Contracts &contracts);

// Returns whether a call repeats the one with this digest. A host of another release can have stored that, or one with
// format 22.
bool has_digest(const PostFields &call, int64_t digest, const Contracts &contracts);

// Returns a cryptographic hash of the input, as 32 hexadecimal digits.
std::string derived_id(const std::string &input);

// Returns the id that the handler of a post or reminder sees.
std::string message_id_of(const store::Message &message);

// Returns a message with the id that its origin has, if any.
store::Post post_of(store::Message message);

// Returns what a step keeps of the reply to a post; no type if it is not worth keeping. Errors: those of make_row().
Result<store::Message> make_reply(const store::Message &post, TypeId type, Bytes payload);

store::Message make_failure(Code code, std::string_view text, Reason reason = Reason::none);

Listener listener_of(const store::Message &message);

// Adds the outcome of a post to the batch that ends it. reply: nullptr if its handler has sent none. frees_id: the
// reply is a failure, after which the id of the post is unused.
void add_outcome(store::Batch &batch, const store::Message &post, const store::Message *reply, bool frees_id = false);

// Gives the receipt of a post that is parked its failure, if it has one. Repetitions get that until an operator acts.
void add_parking(store::Batch &batch, const store::Message &post, const store::Message &failure);

}  // namespace motet::durable
