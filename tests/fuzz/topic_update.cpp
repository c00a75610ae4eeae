// Updates between the directories of topics, and their effect on a directory.
#include "core/features/topic/directory.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(topic_update, data, size) {
    using namespace motet;
    using fuzz::require;
    const std::optional<TopicUpdate> update = decode_topic_update({data, size});
    if (!update) {
        return;
    }
    const ByteVector written = encode_topic_update(*update);
    require(encode_topic_update(decode_topic_update(written).value()) == written, "a written update can be read");
    const Address peer = Address::parse("motet.tcp://S@host:2").value();
    Directory directory(1, false, kMaxSubscriptionBytes);
    directory.set_members({{peer, 2}});
    directory.activate();
    require(directory.change({"/topics/own", "/user/own#1", ""}), "this node can subscribe");
    directory.receive(peer, *update);
    directory.tick();
    for (const Directory::Sending &sending : directory.take_sendings()) {
        require(decode_topic_update(encode_topic_update(sending.update)).has_value(), "a reply is well formed");
    }
    require(directory.own().by_topic().size() == 1, "no peer changes the subscriptions of this node");
}
