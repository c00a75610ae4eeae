#include "core/entity/durable/key_listing.h"

#include <msgpack.hpp>

#include <algorithm>

#include "core/entity/durable/durables.h"
#include "core/entity/step/output.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/context.h"
#include "core/local/actor/path.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet::durable {

namespace {

constexpr int32_t kMaxKeysOfPage = 1000;

struct ListKeysFields {
    std::string_view prefix;
    std::string_view page_token;
    int64_t limit = 0;

    static constexpr std::string_view names[] = {"prefix", "page_token", "limit"};
    static constexpr size_t kRequired = 0;
    auto fields(auto use) { return use(prefix, page_token, limit); }
};

struct KeyPageKeys {
    static constexpr std::string_view names[] = {"keys", "next_page_token"};
};

// The token is the first key of the next page, escaped because a key can have any bytes. So a listing holds nothing
// between its pages, and any node can continue it.
struct KeyListing {
    Status answer(Result<std::vector<std::string>> found, const Durables &durables) const {
        if (!found.ok()) {
            Ask::fail(*request, Code::IO, "the store " + durables.report().name + ": " + found.status().message(),
                      nullptr);
            return std::move(found.status());
        }
        std::vector<std::string> keys;
        std::string token;
        for (const std::string &key : found.value()) {
            if (key.starts_with(prefix) && std::ssize(keys) < limit) {
                keys.push_back(readable_name(name_of_key(key)));
            } else if (key.starts_with(prefix)) {
                token = name_of_key(key);
            }
        }
        (void)hold(request->sender())
            ->tell(types::key_page, encode_body<KeyPageKeys>(keys, token), nullptr, request->trace());
        return {};
    }

    OwnedEnvelope request;
    std::string prefix;
    int32_t limit;
};

struct KeyRange {
    store::ActorId first;
    int32_t most;
};

}  // namespace

void list_keys(Context &context, const std::string &path) {
    Durables &durables = Durables::of(context.system());
    const Envelope &request = *context.envelope();
    const auto fields = decode<ListKeysFields>(request.payload());
    if (!fields || !request.sender() || !request.sender()->is_ask()) {
        return context.drop(Code::INVALID, "a ListKeys must be asked, and has a prefix, a page_token and a limit");
    }
    if (fields->limit < 0 || fields->limit > kMaxKeysOfPage) {
        return context.drop(Code::INVALID, "the limit of a page of keys is 0 to " + std::to_string(kMaxKeysOfPage) +
                                               ", not " + std::to_string(fields->limit));
    }
    if (!durables.queue().find_layout(path)) {
        return context.drop(Code::INVALID_STATE, "these entities are not durable, so they have no stored keys");
    }
    OwnedEnvelope copy(request.copy());
    if (!copy) {
        return context.drop(Code::NO_MEMORY);
    }
    hold_ask(*copy);
    const std::string prefix(fields->prefix);
    const auto listing = std::make_shared<const KeyListing>(
        KeyListing{std::move(copy), prefix, fields->limit == 0 ? kMaxKeysOfPage : static_cast<int32_t>(fields->limit)});
    Job job = make_job(
        Lane::operators, KeyRange{{path, std::max(prefix, unescape_name(fields->page_token))}, listing->limit + 1},
        [](store::StoreQueries &store, const KeyRange &range) { return store.list_keys(range.first, range.most); },
        [listing, &durables](const KeyRange &, auto found) { return listing->answer(std::move(found), durables); });
    job.is_wanted = [listing] { return is_open_ask(*listing->request); };
    const Status queued = durables.post(std::move(job));
    if (!queued.ok()) {
        context.drop(queued.code(), queued.message());
    }
}

}  // namespace motet::durable
