// A Share specifies how many partitions with one path a member wants, and which ones. Each member keeps all of its
// shares that differ from the default under one reserved key of its member data.
// Knows: the forms of a share in properties, messages and member data. Must never know: other members.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/cluster/state/member.h"
#include "core/local/message/message.h"

namespace motet {

constexpr const char *kSharesKey = "motet.shares";
constexpr size_t kMaxSharesSize = 4160;  // of the value: enough for a weight for each path

struct Share {
    static constexpr int kMaxWeight = 10'000;
    static constexpr size_t kMaxRanges = 250;

    // Numbers of partitions; both are included.
    struct Range {
        uint16_t first = 0;
        uint16_t last = 0;

        bool operator==(const Range &) const = default;
    };

    int weight = 100;  // relative to those of the other members
    std::vector<Range> preferred;

    bool operator==(const Share &) const = default;
    static Share none() { return {.weight = 0, .preferred = {}}; }
    bool prefers(size_t partition) const;

    // Sets preferred from a text such as "0-9, 17". Errors: BAD_VALUE; then nothing changes.
    Status set_preferred(std::string_view text);
    // Checks that all preferred partitions exist. Errors: BAD_VALUE.
    Status check(int partitions) const;

    // Returns the share in a SetPartitionShare. Errors: MALFORMED, BAD_VALUE.
    static Result<Share> from_request(Bytes body, int partitions);

    // Returns the share of a member. path: see Participation.
    static Share of(const Member &member, uint32_t path);
    // Writes it into the value of kSharesKey, in place of an earlier one with this path. Errors: TOO_LARGE.
    Status write_to(std::string &value, uint32_t path) const;
};

// An operator can drain a member, which then gives up its partitions and singletons. The mark is a record in the value
// of kSharesKey. No owner is computed from it: the member itself changes its other records, see Allocator.
bool is_drained(std::string_view shares);
bool is_drained(const Member &member);
// Errors: TOO_LARGE.
Status mark_drained(std::string &shares, bool drained);

}  // namespace motet
