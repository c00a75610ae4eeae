// OutputLines cuts one output stream of a process into lines for the log, and limits their length and rate. Pure.
// Knows: lines, the limits. Must never know: pipes, the log.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/clock.h"

namespace motet {

class OutputLines {
  public:
    static constexpr size_t kMaxLine = 4096;  // bytes; a longer line continues in the next one
    static constexpr int kLinesPerSecond = 1000;

    // Returns the lines that these bytes complete. Lines above the rate are counted, and a later line has their number.
    std::vector<std::string> add(std::string_view bytes, Nanos now);

    // Returns when add() must be called to report dropped lines, even without bytes.
    std::optional<Nanos> report_at() const { return dropped_ > 0 ? std::optional(second_ends_) : std::nullopt; }

    // Returns the remaining lines at the end of the stream.
    std::vector<std::string> finish();

  private:
    void end_line(std::vector<std::string> &lines);
    void report_dropped(std::vector<std::string> &lines);

    std::string line_;
    Nanos second_ends_ = 0;
    int allowed_ = 0;  // lines until then
    int64_t dropped_ = 0;
};

}  // namespace motet
