// Gossip about the load of members and its effect on a table, and the values that a router receives.
#include "core/features/load/load_table.h"
#include "tests/fuzz/fuzz.h"

MOTET_FUZZER(load_gossip, data, size) {
    using namespace motet;
    using fuzz::require;
    if (const std::optional<MetricValues> values = decode_loads({data, size})) {
        require(decode_loads(encode_loads(*values)).value().by_address == values->by_address, "values can be read");
    }
    if (const std::optional<LoadGossip> gossip = decode_load_gossip({data, size})) {
        LoadTable table(1);
        table.set_members({{2, Address::parse("motet.tcp://S@host:2").value()}});
        table.set("cpu", 5);
        table.merge(gossip->samples);
        require(table.own() == LoadMetrics{{"cpu", 5}}, "no peer changes the metrics of this node");
        require(decode_load_gossip(encode_load_gossip({false, table.next_samples(kMaxLoadGossip)})).has_value(),
                "what is passed on is well formed");
        require(decode_loads(encode_loads(table.values_of("cpu"))).has_value(), "a router accepts the values");
    }
}
