#include "core/entity/durable/discard.h"

#include <sodium.h>

#include "core/entity/step/origin.h"
#include "core/store/rules.h"

namespace motet::durable {

// Two operators can find the same rows, so each outcome has an id.
Result<int64_t> discard_and_tell(store::Store &store, const store::Selection &selection, store::Millis now) {
    constexpr store::Millis kDay = 86'400'000;
    const store::Message failure = make_failure(Code::FAILED, "an operator has discarded the post");
    Result<int64_t> count = store.discard(selection);
    for (store::MessageQuery query{.path = {}, .key = {}, .only_parked = true, .after = {}}; count.ok();) {
        Result<std::vector<store::StoredMessage>> page = store.list_messages(query);
        if (!page.ok()) {
            return std::move(page.status());
        }
        if (page.value().empty()) {
            break;
        }
        store::Batch batch;
        batch.now = now;
        randombytes_buf(&batch.nonce, sizeof batch.nonce);
        for (const auto &[row, message] : page.value()) {
            query.after = row;
            if (const size_t before = batch.posts.size(); message.starts == store::kDiscarded) {
                batch.handled.push_back(row);
                add_outcome(batch, message, &failure);
                if (batch.posts.size() > before) {
                    batch.posts.back().once = "discarded " + store::public_id(message);
                    batch.posts.back().expires = now + kDay;
                }
            }
        }
        if (Result<bool> stored = batch.handled.empty() ? true : store.commit(batch); !stored.ok()) {
            return std::move(stored.status());
        }
    }
    return count;
}

}  // namespace motet::durable
