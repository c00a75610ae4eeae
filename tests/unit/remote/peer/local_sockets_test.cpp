// Nodes that connect through Unix sockets on the same machine.
#include "core/remote/transport/ipc_place.h"
#include "tests/unit/remote/keys/key_files.h"
#include "tests/unit/remote/peer/loopback_node.h"

// When a socket closes, libzmq drops the events for its monitor. Events with a long endpoint, such as that of a Unix
// socket, then leak memory.
extern "C" __attribute__((visibility("default"))) const char *__lsan_default_suppressions() { return "leak:libzmq.so"; }

namespace motet {
namespace {

class LocalSockets : public testing::Test {
  protected:
    LocalSockets() {
        directory = files.path("sockets");
        mkdir(directory.c_str(), 0700);
    }

    std::map<std::string, std::string> named(const std::string &name) const {
        return {{"remote.tcp", "off"}, {"remote.ipc.directory", directory}, {"remote.ipc.name", name}};
    }

    static void ask(LoopbackNode &from, const LoopbackNode &to) {
        std::string answer;
        EXPECT_TRUE(from.ask(from.ref(to, "/user/echo"), "hi", &answer).ok());
        EXPECT_EQ(answer, "hi");
    }

    const KeyFiles files;
    std::string directory;
};

TEST_F(LocalSockets, ReachLocalAndTcpNodes) {
    LoopbackNode a("S", 0, named("a"));
    LoopbackNode b("S", 0, named(""));
    LoopbackNode c("S", 0, {{"remote.ipc.directory", directory}});
    EXPECT_EQ(a.remoting->address().text(), "motet.ipc://S@a");
    EXPECT_EQ(b.remoting->address().text(), "motet.ipc://S@node-" + std::to_string(b.system->uid()));
    for (LoopbackNode *node : {&a, &b, &c}) {
        node->spawn_echo("echo");
    }
    ask(a, b);
    ask(b, a);
    ask(a, c);
    ask(c, b);
    EXPECT_EQ(std::filesystem::status(directory + "/a").permissions(), std::filesystem::perms(0600));
    const Ptr<Cell> watched = b.spawn_noting("watched");
    const Ptr<Cell> watcher = a.spawn_noting("watcher");
    const Ref remote = a.ref(b, "/user/watched");
    watcher->watch(*remote);
    b.kill();
    EXPECT_TRUE(a.journal.wait_for_line("watcher: terminated " + remote->path()));
}

TEST_F(LocalSockets, BelongToOneNodeUntilItEnds) {
    auto first = std::make_unique<LoopbackNode>("S", 0, named("a"));
    const Result<IpcPlace> second = IpcPlace::take(directory, "a");
    ASSERT_FALSE(second.ok());
    EXPECT_EQ(second.status().code(), Code::ADDRESS_IN_USE);
    EXPECT_EQ(second.status().message(), "another node listens at the local socket \"" + directory + "/a\"");
    LoopbackNode other("S", 0, named("b"));
    first->spawn_echo("echo");
    ask(other, *first);
    first->kill();
    first = std::make_unique<LoopbackNode>("S", 0, named("a"));
    first->spawn_echo("echo");
    other.spawn_echo("echo");
    ask(*first, other);
    ask(other, *first);
}

TEST_F(LocalSockets, OwnSocketBypassesTheNetwork) {
    LoopbackNode a("S", 0, named("a"));
    a.spawn_noting("here");
    a.tell(a.system->resolve("motet.ipc://S@a/user/here").value(), "hi");
    EXPECT_TRUE(a.journal.wait_for_line("here: hi"));
    EXPECT_EQ(a.remoting->counters().frames_out, 0u);
}

TEST_F(LocalSockets, SupportEncryption) {
    files.write("peers", files.make("one") + " a\n" + files.make("two") + " b\n");
    auto a_settings = files.settings("one");
    auto b_settings = files.settings("two");
    a_settings.merge(named("a"));
    b_settings.merge(named("b"));
    LoopbackNode a("S", 0, a_settings);
    LoopbackNode b("S", 0, b_settings);
    b.spawn_echo("echo");
    ask(a, b);
}

TEST_F(LocalSockets, NeedADirectoryThatIsSafe) {
    const auto refused = [](const std::string &in, const std::string &name, const std::string &reason) {
        const Result<IpcPlace> place = IpcPlace::take(in, name);
        ASSERT_FALSE(place.ok()) << reason;
        EXPECT_EQ(place.status().code(), Code::BAD_VALUE);
        EXPECT_EQ(place.status().message(), "remote.ipc.directory: " + reason);
    };
    refused("", "a", "a node needs it if remote.tcp is off");
    refused(directory + "/no", "a",
            "\"" + directory + "/no\" is not a directory; create it with: mkdir -m 700 " + directory + "/no");
    refused(directory, std::string(120, 'a'),
            "the path of a local socket has at most 107 bytes, and \"" + directory + "/" + std::string(120, 'a') +
                "\" has " + std::to_string(directory.size() + 121));
    chmod(directory.c_str(), 0777);
    refused(directory, "a",
            "others than the user of this process can change \"" + directory +
                "\"; give it to that user, and run: chmod go-w " + directory);
}

}  // namespace
}  // namespace motet
