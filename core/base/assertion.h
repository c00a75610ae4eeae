// MOTET_ASSERT(condition) ends the process if the engine has broken one of its own rules. A simulation then stops at
// the step that went wrong, long before a checker could see a wrong result.
//
// Only a fault of the engine may make a condition false. What a program passes in, and what arrives from another node
// or a store, is checked with an error instead. A condition must have no effect, because it is evaluated only with the
// CMake option MOTET_ASSERTIONS. The tests, the simulator, the fuzzers and the sanitizers have that option, and the
// packages do not. The condition is compiled in either case, so that it cannot go stale.
#pragma once

#include <cstdio>
#include <cstdlib>

namespace motet {

#ifdef MOTET_ASSERTIONS
inline constexpr bool kHasAssertions = true;
#else
inline constexpr bool kHasAssertions = false;
#endif

// It bypasses the log, whose locks the failing thread may hold.
[[noreturn, gnu::cold, gnu::noinline]] inline void fail_assertion(const char *condition, const char *file, int line) {
    (void)std::fprintf(stderr, "%s:%d: an assertion of Motet has failed: %s\n", file, line, condition);
    std::abort();
}

}  // namespace motet

#define MOTET_ASSERT(...)                                                                                              \
    (!::motet::kHasAssertions || (__VA_ARGS__) ? void()                                                                \
                                               : ::motet::fail_assertion(#__VA_ARGS__, __FILE_NAME__, __LINE__))
