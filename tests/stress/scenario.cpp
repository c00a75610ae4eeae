#include "tests/stress/scenario.h"

#include <chrono>
#include <thread>

#include "capi/src/objects.h"
#include "tests/stress/actor_set.h"
#include "tests/stress/memory.h"

namespace motet::stress {

namespace {

constexpr int kMaxHops = 3;

// Watches all actors and never stops. The threads that spawn actors also start the watches.
int32_t observe(motet_context_t *, const motet_message_t *message, void *state) {
    auto &actors = *static_cast<ActorSet *>(state);
    if (motet_message_type(message) == MOTET_TYPE_TERMINATED) {
        std::lock_guard lock(actors.mutex);
        const auto found = actors.observed.find(motet_message_sender(message));
        if (found == actors.observed.end()) {
            actors.ledger.violated("terminated", "the observer was told twice");
            return MOTET_OK;
        }
        Actor &actor = *found->second;
        actors.observed.erase(found);
        ++actor.announced;
        if (actor.lives_after_terminated()) {
            actors.ledger.violated("terminated",
                                   "actor " + std::to_string(actor.number) + " lives, and its end was told");
        }
    }
    return MOTET_OK;
}

void check(Ledger &ledger, motet_error_t *error) {
    if (error) {
        ledger.violated("scenario", motet_error_message(error));
        motet_error_free(error);
    }
}

void begin(ActorSet &actors, Stage &stage) {
    static constexpr std::pair<const char *, const char *> kSettings[] = {
        {"remote.enabled", "off"},
        {"log.level", "off"},
        {"actor.threads", "4"},
        {"actor.blocking-threads", "2"},
        {"actor.throughput", "5"},
        {"actor.stash-capacity", "6"},
        {"actor.dispatcher.own.threads", "1"},
        {"actor.mailbox.bounded.capacity", "4"},
        {"actor.mailbox.dropping.capacity", "4"},
        {"actor.mailbox.dropping.overflow", "drop-oldest"},
        {"actor.mailbox.failing-sender.capacity", "3"},
        {"actor.mailbox.failing-sender.overflow", "fail-sender"},
        {"actor.mailbox.stopping.capacity", "5"},
        {"actor.mailbox.stopping.overflow", "stop"},
        {"actor.mailbox.priority.priorities", "stress.Urgent=-1"},
        {"actor.mailbox.priority.high-watermark", "3"},
        {"dead-letters.history-size", "1000000"}};
    motet_config_t *config = motet_config_new();
    for (const auto &[key, value] : kSettings) {
        check(actors.ledger, motet_config_set(config, key, value));
    }
    check(actors.ledger, stage.start(config, &actors.system));
    motet_config_free(config);
    actors.work_type = motet_system_type(actors.system, "stress.Work");
    actors.urgent_type = motet_system_type(actors.system, "stress.Urgent");
    actors.answer_type = motet_system_type(actors.system, "stress.Answer");
    actors.tick_type = motet_system_type(actors.system, "stress.Tick");
    motet_props_t *props = motet_props_new(observe, &actors);
    check(actors.ledger, motet_system_spawn(actors.system, props, "observer", nullptr, 0, &actors.observer));
    motet_props_free(props);
    for (uint32_t slot = 0; slot < kSlots; ++slot) {
        actors.spawn(top_kind(actors.beginning), nullptr, slot);
    }
}

// Performs one random action of a driver.
void drive(ActorSet &actors, Sender &sender, Random &random) {
    const auto slot = static_cast<uint32_t>(random.next());
    const Whom to = actors.pick(slot);
    const uint64_t act = random.below(24);
    if (act < 3) {
        actors.spawn(top_kind(random), nullptr, slot);
    } else if (!to.ref) {
        return;
    } else if (act == 3) {
        motet_ref_stop(to.ref, nullptr, 0);
    } else if (act < 6) {
        const motet_type_t type = act == 4 ? MOTET_TYPE_POISON_PILL : MOTET_TYPE_KILL;
        (void)motet_ref_tell(to.ref, nullptr, type, nullptr, 0);
    } else if (act < 9) {
        actors.ask(sender, to, random);
    } else if (act < 12 && !to.actor->pool) {  // a router with other children does not stop with its routees
        actors.spawn(kinds()[random.below(kinds().size())], to.ref, slot + 1);
    } else {
        for (uint64_t burst = act < 15 ? 8 : 1; burst > 0; --burst) {
            actors.tell(nullptr, sender, to, random, kMaxHops);
        }
    }
}

std::vector<std::function<bool()>> drivers(ActorSet &actors, const Plan &plan) {
    std::vector<std::function<bool()>> all;
    for (int i = 0; i < plan.drivers; ++i) {
        auto sender = std::make_shared<Sender>();
        sender->number = actors.ledger.new_number();
        auto random = std::make_shared<Random>(Random::keyed(plan.seed, static_cast<uint64_t>(i) + 100));
        all.push_back([&actors, sender, random, left = plan.acts]() mutable {
            drive(actors, *sender, *random);
            return --left > 0;
        });
    }
    return all;
}

// Ends the system and checks the sums.
void end(ActorSet &actors, Stage &stage, Outcome &outcome) {
    Ledger &ledger = actors.ledger;
    if (!stage.settle([&] { return ledger.not_yet_announced().empty(); })) {
        ledger.violated("terminated", "never came: " + ledger.not_yet_announced());
    }
    Ptr<Node> node = capi::systems().find(actors.system);
    // Messages behind the pause of a restart fail the close. The ledger still demands a dead letter for each.
    motet_error_t *closed = motet_system_close(actors.system, 60 * MOTET_SECOND);
    if (closed && std::string_view(motet_error_message(closed)).ends_with("the actor could not handle them in time")) {
        motet_error_free(std::exchange(closed, nullptr));
    }
    check(ledger, closed);
    uint64_t letters = 0;
    for (const auto &[cause, count] : node->system().dead_letters().counts()) {
        letters += count;
    }
    std::map<std::string, uint64_t> by_type;
    const auto recent = node->system().dead_letters().recent();
    for (const DeadLetterBody &letter : recent) {
        ++by_type[letter.type];
        ++outcome.dead[letter.type + " " + code_name(letter.cause)];
    }
    if (recent.size() != letters) {
        ledger.violated("scenario", "not all dead letters were kept");
    }
    node = nullptr;
    if (ledger.strikes(Mutant::leak)) {
        actors.kept = motet_ref_retain(actors.slots[0].ref ? actors.slots[0].ref : actors.observer);
    }
    for (Whom &slot : actors.slots) {
        slot = Whom();
    }
    motet_ref_free(actors.observer);
    motet_system_free(actors.system);
    stage.end();
    ledger.close(by_type);
}

}  // namespace

Outcome play(const Plan &plan, Stage &stage) {
    Outcome outcome;
    const int64_t blocks = blocks_in_use();
    ActorSet actors(plan.seed, plan.mutant);
    begin(actors, stage);
    stage.play(drivers(actors, plan));
    end(actors, stage, outcome);
    // A thread that has ended may still release objects.
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(actors.kept ? 0 : 60);
    while (blocks_in_use() > blocks && std::chrono::steady_clock::now() < deadline) {
        std::this_thread::yield();
    }
    if (blocks_in_use() > blocks) {
        actors.ledger.violated("leak", std::to_string(blocks_in_use() - blocks) + " blocks are still in use");
    }
    motet_ref_free(actors.kept);
    Ledger &ledger = actors.ledger;
    outcome.violations = ledger.violations();
    outcome.sent = ledger.sent;
    outcome.handled = ledger.handled;
    outcome.restarts = ledger.restarts;
    outcome.ends = ledger.ends;
    outcome.stashes = ledger.stashes;
    outcome.ticks = ledger.ticks;
    outcome.asks = ledger.asks;
    return outcome;
}

}  // namespace motet::stress
