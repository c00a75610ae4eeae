// Programs of the Savina suite, each in a file, written with the C++ binding alone. Messages and parameters are those
// of the suite. Each program returns the seconds from its first spawn to its end.
// Source: S. Imam, V. Sarkar, "Savina: An Actor Benchmark Suite", 2014.
#pragma once

#include <motet/motet.hpp>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

namespace savina {

double ping_pong();
double counting();
double fork_join_throughput();
double fork_join_creation();
double thread_ring();
double big();
double chameneos();
double concurrent_dictionary();
double bank_transaction();
double dining_philosophers();

// The actors of the suite send as fast as they can. So a mailbox must hold the largest burst.
inline motet::Config config() {
    motet::Config config;
    config.set("remote.enabled", "off").set("log.level", "warning").set("actor.mailbox-capacity", "2000000");
    config.set("actor.mailbox-size", "2GiB");
    return config;
}

// The timeout of an answer.
inline constexpr std::chrono::minutes patience{1};

class Stopwatch {
  public:
    [[nodiscard]] double seconds() const {
        return std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
    }

  private:
    std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

// Ends the program if its result is wrong.
template <class Value> void expect(const char *what, const Value &found, const Value &expected) {
    if (found != expected) {
        std::fprintf(stderr, "savina: %s: %.17g instead of %.17g\n", what, static_cast<double>(found),
                     static_cast<double>(expected));
        std::exit(1);
    }
}

}  // namespace savina
