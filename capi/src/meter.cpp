#include <motet/binding/meter.h>

#include <algorithm>
#include <cstddef>

#include "capi/src/objects.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/system.h"
#include "core/node/manage/problems.h"

using motet::MeterWords;
using namespace motet::capi;

static_assert(sizeof(MeterWords) == 8 * MOTET_METER_WORDS &&
              offsetof(MeterWords, sequence) == 8 * MOTET_METER_SEQUENCE &&
              offsetof(MeterWords, trace) == 8 * MOTET_METER_TRACE &&
              offsetof(MeterWords, waits) == 8 * MOTET_METER_WAITS &&
              offsetof(MeterWords, wants_stack) == 8 * MOTET_METER_WANTS_STACK &&
              offsetof(MeterWords, rows) == 8 * MOTET_METER_ROWS && sizeof(MeterWords::Row) == 8 * MOTET_METER_ROW &&
              MOTET_METER_BACKLOG_INTERVAL == motet::TopActors::kBacklog);

// These return nullptr for what belongs to the parent of this forked process, whose locks can be held for ever.
static motet::Meter *to_meter(uint64_t meter) {
    auto *words = reinterpret_cast<MeterWords *>(meter);
    return words != nullptr && words->fork_depth == motet::fork_depth() ? static_cast<motet::Meter *>(words) : nullptr;
}
static motet::Cell *metered_cell(const motet_ref_t *actor) {
    return inherited(actor) ? nullptr : motet::Cell::from(as_ref(actor));
}

uint64_t motet_meter_open(motet_dispatcher_t *dispatcher) {
    return guard_or(uint64_t{0}, [&]() -> uint64_t {
        const motet::Ptr<motet::PolledDispatcher> polled = dispatchers().find(dispatcher);
        if (!polled) {
            return 0;
        }
        MeterWords &words = polled->system().monitor().meters().open(polled);
        words.fork_depth = motet::fork_depth();
        return reinterpret_cast<uintptr_t>(&words);
    });
}

void motet_meter_close(uint64_t meter) {
    if (to_meter(meter) != nullptr) {
        to_meter(meter)->close();
    }
}

int32_t motet_meter_group(const motet_ref_t *actor) {
    const motet::Cell *cell = motet::Cell::from(as_ref(actor));
    return cell == nullptr ? 0 : cell->state().tag().group;
}

void motet_meter_record(uint64_t meter, const motet_ref_t *actor, int64_t duration_ns) {
    if (motet::Cell *cell = metered_cell(actor); cell != nullptr && to_meter(meter) != nullptr) {
        cell->system().monitor().record(*to_meter(meter), *cell, std::max<int64_t>(duration_ns, 0));
    }
}

void motet_meter_describe(uint64_t meter, uint64_t sequence, const char *stack) {
    if (to_meter(meter) != nullptr && stack != nullptr) {
        to_meter(meter)->describe(sequence, stack);
    }
}

void motet_meter_backlog(const motet_ref_t *actor, int64_t waiting) {
    if (motet::Cell *cell = metered_cell(actor)) {
        cell->system().monitor().top_actors().note_direct(*cell, std::max<int64_t>(waiting, 0));
    }
}

void motet_meter_heap(motet_dispatcher_t *dispatcher, int64_t live, int64_t limit) {
    (void)guard_or(false, [&] {
        const motet::Ptr<motet::PolledDispatcher> polled = dispatchers().find(dispatcher);
        if (polled && live >= 0 && limit >= 0) {
            motet::note_heap(polled->system(), static_cast<uint64_t>(live), static_cast<uint64_t>(limit));
        }
        return true;
    });
}
