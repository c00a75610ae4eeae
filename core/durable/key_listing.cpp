#include "core/durable/key_listing.h"

#include <msgpack.hpp>

#include <algorithm>

#include "core/durable/durables.h"
#include "core/durable/step/output.h"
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

struct KeyListing {
    Status answer(Result<std::vector<std::string>> found, const Durables &durables) const {
        if (!found.ok()) {
            Ask::fail(*request, Code::IO, "the store " + durables.report().name + ": " + found.status().message(),
                      nullptr);
            return std::move(found.status());
        }
        std::erase_if(found.value(), [this](const std::string &key) { return !key.starts_with(wanted.prefix); });
        reply_with_keys(*request, found.value(), std::min(found.value().size(), static_cast<size_t>(wanted.limit)));
        return {};
    }

    OwnedEnvelope request;
    KeyRequest wanted;
};

struct KeyRange {
    store::ActorId first;
    int32_t most;
};

}  // namespace

std::optional<KeyRequest> read_key_request(Context &context) {
    const Envelope &request = *context.envelope();
    const auto fields = decode<ListKeysFields>(request.payload());
    if (!fields || !request.sender() || !request.sender()->is_ask()) {
        context.drop(Code::INVALID, "a ListKeys must be asked, and has a prefix, a page_token and a limit");
        return std::nullopt;
    }
    if (fields->limit < 0 || fields->limit > kMaxKeysOfPage) {
        context.drop(Code::INVALID, "the limit of a page of keys is 0 to " + std::to_string(kMaxKeysOfPage) + ", not " +
                                        std::to_string(fields->limit));
        return std::nullopt;
    }
    const std::string prefix(fields->prefix);
    return KeyRequest{prefix, std::max(prefix, unescape_name(fields->page_token)),
                      fields->limit == 0 ? kMaxKeysOfPage : static_cast<int32_t>(fields->limit)};
}

// The token is the first key of the next page, escaped because a key can have any bytes. So a listing holds nothing
// between its pages, and any node can continue it.
void reply_with_keys(const Envelope &request, std::span<const std::string> keys, size_t count) {
    std::vector<std::string> page;
    for (const std::string &key : keys.first(count)) {
        page.push_back(readable_name(name_of_key(key)));
    }
    const std::string token = count < keys.size() ? name_of_key(keys[count]) : "";
    (void)hold(request.sender())
        ->tell(types::key_page, encode_body<KeyPageKeys>(page, token), nullptr, request.trace());
}

void list_keys(Context &context, const std::string &path) {
    Durables &durables = Durables::of(context.system());
    const std::optional<KeyRequest> wanted = read_key_request(context);
    OwnedEnvelope copy(wanted ? context.envelope()->copy() : nullptr);
    if (!copy) {
        return wanted ? context.drop(Code::NO_MEMORY) : void();
    }
    hold_ask(*copy);
    const auto listing = std::make_shared<const KeyListing>(KeyListing{std::move(copy), *wanted});
    Job job = make_job(
        Lane::operators, KeyRange{{path, wanted->first}, wanted->limit + 1},
        [](store::StoreQueries &store, const KeyRange &range) { return store.list_keys(range.first, range.most); },
        [listing, &durables](const KeyRange &, auto found) { return listing->answer(std::move(found), durables); });
    job.is_wanted = [listing] { return is_open_ask(*listing->request); };
    const Status queued = durables.post(std::move(job));
    if (!queued.ok()) {
        context.drop(queued.code(), queued.message());
    }
}

}  // namespace motet::durable
