// Entries is one node's copy of a replicated map: the last value of each key.
//
// The last value is the one with the highest version. A version is the time of a hybrid logical clock, and the node
// that wrote the value. So copies that have received the same entries are equal, in any order. A removed entry stays
// for a while without a value. Otherwise, a node that does not know of the removal could bring the entry back.
//
// Source of the clock: S. Kulkarni et al., "Logical Physical Clocks", 2014.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/status.h"
#include "core/base/trace/context.h"
#include "core/local/message/signals.h"

namespace motet {

constexpr size_t kMaxKey = 1024;
constexpr size_t kMaxValue = size_t{1} << 20;
constexpr size_t kMaxSelection = size_t{16} << 20;  // of the entries in one reply

// An entry whose key begins with this byte is a part of a counter, set, flag or register; see parts.h.
constexpr char kPartMark = '\xff';
inline bool is_part(std::string_view key) { return key.starts_with(kPartMark); }

struct Version {
    uint64_t time = 0;  // nanoseconds since 1970, approximately
    uint64_t node = 0;

    auto operator<=>(const Version &) const = default;
};

// A value is a message: the name of its type, and its payload.
struct Entry {
    std::string type;  // empty: no value, because it was removed
    ByteVector payload;
    bool ephemeral = false;  // removed when its node is no longer a member
    Version version;
    TraceContext trace = {};  // of its writer

    bool removed() const { return type.empty(); }
    bool has_value_of(const Entry &other) const { return type == other.type && payload == other.payload; }
};

class Entries {
  public:
    using Bucket = std::map<std::string, Entry, std::less<>>;
    static constexpr size_t kBuckets = 256;  // by the hashes of keys
    using Sums = std::array<uint64_t, kBuckets>;

    Entries() = default;
    Entries(Entries &&) = default;
    Entries &operator=(Entries &&) = default;

    const Entry *find(std::string_view key) const;
    void set(std::string_view key, Entry entry);
    void erase(std::string_view key);

    // The entries whose keys begin with a prefix, in the order of their keys. Valid until the next change.
    using Selection = std::map<std::string_view, const Entry *>;
    Selection select(std::string_view prefix) const;  // those of programs, with a value
    // The parts that exist now, without the shares and summaries of counters. Removed ones cost no time.
    Selection present_parts(std::string_view prefix) const;
    Selection parts(std::string_view prefix) const { return parts_for({}, prefix, {}, SIZE_MAX); }  // also removed ones

    // What another copy is known to have.
    struct Known {
        const Sums *sums = nullptr;            // the buckets whose sums are equal to these
        std::optional<Version> removals = {};  // those of this node up to this time
    };
    // The first parts that another copy may lack, whose names are not before from.
    Selection parts_for(const Known &known, std::string_view prefix, std::string_view from, size_t most) const;

    // Returns TOO_LARGE if the present parts with a prefix are too much for one reply.
    Status check_readable(std::string_view prefix) const;

    // Returns TOO_LARGE if the map cannot take more bytes.
    Status check_room(size_t more) const;

    const Bucket &bucket(size_t number) const { return buckets_[number]; }
    static size_t bucket_of(std::string_view key);
    const Sums &sums() const { return sums_; }        // of each bucket; equal if two copies are
    size_t size() const { return size_; }             // in bytes
    size_t count() const { return present_.size(); }  // of the entries and parts with a value
    static size_t size_of(std::string_view key, const Entry &entry) {
        return key.size() + entry.type.size() + entry.payload.size();
    }

  private:
    std::array<Bucket, kBuckets> buckets_;
    Selection present_;  // an index: the entries with a value, without shares and summaries
    Sums sums_{};
    size_t size_ = 0;
};

}  // namespace motet
