// The whole table of the rules for clients: each rule, in each wrapper and each pair of them, on each way to a node.
#include <atomic>
#include <msgpack.hpp>
#include <string>
#include <vector>

#include "core/local/message/scanner.h"
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

enum class Carrier { tell, ask, stream, batch, pieces, shared_memory };

struct ClientMessage {
    std::string type;
    std::string payload;
};

// A message that breaks one rule, or none.
struct RuleRow {
    std::string name;
    std::string type = "test.Order";
    std::string reference = "/user/door";  // in the payload
    std::string target = "/user/door";
    std::string sender = {};  // an actor of the node; empty: none, or the ask of the client
    bool is_allowed = false;
};

const std::vector<RuleRow> kRuleRows = {
    {.name = "no rule", .is_allowed = true},
    {.name = "no rule, in JSON", .type = "test.Order+json", .is_allowed = true},
    {.name = "a type of members", .type = "motet.PoisonPill"},
    {.name = "a harmful type", .type = "test.Harm"},
    {.name = "a harmful type with its own codec", .type = "test.Harm+own"},
    {.name = "a closed reference", .reference = "/user/closed"},
    {.name = "a closed reference in JSON", .type = "test.Order+json", .reference = "/user/closed"},
    {.name = "a reference to an unknown node", .reference = "motet.tcp://S@127.0.0.1:1/user/a#17"},
    {.name = "a closed target", .target = "/user/closed"},
    {.name = "a closed sender", .sender = "/user/closed"},
};

const std::vector<std::string> kWrapperNames = {"motet.Post", "motet.ConsistentHashableEnvelope", "motet.Broadcast",
                                                "motet.ChildEnvelope"};

// Returns no wrapper, each one alone, and each pair. The innermost comes first.
std::vector<std::vector<std::string>> nestings_of_wrappers() {
    std::vector<std::vector<std::string>> nestings = {{}};
    for (const std::string &inner : kWrapperNames) {
        nestings.push_back({inner});
        for (const std::string &outer : kWrapperNames) {
            nestings.push_back({inner, outer});
        }
    }
    return nestings;
}

void pack_binary(msgpack::packer<msgpack::sbuffer> &packer, const std::string &data) {
    packer.pack_bin(static_cast<uint32_t>(data.size())).pack_bin_body(data.data(), static_cast<uint32_t>(data.size()));
}

// filling: the size of an array, which decides how the message travels.
ClientMessage message_of_row(const RuleRow &row, size_t filling) {
    if (row.type.ends_with("+json")) {
        return {row.type, R"({"to": {"$ref": ")" + row.reference + R"("}})" + std::string(filling, ' ')};
    }
    msgpack::sbuffer buffer;
    msgpack::packer<msgpack::sbuffer> packer(buffer);
    packer.pack_map(2).pack("array").pack_map(2).pack("$type").pack("motet.Array").pack("data");
    pack_binary(packer, std::string(filling, '\0'));
    packer.pack("to").pack_ext(row.reference.size(), kRefExtension);
    packer.pack_ext_body(row.reference.data(), static_cast<uint32_t>(row.reference.size()));
    return {row.type, {buffer.data(), buffer.size()}};
}

// Every wrapper skips the fields that only the others have.
ClientMessage wrapped_in(const std::string &wrapper, const ClientMessage &inner) {
    msgpack::sbuffer buffer;
    msgpack::packer<msgpack::sbuffer> packer(buffer);
    packer.pack_map(4).pack("key").pack("a").pack("path").pack("b").pack("type").pack(inner.type).pack("payload");
    pack_binary(packer, inner.payload);
    return {wrapper, {buffer.data(), buffer.size()}};
}

class ClientRules : public testing::Test {
  protected:
    ClientRules() {
        for (const char *name : {"door", "closed"}) {
            node.spawn(name, [this](Context &, const Envelope &envelope) {
                handled += is_signal(envelope.type()) ? 0 : 1;
                return Code::OK;
            });
        }
    }

    uint64_t admitted() const { return handled; }
    uint64_t refused() const { return node.dead(Code::UNTRUSTED); }

    // Returns "admitted" or "refused".
    std::string outcome(Carrier carrier, const RuleRow &row, const ClientMessage &message) {
        const uint64_t count = carrier == Carrier::batch ? 8 : 1;
        const uint64_t admitted_before = admitted();
        const uint64_t refused_before = refused();
        const TypeId type = client.system->types().intern_any(message.type).value();
        const Ref target = client.ref(node, row.target);
        const Ref sender = row.sender.empty() ? Ref() : client.ref(node, row.sender);
        if (carrier == Carrier::ask || carrier == Carrier::stream) {
            ask(*target, type, bytes(message.payload), carrier == Carrier::stream);
        } else {
            for (uint64_t i = 0; i < count; ++i) {
                target->deliver(Envelope::make(type, bytes(message.payload), sender.get(), {}));
            }
        }
        EXPECT_TRUE(soon([&] { return admitted() + refused() == admitted_before + refused_before + count; }));
        return admitted() == admitted_before ? "refused" : refused() == refused_before ? "admitted" : "both";
    }

    void ask(ActorRef &target, TypeId type, Bytes payload, bool as_stream) {
        AskOptions options(600 * kSecond);
        if (as_stream) {
            options.on_item = [](Envelope *item) { item->destroy(); };
            options.window = 1;
        }
        EXPECT_TRUE(Ask::send(*client.system, target, type, payload, options, {}, [](Status, Envelope *answer) {
                        EXPECT_EQ(answer, nullptr);
                    }).ok());
    }

    // Only a message that breaks no rule is admitted, and only alone or in one post.
    void check_table(Carrier carrier, size_t filling = 0) {
        for (const RuleRow &row : kRuleRows) {
            if (!row.sender.empty() && (carrier == Carrier::ask || carrier == Carrier::stream)) {
                continue;  // the ask is the sender
            }
            for (const std::vector<std::string> &nesting : nestings_of_wrappers()) {
                ClientMessage message = message_of_row(row, filling);
                std::string cell = row.name;
                for (const std::string &wrapper : nesting) {
                    message = wrapped_in(wrapper, message);
                    cell += " in " + wrapper;
                }
                const bool is_open = nesting.empty() || nesting == std::vector<std::string>{"motet.Post"};
                EXPECT_EQ(outcome(carrier, row, message), row.is_allowed && is_open ? "admitted" : "refused") << cell;
            }
        }
        EXPECT_EQ(node.remoting->counters().untrusted, refused());
    }

    std::atomic<uint64_t> handled{0};
    LoopbackNode client{"S", 0, {{"remote.large-message-size", "1KiB"}}};
    LoopbackNode node{"S",
                      0,
                      {{"remote.untrusted-mode", "on"},
                       {"remote.trusted-selection-paths", "/user/door"},
                       {"remote.possibly-harmful-types", "test.Harm,test.Harm+own"}}};
};

TEST_F(ClientRules, HoldInEveryWrapperOfATell) { check_table(Carrier::tell); }
TEST_F(ClientRules, HoldInEveryWrapperOfAnAsk) { check_table(Carrier::ask); }
TEST_F(ClientRules, HoldInEveryWrapperOfAStream) { check_table(Carrier::stream); }
TEST_F(ClientRules, HoldInEveryWrapperOfABatch) { check_table(Carrier::batch); }
TEST_F(ClientRules, HoldInEveryWrapperOfALargeMessage) { check_table(Carrier::pieces, 2048); }

TEST_F(ClientRules, HoldInEveryWrapperOfAMessageInSharedMemory) {
    const ClientMessage allowed = message_of_row(kRuleRows[0], kLargePayload);
    const auto shared = [&] { return node.remoting->counters().shared_in; };
    // Memory is shared only after the connection has moved to the Unix socket.
    ASSERT_TRUE(soon([&] { return outcome(Carrier::shared_memory, kRuleRows[0], allowed) != "" && shared() > 0; }));
    const uint64_t before = shared();
    check_table(Carrier::shared_memory, kLargePayload);
    EXPECT_GT(shared(), before + 1) << "also refused messages have arrived in this way";
}

TEST_F(ClientRules, RefuseAPostWhoseContentIsAmbiguousOrMissing) {
    const ClientMessage harmless = wrapped_in("motet.Post", message_of_row(kRuleRows[0], 0));
    const std::string two_types = "\x85" + harmless.payload.substr(1) + "\xa4type\xa9test.Harm";
    for (const std::string &payload : {two_types, harmless.payload.substr(0, 30), std::string("\x80"), std::string()}) {
        EXPECT_EQ(outcome(Carrier::tell, kRuleRows[0], {"motet.Post", payload}), "refused") << payload;
    }
}

TEST_F(ClientRules, RefuseACallThatPosesAsATask) {
    const ClientMessage harmless = message_of_row(kRuleRows[0], 0), posing{harmless.type, "\x81\xa5$task\xa3own"};
    EXPECT_NE(outcome(Carrier::tell, kRuleRows[0], harmless), "refused");
    EXPECT_EQ(outcome(Carrier::tell, kRuleRows[0], posing), "refused");
    EXPECT_EQ(outcome(Carrier::tell, kRuleRows[0], wrapped_in("motet.Post", posing)), "refused");
}

TEST_F(ClientRules, RefuseACallWithADerivedKey) {
    const ClientMessage posing{message_of_row(kRuleRows[0], 0).type, "\x81\xa5$once\x92\xa4$key\x01"};
    EXPECT_EQ(outcome(Carrier::tell, kRuleRows[0], posing), "refused");
}

}  // namespace
}  // namespace motet
