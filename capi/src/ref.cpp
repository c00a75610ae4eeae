#include <motet/binding/support.h>
#include <motet/ref.h>

#include <future>
#include <memory>

#include "capi/src/gate.h"
#include "capi/src/objects.h"
#include "capi/src/send.h"
#include "capi/src/step.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/flow/admission.h"
#include "core/local/actor/monitor/meter.h"
#include "core/local/actor/path.h"
#include "core/local/message/signals.h"

using motet::ActorRef;
using namespace motet::capi;

motet_ref_t *motet_ref_retain(const motet_ref_t *ref) {
    if (ref != nullptr) {
        as_ref(ref)->retain();
    }
    return const_cast<motet_ref_t *>(ref);
}

void motet_ref_free(motet_ref_t *ref) {
    if (ref != nullptr && !inherited(ref)) {
        as_ref(ref)->release();
    }
}

motet_system_t *motet_ref_system(const motet_ref_t *ref) {
    return ref == nullptr ? nullptr : static_cast<motet_system_t *>(as_ref(ref)->system().handle());
}

int64_t motet_ref_path(const motet_ref_t *ref, char *buffer, size_t capacity) {
    return guard_number([&]() -> int64_t {
        if (ref == nullptr) {
            return MOTET_E_INVALID;
        }
        as_ref(ref)->add_holder();  // the receiver of a message with this path can reply to it
        return copy_text(as_ref(ref)->resolvable_path(), buffer, capacity);
    });
}

int64_t motet_public_path(const char *path, char *buffer, size_t capacity) {
    return guard_number([&]() -> int64_t {
        return path == nullptr ? MOTET_E_INVALID : copy_text(motet::without_proxies(path), buffer, capacity);
    });
}

int64_t motet_ref_name(const motet_ref_t *ref, char *buffer, size_t capacity) {
    return guard_number([&]() -> int64_t {
        return ref == nullptr ? MOTET_E_INVALID
                              : copy_text(motet::readable_name(to_ref(ref)->path()), buffer, capacity);
    });
}

int32_t motet_ref_equal(const motet_ref_t *left, const motet_ref_t *right) {
    return guard_or(0, [&] {
        if (left == right || left == nullptr || right == nullptr) {
            return left == right ? 1 : 0;
        }
        const std::string lasting = as_ref(left)->lasting_path();
        return (lasting.empty() ? ActorRef::same(*as_ref(left), *as_ref(right))
                                : lasting == as_ref(right)->lasting_path())
                   ? 1
                   : 0;
    });
}

uint64_t motet_ref_hash(const motet_ref_t *ref) {
    return guard_or(uint64_t{0}, [&]() -> uint64_t {
        return ref == nullptr ? 0 : std::hash<std::string>()(as_ref(ref)->resolvable_path());
    });
}

int32_t motet_ref_tell(const motet_ref_t *target, const motet_ref_t *sender, motet_type_t type, const uint8_t *data,
                       size_t size) {
    return in_current_trace(motet_ref_tell_traced, target, sender, type, data, size);
}

int32_t motet_ref_tell_traced(const motet_ref_t *target, const motet_ref_t *sender, motet_type_t type,
                              const uint8_t *data, size_t size, const uint8_t *trace, size_t trace_size) {
    return send_checked(target, type, data, size, trace, trace_size, [&](motet::Bytes payload, const auto &context) {
        return tell_through_gate(*to_ref(target), type, payload, to_ref(sender), context);
    });
}

int32_t motet_ref_reply(const motet_ref_t *self, const motet_ref_t *asker, motet_type_t type, const uint8_t *data,
                        size_t size, const uint8_t *trace, size_t trace_size) {
    if (self != nullptr && !inherited(self) && to_durable(self) != nullptr) [[unlikely]] {
        return motet_step_reply(self, MOTET_STEP_CURRENT, asker, type, data, size, trace, trace_size);
    }
    return replied(
        send_checked(self, type, data, size, trace, trace_size, [&](motet::Bytes payload, const auto &context) {
            return reply_through_gate(*to_ref(self), to_ref(asker), type, payload, context);
        }));
}

int32_t motet_ref_wait_writable(const motet_ref_t *target, size_t size, int64_t timeout_ns) {
    return guard_number([&]() -> int32_t {
        if (target == nullptr) {
            return MOTET_E_INVALID;
        }
        const motet::Meter::Waiting waiting;
        return to_number(motet::wait_writable(*to_ref(target), {size}, to_timeout(timeout_ns)));
    });
}

int32_t motet_ref_notify_writable(const motet_ref_t *target, size_t size, const motet_ref_t *actor) {
    return guard_number([&]() -> int32_t {
        if (target == nullptr || !to_actor(actor)) {
            return MOTET_E_INVALID;
        }
        const auto tell = [target = motet::Ref(to_ref(target)), actor = motet::Ref(to_ref(actor))](Code code) {
            const std::string error = code == Code::OK ? "" : target->public_path() + " does not become writable";
            auto *notice =
                motet::Envelope::certain(motet::types::writable, motet::encode_failure(code, error), target.get(), {});
            notice->accepted = true;
            actor->deliver(notice);
        };
        motet::notify_writable(*to_ref(target), {size}, tell);
        return MOTET_OK;
    });
}

int32_t motet_ref_stop(const motet_ref_t *ref, const uint8_t *trace, size_t trace_size) {
    return guard_number([&]() -> int32_t {
        const motet::Ptr<motet::Cell> cell = to_actor(ref);
        if (!cell || cell->tree().is_system_actor() || !is_trace(trace, trace_size)) {
            return MOTET_E_INVALID;
        }
        cell->deliver_system(new motet::SystemMessage{
            .kind = motet::SystemKind::stop, .subject = {}, .trace = to_trace_or_current(trace, trace_size)});
        return MOTET_OK;
    });
}
