// LogRestraint limits repeated log lines: some are written, then none for a while.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/base/clock.h"

namespace motet {

class LogRestraint {
  public:
    LogRestraint(int64_t count, Nanos pause) : count_(count), pause_(pause) {}

    // Returns nothing if the line must be left out. Otherwise returns a text to append to the line: that it is the last
    // one for now, or how many were left out.
    std::optional<std::string> admit(Nanos now) {
        if (now >= quiet_until_) {
            logged_ = 0;
        }
        if (logged_ >= count_) {
            ++left_out_;
            return std::nullopt;
        }
        const uint64_t left_out = std::exchange(left_out_, 0);
        quiet_until_ = now + pause_;
        std::string text = left_out > 0 ? " (" + std::to_string(left_out) + " more were not logged)" : "";
        if (++logged_ == count_) {
            text += " (further ones are only counted for a while)";
        }
        return text;
    }

    // Returns when the pause ends.
    Nanos quiet_until() const { return quiet_until_; }
    uint64_t left_out() const { return left_out_; }

  private:
    const int64_t count_;
    const Nanos pause_;
    int64_t logged_ = 0;
    uint64_t left_out_ = 0;
    Nanos quiet_until_ = 0;
};

}  // namespace motet
