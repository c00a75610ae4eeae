#include "core/features/load/load_table.h"

#include <algorithm>
#include <utility>

namespace motet {

void LoadTable::set_members(std::map<uint64_t, Address> members) {
    members_ = std::move(members);
    std::erase_if(others_, [this](const auto &other) { return !members_.contains(other.first); });
}

void LoadTable::set(const std::string &metric, int64_t value) {
    const auto [stored, is_new] = own_.metrics.try_emplace(metric, value);
    if (is_new || std::exchange(stored->second, value) != value) {
        ++own_.number;
    }
}

void LoadTable::merge(const std::vector<LoadSample> &samples) {
    for (const LoadSample &sample : samples) {
        if (sample.uid == own_.uid || !members_.contains(sample.uid)) {
            continue;
        }
        if (Known &known = others_[sample.uid]; sample.number > known.sample.number) {
            known.sample = sample;
        }
    }
}

std::vector<LoadSample> LoadTable::next_samples(size_t max_size) {
    constexpr size_t kAroundSamples = 5;
    std::vector<Known *> waiting;
    for (auto &[uid, known] : others_) {
        waiting.push_back(&known);
    }
    std::stable_sort(waiting.begin(), waiting.end(),
                     [](const Known *left, const Known *right) { return left->sent_in < right->sent_in; });
    std::vector<LoadSample> samples = {own_};
    size_t size = kAroundSamples + own_.size();
    ++messages_;
    for (Known *known : waiting) {
        size += known->sample.size();
        if (size > max_size) {
            break;
        }
        samples.push_back(known->sample);
        known->sent_in = messages_;
    }
    return samples;
}

MetricValues LoadTable::values_of(const std::string &metric) const {
    MetricValues values{metric, {}};
    const auto add = [&](const LoadSample &sample) {
        const auto member = members_.find(sample.uid);
        const auto value = sample.metrics.find(metric);
        if (member != members_.end() && value != sample.metrics.end()) {
            values.by_address[member->second.text()] = value->second;
        }
    };
    add(own_);
    for (const auto &[uid, known] : others_) {
        add(known.sample);
    }
    return values;
}

}  // namespace motet
