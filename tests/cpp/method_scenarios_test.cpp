// The scenarios of tests/vectors/methods.tsv, which describes the classes and the commands.
#include "support.h"

#include <motet/testkit.hpp>

#include <fstream>
#include <sstream>
#include <stdexcept>

namespace method_scenarios {

MOTET_REFUSAL(NoFunds);

std::string log;
void note(const std::string &entry) { log += (log.empty() ? "" : " | ") + entry; }

struct Dish {
    std::string name;
    MOTET_FIELDS(name)
};

struct Cook {
    Dish cook() { return {"soup"}; }
    motet::Generator<Dish> recite() {
        const Dish soup{"soup"}, tea{"tea"};
        co_yield soup;
        co_yield tea;
    }
    MOTET_METHODS(Cook, "cooks", (cook), (recite))
};

struct Ledger : motet::Entity {
    motet::RowList<int> lines;
    MOTET_ROWS(lines)

    void append() { lines.append(1); }
    MOTET_METHODS(Ledger, "ledgers", (append))
};

struct Subject : motet::Entity {
    std::int64_t total = 0;
    MOTET_FIELDS(total)

    using Messages = motet::Messages<motet::PreStart, motet::Message>;
    void receive(motet::Context &, const motet::PreStart &) { note("start"); }
    bool receive(motet::Context &, const motet::Message &) { return note("receive"), true; }

    void run(const std::string &words);
    void act(const std::string &word);
    std::int64_t plus(std::int64_t amount) { return total += amount; }
    motet::Generator<int> count() {
        note("count");
        co_yield 1;
    }

    void got(std::int64_t outcome) { note("got " + std::to_string(outcome)); }
    void ended(std::optional<int> /*outcome*/) { note("ended"); }
    void served(const Dish &outcome) { note("served " + outcome.name); }
    void listed(const std::vector<Dish> &outcome) { note("listed " + outcome.at(0).name + ',' + outcome.at(1).name); }
    void lost(const motet::Failure &outcome) { note(outcome.is_refusal<NoFunds>() ? "lost NoFunds" : outcome.error); }

    MOTET_METHODS(Subject, "subjects", (run, words), (plus, amount), (count), (got, outcome), (ended, outcome),
                  (served, outcome), (listed, outcome), (lost, outcome))
};

void Subject::run(const std::string &words) {
    std::istringstream all(words);
    for (std::string word; all >> word;) {
        act(word);
    }
}

void Subject::act(const std::string &word) {
    const auto self = context().self<Subject>();
    const auto plus = self.call<&Subject::plus>(5);
    const auto got = self.call<&Subject::got>(), listed = self.call<&Subject::listed>();
    const auto lost = self.call<&Subject::lost>();
    if (word == "add") {
        ++total;
    } else if (word == "total") {
        note("total " + std::to_string(total));
    } else if (word == "delete") {
        context().delete_state();
    } else if (word == "refuse") {
        throw NoFunds();
    } else if (word == "post-plus") {
        context().post(plus, {.done = got, .failed = lost});
    } else if (word == "post-run" || word == "post-refusal") {
        context().post(self.call<&Subject::run>(word == "post-run" ? "" : "refuse"),
                       {.done = self.call<&Subject::ended>(), .failed = lost});
    } else if (word == "post-unfit") {
        context().post(plus, {.done = listed});
    } else if (word == "post-unfit-failed") {
        context().post(plus, {.failed = got});
    } else if (word == "post-callback") {
        context().post(got);
    } else if (word == "cook") {
        context().start("meal", motet::task<&Cook::cook>(), {.done = self.call<&Subject::served>()});
    } else if (word == "recite") {
        context().start("meal", motet::task<&Cook::recite>(), {.done = listed});
    } else {
        throw std::runtime_error(word);
    }
}

// C++ has no direct calls, so the size of the arguments makes no difference.
class Scenario {
  public:
    explicit Scenario(bool is_durable) : is_durable_(is_durable) { start(); }

    void run(const std::string &line) {
        std::istringstream columns(line);
        std::string command, words, expected, result;
        for (std::string *column : {&command, &words, &expected}) {
            std::getline(columns, *column, '\t');
        }
        log.clear();
        try {
            result = send(command, words);
        } catch (const motet::Refusal &refusal) {
            result = refusal.name();
        } catch (const motet::Error &error) {
            result = error.name();
        }
        kit_.advance(5s);
        if (!result.empty()) {
            note("= " + result);
        }
        EXPECT_EQ(log, expected) << line;
    }

  private:
    void start() {
        system_.reset();
        system_.reset(new motet::System(
            kit_.start(motet::Config::with_messages<>().set("cluster.url", "sqlite:test.db").set("log.level", "off"))));
        system_->host<Subject>({.durable = is_durable_});
        system_->host<Ledger>();
        kit_.advance(1min);
    }

    std::string send(const std::string &command, const std::string &words) {
        const auto ada = system_->entity<Subject>("ada");
        const auto run = ada.call<&Subject::run>(words);
        if (command == "call" || command == "keyed") {
            run.ask({.idempotency_key = command == "keyed" ? "k" : ""}).get();
        } else if (command == "post") {
            run.post().get();
        } else if (command == "ask" || command == "store") {
            const motet::detail::EncodedCall untyped{ada, motet_system_type(system_->get(), words.c_str()),
                                                     words.c_str(), "\x81\xa7outcome\x01"};
            motet::Future<motet::store::Posted>(system_->get(),
                                                command == "ask" ? untyped.ask({}) : untyped.post({}, false))
                .get();
        } else if (command == "append") {
            system_->entity<Ledger>("ada").call<&Ledger::append>().ask().get();
        } else if (command == "listed") {
            return system_->stored_keys(words, {}, patience).get().keys.empty() ? "no" : "yes";
        } else {
            command == "tell"    ? (void)run.tell()
            : command == "serve" ? (void)system_->serve<Cook>(1)
                                 : (kit_.crash(1), start());
            return "";
        }
        return "ok";
    }

    const bool is_durable_;
    motet::TestKit kit_;
    std::unique_ptr<motet::System> system_;
};

TEST(CppMethodScenarios, EachHasItsLog) {
    std::ifstream file("tests/vectors/methods.tsv");  // tests run in the root of the repository
    int scenarios = 0;
    for (std::string name; std::getline(file, name);) {
        std::vector<std::string> lines;
        for (std::string line; std::getline(file, line) && !line.empty();) {
            lines.push_back(line);
        }
        for (const bool is_durable : {true, false}) {
            if (!name.starts_with("#") && (is_durable || !name.starts_with("durable:"))) {
                SCOPED_TRACE(name + (is_durable ? "" : ", in memory"));
                Scenario scenario(is_durable);
                std::for_each(lines.begin(), lines.end(), [&](const std::string &line) { scenario.run(line); });
                ++scenarios;
            }
        }
    }
    EXPECT_GT(scenarios, 0);
}

}  // namespace method_scenarios
