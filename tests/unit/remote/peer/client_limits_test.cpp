// How many streams a client can hold open, how much it can post, and which programs count as one client.
#include <map>
#include <mutex>
#include <netinet/in.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

#include "core/call/post.h"
#include "core/local/message/decode.h"
#include "tests/unit/remote/keys/key_files.h"
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

class ClientLimits : public testing::Test {
  protected:
    using Settings = std::map<std::string, std::string>;

    static Settings limited(Settings more) {
        more.insert({{"remote.trusted-selection-paths", "/user/door"},
                     {"remote.clients.max-streams", "2"},
                     {"remote.clients.post-bytes-per-hour", "1KiB"}});
        return more;
    }

    void write_keys() const {
        files.write("peers",
                    files.make("node") + " *\n" + files.make("web") + " client\n" + files.make("shop") + " client\n");
    }

    // Spawns /user/door, which keeps the senders of its streams for ever, as a program with a garbage collector may.
    void spawn_producer(LoopbackNode &node) {
        node.spawn("door", [this](Context &, const Envelope &envelope) {
            if (is_stream(envelope.sender())) {
                const std::lock_guard lock(mutex);
                streams.push_back(hold(envelope.sender()));
            }
            return envelope.type() == types::post ? Code::UNHANDLED : Code::OK;
        });
    }

    size_t streams_begun() {
        const std::lock_guard lock(mutex);
        return streams.size();
    }

    Call &stream(size_t index) {
        const std::lock_guard lock(mutex);
        return *Call::of(streams.at(index).get());
    }

    // The end of the ask is a line in the journal of the client: its code and its text.
    static Ptr<Ask> send(LoopbackNode &client, const LoopbackNode &node, TypeId type, Bytes payload,
                         const AskOptions &options) {
        const auto done = [&client](Status status, Envelope *) {
            client.journal.add(code_name(status.code()) + (" " + status.message()));
        };
        return Ask::send(*client.system, *client.ref(node, "/user/door"), type, payload, options, {}, done).value();
    }

    static Ptr<Ask> open(LoopbackNode &client, const LoopbackNode &node, Nanos timeout = 600 * kSecond) {
        AskOptions options(timeout);
        options.on_item = [](Envelope *item) { item->destroy(); };
        options.window = 1;
        return send(client, node, client.word, {}, options);
    }

    // Opens a stream. Returns "begun", or how it has ended.
    std::string try_stream(LoopbackNode &client, const LoopbackNode &node) {
        const size_t begun = streams_begun();
        const size_t ended = client.journal.lines().size();
        open(client, node);
        EXPECT_TRUE(soon([&] { return streams_begun() > begun || client.journal.lines().size() > ended; }));
        return streams_begun() > begun ? "begun" : client.journal.lines().back();
    }

    // Posts more than half of the quota. Returns the code, which is UNHANDLED if the post has reached its actor.
    static std::string try_post(LoopbackNode &client, const LoopbackNode &node) {
        const std::string post = "\x82\xa4type\xa9test.Word\xa7payload\xc5\x01\x90" + std::string(400, '\x01');
        const size_t ended = client.journal.lines().size();
        send(client, node, types::post, bytes(post), 600 * kSecond);
        const std::string line = client.journal.wait_for(ended + 1).at(ended);
        return line.substr(0, line.find(' '));
    }

    static bool is_over_limit(const std::string &end) {
        return end.starts_with("QUEUE_FULL") && end.find("2 open streams") != std::string::npos &&
               end.find("remote.clients.max-streams") != std::string::npos;
    }

    const KeyFiles files;
    std::mutex mutex;
    std::vector<Ref> streams;
};

TEST_F(ClientLimits, PostNamesItsClientWhateverThatClaims) {
    write_keys();
    LoopbackNode node("S", 0, limited(files.settings("node")));
    node.spawn("door", [&node](Context &, const Envelope &envelope) {
        if (envelope.type() == types::post) {
            node.journal.add(std::to_string(decode<PostFields>(envelope.payload()).value().client));
        }
        return Code::OK;
    });
    std::vector<std::string> seen;
    for (const char *key : {"web", "web", "shop"}) {
        LoopbackNode client("S", 0, files.settings(key));
        send(client, node, types::post, encode_post({.type = "test.Word", .client = 2}), 600 * kSecond);
        seen = node.journal.wait_for(seen.size() + 1);
    }
    EXPECT_TRUE(seen.at(0) == seen.at(1) && seen.at(0) != seen.at(2) && seen.at(0) != "0" && seen.at(0) != "2");
}

// Records about calls keep their order, so the cancel shows that the other one has arrived.
TEST_F(ClientLimits, StreamStillCountsIfItsClientOnlyClaimsThatItHasEnded) {
    write_keys();
    LoopbackNode node("S", 0, limited(files.settings("node")));
    spawn_producer(node);
    LoopbackNode web("S", 0, files.settings("web"));
    const Ptr<Ask> ask = open(web, node);
    ASSERT_TRUE(soon([&] { return streams_begun() == 1; }));
    AskHolder &holder = *ask->holders().at(0).node;
    holder.update_call(wire::call_ended(ask->incarnation(), Code::FAILED));
    holder.update_call({wire::CallAction::cancel, ask->incarnation()});
    ASSERT_TRUE(soon([&] { return stream(0).status() != Code::OK; }));
    EXPECT_EQ(stream(0).result(), Code::CANCELED);
}

TEST_F(ClientLimits, FollowTheKeyAndNotTheAddress) {
    write_keys();
    LoopbackNode node("S", 0, limited(files.settings("node")));
    spawn_producer(node);
    LoopbackNode web("S", 0, files.settings("web"));
    LoopbackNode web_elsewhere("S", 0, files.settings("web"));
    LoopbackNode shop("S", 0, files.settings("shop"));
    EXPECT_EQ(try_stream(web, node), "begun");
    EXPECT_EQ(try_stream(web, node), "begun");
    EXPECT_PRED1(is_over_limit, try_stream(web, node));
    EXPECT_PRED1(is_over_limit, try_stream(web_elsewhere, node));
    EXPECT_EQ(try_stream(shop, node), "begun");

    EXPECT_EQ(try_post(web, node), "UNHANDLED");
    EXPECT_EQ(try_post(web, node), "QUEUE_FULL");
    web.close();
    EXPECT_EQ(try_post(web_elsewhere, node), "QUEUE_FULL");
    EXPECT_EQ(try_post(shop, node), "UNHANDLED");
}

TEST_F(ClientLimits, DoNotApplyToMembers) {
    LoopbackNode node("S", 0, limited({}));
    spawn_producer(node);
    LoopbackNode member;
    for (int i = 0; i < 3; ++i) {
        EXPECT_EQ(try_stream(member, node), "begun");
        EXPECT_EQ(try_post(member, node), "UNHANDLED");
    }
}

TEST_F(ClientLimits, StreamThatHasEndedFreesItsPlace) {
    LoopbackNode node("S", 0, limited({{"remote.untrusted-mode", "on"}}));
    spawn_producer(node);
    LoopbackNode client;
    const Ptr<Ask> first = open(client, node);
    ASSERT_TRUE(soon([&] { return streams_begun() == 1; }));
    EXPECT_EQ(try_stream(client, node), "begun");
    first->cancel();
    ASSERT_TRUE(soon([&] { return stream(0).status() == Code::CANCELED; }));
    EXPECT_EQ(stream(1).finish(), Code::OK);
    client.journal.wait_for(2);
    EXPECT_EQ(try_stream(client, node), "begun");
    EXPECT_EQ(try_stream(client, node), "begun");
    EXPECT_PRED1(is_over_limit, try_stream(client, node));
}

// The client that was killed stands for a hostile one, which never reports the timeout.
TEST_F(ClientLimits, ProducerOfAnExpiredStreamIsStoppedBeforeItsPlaceIsUsedAgain) {
    LoopbackNode node("S", 0, limited({{"remote.untrusted-mode", "on"}}));
    spawn_producer(node);
    LoopbackNode client;
    LoopbackNode silent;
    EXPECT_EQ(try_stream(client, node), "begun");
    for (Nanos timeout = kSecond / 4; streams_begun() < 2; timeout *= 2) {  // it can expire before it begins
        const Ptr<Ask> ask = open(silent, node, timeout);
        ASSERT_TRUE(soon([&] { return streams_begun() >= 2 || ask->status() != Code::OK; }));
    }
    silent.kill();
    stream(1).wait(1, Call::Until::ended, [&node](Code) { node.journal.add("stopped"); });
    ASSERT_TRUE(soon([&] { return stream(1).status() != Code::OK; }));
    EXPECT_TRUE(soon([&] { return try_stream(client, node) == "begun"; }));
    EXPECT_TRUE(node.journal.wait_for_line("stopped"));
}

// The address of the client is a socket that never answers, so nothing leaves the queue to it.
TEST_F(ClientLimits, StreamIsOpenUntilItsEndWasSent) {
    LoopbackNode node(
        "S", 0,
        limited(
            {{"remote.untrusted-mode", "on"}, {"remote.queue-size", "64KiB"}, {"remote.handshake-timeout", "10m"}}));
    spawn_producer(node);
    LoopbackNode deaf("S", 0, {{"remote.host", "127.0.0.2"}, {"remote.bind-host", "127.0.0.1"}});
    const int mute = socket(AF_INET, SOCK_STREAM, 0);
    const sockaddr_in address{AF_INET, htons(deaf.port()), {htonl(INADDR_LOOPBACK + 1)}, {}};
    ASSERT_EQ(bind(mute, reinterpret_cast<const sockaddr *>(&address), sizeof address), 0);
    ASSERT_EQ(listen(mute, 8), 0);
    LoopbackNode client;
    const std::string reply(60'000, 'x');
    for (size_t i = 0; i < 2; ++i) {
        EXPECT_EQ(try_stream(deaf, node), "begun");
    }
    EXPECT_EQ(node.tell(node.ref(deaf, "/user/filler"), reply.substr(0, 30'000)), Code::OK);
    for (size_t i = 0; i < 2; ++i) {
        EXPECT_EQ(node.tell(streams[i], reply), Code::OK);
        EXPECT_EQ(stream(i).status(), Call::kReplied);
    }
    EXPECT_PRED1(is_over_limit, try_stream(client, node));
    node.close(0);
    ::close(mute);
}

TEST_F(ClientLimits, ForwardedStreamsCountOnTheNodeOfTheirProducer) {
    LoopbackNode back("S", 0, limited({}));
    spawn_producer(back);
    LoopbackNode front("S", 0, limited({{"remote.untrusted-mode", "on"}}));
    front.spawn("door", [target = front.ref(back, "/user/door"),
                         kept = std::vector<Ref>()](Context &context, const Envelope &envelope) mutable {
        kept.push_back(hold(envelope.sender()));  // which must not keep its place on this node
        return is_signal(envelope.type()) ? Code::OK : context.forward(*target);
    });
    LoopbackNode client;
    LoopbackNode client_elsewhere;
    EXPECT_EQ(try_stream(client, front), "begun");
    EXPECT_EQ(try_stream(client_elsewhere, front), "begun");
    EXPECT_PRED1(is_over_limit, try_stream(client, front));
    EXPECT_TRUE(soon([&] { return back.dead(Code::QUEUE_FULL) == 1; }));
    EXPECT_EQ(stream(0).finish(), Code::OK);
    client.journal.wait_for(2);
    EXPECT_EQ(try_stream(client, front), "begun");
}

}  // namespace
}  // namespace motet
