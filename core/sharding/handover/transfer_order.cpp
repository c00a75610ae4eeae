#include "core/sharding/handover/transfer_order.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include "core/local/actor/entity_ref.h"
#include "core/local/message/message.h"

namespace motet {

Ptr<const Hop> transfer_hop(uint64_t number, uint64_t node, const std::string &path) {
    return make_counted<Hop>(std::to_string(number) + ":" + std::to_string(node) + ":" + path);
}

void restore_transfer_order(std::vector<Envelope *> &messages, const std::string &path) {
    using Numbered = std::vector<std::pair<uint64_t, size_t>>;  // number and place
    std::map<std::string, Numbered> by_origin;
    for (size_t place = 0; place < messages.size(); ++place) {
        for (const std::string &hop : messages[place]->hops().first) {
            uint64_t number = 0;
            const auto [origin, error] = std::from_chars(hop.c_str(), hop.c_str() + hop.size(), number);
            if (error == std::errc() && *origin == ':' && hop.ends_with(':' + path)) {
                by_origin[origin].emplace_back(number, place);
                break;
            }
        }
    }
    std::vector<Envelope *> result = messages;
    for (const auto &[origin, arrived] : by_origin) {
        Numbered sent = arrived;
        std::sort(sent.begin(), sent.end());
        for (size_t i = 0; i < sent.size(); ++i) {
            result[arrived[i].second] = messages[sent[i].second];
        }
    }
    messages.swap(result);
}

constexpr char kOldestHop[] = "previous-host";

static bool is_marked_as_oldest(const Envelope *message) {
    const Hops hops = message->hops();
    return std::ranges::find(hops.first, kOldestHop) != hops.first.end();
}

// A message keeps only its first hops, and may have waited through several moves. So this one replaces all but the key.
void mark_as_oldest(Envelope &message) {
    const Hops hops{{message.hops().first.front(), kOldestHop}, 2};
    message.clear_hops();
    message.set_hops(hops);
}

// The other hops go too, so that the next transfer has room for its own.
void forget_transfers(Envelope *message) {
    const auto is_transfer = [](const std::string &hop) {
        return hop[0] >= '0' && hop[0] <= '9' && hop.contains(":/");
    };
    if (std::ranges::none_of(message->hops().first, is_transfer)) {
        return;
    }
    if (is_marked_as_oldest(message)) {
        return mark_as_oldest(*message);
    }
    const std::string entity(addressed_entity(*message));
    message->clear_hops();
    if (!entity.empty()) {
        message->set_hops({{entity}, 1});
    }
}

void put_oldest_first(std::vector<Envelope *> &messages) {
    std::stable_partition(messages.begin(), messages.end(), is_marked_as_oldest);
    std::ranges::stable_partition(messages, [](const Envelope *each) { return each->type() == types::entity_fields; });
}

}  // namespace motet
