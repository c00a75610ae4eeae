// Messages between the replicas of a replicated map, and their effect on a replica.
#include "core/features/map/replica.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(map_exchange, data, size) {
    using namespace motet;
    using fuzz::require;
    constexpr Nanos kWall = 1'800'000'000 * kSecond;
    Replica replica(1, kWall);
    replica.set_peers({2});
    (void)replica.put(kWall, "own", {.type = "test.Word", .payload = {}, .version = {}});
    ByteVector answer;
    (void)replica.receive(2, {data, size}, answer);
    require(answer.empty() || decode_exchange(answer).has_value(), "an answer is well formed");
    const uint64_t later = replica.put(kWall, "own", {.type = "test.Word", .payload = {1}, .version = {}});
    require(replica.entries().find("own")->version.time == later, "this node can always put things");
    if (const auto entries = decode_entries({data, size})) {
        ByteVector written;
        for (const auto &[key, entry] : *entries) {
            append_entry(written, key, entry);
        }
        const auto again = decode_entries(written);
        require(again && again->size() == entries->size(), "entries that were written can be read");
    }
}
