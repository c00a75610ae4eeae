// Judges whether a reader understands what a writer sends. docs/contracts.md has the table of verdicts.
// Knows: the rules of readers. Must never know: nodes, what follows from a verdict.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/features/contract/schema.h"

namespace motet::contract {

// From the best to the worst.
enum class Verdict : uint8_t {
    same,
    compatible,    // the reader accepts every value
    narrower,      // it rejects some values
    suspect,       // it may accept a value with another meaning
    incompatible,  // it rejects all values, or a whole case such as nil or a member of an enum
};

std::string_view name_of(Verdict verdict);

struct Difference {
    Verdict verdict;
    std::string text;  // "shop.Order.count: the writer has text, and the reader has i32"
};

inline bool is_worse(const Difference &a, const Difference &b) { return a.verdict > b.verdict; }

// Returns the differences of the payloads, the worst first; none if they are the same. Returns only the first few of
// each verdict. The work is limited for any two schemas.
//
// host: unless nullptr, the schemas are those of a class, and the reader has these options. Then all that it would not
// understand is incompatible, by the rules with which it judges each payload when it runs. The result
// then has every difference, because each names a field that its author must think about.
//
// is_of_class: without a host, it says that check_message() does not judge them, because they belong to a class.
std::vector<Difference> compare_payloads(const Schema &writer, const Schema &reader, const Hosting *host = nullptr,
                                         bool is_of_class = false);

}  // namespace motet::contract
