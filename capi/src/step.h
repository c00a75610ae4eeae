// What the functions for the step of a durable actor share.
#pragma once

#include <motet/binding/step.h>

#include "capi/src/guard.h"
#include "capi/src/objects.h"
#include "core/durable/step/step_ref.h"

namespace motet::capi {

using durable::DurableActor;
using durable::StepRef;

inline DurableActor *to_durable(const motet_ref_t *actor) { return DurableActor::of(to_cell(actor)); }

inline std::optional<StepRef> to_step(const motet_ref_t *actor, int64_t step) {
    DurableActor *durable = to_durable(actor);
    return durable ? std::optional(StepRef(*durable, step)) : std::nullopt;
}

inline Status not_durable(const motet_ref_t *actor) {
    return actor == nullptr ? null_argument("actor")
                            : Status(Code::INVALID_STATE,
                                     to_ref(actor)->public_path() +
                                         " is not durable; only a durable class has rows, posts, reminders and tasks");
}

inline void drop_step(const motet_ref_t *actor, int64_t number, const char *reason) {
    motet_error_free(guard([&] {
        if (const std::optional<StepRef> own = to_step(actor, number)) {
            own->drop(reason == nullptr ? "" : reason);
        }
        return Status();
    }));
}

// Runs a function that uses the state, the posts or the reminders. Its error drops the step, so that no step is stored
// without one of its parts, even if the handler ignores or catches the error.
// missing: the name of an argument that must not be NULL, but is; otherwise nullptr.
template <typename Body>
motet_error_t *in_step(const motet_ref_t *actor, int64_t number, const char *missing, const Body &body) {
    motet_error_t *error = guard([&]() -> Status {
        const std::optional<StepRef> step = to_step(actor, number);
        return !step ? not_durable(actor) : missing != nullptr ? null_argument(missing) : body(*step);
    });
    if (error != nullptr) {
        drop_step(actor, number, motet_error_message(error));
    }
    return error;
}

inline const char *missing_data(const uint8_t *data, size_t size) {
    return data == nullptr && size > 0 ? "data" : nullptr;
}

}  // namespace motet::capi
