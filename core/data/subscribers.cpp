#include "core/data/subscribers.h"

#include <algorithm>

#include "core/data/entry_body.h"
#include "core/message/type_table.h"

namespace motet {

void Subscribers::add(const Ref &subscriber, const std::string &prefix, const Entries &entries) {
    auto known = std::find_if(all_.begin(), all_.end(), [&](const Subscriber &one) {
        return ActorRef::same(*one.ref, *subscriber) && one.prefix == prefix;
    });
    if (known == all_.end()) {
        known = all_.insert(all_.end(), Subscriber{subscriber, prefix});
    }
    for (const auto &[key, entry] : entries.select(prefix)) {
        known->changed_keys.emplace(key);
    }
}

void Subscribers::remove(const ActorRef &subscriber) {
    std::erase_if(all_, [&](const Subscriber &one) { return ActorRef::same(*one.ref, subscriber); });
}

void Subscribers::changed(const std::set<std::string> &keys) {
    for (Subscriber &subscriber : all_) {
        std::copy_if(keys.begin(), keys.end(), std::inserter(subscriber.changed_keys, subscriber.changed_keys.end()),
                     [&](const std::string &key) { return key.starts_with(subscriber.prefix); });
    }
}

void Subscribers::send_changes(const Entries &entries) {
    for (Subscriber &subscriber : all_) {
        while (!subscriber.full && !subscriber.changed_keys.empty()) {
            const auto key = subscriber.changed_keys.begin();
            const Code code = subscriber.ref->tell(types::entry, encode_entry(*key, entries.find(*key)), &self_, {});
            subscriber.full = code == Code::MAILBOX_FULL || code == Code::QUEUE_FULL;
            if (!subscriber.full) {
                subscriber.changed_keys.erase(key);
            }
        }
    }
}

void Subscribers::try_again() {
    for (Subscriber &subscriber : all_) {
        subscriber.full = false;
    }
}

}  // namespace motet
