// Encodes and decodes the messages about the load of members.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/local/message/signals.h"

namespace motet {

constexpr size_t kMaxLoadMetrics = 19;  // of one node: 3 of the engine, and 16 of the program
constexpr size_t kMaxLoadMetricName = 32;
constexpr size_t kMaxLoadGossip = 8192;  // bytes

using LoadMetrics = std::map<std::string, int64_t>;  // by their names

// Returns whether a text can be the name of a metric.
bool is_load_metric(std::string_view text);

// The load of one node at one time.
struct LoadSample {
    uint64_t uid = 0;
    uint64_t number = 0;  // rises with each change
    LoadMetrics metrics = {};

    // Returns the largest number of bytes that it takes in a LoadGossip.
    size_t size() const;

    auto fields(auto use) { return use(uid, number, metrics); }
};

struct LoadGossip {
    bool wants_reply = false;
    std::vector<LoadSample> samples = {};

    auto fields(auto use) { return use(wants_reply, samples); }
};

// The content of a Loads.
struct MetricValues {
    std::string metric;
    std::map<std::string, int64_t> by_address;

    static constexpr std::string_view names[] = {"metric", "values"};
    auto fields(auto use) { return use(metric, by_address); }
};

ByteVector encode_load_gossip(const LoadGossip &gossip);
ByteVector encode_loads(const MetricValues &values);
ByteVector encode_watch_loads(const std::string &metric, const std::string &watcher);

// These return nothing for other bytes, and for a negative value.
std::optional<LoadGossip> decode_load_gossip(Bytes bytes);
std::optional<MetricValues> decode_loads(Bytes bytes);

}  // namespace motet
