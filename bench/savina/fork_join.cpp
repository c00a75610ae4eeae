// Fork-join, two programs. "Throughput": a thread outside of actors sends messages to many actors in turn. "Creation":
// it spawns many actors, sends each one message, and waits until all have stopped. Each message causes a small
// computation.
#include "bench/savina/savina.h"

#include <cmath>
#include <latch>
#include <vector>

namespace {

struct Work {};

}  // namespace

MOTET_MESSAGE(Work, "savina.Work");

namespace {

constexpr std::int64_t kWorkers = 60;
constexpr std::int64_t kMessages = 10'000;  // for each worker
constexpr std::int64_t kCreated = 40'000;

void compute() {
    volatile double angle = 37.2;  // volatile, so that the compiler cannot compute the result
    double sine = std::sin(angle);
    savina::expect("a square that is positive", sine * sine > 0, true);
}

// Handles this many messages, then stops.
class Worker {
  public:
    using Messages = motet::Messages<Work, motet::PostStop>;

    Worker(std::int64_t messages, std::latch *ended) : left_(messages), ended_(ended) {}

    void receive(motet::Context &context, const Work &) {
        compute();
        if (--left_ == 0) {
            context.stop();
        }
    }

    void receive(motet::Context &, const motet::PostStop &) { ended_->count_down(); }

  private:
    std::int64_t left_;
    std::latch *ended_;
};

}  // namespace

double savina::fork_join_throughput() {
    std::latch ended(kWorkers);
    motet::System system(config());
    Stopwatch watch;
    std::vector<motet::Ref> workers;
    for (std::int64_t i = 0; i < kWorkers; ++i) {
        workers.push_back(system.spawn(motet::actor<Worker>(kMessages, &ended)));
    }
    for (std::int64_t i = 0; i < kMessages; ++i) {
        for (const motet::Ref &worker : workers) {
            worker.tell(Work{});
        }
    }
    ended.wait();
    return watch.seconds();
}

double savina::fork_join_creation() {
    std::latch ended(kCreated);
    motet::System system(config());
    Stopwatch watch;
    motet::Props worker = motet::actor<Worker>(std::int64_t{1}, &ended);
    for (std::int64_t i = 0; i < kCreated; ++i) {
        system.spawn(worker).tell(Work{});
    }
    ended.wait();
    return watch.seconds();
}
