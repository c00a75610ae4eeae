// Durable entities in the store whose URL is the argument. bench/contest/contests.py describes the protocol.
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <fstream>
#include <iostream>
#include <random>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <motet/motet.hpp>

using namespace std::chrono_literals;

namespace {

struct State {
    std::int64_t saves = 0;
    std::vector<unsigned char> data = std::vector<unsigned char>(100);
    MOTET_FIELDS(saves, data)
};
struct Save {
    int key = 0;
    bool posts = false;
    MOTET_FIELDS(key, posts)
};
struct Credit {
    int key = 0;
    MOTET_FIELDS(key)
};
struct Count {
    std::int64_t count = 0;
    MOTET_FIELDS(count)
};
struct Document {
    std::string text;
    MOTET_FIELDS(text)
};
struct Start {
    int caller = 0;
    double end = 0;
    MOTET_FIELDS(caller, end)
};

}  // namespace

MOTET_MESSAGE(State, "bench.State");
MOTET_MESSAGE(Save, "bench.Save");
MOTET_MESSAGE(Credit, "bench.Credit");
MOTET_MESSAGE(Count, "bench.Count");
MOTET_MESSAGE(Start, "bench.Start");
MOTET_MESSAGE(Document, "bench.Document");

namespace {

constexpr int kCallers = 1'000;
constexpr int kScattered = 500'000;

double now() { return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

motet::Props account(std::atomic<std::int64_t> &open_posts) {
    return motet::durable(motet::actor(
        [&](motet::Context &context, const Save &save) {
            State state = context.state<State>().value_or(State{});
            ++state.saves;
            context.save(state);
            if (save.posts) {
                const int next = (save.key + 1) % kCallers;
                context.post(context.system().entity("accounts", next), Credit{next});
                ++open_posts;
            }
            context.reply(Count{state.saves});
        },
        [&](motet::Context &, const Credit &) { --open_posts; },
        [](motet::Context &context, const Count &count) { context.reply(count); }));
}

// Each Start begins a caller with its own keys and one ask in flight. So no save replaces another one in a commit.
class Callers {
  public:
    using Messages = motet::Messages<Start>;

    explicit Callers(const std::string &scenario)
        : saves_(scenario == "scattered" ? kScattered : kCallers), posts_(scenario == "posts"),
          has_ids_(scenario.ends_with("replies")) {}

    motet::Coroutine<> receive(motet::Context &context, const Start &start) {
        context.interleave();
        const auto own_keys = static_cast<std::int64_t>(saves_.size() / kCallers);
        const bool fills = saves_[start.caller] == 0;  // the first round saves each state once
        Count asks;
        for (; fills ? asks.count < own_keys : now() < start.end; ++asks.count) {
            const Save save{start.caller + kCallers * static_cast<int>(fills ? asks.count : random_() % own_keys),
                            posts_};
            const motet::Ref receiver = context.system().entity("accounts", save.key);
            motet::Future<Count> reply =
                has_ids_ ? receiver.post_for_reply<Count>(
                               save, std::to_string(random_()) + "-" + std::to_string(saves_[save.key]), 60s)
                         : receiver.ask<Count>(save, 60s);
            const Count saved = co_await std::move(reply);
            if (saved.count != ++saves_[save.key]) {
                throw std::runtime_error("a save was lost or doubled");
            }
        }
        context.reply(asks);
    }

  private:
    std::vector<std::int64_t> saves_;
    bool posts_;
    bool has_ids_;
    std::minstd_rand random_;
};

double rate(const motet::Ref &callers, const std::atomic<std::int64_t> &open_posts, double seconds, int count) {
    const double began = now();
    std::vector<motet::Future<Count>> counts;
    for (int caller = 0; caller < count; ++caller) {
        counts.push_back(callers.ask<Count>(Start{caller, began + seconds}, 1h));
    }
    std::int64_t sum = 0;
    for (motet::Future<Count> &asks : counts) {
        sum += asks.get().count;
    }
    for (const double end = now() + 60; open_posts != 0; std::this_thread::sleep_for(1ms)) {
        if (now() > end) {
            throw std::runtime_error("a post was lost or doubled");
        }
    }
    return static_cast<double>(sum) / (now() - began);
}

double save_microseconds(const motet::Ref &entity, double seconds, double quantile) {
    std::vector<double> times;
    for (const double end = now() + seconds; times.empty() || now() < end;) {
        const double asked = now();
        (void)entity.ask<Count>(Save{}, 60s).get();
        times.push_back(now() - asked);
    }
    std::sort(times.begin(), times.end());
    return times[static_cast<size_t>(static_cast<double>(times.size()) * quantile)] * 1e6;
}

// Its state is 5 MB of words, which a database can compress.
motet::Props document() {
    return motet::durable(motet::actor([](motet::Context &context, const Count &count) {
        Document state = context.state<Document>().value_or(Document{});
        for (std::minstd_rand random; state.text.size() < 5'000'000;) {
            state.text += "word" + std::to_string(random() % 5000) + ' ';
        }
        state.text[0] = state.text[0] == 'w' ? 'W' : 'w';
        context.save(state);
        context.reply(count);
    }));
}

double p99_beside_large(motet::System &system, double seconds) {
    const std::jthread saver([&system](std::stop_token token) {
        while (!token.stop_requested()) {
            (void)system.entity("documents", 0).ask<Count>(Count{}, 60s).get();
        }
    });
    return save_microseconds(system.entity("accounts", 0), 2 * seconds, 0.99);
}

double resident_bytes() {
    double pages = 0;
    std::ifstream("/proc/self/statm") >> pages >> pages;
    return pages * static_cast<double>(sysconf(_SC_PAGESIZE));
}

// Asks new keys, which have no state unless the message saves one.
template <typename Message> void visit(motet::System &system, int count) {
    static int next = kScattered;
    for (const int end = next + count; next < end;) {
        std::vector<motet::Future<Count>> replies;
        while (replies.size() < kCallers) {
            replies.push_back(system.entity("accounts", ++next).ask<Count>(Message{}, 60s));
        }
        for (motet::Future<Count> &reply : replies) {
            (void)reply.get();
        }
    }
}

double bytes_of_entity(motet::System &system) {
    constexpr int kCount = 50'000;
    const double before = resident_bytes();
    visit<Count>(system, kCount);
    return (resident_bytes() - before) / kCount;
}

}  // namespace

int main(int count, char **arguments) {
    std::atomic<std::int64_t> open_posts = 0;
    motet::System system(
        motet::Config().load_environment().set("log.level", "error").set("store.url", count > 1 ? arguments[1] : ""));
    system.host("accounts", account(open_posts), {.partitions = 100});
    (void)system.entity("accounts", kScattered).ask<Count>(Save{kScattered}, 60s).get();
    motet::Ref callers;  // a process runs only one scenario
    std::string scenario;
    bool has_documents = false;
    for (double seconds = 0; std::cin >> scenario >> seconds;) {
        if (!callers) {
            callers = system.spawn(motet::actor<Callers>(scenario));
        }
        if (scenario == "large" && !std::exchange(has_documents, true)) {
            system.host("documents", document(), {.partitions = 1});
        } else if (scenario == "keys") {
            visit<Save>(system, 1'000'000);
        }
        std::cout << (scenario == "single"   ? save_microseconds(system.entity("accounts", 0), seconds, 0.5)
                      : scenario == "large"  ? p99_beside_large(system, seconds)
                      : scenario == "memory" ? bytes_of_entity(system)
                      : scenario == "keys"
                          ? resident_bytes()
                          : rate(callers, open_posts, seconds, scenario.starts_with("few-") ? 64 : kCallers))
                  << std::endl;
    }
}
