#include "tests/fuzz/fuzz.h"

namespace motet::fuzz {

Fuzzers &fuzzers() {
    static Fuzzers all;
    return all;
}

const Fuzzers::value_type &selected() {
    const char *name = std::getenv("MOTET_FUZZER");
    const auto found = fuzzers().find(name == nullptr ? "" : name);
    if (found == fuzzers().end()) {
        std::fprintf(stderr, "set MOTET_FUZZER to one of these:");
        for (const auto &[known, function] : fuzzers()) {
            std::fprintf(stderr, " %s", known.data());
        }
        std::fprintf(stderr, "\n");
        std::exit(2);
    }
    return *found;
}

}  // namespace motet::fuzz

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const auto fuzzer = motet::fuzz::selected().second;
    fuzzer(data, size);
    return 0;
}
