// Shared by all fuzzers. They are one program, and the variable MOTET_FUZZER selects one of them. Either driver.cpp
// or libFuzzer runs it. Knows: nothing of the decoders.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <span>
#include <string_view>

// Begins the definition of a fuzzer. It reads bytes that any peer may send, and ends the process if it finds an error.
#define MOTET_FUZZER(name, data, size)                                                                                 \
    static void fuzz_##name(const uint8_t *, size_t);                                                                  \
    static const bool added_##name = motet::fuzz::fuzzers().emplace(#name, fuzz_##name).second;                        \
    static void fuzz_##name(const uint8_t *data, size_t size)

// Runs the selected fuzzer.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

namespace motet::fuzz {

using Fuzzers = std::map<std::string_view, void (*)(const uint8_t *data, size_t size)>;
Fuzzers &fuzzers();

// Returns the fuzzer that MOTET_FUZZER names. Ends the process if there is none.
const Fuzzers::value_type &selected();

inline std::string_view as_text(const uint8_t *data, size_t size) {
    return {reinterpret_cast<const char *>(data), size};
}

// Checks a condition that must hold for every input.
inline void require(bool holds, const char *what) {
    if (!holds) {
        std::fprintf(stderr, "does not hold: %s\n", what);
        std::abort();
    }
}

}  // namespace motet::fuzz
