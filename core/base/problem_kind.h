// The kinds of the problems that the console shows; problem_kinds.def lists them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string_view>

namespace motet {

enum class ProblemKind : uint8_t {
#define MOTET_PROBLEM(identifier, ...) identifier,
#include "core/base/problem_kinds.def"
#undef MOTET_PROBLEM
};

struct ProblemTraits {
    // What two problems of this kind must share to be one line.
    enum Equal { by_kind, by_subject, by_group, by_type };

    ProblemKind kind;
    std::string_view name;
    const char *severity;
    Equal equal;
    bool is_from_clients;  // a client passes it on to a member
};

inline constexpr ProblemTraits kProblemKinds[] = {
#define MOTET_PROBLEM(identifier, name, severity, equal, ...)                                                          \
    {ProblemKind::identifier, name, #severity, ProblemTraits::equal, __VA_ARGS__},
#include "core/base/problem_kinds.def"
#undef MOTET_PROBLEM
};

constexpr const ProblemTraits &traits_of(ProblemKind kind) { return kProblemKinds[static_cast<size_t>(kind)]; }

// A name from another process can be that of a later version. It counts as the last kind, which only a node reports.
constexpr ProblemKind problem_kind_named(std::string_view name) {
    const ProblemTraits *found = kProblemKinds;
    while (found->name != name && found + 1 != std::end(kProblemKinds)) {
        ++found;
    }
    return found->kind;
}

}  // namespace motet
