// The note by which a node states that it does not listen at its own address, for example behind NAT.
// Knows: a key. Must never know: what follows from it.
#pragma once

namespace motet {

// A key of Requirements that only such a node has. It is never compared.
constexpr const char *kBoundElsewhereKey = "remote.bound-elsewhere";

}  // namespace motet
