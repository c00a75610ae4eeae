#include <motet/direct.h>

#include <algorithm>

#include "capi/src/objects.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/polled/polled_actor.h"
#include "core/local/actor/system.h"

using motet::Code;
using motet::DirectState;
using namespace motet::capi;

static_assert(MOTET_DIRECT_OPEN == DirectState::kOpen && MOTET_DIRECT_MAIL == DirectState::kMail &&
              MOTET_DIRECT_INTERRUPTED == DirectState::kInterrupted && MOTET_DIRECT_FULL == DirectState::kFull &&
              MOTET_DIRECT_SIZE == motet::kHeavy && MOTET_DIRECT_STEP == motet::kCountStep);

// Returns the cell of an actor that accepts direct messages, and nullptr for every other reference.
static motet::Cell *direct_cell(const motet_ref_t *actor) {
    motet::Cell *cell = motet::Cell::from(as_ref(actor));
    return cell != nullptr && cell->polled() != nullptr && cell->polled()->accepts_direct() ? cell : nullptr;
}

static bool is_direct_message(motet_type_t type, const uint8_t *data, size_t size, const uint8_t *trace,
                              size_t trace_size) {
    return motet::is_sendable(type) && (data != nullptr || size == 0) && size <= motet::kMaxPayloadSize &&
           is_trace(trace, trace_size);
}

uint64_t motet_direct_actor(motet_dispatcher_t *dispatcher, const motet_ref_t *actor) {
    return guard_or(uint64_t{0}, [&]() -> uint64_t {
        const motet::Cell *cell = direct_cell(actor);
        const bool is_own = cell != nullptr && &cell->polled()->dispatcher() == dispatchers().find(dispatcher).get();
        return is_own ? cell->polled()->number() : 0;
    });
}

uint64_t motet_direct_state(const motet_ref_t *actor) {
    const motet::Cell *cell = direct_cell(actor);
    return cell == nullptr ? 0 : reinterpret_cast<uintptr_t>(cell->polled()->direct().address());
}

int64_t motet_direct_open(const motet_ref_t *actor) {
    return guard_number([&]() -> int64_t {
        motet::Cell *cell = direct_cell(actor) == nullptr ? nullptr : to_cell(actor);
        if (cell == nullptr) {
            return MOTET_E_INVALID;
        }
        cell->polled()->open_direct(*cell);
        return cell->inbox().mailbox().bound();
    });
}

int64_t motet_direct_mailbox_size(const motet_ref_t *actor) {
    constexpr int64_t kLargest = int64_t{1} << 30;  // so that a language can count in 32 bits
    const motet::Cell *cell = direct_cell(actor);
    return cell == nullptr ? MOTET_E_INVALID : std::min(cell->system().mailboxes().size(), kLargest);
}

int32_t motet_direct_reserve(const motet_ref_t *actor) {
    const motet::Cell *cell = direct_cell(actor);
    if (cell == nullptr) {
        return MOTET_E_INVALID;
    }
    DirectState &state = cell->polled()->direct();
    if (state.has_steps() && cell->system().mailboxes().is_filled(1)) {
        return MOTET_E_NO_MEMORY;
    }
    state.count_steps(1);
    return MOTET_OK;
}

void motet_direct_release(const motet_ref_t *actor) {
    if (const motet::Cell *cell = direct_cell(actor); cell != nullptr && cell->polled()->direct().has_steps()) {
        cell->polled()->direct().count_steps(-1);
    }
}

int32_t motet_direct_dead_letter(const motet_ref_t *actor, int32_t cause, const char *reason, const motet_ref_t *sender,
                                 motet_type_t type, const uint8_t *data, size_t size, const uint8_t *trace,
                                 size_t trace_size) {
    return guard_number([&]() -> int32_t {
        motet::Cell *cell = direct_cell(actor) == nullptr ? nullptr : to_cell(actor);
        const bool is_cause = cause == MOTET_E_STOPPED || cause == MOTET_E_UNHANDLED || cause == MOTET_E_MAILBOX_FULL ||
                              cause == MOTET_E_NO_MEMORY;
        if (cell == nullptr || !is_cause || !is_direct_message(type, data, size, trace, trace_size)) {
            return MOTET_E_INVALID;
        }
        motet::Envelope *letter =
            motet::Envelope::make(type, to_bytes(data, size), to_ref(sender), to_trace(trace, trace_size));
        return letter == nullptr ? MOTET_E_NO_MEMORY
                                 : to_number(cell->polled()->dispatcher().refuse_direct(
                                       *cell, letter, static_cast<Code>(cause), reason == nullptr ? "" : reason));
    });
}

void motet_direct_make_room(const motet_ref_t *actor) {
    if (const motet::Cell *cell = direct_cell(actor)) {
        cell->polled()->direct().clear(DirectState::kFull);
    }
}

int32_t motet_direct_fail(motet_dispatcher_t *dispatcher, uint64_t actor, int64_t handled, int32_t code,
                          const char *message, const motet_ref_t *sender, motet_type_t type, const uint8_t *data,
                          size_t size, const uint8_t *trace, size_t trace_size) {
    return guard_number([&]() -> int32_t {
        const motet::Result<motet::Ptr<motet::PolledDispatcher>> found = find_dispatcher(dispatcher);
        if (!found.ok()) {
            return to_number(found.status().code());
        }
        if (code >= 0 || !is_direct_message(type, data, size, trace, trace_size)) {
            return MOTET_E_INVALID;
        }
        const auto failure = static_cast<Code>(code);
        const motet::Status reason(failure, message != nullptr ? message : motet::code_text(failure));
        const motet::ActorRef *from = to_ref(sender);
        motet::Envelope *failed = motet::patiently(
            [&] { return motet::Envelope::certain(type, to_bytes(data, size), from, to_trace(trace, trace_size)); });
        return to_number(found.value()->fail_direct(actor, handled, failed, reason));
    });
}
