// Routers on node 1 of a simulation, whose nodes all know the type test.Worker.
#pragma once

#include <map>

#include <msgpack.hpp>

#include "core/features/router/router.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/ask/future.h"
#include "core/local/message/body.h"
#include "core/node/modules.h"
#include "core/node/simulate/simulation.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {

class SimulatedRouterTest : public testing::Test {
  protected:
    using Settings = std::vector<std::pair<std::string, std::string>>;
    using Counts = std::map<std::string, int>;  // by host

    void SetUp() override { start(1); }

    void start(uint8_t number) {
        Config config;
        Settings all = settings;
        all.insert(all.end(), {{"system.name", "Sim"}, {"log.level", "off"}});
        for (const auto &[key, value] : all) {
            ASSERT_TRUE(config.set(key, value).ok()) << key;
        }
        nodes[number] = simulation.start(number, config).value();
        word = system(number).types().intern("test.Word").value();
        ASSERT_TRUE(system(number).spawner().types().add("test.Worker", worker()).ok());
    }

    System &system(uint8_t number = 1) { return nodes.at(number)->system(); }
    static std::string address(uint8_t number) { return Simulation::address(number, "Sim").text(); }

    Ptr<Props> worker() {
        return props([this](Context &context, const Envelope &envelope) {
            alive[context.system().address().host] += envelope.type() == types::pre_start   ? 1
                                                      : envelope.type() == types::post_stop ? -1
                                                                                            : 0;
            return envelope.type() == word ? work(context, text(envelope.payload())) : Code::OK;
        });
    }

    Ptr<Cell> spawn(const Settings &properties, Ptr<Props> routee = nullptr, const std::string &name = "router") {
        routee = routee ? routee : worker();
        for (const auto &[key, value] : properties) {
            EXPECT_TRUE(set_property(*routee, key, value).ok()) << key;
        }
        Result<Ptr<Cell>> made = system().spawn(*system().user_guardian(), Ptr<const Props>(routee), name);
        EXPECT_TRUE(made.ok()) << made.status().message();
        pass(0);
        return made.value();
    }

    static Ptr<Props> of_type(const std::string &type = "test.Worker") {
        const auto routee = make_counted<Props>();
        routee->type = type;
        return routee;
    }

    static std::vector<Routee> routees_of(const Ptr<Cell> &router) {
        return static_cast<const Router &>(*router->routing()).routees()->list;
    }

    static Counts spread_of(const Ptr<Cell> &router) {
        Counts counts;
        for (const Routee &routee : routees_of(router)) {
            ++counts[Address::parse(routee.node).value().host];
        }
        return counts;
    }

    void tell(const Ptr<Cell> &target, std::string_view order, int times = 1) {
        while (times-- > 0) {
            EXPECT_EQ(target->tell(word, bytes(order), nullptr, {}), Code::OK);
        }
    }

    static void send(const Ptr<Cell> &target, TypeId type, Bytes body = {}) {
        EXPECT_EQ(target->tell(type, body, nullptr, {}), Code::OK);
    }

    static void adjust(const Ptr<Cell> &pool, int64_t change) {
        send(pool, types::adjust_pool_size,
             encode_value([&](BodyPacker &packer) { packer.pack_map(1).pack("change").pack(change); }));
    }

    Status ask(const Ptr<Cell> &target, std::string_view order) {
        const Ptr<Future> future = Future::ask(*target, word, bytes(order), 60 * kSecond, {}).value();
        EXPECT_TRUE(within(61 * kSecond, [&] { return future->done(); }));
        return {future->status().code(), future->status().message()};
    }

    void pass(Nanos time) { simulation.scheduler.run_for(time); }
    bool within(Nanos time, const std::function<bool()> &condition) {
        return simulation.scheduler.run_until(simulation.scheduler.elapsed() + time, condition);
    }

    // Returns the text of the problem of missing routees; empty if there is none.
    std::string problem() {
        for (const Problem &each : system().monitor().report().problems) {
            if (each.kind == ProblemKind::routees) {
                return each.text;
            }
        }
        return "";
    }

    Settings settings = {{"cluster.enabled", "off"}};  // of the nodes that start from now on
    TypeId word = 0;
    int done = 0;  // jobs
    Counts alive;  // workers
    Simulation simulation{1};
    std::map<uint8_t, Ptr<Node>> nodes;

  private:
    struct Finish final : Continuation {
        explicit Finish(int &count) : done(count) {}
        Code run(Context &, const Future &) override { return ++done, Code::OK; }
        int &done;
    };

    Code work(Context &context, const std::string &order) {
        Cell &self = context.self();
        if (order == "slow") {  // takes a second, in which the worker handles nothing else
            const Ptr<Future> future = Future::pending(context.system());
            simulation.scheduler.after(kSecond, [future] { future->resolve(); });
            std::unique_ptr<Continuation> finish = std::make_unique<Finish>(done);
            return self.continuations().add(future, context, finish, true);
        }
        if (order == "later") {
            return self.timers().start(++timers_, {.delay = 5 * kSecond}, word, bytes("job"), {}).code();
        }
        if (order == "delegate") {
            return context.system().spawn(self, worker(), {}, false).value()->tell(word, bytes("later"), nullptr, {});
        }
        if (order == "tick") {
            return self.timers().start(0, {.delay = kSecond, .interval = kSecond}, word, {}, {}).code();
        }
        if (order == "fail" || order == "fail at " + context.system().address().host) {
            return context.fail(Code::FAILED, "told to");
        }
        done += order == "job" ? 1 : 0;
        if (order.starts_with("fail at ")) {  // so that the failure of the other node comes first
            simulation.scheduler.after(
                kSecond, [this, asker = hold(context.envelope()->sender())] { asker->tell(word, {}, nullptr, {}); });
        }
        return order == "echo" || order == "reply " + self.name() ? context.reply(word, {}) : Code::OK;
    }

    int64_t timers_ = 0;
};

}  // namespace motet
