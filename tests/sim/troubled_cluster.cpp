#include "tests/sim/troubled_cluster.h"

#include <stdexcept>

namespace motet {

TroubledCluster::TroubledCluster(uint64_t seed, uint8_t count, Settings settings)
    : random(Random::keyed(seed, 47)), simulation(seed), count_(count), settings_(std::move(settings)) {
    settings_.insert({{"system.name", "Sim"}, {"log.level", "off"}, {"cluster.downing.merge", "on"}});
    std::string all;
    for (uint8_t number = 1; number <= count; ++number) {
        all += (number > 1 ? ", " : "") + Simulation::address(number, "Sim").text();
    }
    settings_.insert({"cluster.seed-nodes", settings_.contains("cluster.url") ? "" : all});
}

void TroubledCluster::start_all() {
    for (uint8_t number = 1; number <= count_; ++number) {
        start(number);
        run_for(kSecond);
    }
    run_for(20 * kSecond);
}

void TroubledCluster::end_all() {
    for (uint8_t number = 1; number <= count_; ++number) {
        simulation.crash(number);
    }
}

void TroubledCluster::start_client(uint8_t number) {
    Config config;
    for (const auto &[key, value] : {std::pair("system.name", "Sim"), std::pair("log.level", "off"),
                                     std::pair("cluster.client.initial-contacts", "motet.tcp://Sim@10.0.0.2:2551")}) {
        if (const Status set = config.set(key, value); !set.ok()) {
            throw std::invalid_argument(set.message());
        }
    }
    client_ = simulation.start(number, config).value();
    furnish(number, client_->system());
}

void TroubledCluster::start(uint8_t number) {
    Config config;
    for (const auto &[key, value] : settings_) {
        (void)config.set(key, value);
    }
    nodes[number] = simulation.start(number, config).value();
    furnish(number, nodes[number]->system());
}

void TroubledCluster::crash(uint8_t number) {
    simulation.crash(number, random.below(2) == 0 ? std::vector{any()} : std::vector<uint8_t>());
    crashed(number);
}

void TroubledCluster::restart(uint8_t number) {
    crash(number);
    start(number);
}

bool TroubledCluster::restart_the_closed() {
    bool any = false;
    for (uint8_t number = 1; number <= count_; ++number) {
        if (nodes[number]->closed()) {
            restart(number);
            any = true;
        }
    }
    return any;
}

void TroubledCluster::trouble() {
    const uint8_t one = any();
    const uint8_t other = static_cast<uint8_t>(1 + one % count_);
    switch (random.below(5)) {
    case 0:
        (void)nodes[one]->close(30 * kSecond);
        [[fallthrough]];
    case 1:
        crash(one);
        run_for(some(20 * kSecond));
        start(one);
        break;
    case 2:  // it loses contact with some of them, maybe all
        for (uint8_t number = 1; number <= count_; ++number) {
            if (number != one && random.below(4) > 0) {
                simulation.network.cut(one, number);
                simulation.network.cut(number, one);
            }
        }
        run_for(some(40 * kSecond));
        simulation.network.mend_all();
        break;
    case 3:
        simulation.network.cut(one, other);
        run_for(some(8 * kSecond));
        simulation.network.mend_all();
        break;
    default:
        simulation.reset(one, other);
    }
    run_for(some(20 * kSecond));
    restart_the_closed();
}

void TroubledCluster::calm_down() {
    do {
        run_for(240 * kSecond);
    } while (restart_the_closed());
}

}  // namespace motet
