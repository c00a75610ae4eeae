#include "core/features/map/subscribers.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/features/map/entry_body.h"
#include "core/features/map/parts.h"
#include "core/local/actor/path.h"
#include "core/local/actor/system.h"
#include "core/local/message/type_table.h"

namespace motet {

Result<Subscribers::Subscriber *> Subscribers::find_or_add(const Ref &subscriber, const std::string &prefix,
                                                           bool wants_data) {
    const auto known = std::find_if(all_.begin(), all_.end(), [&](const Subscriber &one) {
        return one.prefix == prefix && one.wants_data == wants_data && ActorRef::same(*one.ref, *subscriber);
    });
    if (known != all_.end()) {
        return &*known;
    }
    const std::optional<Address> node = node_in(subscriber->path());
    const std::string remote = node && !self_.system().is_own(*node) ? node->text() : "";
    if (Status space = check_space(remote); !space.ok()) {
        return space;
    }
    return &all_.emplace_back(Subscriber{subscriber, remote, prefix, wants_data});
}

// Other nodes share a limit of their own. Each may have fewer subscriptions than are left, or a few in any case.
Status Subscribers::check_space(const std::string &remote) const {
    const auto own = static_cast<size_t>(std::ranges::count(all_, remote, &Subscriber::remote));
    const size_t of_others = all_.size() - static_cast<size_t>(std::ranges::count(all_, "", &Subscriber::remote));
    if (remote.empty() ? own < kMaxSubscriptions : own < kFewSubscriptions || own + of_others < kMaxSubscriptions) {
        return {};
    }
    return Status(Code::QUEUE_FULL, "this copy has " + std::to_string(own) + " subscriptions of " +
                                        (remote.empty() ? "its own node" : remote) + " already, and accepts no more");
}

Status Subscribers::add(const Ref &subscriber, const std::string &prefix, const Entries &entries) {
    if (prefix.size() > kMaxKey) {
        return Status(Code::INVALID, "a prefix of " + std::to_string(prefix.size()) + " bytes; accepted are up to " +
                                         std::to_string(kMaxKey));
    }
    Result<Subscriber *> found = find_or_add(subscriber, prefix, false);
    if (!found.ok()) {
        return std::move(found.status());
    }
    Subscriber &known = *found.value();
    for (const auto &[key, entry] : entries.select(prefix)) {
        known.changed_keys.emplace(key, TraceContext());
    }
    return {};
}

Status Subscribers::add_to_data(const Ref &subscriber, const std::string &key) {
    Result<Subscriber *> found = find_or_add(subscriber, Part::at_and_below(key), true);
    if (!found.ok()) {
        return std::move(found.status());
    }
    Subscriber &known = *found.value();
    known.data_key = key;
    known.changed_keys.emplace(key, TraceContext());
    known.last_sent.reset();
    return {};
}

void Subscribers::remove(const ActorRef &subscriber) {
    std::erase_if(all_, [&](const Subscriber &one) { return ActorRef::same(*one.ref, subscriber); });
}

void Subscribers::changed(const std::set<std::string> &keys, const Entries &entries) {
    for (Subscriber &subscriber : all_) {
        for (const std::string &key : keys) {
            if (!key.starts_with(subscriber.prefix) || is_part(key) != subscriber.wants_data) {
                continue;
            }
            const Entry *entry = entries.find(key);
            subscriber.changed_keys[subscriber.wants_data ? subscriber.data_key : key] =
                entry ? entry->trace : TraceContext();
        }
    }
}

void Subscribers::send_changes(const Entries &entries) {
    for (Subscriber &subscriber : all_) {
        while (!subscriber.full && !subscriber.changed_keys.empty()) {
            const auto first = subscriber.changed_keys.begin();
            const auto &[key, trace] = *first;
            const Code code =
                subscriber.wants_data
                    ? send_data(subscriber, entries, trace)
                    : subscriber.ref->tell(types::entry, encode_entry(key, entries.find(key)), &self_, trace);
            subscriber.full = code == Code::MAILBOX_FULL || code == Code::QUEUE_FULL;
            if (!subscriber.full) {
                subscriber.changed_keys.erase(first);
            }
        }
    }
}

// Parts can change while the values stay the same.
Code Subscribers::send_data(Subscriber &subscriber, const Entries &entries, const TraceContext &trace) {
    const std::string &key = subscriber.data_key;
    const Status readable = entries.check_readable(subscriber.prefix);
    const ByteVector data =
        readable.ok() ? encode_merged_data(key, entries)
                      : encode_failure(readable.code(), "motet.SubscribeData \"" + key + "\": " + readable.message());
    const uint64_t hash = stable_hash({reinterpret_cast<const char *>(data.data()), data.size()});
    if (subscriber.last_sent == hash) {
        return Code::OK;
    }
    const Code code = subscriber.ref->tell(readable.ok() ? types::merged_data : types::failure, data, &self_, trace);
    if (code == Code::OK) {
        subscriber.last_sent = hash;
    }
    return code;
}

void Subscribers::try_again() {
    for (Subscriber &subscriber : all_) {
        subscriber.full = false;
    }
}

}  // namespace motet
