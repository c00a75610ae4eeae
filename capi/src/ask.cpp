#include <motet/ask.h>

#include <mutex>
#include <optional>

#include "capi/src/behavior.h"
#include "capi/src/future.h"
#include "capi/src/gate.h"
#include "core/base/thread.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/ask/wait_graph.h"

using motet::Envelope;
using motet::Future;
using namespace motet::capi;

namespace {

using FuturePtr = std::unique_ptr<motet_future_t>;

// A function with which an actor continues a handler.
class CContinuation final : public motet::Continuation {
  public:
    CContinuation(CBehavior *behavior, motet_continue_fn function, void *state)
        : behavior_(behavior), function_(function), state_(state) {}
    ~CContinuation() override {
        if (destroy_ != nullptr) {
            destroy_(state_);
        }
    }

    // From now on, this object frees the state.
    void keep_state(motet_destroy_fn destroy) { destroy_ = destroy; }

    Code run(motet::Context &context, const Future &future) override {
        motet_message message(context.envelope(), context.trace());
        motet_context c_context(context, behavior_, &message);
        Code code = with_outcome(future, [&](int32_t outcome, const char *text, const motet_message_t *reply) {
            return contained(c_context, [&] { return function_(&c_context, outcome, text, reply, state_); });
        });
        if (behavior_ != nullptr) {
            behavior_->free_over();
        }
        return code;
    }

  private:
    CBehavior *const behavior_;  // exists longer; NULL for a function without an actor
    const motet_continue_fn function_;
    void *const state_;
    motet_destroy_fn destroy_ = nullptr;
};

Status check_timeout(int64_t timeout_ns) {
    if (timeout_ns <= 0 || timeout_ns > motet::kMaxDelay) {
        return {Code::INVALID, "timeout_ns " + std::to_string(timeout_ns) +
                                   ": the timeout of an ask is above 0 and at most 146 years"};
    }
    return {};
}

int32_t continue_with(motet_context_t *context, motet_future_t *future, bool is_exclusive, motet_continue_fn function,
                      void *state, motet_destroy_fn destroy) {
    return guard_number([&]() -> int32_t {
        if (context == nullptr || future == nullptr || function == nullptr) {
            motet_future_free(future);
            return MOTET_E_INVALID;
        }
        future->check();
        FuturePtr taken(future);
        if (context->run != nullptr) {  // its fields would be stored before the function runs
            taken->future->cancel();
            return motet_context_fail(context, MOTET_E_INVALID_STATE,
                                      "a method cannot wait for a future; use a request, or defer its call");
        }
        motet::Cell &actor = context->context.self();
        auto made = std::make_unique<CContinuation>(context->behavior, function, state);
        CContinuation &continuation = *made;
        std::unique_ptr<motet::Continuation> waiting = std::move(made);
        // The gates of a durable actor already hold its messages back until its step has ended.
        const Code code = is_exclusive && taken->future->depends_on(actor)
                              ? Code::INVALID_STATE
                              : actor.continuations().add(taken->future, context->context, waiting,
                                                          is_exclusive && actor.output_gate() == nullptr);
        if (code == Code::OK) {
            continuation.keep_state(destroy);
        } else {
            taken->future->cancel();
        }
        return to_number(code);
    });
}

}  // namespace

Status motet::capi::check_question(const motet_ref_t *target, motet_type_t type, const uint8_t *data, size_t size,
                                   int64_t timeout_ns) {
    if (target == nullptr) {
        return null_argument("target");
    }
    if (!motet::is_sendable(type) || (data == nullptr && size > 0)) {
        return {Code::INVALID, "type " + std::to_string(type) + " is not one that users send, or data is NULL"};
    }
    if (size > motet::kMaxPayloadSize) {
        return {Code::TOO_LARGE,
                "a payload of " + std::to_string(size) + " bytes; at most " + std::to_string(motet::kMaxPayloadSize)};
    }
    return check_timeout(timeout_ns);
}

motet_error_t *motet_ref_ask(const motet_ref_t *target, motet_type_t type, const uint8_t *data, size_t size,
                             int64_t timeout_ns, motet_future_t **out) {
    return guard({cleared(out)}, [&]() -> Status {
        if (Status valid = check_question(target, type, data, size, timeout_ns); !valid.ok()) {
            return valid;
        }
        const auto ask = [&](motet::ActorRef &to) {
            return Future::ask(to, type, to_bytes(data, size), {timeout_ns, motet::CurrentCall::get()},
                               motet::CurrentTrace::get());
        };
        if (const motet::Cell *asker = motet::LastHook::actor()) [[unlikely]] {
            if (const motet::Ref refuser = motet::WaitGraph::refuser_for(*asker, *to_ref(target))) {
                return give(ask(*refuser), out);
            }
        }
        return give(ask_through_gate(*to_ref(target), ask), out);
    });
}

motet_error_t *motet_ref_graceful_stop(const motet_ref_t *target, motet_type_t type, const uint8_t *data, size_t size,
                                       int64_t timeout_ns, motet_future_t **out) {
    return guard({cleared(out)}, [&]() -> Status {
        Status valid = check_question(target, type, data, size, timeout_ns);
        const auto stop = [&](motet::ActorRef &to) {
            return Future::stop(to, type, to_bytes(data, size), timeout_ns, motet::CurrentTrace::get());
        };
        return valid.ok() ? give(ask_through_gate(*to_ref(target), stop), out) : std::move(valid);
    });
}

motet_error_t *motet_ref_writable(const motet_ref_t *target, motet_type_t type, const uint8_t *data, size_t size,
                                  int64_t timeout_ns, motet_future_t **out) {
    return guard({cleared(out)}, [&]() -> Status {
        Status valid = check_question(target, type, data, size, timeout_ns);
        return valid.ok() ? give(Future::room_at(*to_ref(target), {size, type, to_bytes(data, size)}, timeout_ns), out)
                          : std::move(valid);
    });
}

motet_error_t *motet_system_resolve(motet_system_t *system, const char *path, int64_t timeout_ns, motet_ref_t **out) {
    return on_node(system, {cleared(out), {"path", path}}, [&](Node &node) -> Status {
        if (Status valid = check_timeout(timeout_ns); !valid.ok()) {
            return valid;
        }
        Result<motet::Ref> named = node.system().resolve(path);
        if (!named.ok()) {
            return std::move(named.status());
        }
        Result<Ptr<Future>> future =
            Future::ask(*named.value(), motet::types::identify, {}, timeout_ns, motet::CurrentTrace::get());
        if (!future.ok()) {
            return std::move(future.status());
        }
        Status answered = future.value()->wait();
        if (!answered.ok()) {
            return answered;
        }
        motet::Ref found = motet::hold(future.value()->reply()->sender());
        if (!found) {
            return {Code::NOT_FOUND, "no actor is at path \"" + std::string(path) + "\""};
        }
        *out = to_handle(std::move(found));
        return {};
    });
}

int32_t motet_future_poll(const motet_future_t *future, int32_t *code) {
    return guard_number([&]() -> int32_t {
        if (future == nullptr) {
            return MOTET_E_INVALID;
        }
        if (!future->future->done()) {
            return 0;
        }
        if (code != nullptr) {
            *code = to_number(future->future->status().code());
        }
        return 1;
    });
}

motet_error_t *motet_future_wait(motet_future_t *future) {
    return guard({{"future", future}}, [&] {
        future->check();
        return future->future->wait();
    });
}

motet_error_t *motet_future_wait_for(motet_future_t *future, int64_t timeout_ns) {
    return guard({{"future", future}}, [&]() -> Status {
        if (timeout_ns < 0) {
            return {Code::INVALID,
                    "timeout_ns " + std::to_string(timeout_ns) + ": a wait takes a time of 0 or more nanoseconds"};
        }
        future->check();
        return future->future->wait_for(to_timeout(timeout_ns));
    });
}

const motet_message_t *motet_future_reply(const motet_future_t *future) {
    return guard_or(static_cast<const motet_message_t *>(nullptr), [&]() -> const motet_message_t * {
        if (future == nullptr || !future->future->done()) {
            return nullptr;
        }
        const std::lock_guard lock(future->lock);
        if (const Envelope *reply = future->future->reply(); reply != nullptr && !future->reply) {
            future->reply.emplace(reply, reply->trace());
        }
        return future->reply ? &*future->reply : nullptr;
    });
}

void motet_future_then(motet_future_t *future, motet_reply_fn reply, void *argument) {
    motet_error_free(guard([&]() -> Status {
        if (future == nullptr || reply == nullptr) {
            motet_future_free(future);
            return {};
        }
        future->check();
        FuturePtr taken(future);
        taken->future->then([reply, argument](const Future &done) {
            with_outcome(done, [&](int32_t code, const char *message, const motet_message_t *answer) {
                const motet::ProgramSignals signals;
                const motet::CurrentCall none(nullptr);  // this can be the thread of the handler that replies
                const motet::TraceContext nothing;
                const motet::CurrentTrace no_trace(nothing);
                const motet::CurrentGate no_gate(nullptr);
                reply(code, message, answer, argument);
            });
        });
        return {};
    }));
}

int32_t motet_future_pipe(motet_future_t *future, const motet_ref_t *target, const motet_ref_t *sender) {
    return guard_number([&]() -> int32_t {
        if (future == nullptr || target == nullptr) {
            motet_future_free(future);
            return MOTET_E_INVALID;
        }
        future->check();
        FuturePtr taken(future);
        taken->future->pipe(motet::hold(to_ref(target)), motet::hold(to_ref(sender)));
        return MOTET_OK;
    });
}

int32_t motet_context_await(motet_context_t *context, motet_future_t *future, motet_continue_fn function, void *state,
                            motet_destroy_fn destroy) {
    return continue_with(context, future, true, function, state, destroy);
}

int32_t motet_context_then(motet_context_t *context, motet_future_t *future, motet_continue_fn function, void *state,
                           motet_destroy_fn destroy) {
    return continue_with(context, future, false, function, state, destroy);
}

void motet_future_free(motet_future_t *future) {
    if (future != nullptr && !future->inherited()) {
        future->future->cancel();
        delete future;
    }
}
