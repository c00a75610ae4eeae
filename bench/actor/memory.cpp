// actor.memory.*: resident bytes of the process for each idle actor, and for each waiting message.
#include <thread>

#include "bench/actor/figures.h"
#include "bench/actor/stage.h"
#include "bench/process.h"

namespace motet::bench {
namespace {

struct Crowd {
    Stage stage;
    std::atomic<int64_t> started{0};
    int64_t size = 0;
};

int32_t count_start(motet_context_t *, const motet_message_t *message, void *state) {
    auto &crowd = *static_cast<Crowd *>(state);
    if (motet_message_type(message) != MOTET_TYPE_PRE_START) {
        return MOTET_E_UNHANDLED;
    }
    if (crowd.started.fetch_add(1) + 1 == crowd.size) {
        crowd.stage.raise();
    }
    return MOTET_OK;
}

// Spawns this many actors, frees their refs, and waits until all have started.
void grow(Crowd &crowd, motet_props_t *props, int64_t actors) {
    crowd.size += actors;
    for (int64_t i = 0; i < actors; ++i) {
        motet_ref_t *ref = nullptr;
        check(motet_system_spawn(crowd.stage.get(), props, nullptr, nullptr, 0, &ref));
        motet_ref_free(ref);
    }
    crowd.stage.await();
}

// The receiver of waiting messages: its first message blocks until the latch opens.
struct Latch {
    Stage stage{{"actor.mailbox-capacity", "10000000"}, {"actor.mailbox-size", "16GiB"}};
    std::atomic<bool> open{false};
    int64_t left = 0;
};

int32_t pass_latch(motet_context_t *, const motet_message_t *message, void *state) {
    auto &latch = *static_cast<Latch *>(state);
    motet_type_t type = motet_message_type(message);
    if (type == latch.stage.credit) {
        latch.stage.raise();
        latch.open.wait(false);
        return MOTET_OK;
    }
    if (type != latch.stage.ball) {
        return MOTET_E_UNHANDLED;
    }
    if (--latch.left == 0) {
        latch.stage.raise();
    }
    return MOTET_OK;
}

}  // namespace

void print_idle_memory(const char *name) {
    constexpr int64_t kActors = 1'000'000;
    Crowd crowd;
    motet_props_t *props = motet_props_new(count_start, &crowd);
    grow(crowd, props, 1000);
    double before = memory_of(getpid()).resident;
    grow(crowd, props, kActors);
    print_figure(name, (memory_of(getpid()).resident - before) / kActors, "bytes/actor");
    motet_props_free(props);
    crowd.stage.close();
}

void print_message_memory(const char *name) {
    constexpr int64_t kMessages = 3'000'000;
    Latch latch;
    latch.left = kMessages;
    motet_ref_t *ref = latch.stage.spawn(pass_latch, &latch);
    motet_ref_t *sender = latch.stage.spawn(pass_latch, &latch);
    latch.stage.tell(ref, latch.stage.credit);
    latch.stage.await();
    double before = memory_of(getpid()).resident;
    for (int64_t i = 0; i < kMessages; ++i) {
        check(int64_t{motet_ref_tell(ref, sender, latch.stage.ball, kPayload, sizeof kPayload)});
    }
    print_figure(name, (memory_of(getpid()).resident - before) / kMessages, "bytes/message");
    latch.open.store(true);
    latch.open.notify_one();
    latch.stage.await();
    latch.stage.close();
    motet_ref_free(ref);
    motet_ref_free(sender);
}

}  // namespace motet::bench
