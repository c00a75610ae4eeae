// Test kit: tools for tests of actors. See docs/testkit.md. This header is not part of motet/motet.hpp.
//
//     motet::TestKit kit;
//     motet::System system = kit.start(motet::Config().set("log.level", "off"));
//     motet::Probe probe(system);
//     probe.tell(system.spawn(motet::actor<Worker>()), Job{1});
//     Done done = probe.expect<Done>(); // throws if the next message is not a Done
//
// It works with every test framework: expectations that are not met throw a motet::Error.
//
// Threads: use a kit, its systems and all their objects in one thread at a time.
#pragma once

#include <motet/motet.hpp>
#include <motet/owned.hpp>
#include <motet/process_kit.hpp>
#include <motet/testkit.h>

#include <array>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

namespace motet {

namespace detail {

// An exception of the condition ends the wait, and must not pass through the C interface.
template <class Condition> void await_until(motet_testkit_t *kit, Condition &condition, milliseconds within) {
    std::exception_ptr thrown;
    auto ends = [&]() noexcept {
        try {
            return static_cast<bool>(condition());
        } catch (...) {
            thrown = std::current_exception();
            return true;
        }
    };
    check(motet_await_until(
        kit, [](void *state) -> std::int32_t { return (*static_cast<decltype(ends) *>(state))() ? 1 : 0; }, &ends,
        Duration(within).nanoseconds()));
    if (thrown) {
        std::rethrow_exception(thrown);
    }
}

}  // namespace detail

// Checks a condition every 10 ms of real time until it is true. Throws Code::assertion_failed after this time.
template <class Condition> void await_until(Condition condition, milliseconds within = std::chrono::seconds(30)) {
    detail::await_until(nullptr, condition, within);
}

// Runs whole systems in simulated time. Actors run on the thread of the test. The seed determines their order, so a
// test with the same seed always runs in the same way. Time passes only in advance() and in calls that wait. See
// motet/testkit.h.
//
// Its systems may outlive the kit.
class TestKit {
  public:
    explicit TestKit(std::uint64_t seed = 1) : kit_(motet_testkit_new(seed)) {
        if (!kit_) {
            throw std::bad_alloc();
        }
    }

    // Sets the date, before the first system starts. The default is 2023-11-14 22:13:20 UTC.
    void start_at(std::chrono::system_clock::time_point time) {
        detail::check(motet_testkit_start_at(kit_.get(), Duration(time.time_since_epoch()).nanoseconds()));
    }

    // Keeps the store in a new SQLite file, which the test can query. Call it before the first system starts.
    void store_in(const std::string &file) { detail::check(motet_testkit_store_in(kit_.get(), detail::to_text(file))); }

    // With false, the kit also simulates the heartbeats of a long idle time, instead of jumping over it.
    void skip_idle(bool skips) { motet_testkit_skip_idle(kit_.get(), skips ? 1 : 0); }

    // Starts a system. node: a number from 1 to 255, which determines its address.
    [[nodiscard]] System start(const Config &config, int node = 1) {
        motet_system_t *system = nullptr;
        detail::check(motet_testkit_start(kit_.get(), node, config.get(), &system));
        return System(system);
    }

    // Runs the next step that is possible without passing time. Returns false if there is none.
    bool step() { return motet_testkit_step(kit_.get()) == 1; }

    // Runs steps until there are none left, and returns their number. Throws Code::invalid_state if there are still
    // some after this number.
    std::int64_t run(std::int64_t most = 1'000'000) {
        const std::int64_t steps = motet_testkit_run(kit_.get(), most);
        if (steps >= most) {
            throw Error(Code::invalid_state, "it is not quiet after " + std::to_string(most) + " steps");
        }
        return steps;
    }

    // Passes time, and runs everything that happens meanwhile.
    void advance(std::chrono::nanoseconds duration) {
        detail::check_number(motet_testkit_advance(kit_.get(), duration.count()), "advance");
    }

    // Passes time until a condition is true. Throws Code::assertion_failed after this time.
    template <class Condition> void await_until(Condition condition, milliseconds within = std::chrono::seconds(30)) {
        detail::await_until(kit_.get(), condition, within);
    }

    // The time that has passed.
    [[nodiscard]] std::chrono::nanoseconds now() const {
        return std::chrono::nanoseconds(motet_testkit_now(kit_.get()));
    }

    // Ends a system as if its process was killed.
    void crash(int node) { detail::check_number(motet_testkit_crash(kit_.get(), known(node)), "crash"); }

    // Makes a share of the requests to the store go wrong, from 0 to 1. All nodes of a kit have one store in memory,
    // which outlives their crashes. The seed chooses each fault: a request is slow, fails, loses its answer, or is
    // stored after its retry.
    void store_faults(double share) {
        detail::check_number(motet_testkit_store_faults(kit_.get(), share), "store_faults takes a share from 0 to 1");
    }

    // Makes each request to the store fail, until it is called with false.
    void store_away(bool away) {
        detail::check_number(motet_testkit_store_away(kit_.get(), away ? 1 : 0), "store_away");
    }

    // Cuts one node off from the table of members, until it is called with false. Nodes with any value of cluster.url
    // share one table in memory. The faults of the store apply to it too, but those of the network do not.
    void table_block(int node, bool blocked) {
        detail::check_number(motet_testkit_table_block(kit_.get(), known(node), blocked ? 1 : 0), "table_block");
    }

    // Replaces the table of members by a standby that lacks the changes of the last time.
    void table_failover(std::chrono::nanoseconds lost) {
        detail::check_number(motet_testkit_table_failover(kit_.get(), lost.count()),
                             "table_failover takes a time from 0 to a minute");
    }

    // Blocks the network between two nodes, and repairs it.
    void block(int node, int other) {
        detail::check_number(motet_testkit_block(kit_.get(), known(node), known(other)), "block");
    }
    void heal(int node, int other) {
        detail::check_number(motet_testkit_heal(kit_.get(), known(node), known(other)), "heal");
    }

    // Impairs the network between two nodes, until heal(). drop() drops a share of the data, from 0 to 1, which is then
    // sent again. delay() delays the data by a random time up to this one.
    void drop(int node, int other, double share) {
        detail::check_number(motet_testkit_drop(kit_.get(), known(node), known(other), share),
                             "drop needs a share from 0 to 1");
    }
    void delay(int node, int other, std::chrono::nanoseconds most) {
        detail::check_number(motet_testkit_delay(kit_.get(), known(node), known(other), most.count()),
                             "delay needs a time of 0 or more");
    }

    // Creates a network partition: blocks the network between these nodes and all others.
    void partition(const std::vector<int> &nodes) {
        std::vector<std::int32_t> side;
        for (const int node : nodes) {
            side.push_back(known(node));
        }
        detail::check_number(motet_testkit_partition(kit_.get(), side.data(), side.size()), "partition");
    }

    // Repairs the network between all nodes.
    void heal_all() { motet_testkit_heal_all(kit_.get()); }

  private:
    static int known(int node) { return detail::check_node(node, 255); }

    detail::Owned<motet_testkit_t, motet_testkit_free> kit_;
};

// An actor that the test controls. It works in systems of a kit and in normal ones. If an expectation is not met, it
// throws Code::assertion_failed. The message says what was expected, how long the call waited, and which messages have
// arrived. Times are those of the system's clock.
class Probe {
  public:
    static constexpr milliseconds patience{3000};

    explicit Probe(const SystemView &system, const std::string &name = {})
        : system_(system), probe_(start(system, name)) {}

    [[nodiscard]] Ref ref() const { return Ref::retain(motet_probe_ref(probe_.get())); }

    // Expects that the next message is a T, and returns it.
    template <Sendable T> T expect(milliseconds within = patience) {
        std::vector<motet_type_t> types{type<T>()};
        for (const char *former : detail::options_of<T>.was) {
            types.push_back(detail::check_number(motet_system_type(system_.get(), former), former));
        }
        detail::check(types.size() == 1 ? motet_probe_expect(probe_.get(), types[0], Duration(within).nanoseconds())
                                        : motet_probe_expect_any_of(probe_.get(), types.data(), types.size(),
                                                                    Duration(within).nanoseconds()));
        return message().template as<T>();
    }

    // Expects that the next message is equal to this one.
    template <Sendable T> void expect(const T &expected, milliseconds within = patience) {
        detail::check(detail::encode_message(expected, [&](Bytes bytes) {
            return motet_probe_expect_data(probe_.get(), type<T>(), bytes.data(), bytes.size(),
                                           Duration(within).nanoseconds());
        }));
    }

    // Expects that the next message is of one of these types, and returns it.
    template <Sendable... T> std::variant<T...> expect_any_of(milliseconds within = patience) {
        const std::array<motet_type_t, sizeof...(T)> types{type<T>()...};
        detail::check(
            motet_probe_expect_any_of(probe_.get(), types.data(), types.size(), Duration(within).nanoseconds()));
        std::optional<std::variant<T...>> taken;
        const Message got = message();
        (void)((got.is<T>() && (taken.emplace(got.as<T>()), true)) || ...);
        return std::move(taken.value());
    }

    // Expects that the next messages are of these types in this order, and returns them. The time is for all of them.
    template <Sendable... T> std::tuple<T...> expect_in_order(milliseconds within = patience) {
        const std::array<motet_type_t, sizeof...(T)> types{type<T>()...};
        detail::check(
            motet_probe_expect_in_order(probe_.get(), types.data(), types.size(), Duration(within).nanoseconds()));
        return all_taken<T...>();
    }

    // Expects that the next messages are of these types in any order, and returns them. The time is for all of them.
    template <Sendable... T> std::tuple<T...> expect_all_of(milliseconds within = patience) {
        const std::array<motet_type_t, sizeof...(T)> types{type<T>()...};
        detail::check(
            motet_probe_expect_all_of(probe_.get(), types.data(), types.size(), Duration(within).nanoseconds()));
        return all_taken<T...>();
    }

    // Expects that the next message is the Terminated of this actor. The probe must watch it.
    void expect_terminated(const Ref &actor, milliseconds within = patience) {
        detail::check(motet_probe_expect_terminated(probe_.get(), actor.get(), Duration(within).nanoseconds()));
    }

    // Expects that no message is waiting, and that none arrives during this time.
    void expect_none(milliseconds during) {
        detail::check(motet_probe_expect_none(probe_.get(), Duration(during).nanoseconds()));
    }

    // Returns a message that the last expectation took. Throws an Error if there is none.
    [[nodiscard]] Message message(std::size_t index = 0) const {
        const motet_message_t *taken = motet_probe_message(probe_.get(), index);
        if (taken == nullptr) {
            throw Error(Code::invalid_state, "the last expectation took no message number " + std::to_string(index));
        }
        return {system_.get(), taken};
    }

    // The sender of the last message that was taken.
    [[nodiscard]] Ref sender() const { return message().sender(); }

    // Replies to the last message that was taken, or forwards it with its sender.
    template <Sendable T> Code reply(const T &answer) {
        return detail::encode_message(answer, [&](Bytes bytes) {
            return static_cast<Code>(motet_probe_reply(probe_.get(), type<T>(), bytes.data(), bytes.size()));
        });
    }
    Code forward(const Ref &target) { return static_cast<Code>(motet_probe_forward(probe_.get(), target.get())); }

    // Sends a message. The probe is the sender, so it receives the replies.
    template <Sendable T> Code tell(const Ref &target, const T &told) { return target.tell(told, ref()); }

    Code watch(const Ref &target) {
        return static_cast<Code>(motet_ref_watch(motet_probe_ref(probe_.get()), target.get()));
    }
    Code unwatch(const Ref &target) {
        return static_cast<Code>(motet_ref_unwatch(motet_probe_ref(probe_.get()), target.get()));
    }

    // Sets functions that are called for each message from now on, for example to reply automatically. They are like
    // those of motet::actor(). The probe keeps the messages too. Without functions, it ends this. Do not call it in one
    // of these functions.
    template <detail::Handler... Handlers> void auto_reply(Handlers... handlers) {
        static_assert((!detail::is_coroutine<typename detail::HandlerOf<Handlers>::Returned> && ...),
                      "a pilot answers at once: its functions cannot be coroutines");
        if constexpr (sizeof...(Handlers) == 0) {
            motet_probe_auto_reply(probe_.get(), nullptr, nullptr);
            pilot_ = nullptr;
        } else {
            auto pilot = std::make_shared<Pilot<Handlers...>>(std::move(handlers)...);
            motet_probe_auto_reply(probe_.get(), Pilot<Handlers...>::receive, pilot.get());
            pilot_ = std::move(pilot);
        }
    }

  private:
    template <class... Handlers> struct Pilot {
        explicit Pilot(Handlers... functions) : handlers(std::move(functions)...) {}

        static std::int32_t receive(motet_context_t *raw, const motet_message_t *message, void *state) {
            try {
                auto *pilot = static_cast<Pilot *>(state);
                const detail::ContextScope scope(raw);
                Context context(raw);
                if (!pilot->begun) {
                    pilot->begun.emplace(std::move(pilot->handlers), context);
                }
                const Message view(motet_context_system(raw), message);
                return pilot->begun->instance.receive(context, view) ? MOTET_OK : MOTET_E_UNHANDLED;
            } catch (...) {
                return detail::fail_with_current_exception(raw);
            }
        }

        std::tuple<Handlers...> handlers;
        std::optional<detail::Becoming<Handlers...>> begun;
    };

    static motet_probe_t *start(const SystemView &system, const std::string &name) {
        motet_probe_t *probe = nullptr;
        detail::check(motet_probe_new(system.get(), detail::to_name(name), &probe));
        return probe;
    }

    template <Sendable T> [[nodiscard]] motet_type_t type() const {
        return detail::check_number(detail::type_of<T>(system_.get()), message_name<T>::value);
    }

    // The messages that the last expectation took. Messages of the same type are in the order of their arrival.
    template <Sendable... T> std::tuple<T...> all_taken() const {
        std::array<bool, sizeof...(T)> given{};
        return std::tuple<T...>{first_of<T>(given)...};
    }

    // The first message of this type that was not returned yet.
    template <Sendable T, std::size_t count> T first_of(std::array<bool, count> &given) const {
        for (std::size_t i = 0; i < count; ++i) {
            if (!given[i] && message(i).template is<T>()) {
                given[i] = true;
                return message(i).template as<T>();
            }
        }
        throw Error(Code::internal, message_name<T>::value);
    }

    SystemView system_;
    std::shared_ptr<void> pilot_;  // declared first, so that it outlives the probe
    detail::Owned<motet_probe_t, motet_probe_free> probe_;
};

// Collects the dead letters of a system as long as it exists, including unhandled messages.
class DeadLetterWatch {
  public:
    explicit DeadLetterWatch(const SystemView &system) : system_(system), letters_(start(system)) {}

    // Expects this number of dead letters with this cause (Code::ok: any), and takes them. Fails if there are more.
    void expect(Code cause, std::int64_t count, milliseconds within = Probe::patience) {
        expect(cause, 0, count, within);
    }
    template <Sendable T> void expect(Code cause, std::int64_t count, milliseconds within = Probe::patience) {
        expect(cause, detail::check_number(detail::type_of<T>(system_.get()), message_name<T>::value), count, within);
    }

    // Expects that all dead letters were taken, and that no further one arrives during this time.
    void expect_none(milliseconds during) {
        detail::check(motet_dead_letter_watch_expect_none(letters_.get(), Duration(during).nanoseconds()));
    }

  private:
    static motet_dead_letter_watch_t *start(const SystemView &system) {
        motet_dead_letter_watch_t *letters = nullptr;
        detail::check(motet_dead_letter_watch_new(system.get(), &letters));
        return letters;
    }

    void expect(Code cause, motet_type_t type, std::int64_t count, milliseconds within) {
        detail::check(motet_dead_letter_watch_expect(letters_.get(), static_cast<std::int32_t>(cause), type, count,
                                                     Duration(within).nanoseconds()));
    }

    SystemView system_;
    detail::Owned<motet_dead_letter_watch_t, motet_dead_letter_watch_free> letters_;
};

}  // namespace motet
