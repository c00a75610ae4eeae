#include "core/durable/step/held_calls.h"

#include <algorithm>
#include <ranges>

#include "core/durable/step/stored_message.h"
#include "core/local/actor/ask/open_asks.h"

namespace motet::durable {

// The writer counts a post until its step is stored. If it does that just now, the call waits for too many, but only
// until the line is empty.
bool HeldCalls::hold(Envelope *message, const std::string &key, uint32_t load) {
    if (!posts_.has_lines() || message == released_ || message->type() < types::first_user || is_tell(*message) ||
        is_ended_ask(*message)) {
        return false;
    }
    const int64_t line = line_of_process(key, message->sender());
    int64_t ahead = posts_.count_in(line);
    if (ahead > 0) {
        ahead -= std::ranges::count_if(output_.unconfirmed(), [line](const std::shared_ptr<const Step> &step) {
            return step->handled && step->handled->line == line && !step->comes_again();
        });
    }
    if (ahead <= 0 && !lines_.contains(line)) {
        return false;
    }
    load_ = lines_.empty() ? load : load_;
    Line &own = lines_[line];
    actor_.inbox().count_returned(*message);
    own.calls.emplace_back(own.ended + ahead, message);
    return true;
}

void HeldCalls::note_ended(int64_t line) {
    if (const auto found = lines_.find(line); found != lines_.end()) {
        ++found->second.ended;
    }
}

bool HeldCalls::is_due(const std::pair<const int64_t, Line> &entry) const {
    const auto &[line, own] = entry;
    const auto &[needed, call] = own.calls.front();
    return own.ended >= needed || is_ended_ask(*call) || posts_.await_empty(line);
}

// In a handover, the calls go to the next actor.
bool HeldCalls::has_due(uint32_t load) const {
    return !lines_.empty() && !actor_.inbox().returns_messages() &&
           (load != load_ || std::ranges::any_of(lines_, [this](const auto &each) { return is_due(each); }));
}

bool HeldCalls::release_one(uint32_t load) {
    if (lines_.empty() || actor_.inbox().returns_messages() || (released_ && released_ == actor_.inbox().peek())) {
        return false;
    }
    if (load != load_) {
        return release_all(), false;
    }
    const auto due = std::ranges::find_if(lines_, [this](const auto &each) { return is_due(each); });
    if (due == lines_.end()) {
        return false;
    }
    auto &calls = due->second.calls;
    released_ = calls.front().second.get();
    actor_.inbox().set_aside().push_front(calls.front().second.release());
    calls.pop_front();
    if (calls.empty()) {
        lines_.erase(due);
    }
    return true;
}

void HeldCalls::release_all() {
    for (auto &[line, own] : std::exchange(lines_, {})) {
        for (auto &[needed, call] : own.calls | std::views::reverse) {
            actor_.inbox().set_aside().push_front(call.release());
        }
    }
}

}  // namespace motet::durable
