#include "core/features/worker/output_lines.h"

#include <utility>

namespace motet {

std::vector<std::string> OutputLines::add(std::string_view bytes, Nanos now) {
    std::vector<std::string> lines;
    if (now >= second_ends_) {
        second_ends_ = now + kSecond;
        allowed_ = kLinesPerSecond;
        report_dropped(lines);
    }
    for (const char byte : bytes) {
        if (byte == '\n' || line_.size() == kMaxLine) {
            end_line(lines);
        }
        if (byte != '\n') {
            line_ += byte;
        }
    }
    return lines;
}

std::vector<std::string> OutputLines::finish() {
    std::vector<std::string> lines;
    if (!line_.empty()) {
        end_line(lines);
    }
    report_dropped(lines);
    return lines;
}

void OutputLines::end_line(std::vector<std::string> &lines) {
    if (allowed_ > 0) {
        --allowed_;
        lines.push_back(line_);
    } else {
        ++dropped_;
    }
    line_.clear();
}

void OutputLines::report_dropped(std::vector<std::string> &lines) {
    if (dropped_ > 0) {
        lines.push_back("(" + std::to_string(std::exchange(dropped_, 0)) + " lines were dropped; the limit is " +
                        std::to_string(kLinesPerSecond) + " per second)");
    }
}

}  // namespace motet
