#include "core/features/load/load_protocol.h"

#include <algorithm>
#include <msgpack.hpp>

#include "core/local/message/body.h"
#include "core/local/message/fields.h"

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
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(2).pack("metric").pack(values.metric).pack("values").pack(values.by_address);
    });
}

ByteVector encode_watch_loads(const std::string &metric, const std::string &watcher) {
    return encode_value([&](BodyPacker &packer) {
        packer.pack_map(2).pack("metric").pack(metric).pack("watcher").pack_ext(watcher.size(), kRefExtension);
        packer.pack_ext_body(watcher.data(), static_cast<uint32_t>(watcher.size()));
    });
}

// No array or map has more elements than the input has bytes.
static msgpack::object_handle unpack_load(Bytes bytes) {
    constexpr size_t kDepth = 4;
    const size_t most = std::min(bytes.size(), kMaxLoadGossip);
    return msgpack::unpack(reinterpret_cast<const char *>(bytes.data()), bytes.size(), nullptr, nullptr,
                           msgpack::unpack_limit(most, most, most, 0, 0, kDepth));
}

std::optional<LoadGossip> decode_load_gossip(Bytes bytes) {
    using Parts = std::vector<msgpack::object>;
    const auto is_valid = [](const auto &metric) { return is_load_metric(metric.first) && metric.second >= 0; };
    if (bytes.size() > kMaxLoadGossip) {
        return std::nullopt;
    }
    try {
        const msgpack::object_handle handle = unpack_load(bytes);
        const auto parts = handle->as<Parts>();
        LoadGossip gossip{.wants_reply = parts.at(0).as<bool>()};
        for (const Parts &sample : parts.at(1).as<std::vector<Parts>>()) {
            auto metrics = sample.at(2).as<LoadMetrics>();
            if (metrics.size() > kMaxLoadMetrics || !std::all_of(metrics.begin(), metrics.end(), is_valid)) {
                return std::nullopt;
            }
            gossip.samples.push_back({sample.at(0).as<uint64_t>(), sample.at(1).as<uint64_t>(), std::move(metrics)});
        }
        return gossip;
    } catch (const std::exception &) {  // from msgpack or at()
        return std::nullopt;
    }
}

std::optional<MetricValues> decode_loads(Bytes bytes) {
    try {
        const msgpack::object_handle handle = unpack_load(bytes);
        const auto fields = handle->as<std::map<std::string, msgpack::object>>();
        MetricValues values{fields.at("metric").as<std::string>(),
                            fields.at("values").as<std::map<std::string, int64_t>>()};
        const auto is_negative = [](const auto &value) { return value.second < 0; };
        return std::any_of(values.by_address.begin(), values.by_address.end(), is_negative)
                   ? std::nullopt
                   : std::optional(std::move(values));
    } catch (const std::exception &) {  // from msgpack or at()
        return std::nullopt;
    }
}

}  // namespace motet
