// The parts of worker processes that need no process. tests/polyglot/workers_test.py has real ones.
#include <gtest/gtest.h>
#include <sys/socket.h>

#include "core/features/worker/channel.h"
#include "core/features/worker/command.h"
#include "core/features/worker/output_lines.h"

namespace motet {
namespace {

using Words = std::vector<std::string>;

TEST(Command, IsSplitAsInAShell) {
    EXPECT_EQ(split_command("  python  a.py\t-v\n"), (Words{"python", "a.py", "-v"}));
    EXPECT_EQ(split_command(R"('a b' "c d" e\ f '' g"h"'i')"), (Words{"a b", "c d", "e f", "", "ghi"}));
    EXPECT_EQ(split_command(R"('\' "\"\\\n" 'it'"'"'s' $HOME *)"), (Words{"\\", "\"\\\\n", "it's", "$HOME", "*"}));
    EXPECT_EQ(split_command(" "), Words());
}

TEST(Command, WithAnOpenQuoteIsRejected) {
    for (const char *text : {"a 'b", "a \"b", "a\\", "\"a\\\""}) {
        EXPECT_EQ(split_command(text), std::nullopt) << text;
    }
}

TEST(Command, IsSearchedInItsOwnPath) {
    Command command{.words = {"sh"}, .environment = {{"PATH", "/nowhere:bin"}}, .directory = "/"};
    ASSERT_TRUE(command.resolve().ok());
    EXPECT_EQ(command.file, "/bin/sh");
    command.environment["PATH"] = "/nowhere";
    EXPECT_EQ(command.resolve().code(), Code::NOT_FOUND);
}

TEST(OutputLines, JoinPiecesAndCutLongLines) {
    OutputLines lines;
    const std::string longest(OutputLines::kMaxLine, 'x');
    EXPECT_EQ(lines.add("a\nb", 0), Words{"a"});
    EXPECT_EQ(lines.add("c\n" + longest + "\n" + longest + "y", 0), (Words{"bc", longest, longest}));
    EXPECT_EQ(lines.finish(), Words{"y"});
}

TEST(OutputLines, AboveTheRateAreCounted) {
    OutputLines lines;
    EXPECT_EQ(lines.add(std::string(1002, '\n'), 0).size(), 1000u);
    EXPECT_EQ(lines.add("late\n", kSecond - 1), Words());
    EXPECT_EQ(lines.add("next\n", kSecond), (Words{"(3 lines were dropped; the limit is 1000 per second)", "next"}));
    EXPECT_EQ(lines.finish(), Words());
}

TEST(Channel, CarriesWordsUntilItsEnd) {
    Channel parent;
    Channel worker;
    ASSERT_TRUE(Channel::open(parent, worker).ok());
    EXPECT_EQ(worker.receive(), Words());
    const Words packet = {"create", "", std::string("a\0b", 3)};
    EXPECT_TRUE(parent.send(packet));
    EXPECT_FALSE(parent.send({std::string(Channel::kMaxPacket, 'x')}));
    parent.end_stream();
    EXPECT_EQ(worker.receive(), packet);
    EXPECT_EQ(worker.receive(), std::nullopt);
}

TEST(Channel, IgnoresMalformedPackets) {
    Channel parent;
    Channel worker;
    ASSERT_TRUE(Channel::open(parent, worker).ok());
    for (const std::string &bytes : Words{"a",
                                          "\xff\xff\xff\xff"
                                          "abc",
                                          std::string("\1\0\0\0ab", 6)}) {
        ASSERT_GT(send(worker.descriptor(), bytes.data(), bytes.size(), 0), 0);
        EXPECT_EQ(parent.receive(), Words());
    }
}

}  // namespace
}  // namespace motet
