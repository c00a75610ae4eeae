#include "support.h"

#include <algorithm>

namespace {

TEST(CppLog, AProgramTakesWhatTheEngineSays) {
    std::vector<std::string> lines;
    {
        motet::Log log([&](const motet::LogLine &line) {
            EXPECT_LT(std::chrono::system_clock::now() - line.time, std::chrono::hours(1));
            lines.push_back(std::string(line.category) + " of " + std::string(line.system) + ": " +
                            std::string(line.text));
        });
        motet::System system(motet::Config().set("remote.host", "127.0.0.1").set("system.name", "shop").set_log(log));
    }
    ASSERT_FALSE(lines.empty());
    EXPECT_EQ(0u, lines.front().find("remote of shop: listening at motet.tcp://shop@127.0.0.1:")) << lines.front();
}

}  // namespace
