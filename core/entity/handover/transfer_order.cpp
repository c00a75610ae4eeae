#include "core/entity/handover/transfer_order.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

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

}  // namespace motet
