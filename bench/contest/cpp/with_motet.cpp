// The scenarios of the contests with the C++ binding. bench/contest/contests.py describes the protocol.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <string>
#include <vector>

#include <motet/motet.hpp>

using namespace std::chrono_literals;

namespace {

struct Question {
    std::vector<unsigned char> data = std::vector<unsigned char>(100);
    MOTET_FIELDS(data)
};
struct Start {
    double seconds = 0;
    MOTET_FIELDS(seconds)
};
struct Count {
    std::int64_t count = 0;
    MOTET_FIELDS(count)
};

}  // namespace

MOTET_MESSAGE(Question, "bench.Question");
MOTET_MESSAGE(Start, "bench.Start");
MOTET_MESSAGE(Count, "bench.Count");

namespace {

constexpr int kChildren = 1'000;
constexpr int kAsksInFlight = 64;

double now() { return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

// Spawns children, watches and stops them, and spawns the next ones when all have terminated.
class Parent {
  public:
    using Messages = motet::Messages<Start, motet::Terminated>;

    void receive(motet::Context &context, const Start &start) {
        caller_ = context.sender();
        end_ = now() + start.seconds;
        terminated_ = 0;
        spawn_and_stop(context);
    }

    void receive(motet::Context &context, const motet::Terminated &) {
        if (++terminated_ % kChildren != 0) {
            return;
        }
        if (now() < end_) {
            spawn_and_stop(context);
        } else {
            caller_.tell(Count{terminated_});
        }
    }

  private:
    void spawn_and_stop(motet::Context &context) {
        std::vector<motet::Ref> children;
        children.reserve(kChildren);
        for (int i = 0; i < kChildren; ++i) {
            context.watch(children.emplace_back(context.spawn(child_)));
        }
        for (const motet::Ref &child : children) {
            child.stop();
        }
    }

    motet::Props child_ = motet::actor([](motet::Context &, const Start &) {});
    motet::Ref caller_;
    double end_ = 0;
    std::int64_t terminated_ = 0;
};

// Each Start begins a coroutine that has one ask in flight at a time.
class Asker {
  public:
    using Messages = motet::Messages<Start>;

    explicit Asker(motet::Ref echo) : echo_(std::move(echo)) {}

    motet::Coroutine<> receive(motet::Context &context, const Start &start) {
        context.interleave();
        const Question question;
        Count asks;
        for (const double end = now() + start.seconds; now() < end; ++asks.count) {
            co_await echo_.ask<Question>(question);
        }
        context.reply(asks);
    }

  private:
    motet::Ref echo_;
};

// Starts rounds that run at the same time, and returns the sum of their rates.
double together(const motet::Ref &actor, int rounds, double seconds) {
    const double began = now();
    std::vector<motet::Future<Count>> counts;
    const Start start{seconds};
    for (int i = 0; i < rounds; ++i) {
        counts.push_back(actor.ask<Count>(start, 60s));
    }
    std::int64_t sum = 0;
    for (motet::Future<Count> &count : counts) {
        sum += count.get().count;
    }
    return static_cast<double>(sum) / (now() - began);
}

double ask_microseconds(const motet::Ref &echo, double seconds) {
    const Question question;
    std::vector<double> times;
    for (const double end = now() + seconds; times.empty() || now() < end;) {
        const double asked = now();
        (void)echo.ask<Question>(question).get();
        times.push_back(now() - asked);
    }
    std::sort(times.begin(), times.end());
    return times[times.size() / 2] * 1e6;
}

}  // namespace

int main(int count, char **arguments) {
    const std::string server = count > 1 ? arguments[1] : "";
    motet::System system(motet::Config()
                             .set("log.level", "warning")
                             .set("cluster.enabled", "off")
                             .set("remote.enabled", server.empty() ? "off" : "on"));
    motet::Ref echo = system.spawn(
        motet::actor([](motet::Context &context, const Question &question) { context.reply(question); }), "echo");
    if (server == "serve") {
        std::cout << system.address() << std::endl;
    } else if (!server.empty()) {
        echo = system.ref(server + "/user/echo");
    }
    const motet::Ref parent = system.spawn(motet::actor<Parent>());
    const motet::Ref asker = system.spawn(motet::actor<Asker>(echo));
    std::string scenario;
    for (double seconds = 0; std::cin >> scenario >> seconds;) {
        std::cout << (scenario == "spawn"    ? together(parent, 1, seconds)
                      : scenario == "ask.64" ? together(asker, kAsksInFlight, seconds)
                                             : ask_microseconds(echo, seconds))
                  << std::endl;
    }
}
