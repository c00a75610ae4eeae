#include "core/durable/discard.h"

#include "core/call/post.h"
#include "core/durable/step/origin.h"
#include "core/store/rules.h"

namespace motet::durable {

// Replaces the discarded messages by their outcomes, and returns their number. If another operator has ended one of
// these rows meanwhile, the store refuses the batch, and the page is listed again.
static Result<int64_t> tell_senders(store::StoreAdmin &store, store::MessageQuery query, const char *why,
                                    store::Millis now, int64_t nonce) {
    constexpr int kMostRefusals = 100;
    const store::Message failure = make_failure(Code::FAILED, why);
    for (int64_t count = 0, refusals = 0;;) {
        Result<std::vector<store::StoredMessage>> page = store.list_messages(query);
        if (!page.ok()) {
            return std::move(page.status());
        }
        if (page.value().empty()) {
            return count;
        }
        store::Batch batch;
        batch.now = now;
        batch.nonce = nonce ^ count;
        for (const auto &[row, message] : page.value()) {
            if (message.is_discarded) {
                batch.handled.push_back(row);
                if (message.sender.path != query.path ||
                    message.sender.key != query.key) {  // that would bring an erased key back
                    add_outcome(batch, message, &failure);
                }
            }
        }
        if (Status stored = batch.handled.empty() ? Status() : store.commit_outcomes(batch); stored.ok()) {
            query.after = page.value().back().row;
            count += std::ssize(batch.handled);
        } else if (stored.code() != Code::NOT_FOUND || ++refusals == kMostRefusals) {
            return stored;
        }
    }
}

Result<int64_t> discard_and_tell(store::StoreAdmin &store, const store::Selection &selection, store::Millis now,
                                 int64_t nonce, const store::Change &by) {
    Result<int64_t> count = store.discard(selection, by);
    Result<int64_t> told =
        count.ok() ? tell_senders(store, {"", {}, true, {}}, "an operator has discarded the post", now, nonce) : 0;
    return std::move(told.ok() ? count : told);
}

// One text fits a post that was handled and one that was not, because a receipt does not say which it was.
Result<store::Erased> erase_and_tell(store::StoreAdmin &store, const store::ActorId &actor,
                                     const std::optional<std::string> &after, store::Millis now, int64_t nonce,
                                     const store::Change &by) {
    constexpr const char *kWhy = "an operator has erased the data of the key, with this call and any result of it; a "
                                 "call with the same idempotency key has no effect";
    const ByteVector reply = encode_stored_failure(Code::FAILED, kWhy);
    Result<store::Erased> erased =
        store.erase({.actor = actor,
                     .anonymous = after ? "" : Origin{Origin::Kind::call}.encode(),
                     .reply = {make_failure(Code::FAILED, kWhy).type, 0, {reply.begin(), reply.end()}},
                     .after = after.value_or(""),
                     .now = now},
                    by);
    if (!erased.ok()) {
        return erased;
    }
    Result<int64_t> told = tell_senders(store, {actor.path, actor.key, true, {}}, kWhy, now, nonce);
    erased.value().count += told.ok() ? told.value() : 0;
    return told.ok() ? std::move(erased) : std::move(told.status());
}

}  // namespace motet::durable
