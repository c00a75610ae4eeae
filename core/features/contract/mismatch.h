// Compares the message types of two programs.
// Knows: which types belong together. Must never know: nodes, what follows from a verdict.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/features/contract/catalog.h"
#include "core/features/contract/verdict.h"

namespace motet::contract {

// A difference between two programs.
struct Mismatch : Difference {
    // What compare_releases() makes of it, in the order of its result.
    enum class Finding : uint8_t {
        vanished,  // the newer release no longer stores the class that `type` names
        judged,    // the verdict says it all
        note,      // the newer release of a class understands the older one, but its author should know of this
        rollback,  // the older release of a class does not understand what the newer one can write
    };

    std::string type;  // its name in the first program
    bool first_writes;
    std::string writer_language;  // empty: not known
    std::string reader_language;
    Finding finding = Finding::judged;

    // Returns the name of the finding, or else that of the verdict.
    std::string_view label() const;

    // Returns the text with the writer and the reader. first, second: where the programs are, such as "this node".
    std::string describe(std::string_view first, std::string_view second) const;
};

// Compares the types that both programs know, in both directions. Returns the differences that are worse than
// compatible, the worst first.
std::vector<Mismatch> compare_catalogs(const Catalog &first, const Catalog &second);

// Does the same for two releases of one program. A plain type that the newer one lacks is suspect. For a class, only
// the newer one must understand the older one, because work waits in the other direction. So the only verdict on a
// class is incompatible, and its other differences have a finding instead.
std::vector<Mismatch> compare_releases(const Catalog &older, const Catalog &newer);

}  // namespace motet::contract
