// scripts/sim: runs plans of simulated clusters.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <mutex>
#include <random>
#include <sstream>
#include <thread>

#include "tests/sim/measures.h"
#include "tests/sim/model.h"
#include "tests/sim/run.h"
#include "tests/sim/shrink.h"
#include "tests/sim/swarm.h"

namespace motet {
namespace {

constexpr const char *kUsage = R"(Runs simulated clusters under faults and checks that nothing forbidden happens.

  scripts/sim [--plans N] [--seed S] [--nodes N | --nodes LEAST-MOST] [--faults MOST] [--time SECONDS] [--jobs N]
              [--series] [--coverage] [--keep FOLDER]
                                 --series: plans of splits in a row, between which the winner grows
  scripts/sim --all [--seed S] [--up-to NODES]
                                 runs 2,000 plans of 3 to 9 nodes, 500 series, 100 of 50 nodes, 4 of 1,000 and 1 of
                                 2,400, without those of more nodes; they must cover four fifths of all pairs of a fault
                                 and the status of who suffers it
  scripts/sim --plan FILE... [--log]
                                 runs plans that were kept; --log: prints what their nodes log, on one thread
  scripts/sim --model ADDRESSES --events N
                                 tries every history of up to 5 addresses with up to N events, and prints one in which two
                                 sides continue, if there is one
  scripts/sim --show S           prints the plan that is made from a seed
  scripts/sim --measures [--sizes 10,100,1000,2400] [--loss SHARE] [--hours H]
                                 prints what clusters of these sizes take, each figure beside its goal; --loss: with that
                                 share of all packets lost, all the time, where the goals are those without; hours of a
                                 cluster of 1,000 with 5 % loss are simulated (0.02 unless told otherwise)

A plan is made from each seed, from S on; "--seed fresh" draws S, and prints it. For the first that fails, the shortest
plan that still fails is printed. With --keep, each plan is in FOLDER as NAME.running while it runs, so a crash does not
lose it. If it fails, it stays there as NAME.plan.
Exit code: 0 nothing was violated, 1 something was, 2 the command line or a plan is wrong.
)";

struct Options {
    uint64_t plans = 100;
    uint64_t seed = 1;
    SwarmSettings swarm;
    unsigned jobs = std::max(1u, std::thread::hardware_concurrency());
    bool coverage = false;
    bool show = false;
    bool log = false;
    bool measures = false;
    bool all = false;
    uint32_t up_to = UINT32_MAX;  // the largest number of nodes, if all plans are run
    std::vector<uint32_t> sizes = {10, 100, 1000, 2400};
    double loss = 0;
    double hours = 0.02;
    ModelBounds model{.addresses = 0};
    std::vector<std::string> files;
    std::string keep;  // the folder for plans that fail; empty: none
};

[[noreturn]] void refuse(const std::string &what) {
    std::cerr << "sim: " << what << "\n\n" << kUsage;
    std::exit(2);
}

uint64_t number_of(const std::string &option, const std::string &text) {
    char *end = nullptr;
    const uint64_t value = std::strtoull(text.c_str(), &end, 10);
    if (text.empty() || *end != '\0' || text[0] == '-') {
        refuse(option + " takes a number, not \"" + text + "\"");
    }
    return value;
}

uint32_t small_number_of(const std::string &option, const std::string &text, uint64_t least, uint64_t most) {
    const uint64_t value = number_of(option, text);
    if (value < least || value > most) {
        refuse(option + " takes a number from " + std::to_string(least) + " to " + std::to_string(most) + ", not " +
               text);
    }
    return static_cast<uint32_t>(value);
}

Options options_of(const std::vector<std::string> &words) {
    Options options;
    for (size_t i = 0; i < words.size(); ++i) {
        const std::string &option = words[i];
        const auto value = [&]() -> const std::string & {
            if (i + 1 == words.size()) {
                refuse(option + " takes a value");
            }
            return words[++i];
        };
        if (option == "--plans") {
            options.plans = number_of(option, value());
        } else if (option == "--seed") {
            const std::string &text = value();
            options.seed = text == "fresh" ? std::random_device()() : number_of(option, text);
        } else if (option == "--show") {
            options.seed = number_of(option, value());
            options.show = true;
        } else if (option == "--nodes") {
            const std::string &text = value();
            const size_t dash = text.find('-');
            options.swarm.least_nodes = small_number_of(option, text.substr(0, dash), 2, 5000);
            options.swarm.most_nodes = dash == std::string::npos ? options.swarm.least_nodes
                                                                 : small_number_of(option, text.substr(dash + 1),
                                                                                   options.swarm.least_nodes, 5000);
        } else if (option == "--faults") {
            options.swarm.most_faults = small_number_of(option, value(), 1, 1000);
        } else if (option == "--time") {
            options.swarm.chaos = small_number_of(option, value(), 5, 100'000) * kSecond;
        } else if (option == "--jobs") {
            options.jobs = small_number_of(option, value(), 1, 256);
        } else if (option == "--series") {
            options.swarm.series = true;
        } else if (option == "--model") {
            options.model.addresses = small_number_of(option, value(), 1, 5);
        } else if (option == "--events") {
            options.model.events = small_number_of(option, value(), 0, 10);
        } else if (option == "--coverage") {
            options.coverage = true;
        } else if (option == "--log") {
            options.log = true;
            options.jobs = 1;
        } else if (option == "--plan") {
            options.files.push_back(value());
        } else if (option == "--keep") {
            options.keep = value();
        } else if (option == "--measures") {
            options.measures = true;
        } else if (option == "--all") {
            options.all = true;
        } else if (option == "--up-to") {
            options.up_to = small_number_of(option, value(), 50, 5000);
        } else if (option == "--sizes") {
            options.sizes.clear();
            std::istringstream sizes(value());
            for (std::string size; std::getline(sizes, size, ',');) {
                options.sizes.push_back(small_number_of(option, size, 3, 5000));
            }
        } else if (option == "--loss") {
            options.loss = std::strtod(value().c_str(), nullptr);
        } else if (option == "--hours") {
            options.hours = std::strtod(value().c_str(), nullptr);
        } else if (option == "--help") {
            std::cout << kUsage;
            std::exit(0);
        } else if (!option.starts_with("--") && !options.files.empty()) {
            options.files.push_back(option);
        } else {
            refuse("there is no option \"" + option + "\"");
        }
    }
    return options;
}

Plan read_plan(const std::string &file) {
    std::ifstream stream(file);
    if (!stream) {
        refuse("cannot read " + file);
    }
    std::stringstream text;
    text << stream.rdbuf();
    Result<Plan> plan = Plan::parse(text.str());
    if (!plan.ok()) {
        refuse(file + ": " + plan.status().message());
    }
    return std::move(plan.value());
}

struct NamedPlan {
    std::string name;
    std::string kind;
    Plan plan;
};

// Returns the processor time of the calling thread.
double processor_seconds() {
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

// Prints each line of the nodes' logs, with the simulated time.
const Preparation kLogged{[](ClusterSimulation &simulation, Invariants &) {
    simulation.on_log = [&simulation](const Life &life, const WriteLog &line) {
        std::printf("%9.3f s node %u: %s\n", static_cast<double>(simulation.scheduler.now().mono) / kSecond, life.slot,
                    line.text.c_str());
    };
}};

struct Failure {
    NamedPlan plan;
    Violation violation;
    double seconds;  // processor time of one run
};

// The results of all plans that have been run.
struct Tally {
    std::mutex mutex;
    uint64_t plans = 0;
    uint64_t failed = 0;
    uint64_t divided = 0;
    uint64_t packets = 0;
    double node_hours = 0;
    Coverage coverage;
    std::map<std::string, double> processor_time;  // seconds, by kind
    std::map<std::string, Failure> failures;       // the first failure of each rule

    void add(const NamedPlan &plan, const Outcome &outcome, double seconds) {
        const std::lock_guard<std::mutex> lock(mutex);
        processor_time[plan.kind] += seconds;
        ++plans;
        packets += outcome.packets;
        node_hours += outcome.node_hours;
        divided += outcome.clusters > 1 ? 1 : 0;
        coverage.add(outcome.coverage);
        if (!outcome.violations.empty()) {
            ++failed;
            const Violation &first = outcome.violations.front();
            failures.try_emplace(first.invariant, Failure{plan, first, seconds});
        }
    }
};

// Runs a plan. See --keep for the files.
Outcome run_and_keep(const NamedPlan &plan, const Options &options) {
    const Preparation preparation = options.log ? kLogged : Preparation();
    if (options.keep.empty()) {
        return run(plan.plan, preparation);
    }
    std::string name = std::filesystem::path(plan.name).stem();
    std::replace(name.begin(), name.end(), ' ', '-');
    const std::string file = options.keep + "/" + name;
    if (!(std::ofstream(file + ".running") << plan.plan.text() << std::flush)) {
        refuse("--keep: cannot write " + file + ".running");
    }
    Outcome outcome = run(plan.plan, preparation);
    if (outcome.violations.empty()) {
        std::filesystem::remove(file + ".running");
    } else {
        std::filesystem::rename(file + ".running", file + ".plan");
    }
    return outcome;
}

// Runs a function for each number below count on several threads. Each run is independent.
void run_all(uint64_t count, unsigned jobs, const std::function<void(uint64_t)> &one) {
    std::atomic<uint64_t> next{0};
    std::vector<std::thread> threads;
    for (unsigned job = 0; job < jobs; ++job) {
        threads.emplace_back([&] {
            for (uint64_t index = next++; index < count; index = next++) {
                one(index);
            }
        });
    }
    for (std::thread &thread : threads) {
        thread.join();
    }
}

// Looks for a shorter plan for a limited time. A plan of a large cluster takes minutes, so it is shortened only a
// little.
void print_failure(const Failure &failed) {
    constexpr double kPatience = 300;  // seconds
    constexpr double kMaxRuns = 400;
    std::cout << "\nFAILED " << failed.plan.name << ": " << failed.violation.text() << std::endl;
    const auto runs = static_cast<size_t>(std::min(kMaxRuns, kPatience / std::max(failed.seconds, 1e-3)));
    const Plan shortest = shrink(
        failed.plan.plan,
        [&](const Plan &candidate) {
            const Outcome outcome = run(candidate);
            return !outcome.violations.empty() && outcome.violations.front().invariant == failed.violation.invariant;
        },
        runs);
    std::cout << "The shortest plan found that fails alike:\n" << shortest.text();
}

int report(const Options &options, const Tally &tally, double seconds) {
    std::printf("plans %llu, node-hours %.1f, packets %llu, in %.1f s; coverage %zu of %zu pairs of fault and status\n",
                static_cast<unsigned long long>(tally.plans), tally.node_hours,
                static_cast<unsigned long long>(tally.packets), seconds, tally.coverage.pairs(), Coverage::kPairs);
    std::printf("plans that ended with two clusters, by an operator or the loss of most seed nodes: %llu\n",
                static_cast<unsigned long long>(tally.divided));
    for (const auto &[kind, time] : tally.processor_time) {
        std::printf("processor time of plans %s: %.1f s\n", kind.c_str(), time);
    }
    const bool covered = !options.all || tally.coverage.pairs() * 5 >= Coverage::kPairs * 4;
    if (options.coverage || !covered) {
        std::cout << tally.coverage.text();
    }
    std::printf("plans with a violation: %llu\n", static_cast<unsigned long long>(tally.failed));
    std::fflush(stdout);
    for (const auto &[invariant, failure] : tally.failures) {
        print_failure(failure);
    }
    return tally.failed == 0 && covered ? 0 : 1;
}

// Returns the exit code: 1 if a goal is missed.
int measure(const Options &options) {
    bool met = true;
    const auto print = [&met](const std::vector<Measure> &measures) {
        for (const Measure &one : measures) {
            std::printf("%s\n", one.text().c_str());
            met &= one.met();
        }
        std::fflush(stdout);
    };
    for (const uint32_t nodes : options.sizes) {
        print(measure_cluster(nodes, options.seed, options.loss));
        if (nodes <= 100) {
            print(measure_troubles(nodes, options.seed));
        }
    }
    print(measure_accuracy(options.seed));
    if (options.hours > 0) {
        print(measure_loss(1000, 0.05, options.hours, options.seed));
    }
    return met ? 0 : 1;
}

int main(const std::vector<std::string> &words) {
    const Options options = options_of(words);
    if (options.measures) {
        return measure(options);
    }
    if (options.model.addresses > 0) {
        const ModelOutcome outcome = search_model(options.model);
        std::cout << outcome.text();
        return outcome.sides.empty() ? 0 : 1;
    }
    if (options.show) {
        std::cout << make_plan(options.seed, options.swarm).text();
        return 0;
    }
    std::vector<NamedPlan> plans;
    for (const std::string &file : options.files) {
        plans.push_back({file, "that were kept", read_plan(file)});
    }
    const auto add = [&](uint64_t count, const SwarmSettings &swarm) {
        const std::string kind =
            swarm.series ? "in a series"
            : swarm.least_nodes == swarm.most_nodes
                ? "of " + std::to_string(swarm.least_nodes) + " nodes"
                : "of " + std::to_string(swarm.least_nodes) + " to " + std::to_string(swarm.most_nodes) + " nodes";
        for (uint64_t seed = options.seed; seed < options.seed + count; ++seed) {
            plans.push_back({"seed " + std::to_string(seed) + " " + kind, kind, make_plan(seed, swarm)});
        }
    };
    if (options.all) {  // the longest runs first, so that all threads have work until the end
        const auto add_large = [&](uint64_t count, uint32_t nodes, uint32_t most_hit) {
            if (nodes <= options.up_to) {
                add(count, {.least_nodes = nodes,
                            .most_nodes = nodes,
                            .chaos = 15 * kSecond,
                            .most_faults = 4,
                            .most_late = 5,
                            .most_hit = most_hit});
            }
        };
        add_large(1, 2400, 20);
        add_large(4, 1000, 50);
        add(100, {.least_nodes = 50, .most_nodes = 50, .chaos = 30 * kSecond, .most_faults = 6});
        add(500, {.series = true});
        add(2000, {.chaos = 120 * kSecond, .most_faults = 16});
    } else if (plans.empty()) {
        add(options.plans, options.swarm);
    }
    if (options.files.empty()) {
        std::printf("plans are made from seed %llu on\n", static_cast<unsigned long long>(options.seed));
        std::fflush(stdout);
    }
    Tally tally;
    const auto begun = std::chrono::steady_clock::now();
    run_all(plans.size(), options.jobs, [&](uint64_t index) {
        const double before = processor_seconds();
        const Outcome outcome = run_and_keep(plans[index], options);
        tally.add(plans[index], outcome, processor_seconds() - before);
    });
    const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - begun;
    return report(options, tally, taken.count());
}

}  // namespace
}  // namespace motet

int main(int argc, char **argv) { return motet::main({argv + 1, argv + argc}); }
