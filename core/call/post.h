// The payload of a motet.Post. A program writes the first four fields, and the nodes on its way add the others.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/local/message/signals.h"

namespace motet {

// What the node of a caller says about a call with an idempotency key. The receipts of format 22 have these hashes.
struct CallHashes {
    uint64_t signature = 0;  // of the caller's schema of the method; 0: it has none
    uint64_t arguments = 0;  // by that schema; never 0
};

struct PostFields {
    std::string_view type;
    Bytes payload = {};
    std::string_view id = {};
    bool wants_reply = false;
    int64_t repetition = 0;  // how often its ask has sent it before
    uint64_t client = 0;     // that has sent it; 0: a member has
    uint64_t signature = 0;  // this and the next: see CallHashes. Both are 0 until its ask has sent it
    uint64_t arguments = 0;
    Bytes carried = {};  // see CarriedReplies

    static constexpr std::string_view names[] = {"type",   "payload",   "id",        "wants_reply", "repetition",
                                                 "client", "signature", "arguments", "carried"};
    static constexpr size_t kRequired = 2;
    auto fields(auto use) {
        return use(type, payload, id, wants_reply, repetition, client, signature, arguments, carried);
    }
};

ByteVector encode_post(const PostFields &post);

// A stored failure is the outcome of its post, so a repetition would only get it again, whatever its code suggests.
ByteVector encode_stored_failure(Code code, std::string_view text);
bool is_stored_failure(Bytes body);

// A failure that leaves the id of its post unused is the outcome only of the copies that its host has seen. So it names
// the last of them. The second function returns nothing for any other failure.
ByteVector with_repetition(Bytes stored_failure, int64_t repetition);
std::optional<int64_t> repetition_in(Bytes failure);

}  // namespace motet
