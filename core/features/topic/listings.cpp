#include "core/features/topic/listings.h"

#include <algorithm>

#include "core/local/actor/cell.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/system.h"

namespace motet {

ByteVector Listings::of(const std::string &topic) const {
    std::vector<std::string> actors;
    const auto add = [&](const Address &node, const Subscriptions &subscriptions) {
        for (const auto &[actor, group] : subscriptions.of(topic)) {
            actors.push_back(node.text() + actor);
        }
    };
    add(self_.system().address(), directory_.own());
    for (const auto &[address, peer] : directory_.peers()) {
        if (peer.is_reachable) {
            add(address, peer.subscriptions);
        }
    }
    std::sort(actors.begin(), actors.end());
    return encode_listing(topic, actors);
}

bool Listings::watch(const std::string &topic, const std::string &actor, Ptr<Cell> watcher) {
    if (all_.size() >= kMaxWatches && !watches(topic, actor)) {
        return false;
    }
    all_[{topic, actor}] = {.watcher = std::move(watcher)};
    due_.insert(topic);
    return true;
}

void Listings::unwatch(const std::string &topic, const std::string &actor) { all_.erase({topic, actor}); }

void Listings::changed(const std::string &topic) {
    if (const auto first = all_.lower_bound({topic, ""}); first != all_.end() && first->first.first == topic) {
        due_.insert(topic);
    }
}

void Listings::send() {
    for (const std::string &topic : std::exchange(due_, {})) {
        const ByteVector listing = of(topic);
        const uint64_t hash =
            std::hash<std::string_view>()({reinterpret_cast<const char *>(listing.data()), listing.size()});
        for (auto at = all_.lower_bound({topic, ""}); at != all_.end() && at->first.first == topic; ++at) {
            Watch &watch = at->second;
            Cell &watcher = *watch.watcher;
            if (watch.sent == hash || watcher.stopped()) {
                continue;
            }
            if (MailboxLoad(watcher).is_writable(listing.size()) &&
                watcher.tell(types::listing, listing, &self_, {}) == Code::OK) {
                watch.sent = hash;
            } else {
                refused_.insert(topic);
            }
        }
    }
}

}  // namespace motet
