#include "core/features/load/load_protocol.h"

#include <algorithm>
#include <msgpack.hpp>

#include "core/local/message/body.h"
#include "core/local/message/decode.h"

namespace motet {

bool is_load_metric(std::string_view text) {
    return !text.empty() && text.size() <= kMaxLoadMetricName &&
           text.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") == text.npos;
}

size_t LoadSample::size() const {
    constexpr size_t kAroundSample = 22;  // two numbers, and the headers of an array and a map
    constexpr size_t kAroundMetric = 11;  // a number, and the header of a text
    size_t size = kAroundSample;
    for (const auto &[name, value] : metrics) {
        size += kAroundMetric + name.size();
    }
    return size;
}

ByteVector encode_load_gossip(const LoadGossip &gossip) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_array(2).pack(gossip.wants_reply).pack_array(static_cast<uint32_t>(gossip.samples.size()));
        for (const LoadSample &sample : gossip.samples) {
            packer.pack_array(3).pack(sample.uid).pack(sample.number).pack(sample.metrics);
        }
    });
}

ByteVector encode_loads(const MetricValues &values) {
    return encode_body<MetricValues>(values.metric, values.by_address);
}

ByteVector encode_watch_loads(const std::string &metric, const std::string &watcher) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(2).pack("metric").pack(metric).pack("watcher").pack_ext(watcher.size(), kRefExtension);
        packer.pack_ext_body(watcher.data(), static_cast<uint32_t>(watcher.size()));
    });
}

static constexpr DecodeLimits kLoadLimits{
    .depth = 4, .array = kMaxLoadGossip, .map = kMaxLoadGossip, .text = kMaxLoadGossip, .binary = 0, .extension = 0};

static bool is_valid_sample(const LoadSample &sample) {
    const auto is_valid = [](const auto &metric) { return is_load_metric(metric.first) && metric.second >= 0; };
    return sample.metrics.size() <= kMaxLoadMetrics &&
           std::all_of(sample.metrics.begin(), sample.metrics.end(), is_valid);
}

std::optional<LoadGossip> decode_load_gossip(Bytes bytes) {
    auto gossip = bytes.size() <= kMaxLoadGossip ? decode<LoadGossip>(bytes, kLoadLimits) : std::nullopt;
    const bool is_valid = gossip && std::all_of(gossip->samples.begin(), gossip->samples.end(), is_valid_sample);
    return is_valid ? std::move(gossip) : std::nullopt;
}

std::optional<MetricValues> decode_loads(Bytes bytes) {
    auto values = decode<MetricValues>(bytes, kLoadLimits);
    const auto is_negative = [](const auto &value) { return value.second < 0; };
    const bool is_valid = values && std::none_of(values->by_address.begin(), values->by_address.end(), is_negative);
    return is_valid ? std::move(values) : std::nullopt;
}

}  // namespace motet
