#include "core/base/standard_error.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <sstream>

#include "core/base/descriptor.h"
#include "core/base/log.h"
#include "core/base/log_queue.h"

namespace motet {
namespace {

// While it exists, standard error is a pipe that only read_until() reads.
class PipedErrors {
  public:
    PipedErrors() {
        std::array<int, 2> ends{};
        EXPECT_EQ(pipe(ends.data()), 0);
        reader_ = Descriptor(ends[0]);
        dup2(Descriptor(ends[1]).get(), STDERR_FILENO);
    }
    ~PipedErrors() { dup2(before_.get(), STDERR_FILENO); }

    std::string read_until(std::string_view end) {
        std::string text;
        std::array<char, 65536> bytes;
        while (!text.ends_with(end)) {
            const ssize_t got = read(reader_.get(), bytes.data(), bytes.size());
            text.append(bytes.data(), static_cast<size_t>(std::max<ssize_t>(got, 0)));
        }
        return text;
    }

  private:
    Descriptor before_{dup(STDERR_FILENO)};
    Descriptor reader_;
};

TEST(StandardError, LinesThatAreNotReadAreDroppedAndCounted) {
    constexpr int64_t kLines = 10'000;
    PipedErrors errors;
    Logger log("S", LogLevel::info);
    const uint64_t before = dropped_log_lines();
    for (int64_t i = 0; i < kLines; ++i) {
        log.error(std::string(1000, 'x'));
    }
    flush_standard_error();  // it gives up
    const auto dropped = static_cast<int64_t>(dropped_log_lines() - before);
    EXPECT_GT(dropped, kLines / 2);

    int64_t written = 0;
    int64_t reported = 0;
    while (written + reported < kLines) {
        std::istringstream lines(errors.read_until("\n"));
        for (std::string line; std::getline(lines, line);) {
            const bool is_report = line.find("Z warning motet system: ") != std::string::npos;
            reported += is_report ? std::stoll(line.substr(line.find(": ") + 2)) : 0;
            written += is_report ? 0 : 1;
        }
    }
    EXPECT_EQ(reported, dropped);
    log.error("read again");
    EXPECT_NE(errors.read_until("read again\n").find("error S system: "), std::string::npos);
}

}  // namespace
}  // namespace motet
