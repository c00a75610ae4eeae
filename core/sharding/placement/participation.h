// A Participation records that a member has spawned the singleton or the partitions with a path, and with which
// properties. Each member keeps all of its own under one reserved key of its member data.
// Knows: the form of that value, and which members are candidates. Must never know: clocks, actors.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/cluster/state/convergence.h"

namespace motet {

constexpr const char *kPathsKey = "motet.paths";
constexpr size_t kMaxPaths = 512;  // of one member, so that the value fits into the reserved member data
constexpr size_t kMaxRecords = 3 * (kMaxPaths + 8);  // a durable path has three. Threads can pass the limit together

struct Participation {
    static constexpr size_t kSize = 8;     // in the member data
    static constexpr uint32_t kEnded = 0;  // the layout of a member on which the spawned actor has stopped

    uint32_t path = 0;    // a hash of it
    uint32_t layout = 0;  // a hash of the properties that must be equal on all nodes

    static Participation in(std::string_view path, uint32_t layout);

    // Writes it into the value of kPathsKey, in place of an earlier one with its path. Errors: TOO_LARGE.
    Status write_to(std::string &value) const;
    void erase_from(std::string &value) const;

    // Returns the layout that a member has for this path; nothing if it has never spawned it.
    std::optional<uint32_t> layout_at(const Member &member) const;
    std::optional<uint32_t> layout_in(std::string_view value) const;

    // Returns whether a member may get the singleton or partitions. It still does after its actor has ended. role: ""
    // for any.
    bool is_candidate(const Member &member, std::string_view role) const;

    // Returns the member that has the singleton, or will have it. All members agree on their ages, so there is no
    // election. nullptr: there is no candidate.
    const Member *oldest_candidate(const State &state, std::string_view role,
                                   const std::function<bool(const Member &)> &condition = nullptr) const;

    // Returns the member whose layout counts: the oldest one with an actor there, in any role. nullptr: there is none.
    const Member *oldest_participant(const State &state) const;
};

}  // namespace motet
