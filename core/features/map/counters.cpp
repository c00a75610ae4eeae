#include "core/features/map/counters.h"

#include <algorithm>

#include "core/features/map/parts.h"

namespace motet {

// The parts of a counter that belong to one creation of it. Concurrent creations all count.
struct Counters::Generation {
    using Amounts = std::map<uint64_t, uint64_t>;  // by writers

    std::string key;
    std::string name;     // of the part that says that it exists
    bool exists = false;  // if not, it was removed, or this part has not arrived yet
    bool has_summary = false;
    uint64_t total = 0;     // of the summary
    Amounts included = {};  // what the total has of shares that can still exist
    Amounts shares = {};
    uint64_t newest = 0;     // the time of its last change
    uint64_t last_step = 0;  // the time of the last change by a compaction

    uint64_t value() const {
        uint64_t sum = total;
        for (const auto &[writer, amount] : shares) {
            const auto known = included.find(writer);
            sum += amount - (known == included.end() ? 0 : known->second);
        }
        return sum;
    }
};

// The parts of a generation follow each other, because their names have the same beginning.
std::vector<Counters::Generation> Counters::generations(const Entries::Selection &parts) {
    std::vector<Generation> all;
    for (const auto &[name, entry] : parts) {
        const Part part = *Part::parse(name);
        if (!part.is_of_counter()) {
            continue;
        }
        if (all.empty() || !name.starts_with(all.back().name)) {
            all.push_back({.key = std::string(part.key), .name = Part::of_generation(part.key, part.generation)});
        }
        Generation &last = all.back();
        last.newest = std::max(last.newest, entry->version.time);
        if (entry->removed() || part.kind == Part::Kind::summary) {
            last.last_step = std::max(last.last_step, entry->version.time);
        }
        if (entry->removed()) {
            continue;
        }
        if (part.kind == Part::Kind::generation) {
            last.exists = true;
        } else if (part.kind == Part::Kind::share) {
            last.shares[part.writer] = Part::number_at(entry->payload, 0);
        } else {
            last.has_summary = true;
            last.total = Part::number_at(entry->payload, 0);
            for (size_t at = Part::kNumberSize; at < entry->payload.size(); at += 2 * Part::kNumberSize) {
                last.included[Part::number_at(entry->payload, at)] =
                    Part::number_at(entry->payload, at + Part::kNumberSize);
            }
        }
    }
    return all;
}

std::map<std::string, int64_t> Counters::values(const Entries::Selection &parts) {
    std::map<std::string, int64_t> sums;
    for (const Generation &generation : generations(parts)) {
        if (generation.exists) {
            int64_t &sum = sums[generation.key];
            sum = static_cast<int64_t>(static_cast<uint64_t>(sum) + generation.value());
        }
    }
    return sums;
}

// A new counter begins with its share. So no reader sees it with the value 0.
void Counters::add(Nanos wall, std::string_view key, uint64_t amount, const TraceContext &trace) {
    const Entries::Selection parts = replica_.entries().present_parts(Part::of_counter(key));
    const bool is_new = parts.empty();
    const std::string generation =
        is_new ? Part::of_generation(key, random_.next()) : std::string(parts.begin()->first);
    const std::string share = Part::with_number(generation, writer_);
    const Entry *before = replica_.entries().find(share);
    amount += before && !before->removed() ? Part::number_at(before->payload, 0) : 0;
    replica_.put(wall, share, Part::entry(Part::with_number(ByteVector(), amount), trace));
    if (is_new) {
        replica_.put(wall, generation, Part::entry({}, trace));
    }
}

void Counters::tick(Nanos wall, bool compacts, bool all_there) {
    if (++writer_ticks_ == kWriterTicks) {
        writer_ticks_ = 0;
        writer_ = random_.next();
    }
    calm_ticks_ = compacts ? calm_ticks_ + (all_there ? 1 : 0) : 0;
    if (calm_ticks_ == kCompactionTicks) {
        calm_ticks_ = 0;
        compact(wall);
    }
    if (calm_ticks_ == 0) {
        horizon_ = replica_.clock();
    }
}

// A generation that does not exist and has not changed since the horizon was removed. A step after the horizon is that
// of another copy, and may not have reached all copies yet.
void Counters::compact(Nanos wall) {
    for (const Generation &generation : generations(replica_.entries().parts(Part::at_and_below("")))) {
        if (generation.exists && generation.last_step <= horizon_) {
            summarize(wall, generation);
        } else if (!generation.exists && generation.newest <= horizon_) {
            for (const auto &[writer, amount] : generation.shares) {
                replica_.put(wall, Part::with_number(generation.name, writer), {});
            }
            if (generation.has_summary) {
                replica_.put(wall, generation.name + '=', {});
            }
        }
    }
}

// A share takes one step in each compaction: the summary includes it, it is removed, the summary no longer lists it.
// No step changes the value, and each has reached all copies before the next one.
void Counters::summarize(Nanos wall, const Generation &generation) {
    const std::string name = generation.name + '=';
    const size_t room = std::min(kMaxValue, replica_.max_exchange() - kMaxAround - name.size() - Part::kType.size());
    const size_t most = (room - Part::kNumberSize) / (2 * Part::kNumberSize);
    Generation::Amounts included = generation.included;
    std::erase_if(included, [&](const auto &share) { return !generation.shares.contains(share.first); });
    uint64_t total = generation.total;
    for (const auto &[writer, amount] : generation.shares) {
        const auto known = included.find(writer);
        if (known != included.end() && known->second == amount) {
            replica_.put(wall, Part::with_number(generation.name, writer), {});
        } else if (known != included.end() || included.size() < most) {
            total += amount - std::exchange(included[writer], amount);
        }
    }
    if (included != generation.included) {
        ByteVector payload = Part::with_number(ByteVector(), total);
        for (const auto &[writer, amount] : included) {
            payload = Part::with_number(Part::with_number(std::move(payload), writer), amount);
        }
        replica_.put(wall, name, Part::entry(std::move(payload)));
    }
}

}  // namespace motet
