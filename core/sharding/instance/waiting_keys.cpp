#include "core/sharding/instance/waiting_keys.h"

#include <algorithm>

#include "core/local/actor/cell.h"
#include "core/local/actor/entity_ref.h"
#include "core/sharding/handover/transfer_order.h"

namespace motet {

WaitingKeys::Queue::Queue(Cell &parent, const std::string &name)
    : messages(parent, entities_below(parent)->name() + '/' + name) {}

std::vector<std::string> WaitingKeys::names() const {
    std::vector<std::string> all;
    for (const auto &[name, queue] : queues_) {
        all.push_back(name);
    }
    return all;
}

Code WaitingKeys::add(Cell &parent, const std::string &name, Envelope *message) {
    Queue &queue = queues_.try_emplace(name, parent, name).first->second;
    const Code code = queue.messages.push(message);
    if (queue.messages.size() == 0) {
        queues_.erase(name);
    }
    return code;
}

void WaitingKeys::take_returned(Cell &parent) {
    std::map<std::string, std::vector<Envelope *>> returned;
    while (Envelope *message = parent.stash().pop()) {
        const std::string_view path = addressed_entity(*message);
        returned[std::string(path.substr(path.find('/') + 1))].push_back(message);
    }
    for (auto &each : returned) {
        Queue &queue = queues_.try_emplace(each.first, parent, each.first).first->second;
        queue.messages.push_front(each.second);
    }
}

void WaitingKeys::take_handed_over(const std::string &name) {
    if (const auto found = queues_.find(name); found != queues_.end()) {
        std::vector<Envelope *> messages = found->second.messages.pop_all();
        put_oldest_first(messages);
        found->second.messages.push_front(messages);
    }
}

void WaitingKeys::begin_portions(const std::string &name, int64_t handled) {
    constexpr int64_t kSmallest = 8;
    if (const auto found = queues_.find(name); found != queues_.end()) {
        found->second.portion = std::max(kSmallest, 2 * handled);
    }
}

bool WaitingKeys::exceeds_portion(const std::string &name) const {
    const Queue &queue = queues_.at(name);
    return queue.messages.size() > queue.portion;
}

void WaitingKeys::take_portion(const std::string &name, const std::function<void(Envelope *)> &take) {
    Queue &queue = queues_.at(name);
    for (int64_t count = std::min(queue.portion, queue.messages.size()); count > 0; --count) {
        take(queue.messages.pop());
    }
    queue.portion *= 2;
}

void WaitingKeys::release(const std::string &name) {
    (void)queues_.at(name).messages.unstash_all();
    queues_.erase(name);
}

void WaitingKeys::give_up(Cell &parent) {
    take_returned(parent);
    for (auto &[name, queue] : queues_) {
        std::vector<Envelope *> messages = queue.messages.pop_all();
        parent.stash().push_front(messages);
    }
    queues_.clear();
}

}  // namespace motet
