// Messages of reads and writes that wait for other copies, and the parts of counters, sets, flags and registers in
// them.
#include "core/base/json.h"
#include "core/features/map/crdts.h"
#include "core/features/map/parts.h"
#include "core/features/map/quorums.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(map_quorum, data, size) {
    using namespace motet;
    using fuzz::require;
    constexpr Nanos kWall = 1'800'000'000 * kSecond;
    Replica replica(1, kWall);
    replica.set_peers({2});
    ByteVector answer;
    (void)replica.receive(2, encode_exchange({Exchange::Kind::differ, 1, {}}), answer);
    require(replica.complete(), "this copy answers reads");
    Crdts crdts(replica, 1);
    (void)crdts.apply(kWall, {.kind = DataChange::Kind::add_to_set, .key = "s", .text = "x"});
    Quorums quorums(replica);
    (void)quorums.begin({.prefix = Part::at_and_below("")});  // its question has the number 2

    (void)quorums.receive(2, {data, size}, answer);
    require(answer.empty() || decode_exchange(answer).has_value(), "an answer is well formed");
    (void)quorums.take_outcomes(2);

    const DataValues values = DataValues::read(replica.entries(), "");
    for (const auto &[key, text] : values.registers) {
        require(Part::is_key(key) && is_utf8(text), "every language can read a register");
    }
    for (const auto &[key, elements] : values.sets) {
        for (const std::string &element : elements) {
            require(Part::is_key(key) && is_utf8(element), "every language can read a set");
        }
    }
    for (int i = 0; i < 2 * Counters::kCompactionTicks && !values.counters.empty(); ++i) {
        crdts.tick(kWall, true, true);
    }
    require(DataValues::read(replica.entries(), "") == values, "a compaction changes no value");
}
