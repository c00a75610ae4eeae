// Compatibility: values that must be equal or accepted on all members of a cluster, compared when a node joins.
#pragma once

#include <map>
#include <string>

#include "core/base/config/config.h"

namespace motet {

constexpr size_t kMaxRequirements = 64;
constexpr size_t kMaxRequirementKey = 128;
constexpr size_t kMaxRequirementValue = 256;
constexpr size_t kMaxRequirementBytes = 3000;  // of all, so that a request to join fits into one packet

struct Requirement {
    std::string value;
    bool enforced = true;  // else a difference is only logged

    friend bool operator==(const Requirement &a, const Requirement &b) = default;
};

struct Requirements {
    std::map<std::string, Requirement> by_key;
    bool enforced = true;  // whether this node refuses to join if a value differs that both sides enforce

    // Reads the requirements from a configuration: the engine's own keys, and the user's keys and values. Errors:
    // BAD_VALUE.
    static Result<Requirements> from(const Config &config);

    friend bool operator==(const Requirements &a, const Requirements &b) = default;
};

// Describes the differences; empty: there are none.
struct Difference {
    std::string fatal;   // the differences that keep the node from joining
    std::string logged;  // all differences, including the fatal ones
};
Difference difference(const Requirements &joiner, const Requirements &member);

}  // namespace motet
