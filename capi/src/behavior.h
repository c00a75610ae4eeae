// CBehavior is an actor whose handler is a C function of the program. motet_context is the argument of such a function.
// Knows: the functions. Must never know: their work.
#pragma once

#include <motet/actor.h>
#include <motet/value.h>

#include <memory>
#include <utility>
#include <vector>

#include "capi/src/handler.h"
#include "capi/src/objects.h"
#include "core/base/ref_bank.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"

namespace motet::capi {
class CBehavior;
}
namespace motet::classes {
class MethodRun;
class PlainMessage;
}  // namespace motet::classes

struct motet_context {
    motet::Context &context;
    motet::capi::TraceBytes trace;
    motet::capi::CBehavior *behavior;          // NULL while its state is created, and for a function without an actor
    const motet_message *message;              // NULL while its state is created
    motet::classes::MethodRun *run = nullptr;  // in a function of a class
    const char *key = "";                      // while the state of an entity is created
    mutable motet::classes::PlainMessage *in = nullptr;  // the message, once a plain handler reads it as a value

    motet_context(motet::Context &of, motet::capi::CBehavior *by, const motet_message *with)
        : context(of), trace(of.trace()), behavior(by), message(with) {}
};

namespace motet::capi {

// Returns the failure of a function that threw an exception or returned an unknown code. Call it only in a catch block.
Code thrown(Context &context);
Code no_code(Context &context, int32_t returned);

// Returns whether the caller may use the actor itself. A call that is deferred can use its context on any thread.
bool is_in_turn(const motet_context *context);

// Returns the message of a plain handler as a value; NULL if there is none, or if it does not fit its declaration.
const motet_value_t *handled_value(const motet_context &context);

// Frees that value. Returns the outcome of the handler: the error of the value, or else code.
Code end_handled_value(const motet_context &context, Code code) noexcept;

// Runs a function of the program with this context. An exception from C++ is a failure.
template <typename Call> inline Code contained(const motet_context &context, Call &&call) {
    Code code;
    try {
        const int32_t returned = call();
        code = returned <= 0 ? static_cast<Code>(returned) : no_code(context.context, returned);
    } catch (...) {
        code = thrown(context.context);
    }
    if (context.in != nullptr) [[unlikely]] {
        return end_handled_value(context, code);
    }
    return code;
}

// A handler that become() has added.
struct Become {
    motet_receive_fn receive;
    void *state;
    motet_destroy_fn destroy;
};

class CBehavior final : public Behavior {
  public:
    static constexpr size_t kMaxHandlers = 1000;  // that can be stacked

    CBehavior(const Handler &handler, void *state) : handler_(&handler), state_(state) {}
    ~CBehavior() override {
        if (handlers_) {
            while (unbecome() == Code::OK) {
            }
            free_over();
        }
        if (handler_->destroy != nullptr) {
            handler_->destroy(state_);
        }
    }

    Code receive(Context &context, const Envelope &envelope) override {
        motet_message message(&envelope, context.trace());
        motet_context c_context(context, this, &message);
        if (handlers_) [[unlikely]] {
            return receive_by_last(c_context);
        }
        const Code code = contained(c_context, [&] { return handler_->receive(&c_context, &message, state_); });
        free_over();
        return code;
    }

    Code become(const Become &handler) {
        if (!handlers_) {
            handlers_ = std::make_unique<Handlers>();
        }
        if (handlers_->current.size() + handlers_->over.size() >= kMaxHandlers) {
            return Code::INVALID_STATE;
        }
        handlers_->current.push_back(handler);
        return Code::OK;
    }

    Code unbecome() {
        if (!handlers_ || handlers_->current.empty()) {
            return Code::INVALID_STATE;
        }
        handlers_->over.push_back(handlers_->current.back());
        handlers_->current.pop_back();
        return Code::OK;
    }

    // Frees unused handlers, when no function of the actor runs.
    void free_over() {
        if (!handlers_) {
            return;
        }
        for (const Become &over : std::exchange(handlers_->over, {})) {
            if (over.destroy != nullptr) {
                over.destroy(over.state);
            }
        }
    }

  private:
    struct Handlers {
        std::vector<Become> current;
        std::vector<Become> over;  // one of them can still be running: freed when it has returned
    };

    [[gnu::noinline]] Code receive_by_last(motet_context &c_context) {
        const std::vector<Become> &current = handlers_->current;
        const bool has_become = !current.empty();
        Become last = has_become ? current.back() : Become{handler_->receive, state_, nullptr};
        Code code = contained(c_context, [&] { return last.receive(&c_context, c_context.message, last.state); });
        if (code == Code::UNHANDLED && has_become && is_lifecycle_signal(c_context.message->envelope->type())) {
            code = contained(c_context, [&] { return handler_->receive(&c_context, c_context.message, state_); });
        }
        free_over();
        return code;
    }

    const BankedPtr<const Handler> handler_;
    void *const state_;
    std::unique_ptr<Handlers> handlers_;  // nullptr before the first become()
};

static_assert(sizeof(CBehavior) <= 32, "an idle actor is small");

}  // namespace motet::capi
