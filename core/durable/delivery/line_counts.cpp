#include "core/durable/delivery/line_counts.h"

#include <algorithm>

namespace motet::durable {

int64_t LineCounts::moving(const std::string &key, int64_t line) const {
    const auto lines = moving_.find(key);
    return lines != moving_.end() && lines->second.contains(line) ? lines->second.at(line) : 0;
}

void LineCounts::set(const std::string &key, int64_t line, int64_t count) {
    if (count > 0) {
        moving_[key][line] = count;
    } else if (const auto lines = moving_.find(key); lines == moving_.end() || lines->second.erase(line) == 0) {
        return;
    } else if (lines->second.empty()) {
        moving_.erase(lines);
    }
    on_change_(key, line, std::max<int64_t>(count, 0));
}

void LineCounts::add(const std::string &key, int64_t line, int64_t count) {
    if (const auto stalled = stalled_.find(line); stalled != stalled_.end()) {
        stalled->second += count;
    } else {
        set(key, line, moving(key, line) + count);
    }
}

void LineCounts::ended(const store::Message &post) {
    const auto stalled = stalled_.extract(post.line);
    set(post.actor.key, post.line, (stalled ? stalled.mapped() : moving(post.actor.key, post.line)) - 1);
}

void LineCounts::stall(const std::string &key, int64_t line) {
    if (const int64_t count = moving(key, line); count > 0) {
        stalled_[line] = count;
        set(key, line, 0);
    }
}

LineCounts::Lines LineCounts::of(const std::string &key) const {
    const auto found = moving_.find(key);
    return found == moving_.end() ? Lines() : found->second;
}

void LineCounts::recount(const std::string &key, const std::list<store::Message> &due) {
    for (const auto &[line, count] : of(key)) {
        set(key, line, std::ranges::count(due, line, &store::Message::line));
    }
}

void LineCounts::drop_if(const std::function<bool(const std::string &key)> &has_none) {
    for (auto next = moving_.begin(); next != moving_.end();) {
        if (const std::string &key = next++->first; has_none(key)) {
            recount(std::string(key), {});  // which erases the entry
        }
    }
}

}  // namespace motet::durable
