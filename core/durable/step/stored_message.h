// Converts between the messages of the engine and the rows of a store.
// Knows: which payloads can be stored, and how they name their key. Must never know: steps.
#pragma once

#include "core/call/call_rules.h"
#include "core/durable/report/actor_names.h"
#include "core/durable/step/layout.h"
#include "core/local/actor/method_rules.h"
#include "core/local/actor/system.h"
#include "core/store/store.h"

namespace motet {
class Contracts;
}

namespace motet::durable {

constexpr size_t kMaxStoredNameSize = 256;  // of a reminder, and of the id of a post

inline Bytes view_of(std::string_view data) { return {reinterpret_cast<const uint8_t *>(data.data()), data.size()}; }

inline store::Millis wall_time(const System &system) { return system.clock().now().wall / kMillisecond; }

// Returns about how much memory a stored message takes.
inline size_t size_of(const store::Message &message) {
    return sizeof message + message.actor.key.size() + message.data.size() + message.origin.size() +
           message.sender.key.size();
}

// Returns a row with only a type and data. Errors: INVALID, TOO_LARGE.
Result<store::Message> make_row(TypeId type, Bytes payload);

// Returns the row of a post. key: of its receiver; none: the actors have no keys. Errors: INVALID,
// TOO_LARGE.
Result<store::Message> make_post(const Layout &layout, std::optional<std::string> key, TypeId type, Bytes payload);

// Returns what a motet.Post stores for its receiver. seed: see Origin. Errors: those of make_post(), MALFORMED,
// TYPE_MISMATCH.
struct OpenedPost {
    store::Post stored;
    bool wants_reply = false;
    int64_t repetition = 0;    // as in PostFields
    store::Millis lasts = 0;   // see Origin
    bool is_outdated = false;  // its caller has had an answer to another copy, which may say that it has had no effect
    Bytes carried = {};        // as in PostFields
};
Result<OpenedPost> open_post(System &system, const Layout &layout, const std::string &key, const Envelope &post,
                             uint64_t seed);

// Returns the line of the posts to a key from the process that has made an ask. A process is known by its address.
int64_t line_of_process(std::string_view key, const ActorRef *sender);

// Returns the refusal if a reply is one, and otherwise no error. A caller takes a refusal to mean that nothing has
// happened, so it must undo its step also if the handler has sent it as a reply.
Status refusal_in(TypeId reply, Bytes payload);

// Returns the number of a type; 0 if this process can learn no further names.
TypeId learn_type(std::string_view name);

// Returns the method that a row calls, for the log.
std::string type_in_text(const store::Message &message);

// Returns the message of a row, without a sender. Its type is 0 if this process can learn no further names.
// contracts: unless nullptr, they give a callback its outcome.
Envelope *make_envelope(const store::Message &message, const Contracts *contracts = nullptr);

// Does the same for a post that was a row of the inbox, whose JSON only its receiver's host can convert. The text of a
// row never becomes the name of a type, since a process can learn only so many.
std::pair<Envelope *, CallCheck> open_inbox_post(const store::Message &post, const Layout &layout,
                                                 const Contracts &contracts);

}  // namespace motet::durable
