// Batch: a handler that takes the waiting messages of one type at once.
//
//     using Messages = motet::Messages<motet::Batch<Embed>>;
//
//     void receive(motet::Context &, const motet::Batch<Embed> &batch) {
//         for (const auto &[embed, call] : batch) {
//             call.reply(Vector{model_.encode(embed.text)}); // or call.fail()
//         }
//     }
//
// MailboxOptions::batch_size is the largest number of members; its default is 1. The actor does not wait for further
// messages. The handler can be a coroutine (motet/coroutine.hpp), and can return a std::vector with a reply for each
// member.
//
// - A message that does not fit its struct, or whose caller has given up, is left out.
// - If the handler throws, the actor fails once, and so do all asks without a reply. But if the actor resumes, as it
//   does in a worker process, each of these asks is handled again, alone.
// - Skip a member whose caller gives up later: use Call::canceled() instead of Call::check(), which ends the batch.
// - Asks of the handler inherit no call; see motet::within().
// - The current message of the context is the first member. So use the call of each member to reply.
#pragma once

#include <motet/call.hpp>

#include <vector>

namespace motet {

template <class M> struct BatchMember {
    M message;
    Call call;
};

// One or more messages, in the order of their arrival.
template <class M> using Batch = std::vector<BatchMember<M>>;

}  // namespace motet
