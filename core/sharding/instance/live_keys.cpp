#include "core/sharding/instance/live_keys.h"

#include <msgpack.hpp>

#include <algorithm>
#include <mutex>
#include <set>

#include "core/base/hash.h"
#include "core/durable/key_listing.h"
#include "core/durable/step/output.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/context.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/path.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

struct PartitionQuestionKeys {
    static constexpr std::string_view names[] = {"prefix", "page_token", "limit", "one_partition"};
};

// The keys are escaped, because they can have any bytes. The token is the first one that the answer leaves out.
struct PartitionKeys {
    std::vector<std::string> keys;
    std::string next_page_token;

    static constexpr std::string_view names[] = {"keys", "next_page_token"};
    auto fields(auto use) { return use(keys, next_page_token); }
};

// Collects the answers of the partitions, on any threads.
class LiveListing {
  public:
    LiveListing(durable::OwnedEnvelope request, durable::KeyRequest wanted, int partitions)
        : request_(std::move(request)), wanted_(std::move(wanted)), missing_(partitions) {}

    void take(const Status &status, const Envelope *reply) {
        const auto answer = reply ? decode<PartitionKeys>(reply->payload()) : std::nullopt;
        std::unique_lock lock(mutex_);
        if (missing_ == 0) {
            return;  // it has failed
        }
        missing_ = answer ? missing_ - 1 : 0;
        if (!answer) {
            lock.unlock();
            Ask::fail(*request_, status.ok() ? Code::MALFORMED : status.code(),
                      "a partition has not listed its keys: " + status.message(), nullptr);
            return;
        }
        merge(*answer);
        if (missing_ == 0) {
            std::vector<std::string> keys = std::move(keys_);
            const std::optional<std::string> end = std::move(end_);
            lock.unlock();
            finish(std::move(keys), end);
        }
    }

  private:
    void merge(const PartitionKeys &answer) MOTET_REQUIRES(mutex_) {
        for (const std::string &name : answer.keys) {
            keys_.push_back(unescape_name(name));
        }
        if (std::string next = unescape_name(answer.next_page_token); !next.empty() && (!end_ || next < *end_)) {
            end_ = std::move(next);
        }
    }

    // The page must end before the first key that any partition has left out. A key that moves can be in two answers.
    void finish(std::vector<std::string> keys, const std::optional<std::string> &end) const {
        std::ranges::sort(keys);
        keys.erase(std::ranges::unique(keys).begin(), keys.end());
        if (end) {
            keys.erase(std::ranges::lower_bound(keys, *end), keys.end());
            keys.push_back(*end);
        }
        const size_t certain = keys.size() - (end ? 1 : 0);
        durable::reply_with_keys(*request_, keys, std::min(certain, static_cast<size_t>(wanted_.limit)));
    }

    const durable::OwnedEnvelope request_;
    const durable::KeyRequest wanted_;
    std::mutex mutex_;
    int missing_ MOTET_GUARDED_BY(mutex_);
    std::vector<std::string> keys_ MOTET_GUARDED_BY(mutex_);
    std::optional<std::string> end_ MOTET_GUARDED_BY(mutex_);
};

// Returns one key of each partition.
std::vector<std::string> keys_of_all_partitions(size_t count) {
    std::vector<std::string> keys(count);
    for (size_t number = 0, missing = count; missing > 0; ++number) {
        const std::string key = "keys-" + std::to_string(number);
        if (std::string &place = keys[stable_hash(key) % count]; place.empty()) {
            place = key;
            --missing;
        }
    }
    return keys;
}

}  // namespace

bool asks_one_partition(const Context &context) {
    return decode_field<bool>(context.envelope()->payload(), "one_partition").value_or(false);
}

// The hash spreads the keys of a page evenly, so a little more than twice its share from each partition fills it.
void list_live_keys(Context &context, int partitions) {
    constexpr int32_t kReserve = 32;
    constexpr Nanos kLongest = 3600 * kSecond;  // the deadline of the request comes first
    const std::optional<durable::KeyRequest> wanted = durable::read_key_request(context);
    if (!wanted) {
        return;
    }
    durable::OwnedEnvelope request(context.envelope()->copy());
    if (!request) {
        return context.drop(Code::NO_MEMORY);
    }
    hold_ask(*request);
    const int32_t share = std::min(wanted->limit, 2 * wanted->limit / partitions + kReserve);
    const ByteVector question =
        encode_body<PartitionQuestionKeys>(wanted->prefix, name_of_key(wanted->first), share, true);
    const auto listing = std::make_shared<LiveListing>(std::move(request), *wanted, partitions);
    const auto done = [listing](const Status &status, Envelope *reply) {
        listing->take(status, durable::OwnedEnvelope(reply).get());
    };
    System &system = context.system();
    for (const std::string &key : keys_of_all_partitions(static_cast<size_t>(partitions))) {
        const Ref entity(make_counted<EntityRef>(system, Ptr<EntityGroup>(entities_below(context.self())), key));
        const Result<Ptr<Ask>> asked =
            Ask::send(system, *entity, types::list_keys, question,
                      AskOptions(kLongest, context.envelope()->sender()).without_caller(), {}, done);
        if (!asked.ok()) {
            return listing->take(asked.status(), nullptr);
        }
    }
}

void answer_with_live_keys(Context &context, const std::function<void(const NameVisitor &)> &each_name) {
    const std::optional<durable::KeyRequest> wanted = durable::read_key_request(context);
    if (!wanted) {
        return;
    }
    const size_t most = static_cast<size_t>(wanted->limit) + 1;
    std::set<std::string, std::less<>> first;
    each_name([&](std::string_view name) {
        const std::string unescaped = name.contains('%') ? unescape_name(name) : std::string();
        const std::string_view key = unescaped.empty() ? name : unescaped;
        if (key >= wanted->first && key.starts_with(wanted->prefix) && (first.size() < most || key < *first.rbegin())) {
            first.emplace(key);
            if (first.size() > most) {
                first.erase(std::prev(first.end()));
            }
        }
    });
    PartitionKeys answer;
    for (const std::string &key : first) {
        (answer.keys.size() + 1 < most ? answer.keys.emplace_back() : answer.next_page_token) = name_of_key(key);
    }
    (void)context.reply(types::key_page, encode_fields(std::move(answer)));
}

}  // namespace motet
