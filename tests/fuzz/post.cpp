// A motet.Post, which any client may send, on its way to the row that stores it.
#include "core/call/post.h"

#include "core/durable/step/origin.h"
#include "core/durable/step/stored_message.h"
#include "core/features/contract/content_hash.h"
#include "core/local/message/decode.h"
#include "core/node/simulate/simulation.h"
#include "tests/fuzz/fuzz.h"

namespace motet {
namespace {

System &start_receiver_of_posts() {
    static Simulation &simulation = *new Simulation(1);  // a fuzzer can end at any time, so the node is never closed
    Config config;
    for (const char *setting : {"log.level", "remote.enabled", "cluster.enabled"}) {
        fuzz::require(config.set(setting, "off").ok(), "the setting exists");
    }
    return simulation.start(1, config).value()->system();
}

}  // namespace
}  // namespace motet

MOTET_FUZZER(post, data, size) {
    using namespace motet;
    using namespace motet::durable;
    using fuzz::require;
    static System &system = start_receiver_of_posts();
    const Bytes body(data, size);
    (void)contract::hash_of_content(nullptr, body);
    static const Result<contract::Schema> schema = contract::Schema::parse(
        R"({"name": "fuzz.Order", "type": {"record": "Order"}, "records": {"Order": [)"
        R"({"name": "a", "type": {"set": {"optional": "int"}}}, {"name": "b", "type": {"map": ["text", {"record": "Order"}]}}]}})");
    require(schema.ok(), "the schema is valid");
    (void)contract::hash_of_content(&schema.value(), body);
    (void)is_stored_failure(body);
    (void)repetition_in(body);

    const Layout layout{.path = "/user/accounts", .count = 64, .is_keyed = true};
    Envelope *envelope = Envelope::certain(types::post, body, nullptr, {});
    const Result<OpenedPost> opened = open_post(system, layout, "ada", *envelope, 1);
    envelope->destroy();
    if (!opened.ok()) {
        return require(!opened.status().message().empty(), "a refusal says why");
    }
    const store::Post &post = opened.value().stored;
    require(post.message.actor == store::ActorId{layout.path, "ada"}, "a post cannot choose another receiver");
    require(!is_engines(post.message.type), "no message of the engine is stored");
    const store::Post read = post_of(post.message);
    require(read.once == post.once && read.digest == post.digest && read.client == post.client,
            "the row has all that recognizes a repetition");
    const ByteVector forwarded = encode_post(decode<PostFields>(body).value());
    require(encode_post(decode<PostFields>(forwarded).value()) == forwarded, "a forwarded post stays as it is");
}
