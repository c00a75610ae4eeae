#include "core/features/durable/store/memory_tables.h"

#include <algorithm>
#include <iterator>

#include "core/features/durable/store/rules.h"

namespace motet::store {

bool MemoryTables::holds(const Claim &claim) const {
    const auto found = claims_.find({claim.path, claim.partition});
    return found != claims_.end() && found->second.owner == claim.owner && found->second.version == claim.version;
}

int32_t MemoryTables::count_of(const std::string &path, int32_t otherwise) const {
    const auto first = claims_.lower_bound({path, 0});
    return first != claims_.end() && first->second.path == path ? first->second.count : otherwise;
}

void MemoryTables::add(Message message) {
    message.id = ++last_id_;
    message.attempts = 0;
    message.error.clear();
    put(std::move(message));
}

void MemoryTables::put(Message message) {
    message.count = count_of(message.actor.path, message.count);
    const Row row{message.actor.path, partition_of_key(message.actor.key, message.count), message.due, message.id};
    if (!message.name.empty()) {
        named_[{message.actor, message.name}] = row;
    }
    if (message.due == kParked) {
        parked_.insert(row);
    }
    messages_.emplace(row, std::move(message));
}

std::optional<Message> MemoryTables::take(Row row) {
    auto node = messages_.extract(row);
    if (!node) {
        return std::nullopt;
    }
    named_.erase({node.mapped().actor, node.mapped().name});
    parked_.erase(row);
    return std::move(node.mapped());
}

std::vector<Message> MemoryTables::take_between(const Row &first, const Row &end) {
    std::vector<Message> taken;
    for (auto at = messages_.lower_bound(first); at != messages_.end() && at->first < end;) {
        taken.push_back(*take((at++)->first));
    }
    return taken;
}

void MemoryTables::claim(std::span<Claim> claims) {
    for (Claim &claim : claims) {
        const std::string &path = claim.path;
        std::vector<Message> moved;
        if (count_of(path, 0) != claim.count) {
            for (auto at = claims_.lower_bound({path, 0}); at != claims_.end() && at->second.path == path; ++at) {
                at->second.owner = 0;
                at->second.count = claim.count;
            }
            moved = take_between({path, 0, 0, 0}, {path, INT32_MAX, 0, 0});
        }
        Claim &stored = claims_[{path, claim.partition}];
        claim.version = stored.version;
        stored = claim;
        for (Message &message : moved) {
            put(std::move(message));
        }
        for (Message &message :
             take_between({path, claim.partition, kAtClaim, 0}, {path, claim.partition, kParked, 0})) {
            message.due = kOverdue;
            put(std::move(message));
        }
    }
}

std::vector<Claim> MemoryTables::check(std::span<const Claim> claims) const {
    std::vector<Claim> stored;
    for (const Claim &claim : claims) {
        const auto found = claims_.find({claim.path, claim.partition});
        stored.push_back(found != claims_.end() ? found->second : Claim{claim.path, claim.partition, claim.count});
    }
    return stored;
}

std::vector<std::shared_ptr<const State>> MemoryTables::load(std::span<const ActorId> actors) const {
    std::vector<std::shared_ptr<const State>> states;
    for (const ActorId &actor : actors) {
        const auto found = states_.find(actor);
        states.push_back(found != states_.end() ? found->second : nullptr);
    }
    return states;
}

std::vector<Due> MemoryTables::read(const Read &read, bool is_fenced) const {
    std::vector<Due> all;
    int64_t bytes = 0;
    for (const Read::Partition &partition : read.partitions) {
        const Claim &claim = partition.claim;
        Due &due = all.emplace_back();
        due.is_claimed = !is_fenced || holds(claim);
        const auto fill = [&](Millis first, Millis last) {
            const Row end{claim.path, claim.partition, last, INT64_MAX};
            auto at = messages_.lower_bound({claim.path, claim.partition, first, 0});
            for (int32_t left = partition.most;
                 left > 0 && bytes < read.most_bytes && at != messages_.end() && at->first < end; ++at) {
                if (std::ranges::find(partition.busy, at->second.actor.key) == partition.busy.end()) {
                    due.messages.push_back(at->second);
                    bytes += std::ssize(at->second.data);
                    --left;
                }
            }
        };
        if (due.is_claimed) {
            fill(kOverdue, last_due(read));
            fill(kPost, kPost);
        }
    }
    return all;
}

void MemoryTables::remind(const Reminder &reminder) {
    const Message &message = reminder.message;
    if (const auto found = named_.find({message.actor, message.name}); found != named_.end()) {
        Message &old = messages_.at(found->second);
        if (reminder.change == Reminder::Change::renew && old.schedule == message.schedule && old.due != kParked) {
            old.type = message.type;
            old.data = message.data;
            old.trace = message.trace;
            return;
        }
        take(found->second);
    }
    if (reminder.change != Reminder::Change::cancel) {
        add(message);
    }
}

bool MemoryTables::commit(const Batch &batch, bool is_fenced) {
    if (is_fenced && !std::ranges::all_of(batch.claims, [&](const Claim &claim) { return holds(claim); })) {
        return false;
    }
    for (const Claim &claim : batch.claims) {
        ++claims_.try_emplace({claim.path, claim.partition}, claim).first->second.version;
    }
    for (const Save &save : batch.saves) {
        if (save.state) {
            states_[save.actor] = save.state;
        } else {
            states_.erase(save.actor);
        }
    }
    for (const MessageId &id : batch.handled) {
        take(row_of(id));
    }
    for (const Failure &failure : batch.failures) {
        if (std::optional<Message> message = take(row_of(failure.message))) {
            ++message->attempts;
            message->error = failure.error;
            message->due = failure.parks ? kParked : message->due;
            put(std::move(*message));
        }
    }
    for (const Reminder &reminder : batch.reminders) {
        remind(reminder);
    }
    for (const Post &post : batch.posts) {
        if (post.once.empty()) {
            add(post.message);
        } else if (const Once once{post.message.actor.path, post.once}; once_.insert(once).second) {
            expiring_.emplace(post.expires, once);
            add(post.message);
        }
    }
    for (int64_t left = purge_limit(batch); left > 0 && !expiring_.empty() && expiring_.begin()->first < batch.now;
         --left) {
        once_.erase(expiring_.begin()->second);
        expiring_.erase(expiring_.begin());
    }
    return true;
}

void MemoryTables::revoke(const std::string &path, int32_t partition) {
    if (const auto found = claims_.find({path, partition}); found != claims_.end()) {
        found->second.owner = 0;
    }
}

std::vector<StoredState> MemoryTables::list_states(const StateQuery &query) const {
    std::vector<StoredState> page;
    int64_t bytes = 0;
    for (auto at = states_.upper_bound(query.after);
         at != states_.end() && std::ssize(page) < query.most && bytes < query.most_bytes; ++at) {
        if (query.path.empty() || at->first.path == query.path) {
            page.push_back({at->first, *at->second});
            bytes += std::ssize(at->second->data);
        }
    }
    return page;
}

bool MemoryTables::delete_state(const ActorId &actor) {
    if (states_.erase(actor) == 0) {
        return false;
    }
    revoke(actor.path, partition_of_key(actor.key, count_of(actor.path, 1)));
    return true;
}

std::vector<StoredMessage> MemoryTables::list_messages(const MessageQuery &query) const {
    std::vector<StoredMessage> page;
    int64_t bytes = 0;
    for (auto at = messages_.upper_bound(row_of(query.after));
         at != messages_.end() && std::ssize(page) < query.most && bytes < query.most_bytes; ++at) {
        const auto &[path, partition, due, id] = at->first;
        if ((query.path.empty() || path == query.path) && (!query.key || at->second.actor.key == *query.key) &&
            (!query.only_parked || due == kParked)) {
            page.push_back({{path, partition, due, id}, at->second});
            bytes += std::ssize(at->second.data);
        }
    }
    return page;
}

int64_t MemoryTables::unpark(std::optional<int64_t> id, bool retries) {
    const int64_t before = count_parked();
    for (const Row &row : std::set<Row>(parked_)) {
        if (id && messages_.at(row).id != *id) {
            continue;
        }
        Message message = *take(row);
        if (retries) {
            message.due = message.name.empty() ? kPost : kOverdue;
            message.attempts = 0;
            message.error.clear();
            put(std::move(message));
        }
    }
    return before - count_parked();
}

}  // namespace motet::store
