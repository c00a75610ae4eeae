// What a service asks of its entities: service_calls CLASSES URL. The node hosts the class of its scenario, and idle
// ones up to that number. go/with_sql.go does the same with plain SQL and River, and bench/contest/contests.py
// describes the protocol.
//
//   calls, keyed, busy   calls per second: to 1,000 keys; with idempotency keys; with those to one key
//   one, steady          microseconds for a call with an idempotency key: alone; at 850 random arrivals a second
//   first                the same for the first call of a key that has rows
//   change               calls per second to one key, which reads and changes one of its 50 rows
//   pages                reads of the last 20 rows per second
//   crowd                lines per second that reach 1,000 followers on another node
//   wait                 microseconds until a task begins on another node, at 130 tasks a second
//   few-posts            makes five posts a second
//   restart              gives a few keys 5,000 calls with idempotency keys each, and restarts the node
//   next-call, ninth-next-call   microseconds for such a call of those keys
#include <algorithm>
#include <atomic>
#include <chrono>
#include <iostream>
#include <mutex>
#include <optional>
#include <random>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <motet/motet.hpp>

using namespace std::chrono_literals;

struct Begin {
    double time = 0;
    MOTET_FIELDS(time)
};
MOTET_MESSAGE(Begin, "bench.Begin");

struct Calls {
    std::int64_t count = 0;
    MOTET_FIELDS(count)
};
MOTET_MESSAGE(Calls, "bench.Calls");

namespace {

constexpr int kCallers = 64, kKeys = 1'000, kFollowers = 1'000, kPage = 20, kItems = 50;
constexpr int kCallsPerSecond = 850, kTasksPerSecond = 130, kPostsPerSecond = 5, kOldKeys = 5, kOldCalls = 5'000;

double now() { return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

std::atomic<std::int64_t> followed_lines;
std::mutex waits_mutex;
std::vector<double> waits;

void note_wait(double asked_at) {
    const std::lock_guard lock(waits_mutex);
    waits.push_back(now() - asked_at);
}

struct Mailer {
    void send(double asked_at) { note_wait(asked_at); }

    MOTET_METHODS(Mailer, "mailers", (send, asked_at))
};

struct Counter : motet::Entity {
    std::int64_t count = 0;
    MOTET_FIELDS(count)

    std::int64_t add() { return ++count; }
    void mail(double asked_at) {
        context().start_task("mail-" + std::to_string(++count), motet::task<&Mailer::send>(asked_at));
    }
    void pass(int key) { context().post(context().entity<Counter>(key).call<&Counter::add>()); }

    MOTET_METHODS(Counter, "counters", (add), (mail, asked_at), (pass, key))
};

struct Stock : motet::Entity {
    motet::RowMap<std::int64_t> items;
    MOTET_ROWS(items)

    motet::Coroutine<> add(std::string item) {
        const std::optional<std::int64_t> count = co_await items.get(item);
        items.put(item, count.value_or(0) + 1);
    }

    MOTET_METHODS(Stock, "stocks", (add, item))
};

template <char letter> struct Idle : motet::Entity {
    static constexpr char kName[] = {'i', 'd', 'l', 'e', '-', letter, 0};
    int count = 0;
    MOTET_FIELDS(count)

    void add() { ++count; }

    MOTET_METHODS(Idle, kName, (add))
};

template <char letter = 'a'> void host_idle(const motet::System &system, int classes) {
    if constexpr (letter < 'a' + 19) {
        if (classes > 0) {
            system.host<Idle<letter>>();
            system.entity<Idle<letter>>(0).template call<&Idle<letter>::add>().ask(60s).get();
            host_idle<letter + 1>(system, classes - 1);
        }
    }
}

struct Chat : motet::Entity {
    motet::RowList<std::string> lines;
    MOTET_ROWS(lines)

    void say(int count) {
        while (count-- > 0) {
            lines.append(std::string(100, 'x'));
        }
    }
    motet::Coroutine<int> recent() { co_return static_cast<int>((co_await lines.last(kPage)).size()); }

    MOTET_METHODS(Chat, "chats", (say, count), (recent))
    MOTET_OPTIONS(Chat, .followed = {"lines"})
};

std::mt19937_64 &numbers() {
    thread_local std::mt19937_64 own(std::random_device{}());
    return own;
}

std::string new_id() { return std::to_string(numbers()()); }

int below(int count) { return static_cast<int>(numbers()() % count); }

motet::Future<std::int64_t> add_once(const motet::SystemView &system, int key) {
    return system.entity<Counter>(key).call<&Counter::add>().ask({.idempotency_key = new_id(), .timeout = 60s});
}

// Each Begin starts a caller with one call in flight, a follower, or a single call that was due at its time.
struct Callers {
    using Messages = motet::Messages<Begin>;

    explicit Callers(std::string its_scenario) : scenario(std::move(its_scenario)) {}

    motet::Coroutine<> receive(motet::Context &context, const Begin &begin) {
        context.interleave();
        const auto system = context.system();
        if (scenario == "crowd") {
            context.reply(Calls{});
            for (auto lines = motet::follow<&Chat::lines>(system.entity<Chat>("lobby")); co_await lines.next();) {
                ++followed_lines;
            }
            co_return;
        }
        if (scenario == "steady") {
            (void)co_await add_once(system, below(kKeys));
            note_wait(begin.time);
            co_return;
        }
        Calls calls;
        for (; now() < begin.time; ++calls.count) {
            const int key = scenario == "busy" ? 0 : below(kKeys);
            if (scenario == "change") {
                auto reply = system.entity<Stock>(0).call<&Stock::add>(std::to_string(below(kItems))).ask(60s);
                co_await std::move(reply);
            } else if (scenario != "pages") {
                auto reply = scenario == "calls" ? system.entity<Counter>(key).call<&Counter::add>().ask()
                                                 : add_once(system, key);
                (void)co_await std::move(reply);
            } else if (auto reply = system.entity<Chat>(key).call<&Chat::recent>().ask();
                       co_await std::move(reply) != kPage) {
                throw std::runtime_error("a row is missing");
            }
        }
        context.reply(calls);
    }

    std::string scenario;
};

void wait_until(const auto &holds) {
    for (const double end = now() + 120; !holds(); std::this_thread::sleep_for(1ms)) {
        if (now() > end) {
            throw std::runtime_error("a line or a task was lost");
        }
    }
}

double median_microseconds(std::vector<double> times) {
    std::ranges::sort(times);
    return times[times.size() / 2] * 1e6;
}

// Takes the times of note_wait(), when there are that many.
double median_wait(size_t count) {
    wait_until([count] {
        const std::lock_guard lock(waits_mutex);
        return waits.size() == count;
    });
    const std::lock_guard lock(waits_mutex);
    return median_microseconds(std::exchange(waits, {}));
}

// Makes calls with these numbers, all at once.
void call_all(int count, const auto &ask) {
    std::vector<decltype(ask(0))> replies;
    for (int number = 0; number < count; ++number) {
        replies.push_back(ask(number));
    }
    for (auto &reply : replies) {
        (void)reply.get();
    }
}

// Makes one call after the other at an even pace, and returns their number.
int at_rate(int per_second, double seconds, const auto &call) {
    const int count = std::max(static_cast<int>(seconds * per_second), 1);
    auto next = std::chrono::steady_clock::now();
    for (int number = 0; number < count; ++number) {
        std::this_thread::sleep_until(next += 1'000'000us / per_second);
        call(number);
    }
    return count;
}

double median_time(double end, const auto &call) {
    std::vector<double> times;
    for (double asked = now(); times.empty() || asked < end; asked = now()) {
        call();
        times.push_back(now() - asked);
    }
    return median_microseconds(times);
}

class Service {
  public:
    Service(int classes, const std::string &url, std::string scenario)
        : scenario_(std::move(scenario)), host_(config(url)) {
        host_idle(host_, classes - 1);
        if (scenario_ == "change") {
            host_.host<Stock>();
        } else if (scenario_ == "first" || scenario_ == "pages" || scenario_ == "crowd") {
            host_.host<Chat>();
            const int lines = scenario_ == "pages" ? 5 * kPage : 0;
            call_all(kKeys, [&](int key) { return host_.entity<Chat>(key).call<&Chat::say>(lines).ask(60s); });
        } else {
            host_.host<Counter>();
            call_all(kKeys, [&](int key) { return add_once(host_, key); });
        }
        if (scenario_ == "crowd" || scenario_ == "wait") {
            other_.emplace(config(url));
            other_->serve<Mailer>(100);
            other_->cluster().wait_up(60s);
        }
        callers_ = (other_ ? *other_ : host_).spawn(motet::actor<Callers>(scenario_));
        for (int follower = 0; scenario_ == "crowd" && follower < kFollowers; ++follower) {
            (void)callers_.ask<Calls>(Begin{}, 60s).get();
        }
    }

    double measure(const std::string &scenario, double seconds) {
        const double end = now() + seconds;
        if (scenario == "one") {
            return median_time(end, [&] { (void)add_once(host_, below(kKeys)).get(); });
        }
        if (scenario == "first") {
            return median_time(end, [&] {
                host_.entity<Chat>(new_id()).call<&Chat::say>(1).ask({.idempotency_key = new_id()}).get();
            });
        }
        if (scenario == "wait") {
            return median_wait(at_rate(kTasksPerSecond, seconds, [&](int number) {
                host_.entity<Counter>(number % 10).call<&Counter::mail>(now()).ask(60s).get();
            }));
        }
        if (scenario == "few-posts") {
            return at_rate(kPostsPerSecond, seconds, [&](int) {
                host_.entity<Counter>(below(kKeys)).call<&Counter::pass>(below(kKeys)).ask(60s).get();
            });
        }
        return scenario == "steady"            ? steady(end)
               : scenario == "crowd"           ? crowd(end)
               : scenario == "next-call"       ? call_old_keys(1)
               : scenario == "ninth-next-call" ? call_old_keys(9)
                                               : rate(end);
    }

    void fill_old_keys() {
        for (int calls = 0; calls < kOldCalls; calls += 100) {
            call_all(100 * kOldKeys, [&](int number) { return add_once(host_, kKeys + number % kOldKeys); });
        }
    }

  private:
    static motet::Config config(const std::string &url) {
        return motet::Config().load_environment().set("log.level", "error").set("cluster.url", url);
    }

    double rate(double end) {
        const double began = now();
        std::vector<motet::Future<Calls>> counts;
        while (counts.size() < kCallers) {
            counts.push_back(callers_.ask<Calls>(Begin{end}, 1h));
        }
        double sum = 0;
        for (motet::Future<Calls> &calls : counts) {
            sum += static_cast<double>(calls.get().count);
        }
        return sum / (now() - began);
    }

    // Calls arrive whether or not the earlier ones have been answered.
    double steady(double end) {
        size_t count = 0;
        for (double next = now(); next < end; ++count) {
            next += std::exponential_distribution<>(kCallsPerSecond)(numbers());
            std::this_thread::sleep_for(std::chrono::duration<double>(next - now()));
            callers_.tell(Begin{now()});
        }
        return median_wait(count);
    }

    // A call can also wait for a routine request of the node, so there are several keys.
    double call_old_keys(int calls) {
        std::vector<double> times(kOldKeys);
        for (int key = 0; key < kOldKeys; ++key) {
            for (int call = 0; call < calls; ++call) {
                const double asked = now();
                (void)add_once(host_, kKeys + key).get();
                times[key] = now() - asked;
            }
        }
        return median_microseconds(times);
    }

    double crowd(double end) {
        const double began = now();
        const std::int64_t before = followed_lines;
        std::int64_t lines = 0;
        for (; lines == 0 || now() < end; lines += kFollowers) {
            host_.entity<Chat>("lobby").call<&Chat::say>(1).ask(60s).get();
        }
        wait_until([&] { return followed_lines == before + lines; });
        return static_cast<double>(lines) / (now() - began);
    }

    const std::string scenario_;
    motet::System host_;
    std::optional<motet::System> other_;
    motet::Ref callers_;
};

}  // namespace

int main(int count, char **arguments) {
    std::optional<Service> service;  // a process runs only one scenario
    std::string scenario;
    for (double seconds = 0; count > 2 && std::cin >> scenario >> seconds;) {
        const auto start = [&] { service.emplace(std::stoi(arguments[1]), arguments[2], scenario); };
        if (!service) {
            start();
        }
        if (scenario == "restart") {
            service->fill_old_keys();
            start();
        }
        std::cout << service->measure(scenario, seconds) << std::endl;
    }
}
