// Encodes and decodes the messages between the copies of a replicated map.
#pragma once

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/features/map/entries.h"

namespace motet {

constexpr size_t kManyBytes = size_t{64} << 10;  // of entries in one message; a single one can exceed it
constexpr size_t kMaxAround = 96;                // bytes of a message with one entry, without its key, type and payload

struct Exchange {
    enum class Kind : uint8_t {
        begin = 1,    // the sender has a copy, and asks whether the receiver has one
        put = 2,      // data: entries of the sender; the receiver then has all of them up to the time number
        taken = 3,    // number: that of an accepted put; 0: the answer to begin
        compare = 4,  // number: of the question. data: the sums of the sender's buckets, and the key to continue after
        differ = 5,   // number: of that question. data: the next entries of different buckets; none: complete
        so_far = 6,   // like differ, from an incomplete copy
        end = 7,      // the sender no longer has a copy
        ahead = 8,    // the receiver has sent entries that were refused, because their time is more than a day ahead

        // Only in a motet.map.Quorum. number: of the question.
        fetch = 9,   // data: the sender's sums, the length of a prefix, and the name of the first part to send
        store = 10,  // data: parts
        more = 11,   // answers fetch. data: parts, and more follow
        done = 12,   // answers fetch or store. data: the last parts, if any
    };
    Kind kind = Kind::end;
    uint64_t number = 0;
    Bytes data = {};

    static constexpr std::string_view names[] = {"kind", "number", "data"};
    auto fields(auto use) { return use(kind, number, data); }
};

ByteVector encode_exchange(const Exchange &exchange);

// Returns nothing for other bytes. The data refer to the input.
std::optional<Exchange> decode_exchange(Bytes bytes);

// Appends an entry to others.
void append_entry(ByteVector &entries, std::string_view key, const Entry &entry);
std::optional<std::vector<std::pair<std::string, Entry>>> decode_entries(Bytes entries);

// Encode the sums, and the key to continue after; empty: from the beginning. The decoded key refers to the input.
ByteVector encode_sums(const Entries::Sums &sums, std::string_view after);
std::optional<std::pair<Entries::Sums, std::string_view>> decode_sums(Bytes bytes);

}  // namespace motet
