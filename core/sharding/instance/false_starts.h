// FalseStarts keeps the keys whose entities stop themselves before they have handled a message, as one does that stops
// in its start hook. Their waiting messages would otherwise create one instance after the other without a pause.
//
// The first successors start at once, and the next ones after a pause. If those stop too, the messages are refused, so
// that they do not fill the memory of their partition, and an ask learns the reason before its usual timeout.
//
// Knows: names and times. Must never know: actors, messages.
#pragma once

#include <iterator>
#include <map>
#include <string>

#include "core/base/clock.h"

namespace motet {

class FalseStarts {
  public:
    static constexpr int kWithoutPause = 2;
    static constexpr int kMost = 10;
    static constexpr Nanos kPause = 200 * kMillisecond;

    // Notes the end of an instance.
    void ended(const std::string &name, bool is_false_start, Nanos now) {
        if (!is_false_start) {
            counts_.erase(name);
        } else if (++counts_[name] > kWithoutPause) {
            paused_[name] = now + kPause;
        }
    }

    // Makes the next instance of a key wait for another reason.
    void pause(const std::string &name, Nanos until) { paused_[name] = until; }

    // During a pause, the messages of a key wait or are refused.
    bool has_pauses() const { return !paused_.empty(); }
    bool is_paused(const std::string &name) const { return paused_.contains(name); }
    bool refuses(const std::string &name) const {
        return is_paused(name) && counts_.contains(name) && counts_.at(name) >= kMost;
    }

    // Ends the pauses whose time is over.
    void resume(Nanos now) {
        for (auto each = paused_.begin(); each != paused_.end();) {
            if (each->second <= now && refuses(each->first)) {
                counts_.erase(each->first);
            }
            each = each->second <= now ? paused_.erase(each) : std::next(each);
        }
    }

  private:
    std::map<std::string, int> counts_;    // in a row
    std::map<std::string, Nanos> paused_;  // until then
};

}  // namespace motet
