// Prints the calls per second of durable entities that are written as a class, or as a handler that saves its state.
//
//   bench method|handler BYTES SECONDS
#include <motet/motet.hpp>

#include <atomic>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

using namespace std::chrono_literals;

struct Counter : motet::Entity {
    explicit Counter(std::size_t size) : size_(size) {}

    std::int64_t add(std::int64_t amount) {
        if (texts.empty()) {
            texts.assign(size_, std::string(19, 'a'));
        }
        return count += amount;
    }

    std::int64_t count = 0;
    std::vector<std::string> texts;
    MOTET_FIELDS(count, texts)
    MOTET_NOT_SENT(size_)
    MOTET_METHODS(Counter, "counters", (add, amount))

  private:
    std::size_t size_;
};

struct Add {
    std::int64_t amount = 0;
    MOTET_FIELDS(amount)
};
struct Total {
    std::int64_t value = 0;
    MOTET_FIELDS(value)
};
struct State {
    std::int64_t count = 0;
    std::vector<std::string> texts;
    MOTET_FIELDS(count, texts)
};
MOTET_MESSAGE(Add, "bench.Add");
MOTET_MESSAGE(Total, "bench.Total");
MOTET_MESSAGE(State, "bench.State");

namespace {

constexpr int callers = 64;
std::atomic<std::int64_t> replies{0};
std::atomic<int> running{callers};
std::atomic<bool> is_over{false};

motet::Props handler(std::size_t size) {
    return motet::actor([size](motet::Context &context, const Add &add) {
        State state = context.state<State>().value_or(State{});
        if (state.texts.empty()) {
            state.texts.assign(size, std::string(19, 'a'));
        }
        state.count += add.amount;
        context.save(state);
        context.reply(Total{state.count});
    });
}

// Asks again after each reply. A failed call ends the process.
template <class Ask> void keep_asking(Ask ask) {
    ask().then([ask](const auto &outcome) {
        (void)outcome.value();
        ++replies;
        is_over ? (void)--running : keep_asking(ask);
    });
}

}  // namespace

int main(int argc, char **argv) {
    const std::string form = argc == 4 ? argv[1] : "";
    if (form != "method" && form != "handler") {
        std::cerr << "usage: bench method|handler BYTES SECONDS\n";
        return 2;
    }
    const std::size_t size = std::stoul(argv[2]) / 20;
    const std::chrono::duration<double> time(std::stod(argv[3]));

    motet::System system;
    form == "method" ? system.host(motet::actor<Counter>(size)) : system.host("counters", durable(handler(size)));
    system.entity<Counter>(0).ask<motet::ActorIdentity>(motet::Identify{}, 60s).get();  // waits for the cluster
    for (int key = 0; key < callers; ++key) {
        const auto counter = system.entity<Counter>(key);
        if (form == "method") {
            keep_asking([counter] { return counter.call<&Counter::add>(1).ask(60s); });
        } else {
            keep_asking([counter] { return counter.ask<Total>(Add{1}, 60s); });
        }
    }

    while (replies == 0) {  // a new cluster on PostgreSQL waits for some seconds
        std::this_thread::sleep_for(10ms);
    }
    std::this_thread::sleep_for(time / 2);
    const std::int64_t before = replies;
    const auto start = std::chrono::steady_clock::now();
    std::this_thread::sleep_for(time);
    const std::chrono::duration<double> passed = std::chrono::steady_clock::now() - start;
    std::cout << static_cast<std::int64_t>(static_cast<double>(replies - before) / passed.count()) << "\n";
    for (is_over = true; running > 0;) {
        std::this_thread::sleep_for(1ms);
    }
}
