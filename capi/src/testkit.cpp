#include <motet/binding/testkit.h>
#include <motet/testkit.h>

#include <algorithm>
#include <map>
#include <optional>
#include <thread>

#include "capi/src/config.h"
#include "capi/src/objects.h"
#include "core/node/simulate/idle_skipper.h"
#include "core/node/simulate/kit_control.h"
#include "core/node/simulate/simulation.h"
#include "core/node/testkit/dead_letter_watch.h"
#include "core/node/testkit/probe.h"
#include "core/store/memory/memory_store.h"

using motet::DeadLetterWatch;
using namespace motet::capi;

struct motet_testkit : OfProcess {
    motet::Simulation simulation;
    motet::IdleSkipper skipper{simulation};
    motet::KitControl control{simulation};
    bool has_started = false;  // a system
    std::string explanation = {};
};

struct motet_probe : OfProcess {
    std::unique_ptr<motet::Probe> probe;
    mutable std::map<size_t, motet_message> lent;  // the last taken messages, by index
};

struct motet_dead_letter_watch : OfProcess {
    Ptr<DeadLetterWatch> watch;
};

namespace {

bool is_node(int32_t number) { return number >= 1 && number <= 255; }

bool can_pass(const motet_testkit_t *kit, motet::Nanos duration) {
    return kit != nullptr && duration >= 0 && duration <= INT64_MAX - kit->simulation.scheduler.elapsed();
}

// Changes the network between two nodes, in both directions.
template <typename Change> int32_t change_network(motet_testkit_t *kit, int32_t node, int32_t other, Change &&change) {
    return guard_number([&]() -> int32_t {
        if (kit == nullptr || !is_node(node) || !is_node(other)) {
            return MOTET_E_INVALID;
        }
        const auto one = static_cast<uint32_t>(node);
        const auto two = static_cast<uint32_t>(other);
        change(kit->simulation.network, one, two);
        change(kit->simulation.network, two, one);
        return MOTET_OK;
    });
}

Status too_late_for(const std::string &what) {
    return {Code::INVALID_STATE, "set the " + what + " of a test kit before its first system starts"};
}

Status check_time(int64_t time_ns) {
    return time_ns >= 0 ? Status()
                        : Status(Code::INVALID, "an expectation takes a time of 0 or more nanoseconds, not " +
                                                    std::to_string(time_ns));
}

// Runs an expectation of a probe.
template <typename Expect> motet_error_t *expect(motet_probe_t *probe, int64_t time_ns, Expect &&expect) {
    return guard({{"probe", probe}}, [&]() -> Status {
        probe->lent.clear();
        Status valid = check_time(time_ns);
        return valid.ok() ? expect(*probe->probe, to_timeout(time_ns)) : std::move(valid);
    });
}

template <typename Expect>
motet_error_t *expect_types(motet_probe_t *probe, const motet_type_t *types, size_t count, int64_t within_ns,
                            Expect &&expectation) {
    return expect(probe, within_ns, [&](motet::Probe &of, motet::Nanos within) {
        return types == nullptr && count > 0 ? null_argument("types")
                                             : expectation(of, std::span(types, count), within);
    });
}

DeadLetterWatch::Filter to_filter(const DeadLetterWatch &watch, int32_t cause, motet_type_t type) {
    const char *name = type == 0 ? "" : watch.system().types().name(type);
    return {static_cast<Code>(cause), name == nullptr ? "unknown" : name};
}

template <typename Expect>
motet_error_t *expect_letters(motet_dead_letter_watch_t *letters, int64_t time_ns, Expect &&expect) {
    return guard({{"letters", letters}}, [&]() -> Status {
        Status valid = check_time(time_ns);
        return valid.ok() ? expect(*letters->watch, to_timeout(time_ns)) : std::move(valid);
    });
}

}  // namespace

motet_testkit_t *motet_testkit_new(uint64_t seed) {
    return guard_or(static_cast<motet_testkit_t *>(nullptr),
                    [&] { return new motet_testkit{{}, motet::Simulation(seed)}; });
}

void motet_testkit_free(motet_testkit_t *kit) {
    if (kit != nullptr && !kit->inherited()) {
        delete kit;
    }
}

motet_error_t *motet_testkit_start_at(motet_testkit_t *kit, int64_t time_ns) {
    return guard({{"kit", kit}}, [&]() -> Status {
        constexpr int64_t kYear1971 =
            31'536'000 * motet::kSecond;  // the store gives the first times of 1970 other meanings
        if (time_ns < kYear1971 || time_ns >= motet::IdleSkipper::kLastDate) {
            return {Code::BAD_VALUE, "a test kit starts in the years 1971 to 2199, and not at " +
                                         std::to_string(time_ns) + " ns since 1970"};
        }
        if (kit->has_started) {
            return too_late_for("date");
        }
        kit->simulation.scheduler.set_start(time_ns);
        return {};
    });
}

motet_error_t *motet_testkit_store_in(motet_testkit_t *kit, const char *file) {
    return guard({{"kit", kit}, {"file", file}},
                 [&] { return kit->has_started ? too_late_for("file") : kit->simulation.database->use_file(file); });
}

void motet_testkit_skip_idle(motet_testkit_t *kit, int32_t skips) {
    if (kit != nullptr) {
        kit->skipper.is_on = skips != 0;
    }
}

const char *motet_testkit_activity(motet_testkit_t *kit) {
    return guard_or("", [&] { return kit == nullptr ? "" : (kit->explanation = kit->skipper.explain()).c_str(); });
}

motet_error_t *motet_testkit_start(motet_testkit_t *kit, int32_t node, const motet_config_t *config,
                                   motet_system_t **out) {
    return guard({{"kit", kit}, cleared(out)}, [&]() -> Status {
        const int32_t number = node == 0 ? kit->simulation.free_number() : node;
        if (!is_node(number)) {
            return {Code::INVALID, "node " + std::to_string(number) + ": the nodes of a kit have the numbers 1 to 255"};
        }
        Result<Ptr<Node>> started = kit->simulation.start(
            static_cast<uint8_t>(number), config == nullptr ? motet::Config() : config->config.without_environment(),
            config == nullptr ? nullptr : config->log);
        if (!started.ok()) {
            return std::move(started.status());
        }
        kit->has_started = true;
        *out = publish(std::move(started.value()));
        return {};
    });
}

int32_t motet_testkit_step(motet_testkit_t *kit) {
    return guard_or(0, [&] { return kit != nullptr && kit->simulation.scheduler.step_now() ? 1 : 0; });
}

int64_t motet_testkit_run(motet_testkit_t *kit, int64_t most) {
    int64_t steps = 0;
    while (steps < most && motet_testkit_step(kit) == 1) {
        ++steps;
    }
    return steps;
}

int32_t motet_testkit_advance(motet_testkit_t *kit, int64_t duration_ns) {
    return guard_number([&]() -> int32_t {
        if (!can_pass(kit, duration_ns)) {
            return MOTET_E_INVALID;
        }
        motet::Scheduler &scheduler = kit->simulation.scheduler;
        const motet::Nanos time = scheduler.elapsed() + duration_ns;
        scheduler.run_until(time);
        return scheduler.elapsed() == time ? MOTET_OK : MOTET_E_INVALID_STATE;
    });
}

int64_t motet_testkit_skip(motet_testkit_t *kit, int64_t most_ns) {
    return guard_number([&]() -> int64_t {
        return can_pass(kit, most_ns) ? kit->simulation.scheduler.skip(most_ns) : MOTET_E_INVALID;
    });
}

int64_t motet_testkit_now(const motet_testkit_t *kit) {
    return kit == nullptr ? 0 : kit->simulation.scheduler.elapsed();
}

motet_error_t *motet_await_until(motet_testkit_t *kit, motet_condition_fn condition, void *state, int64_t within_ns) {
    constexpr motet::Nanos kBetweenChecks = 10 * motet::kMillisecond;
    return guard([&]() -> Status {
        if (Status valid = condition != nullptr ? check_time(within_ns) : null_argument("condition"); !valid.ok()) {
            return valid;
        }
        const auto now = [&] { return kit != nullptr ? motet_testkit_now(kit) : motet::SystemClock().mono(); };
        for (const motet::Nanos began = now(); condition(state) == 0;) {
            const motet::Nanos pause = std::min(kBetweenChecks, to_timeout(within_ns) - (now() - began));
            if (pause <= 0) {
                return {Code::ASSERTION_FAILED,
                        "a condition did not hold within " + std::to_string(within_ns / motet::kMillisecond) + " ms"};
            }
            if (kit == nullptr) {
                std::this_thread::sleep_for(std::chrono::nanoseconds(pause));
            } else if (const int32_t code = motet_testkit_advance(kit, pause); code != MOTET_OK) {
                return {static_cast<Code>(code),
                        std::string("the time of the kit cannot pass: ") + motet::code_text(static_cast<Code>(code))};
            }
        }
        return {};
    });
}

int32_t motet_testkit_crash(motet_testkit_t *kit, int32_t node) {
    return guard_number([&]() -> int32_t {
        return kit != nullptr && is_node(node) && kit->simulation.crash(static_cast<uint8_t>(node)) ? MOTET_OK
                                                                                                    : MOTET_E_NOT_FOUND;
    });
}

int32_t motet_testkit_store_faults(motet_testkit_t *kit, double share) {
    if (kit == nullptr || !(share >= 0 && share <= 1)) {
        return MOTET_E_INVALID;
    }
    kit->simulation.database->set_faults(share);
    kit->simulation.table.set_faults(share);
    return MOTET_OK;
}

int32_t motet_testkit_store_away(motet_testkit_t *kit, int32_t away) {
    if (kit == nullptr) {
        return MOTET_E_INVALID;
    }
    kit->simulation.database->set_away(away != 0);
    kit->simulation.table.set_away(away != 0);
    return MOTET_OK;
}

motet_error_t *motet_testkit_control(motet_testkit_t *kit, const char *line, motet_bytes_t **out) {
    return guard({{"kit", kit}, {"line", line}, cleared(out)}, [&]() -> Status {
        Result<std::string> text = kit->control.answer(line, kit->has_started);
        if (text.ok()) {
            *out = new motet_bytes{std::move(text.value())};
        }
        return std::move(text.status());
    });
}

int32_t motet_testkit_table_block(motet_testkit_t *kit, int32_t node, int32_t blocked) {
    if (kit == nullptr || !is_node(node)) {
        return MOTET_E_INVALID;
    }
    return guard_number([&]() -> int32_t {
        kit->simulation.table.set_blocked(static_cast<uint8_t>(node), blocked != 0);
        return MOTET_OK;
    });
}

int32_t motet_testkit_table_failover(motet_testkit_t *kit, int64_t lost_ns) {
    if (kit == nullptr || lost_ns < 0 || lost_ns > motet::SimulatedTable::kLongestLoss) {
        return MOTET_E_INVALID;
    }
    kit->simulation.table.fail_over(lost_ns);
    return MOTET_OK;
}

int32_t motet_testkit_block(motet_testkit_t *kit, int32_t node, int32_t other) {
    return change_network(kit, node, other,
                          [](motet::SimulatedNetwork &network, uint32_t from, uint32_t to) { network.cut(from, to); });
}

int32_t motet_testkit_heal(motet_testkit_t *kit, int32_t node, int32_t other) {
    return change_network(kit, node, other,
                          [](motet::SimulatedNetwork &network, uint32_t from, uint32_t to) { network.mend(from, to); });
}

int32_t motet_testkit_drop(motet_testkit_t *kit, int32_t node, int32_t other, double share) {
    if (!(share >= 0 && share <= 1)) {
        return MOTET_E_INVALID;
    }
    return change_network(kit, node, other, [share](motet::SimulatedNetwork &network, uint32_t from, uint32_t to) {
        network.lose(from, to, share);
    });
}

int32_t motet_testkit_delay(motet_testkit_t *kit, int32_t node, int32_t other, int64_t most_ns) {
    if (most_ns < 0) {
        return MOTET_E_INVALID;
    }
    return change_network(kit, node, other, [most_ns](motet::SimulatedNetwork &network, uint32_t from, uint32_t to) {
        network.delay(from, to, most_ns);
    });
}

int32_t motet_testkit_partition(motet_testkit_t *kit, const int32_t *nodes, size_t count) {
    return guard_number([&]() -> int32_t {
        if (kit == nullptr || (nodes == nullptr && count > 0) || !std::all_of(nodes, nodes + count, is_node)) {
            return MOTET_E_INVALID;
        }
        std::vector<uint32_t> others;
        for (int32_t other = 1; is_node(other); ++other) {
            if (std::find(nodes, nodes + count, other) == nodes + count) {
                others.push_back(static_cast<uint32_t>(other));
            }
        }
        kit->simulation.network.split({nodes, nodes + count}, others);
        return MOTET_OK;
    });
}

void motet_testkit_heal_all(motet_testkit_t *kit) {
    if (kit != nullptr) {
        kit->simulation.network.mend_all();
    }
}

motet_error_t *motet_probe_new(motet_system_t *system, const char *name, motet_probe_t **out) {
    return on_node(system, {cleared(out)}, [&](Node &node) -> Status {
        Result<std::unique_ptr<motet::Probe>> probe =
            motet::Probe::start(node.system(), name == nullptr ? "" : name, name != nullptr);
        if (!probe.ok()) {
            return std::move(probe.status());
        }
        *out = new motet_probe{{}, std::move(probe.value()), {}};
        return {};
    });
}

void motet_probe_free(motet_probe_t *probe) {
    if (probe != nullptr && !probe->inherited()) {
        delete probe;
    }
}

const motet_ref_t *motet_probe_ref(const motet_probe_t *probe) {
    return probe == nullptr ? nullptr : to_handle(static_cast<const motet::ActorRef *>(&probe->probe->actor()));
}

void motet_probe_auto_reply(motet_probe_t *probe, motet_receive_fn receive, void *state) {
    motet_error_free(guard({{"probe", probe}}, [&]() -> Status {
        motet::Probe::Pilot pilot;
        if (receive != nullptr) {
            pilot = [receive, state](motet::Context &context, const motet::Envelope &envelope) {
                return run_handler(receive, context, envelope, state);
            };
        }
        probe->probe->set_pilot(std::move(pilot));
        return {};
    }));
}

motet_error_t *motet_probe_expect(motet_probe_t *probe, motet_type_t type, int64_t within_ns) {
    return expect(probe, within_ns,
                  [&](motet::Probe &of, motet::Nanos within) { return of.expect(type, std::nullopt, within); });
}

motet_error_t *motet_probe_expect_data(motet_probe_t *probe, motet_type_t type, const uint8_t *data, size_t size,
                                       int64_t within_ns) {
    return expect(probe, within_ns, [&](motet::Probe &of, motet::Nanos within) {
        return data == nullptr && size > 0 ? null_argument("data") : of.expect(type, to_bytes(data, size), within);
    });
}

motet_error_t *motet_probe_expect_any_of(motet_probe_t *probe, const motet_type_t *types, size_t count,
                                         int64_t within_ns) {
    return expect_types(probe, types, count, within_ns, [](motet::Probe &of, auto expected, auto within) {
        return of.expect_any_of(expected, within);
    });
}

motet_error_t *motet_probe_expect_in_order(motet_probe_t *probe, const motet_type_t *types, size_t count,
                                           int64_t within_ns) {
    return expect_types(probe, types, count, within_ns, [](motet::Probe &of, auto expected, auto within) {
        return of.expect_in_order(expected, within);
    });
}

motet_error_t *motet_probe_expect_all_of(motet_probe_t *probe, const motet_type_t *types, size_t count,
                                         int64_t within_ns) {
    return expect_types(probe, types, count, within_ns, [](motet::Probe &of, auto expected, auto within) {
        return of.expect_all_of(expected, within);
    });
}

motet_error_t *motet_probe_expect_terminated(motet_probe_t *probe, const motet_ref_t *actor, int64_t within_ns) {
    return expect(probe, within_ns, [&](motet::Probe &of, motet::Nanos within) {
        return actor == nullptr ? null_argument("actor") : of.expect_terminated(*to_ref(actor), within);
    });
}

motet_error_t *motet_probe_expect_none(motet_probe_t *probe, int64_t during_ns) {
    return expect(probe, during_ns, [](motet::Probe &of, motet::Nanos during) { return of.expect_none(during); });
}

const motet_message_t *motet_probe_message(const motet_probe_t *probe, size_t index) {
    return guard_or(static_cast<const motet_message_t *>(nullptr), [&]() -> const motet_message_t * {
        if (probe == nullptr || index >= probe->probe->taken().size()) {
            return nullptr;
        }
        const motet::Envelope *envelope = probe->probe->taken()[index]->envelope();
        return &probe->lent.try_emplace(index, envelope, envelope->trace()).first->second;
    });
}

int32_t motet_probe_reply(motet_probe_t *probe, motet_type_t type, const uint8_t *data, size_t size) {
    return guard_number([&]() -> int32_t {
        if (probe == nullptr || !motet::is_sendable(type) || (data == nullptr && size > 0)) {
            return MOTET_E_INVALID;
        }
        return size > motet::kMaxPayloadSize ? MOTET_E_TOO_LARGE
                                             : to_number(probe->probe->reply(type, to_bytes(data, size)));
    });
}

int32_t motet_probe_forward(motet_probe_t *probe, const motet_ref_t *target) {
    return guard_number([&]() -> int32_t {
        return probe == nullptr || target == nullptr ? MOTET_E_INVALID
                                                     : to_number(probe->probe->forward(*to_ref(target)));
    });
}

motet_error_t *motet_dead_letter_watch_new(motet_system_t *system, motet_dead_letter_watch_t **out) {
    return on_node(system, {cleared(out)}, [&](Node &node) -> Status {
        *out = new motet_dead_letter_watch{{}, DeadLetterWatch::start(node.system())};
        return {};
    });
}

void motet_dead_letter_watch_free(motet_dead_letter_watch_t *letters) {
    if (letters != nullptr && !letters->inherited()) {
        letters->watch->end();
        delete letters;
    }
}

motet_error_t *motet_dead_letter_watch_expect(motet_dead_letter_watch_t *letters, int32_t cause, motet_type_t type,
                                              int64_t count, int64_t within_ns) {
    return expect_letters(letters, within_ns, [&](DeadLetterWatch &watch, motet::Nanos within) {
        return count < 0 ? Status(Code::INVALID, "count is " + std::to_string(count))
                         : watch.expect(to_filter(watch, cause, type), static_cast<size_t>(count), within);
    });
}

motet_error_t *motet_dead_letter_watch_expect_none(motet_dead_letter_watch_t *letters, int64_t during_ns) {
    return expect_letters(letters, during_ns,
                          [](DeadLetterWatch &watch, motet::Nanos during) { return watch.expect_none(during); });
}

int64_t motet_dead_letter_watch_count(const motet_dead_letter_watch_t *letters, int32_t cause, motet_type_t type) {
    return guard_number([&]() -> int64_t {
        return letters == nullptr
                   ? MOTET_E_INVALID
                   : static_cast<int64_t>(letters->watch->count(to_filter(*letters->watch, cause, type)));
    });
}
