#include <motet/method.h>

#include <cstdarg>
#include <cstdio>
#include <cstring>

#include "capi/src/behavior.h"
#include "capi/src/step.h"
#include "capi/src/value.h"
#include "core/classes/method_run.h"
#include "core/durable/step/rows_ref.h"
#include "core/node/modules.h"

using motet::classes::Class;
using motet::classes::Declarations;
using motet::classes::MethodRun;
using motet::classes::Request;
using motet::classes::Value;
using motet::classes::Waits;
using motet::durable::RowsRef;
using namespace motet::capi;

struct motet_request : OfProcess {
    const Ptr<Request> request;
    std::shared_ptr<void> data;

    explicit motet_request(Ptr<Request> of) : request(std::move(of)) {}
};

namespace {

using TakenRequest = std::unique_ptr<motet_request_t, void (*)(motet_request_t *)>;

struct MethodContext {
    motet_message message;
    motet_context context;

    explicit MethodContext(MethodRun &run)
        : message(run.context().envelope(), run.context().trace()), context(run.context(), nullptr, &message) {
        context.run = &run;
    }
};

motet_context_t *context_of(MethodRun &run) {
    if (!run.handle) {
        run.handle = std::make_shared<MethodContext>(run);
    }
    return &static_cast<MethodContext *>(run.handle.get())->context;
}

std::shared_ptr<void> owned(void *data, motet_release_fn release) {
    return {data, [release](void *own) { release != nullptr ? release(own) : void(); }};
}

Class::Member to_member(const motet_member_t &member) {
    Class::Member made{nullptr, owned(member.user_data, member.release)};
    if (member.function != nullptr) {
        made.body = [function = member.function](MethodRun &run, Value &out) {
            motet_context_t *context = context_of(run);
            return contained(*context, [&] {
                return function(context, to_handle(&run.fields()), to_handle(&run.arguments()), to_handle(&out));
            });
        };
    }
    return made;
}

// Calls a function of the program that returns nothing. An exception from C++ fails the method.
void call_back(MethodRun &run, const auto &function) {
    try {
        function();
    } catch (...) {
        run.note({Code::FAILED, "a function of the method has thrown an exception"});
    }
}

Waits::Resume to_resume(MethodRun &run, motet_resume_fn function, std::shared_ptr<void> argument) {
    return [&run, function, argument](Code code) {
        call_back(run, [&] { function(context_of(run), to_number(code), argument.get()); });
    };
}

Request::Deliver to_deliver(motet_request_t *request, motet_result_fn function, void *argument) {
    return [=](Result<Value *> value) {
        const std::unique_ptr<motet_error_t, void (*)(motet_error_t *)> error(to_error(value.status()),
                                                                              motet_error_free);
        function(request, error.get(), value.ok() ? to_handle(value.value()) : nullptr, argument);
    };
}

std::optional<std::string_view> optional_text(const char *text) {
    return text == nullptr ? std::nullopt : std::optional<std::string_view>(text);
}

Status first_missing(Arguments required) {
    for (const Required &argument : required) {
        if (argument.is_missing) {
            return null_argument(argument.name);
        }
    }
    return {};
}

// Both of these keep an error in their object, so that the program need not check the result.
template <typename Object, typename Returned, typename Use>
Returned noting_errors(Object *object, Arguments required, Returned otherwise, const Use &use) {
    try {
        return object == nullptr || object->note(first_missing(required)) != Code::OK ? otherwise : use(*object);
    } catch (...) {
        object->note(Status(static_cast<Code>(caught_code())));
        return otherwise;
    }
}

template <typename Returned, typename Use>
Returned in_method(const motet_context_t *context, Arguments required, Returned otherwise, const Use &use) {
    return noting_errors(context == nullptr ? nullptr : context->run, required, otherwise, use);
}

template <typename Use> int32_t code_in_method(const motet_context_t *context, Arguments required, const Use &use) {
    return to_number(in_method(context, required, context && context->run ? Code::INVALID : Code::INVALID_STATE, use));
}

// use: returns a Status.
template <typename Use> int32_t use_step(const motet_context_t *context, Arguments required, const Use &use) {
    return code_in_method(context, required, [&](MethodRun &run) {
        Result<StepRef> step = run.step();
        return run.note(step.ok() ? use(step.value()) : std::move(step.status()));
    });
}

template <typename Use> int32_t use_rows(const motet_context_t *context, const char *collection, const Use &use) {
    return use_step(context, {{"collection", collection}}, [&](const StepRef &step) {
        Result<RowsRef> rows = RowsRef::of(step, collection);
        return rows.ok() ? use(rows.value()) : std::move(rows.status());
    });
}

template <typename Returned, typename Use>
Returned on_request(motet_request_t *handle, Arguments required, Returned otherwise, const Use &use) {
    const bool is_usable = handle != nullptr && !handle->inherited();
    return noting_errors(is_usable ? handle->request.get() : nullptr, required, otherwise, use);
}

template <typename Make> motet_request_t *new_request(motet_system_t *system, Required name, const Make &make) {
    return guard_or(static_cast<motet_request_t *>(nullptr), [&] {
        Result<Ptr<motet::Node>> node = find_node(system);
        return new motet_request(!node.ok()        ? Request::failed(nullptr, std::move(node.status()))
                                 : name.is_missing ? Request::failed(&node.value()->system(), null_argument(name.name))
                                                   : make(node.value()->system()));
    });
}

// calls_itself: a request without a target goes to the entity itself.
template <typename Add>
int32_t add_to_step(motet_context_t *context, motet_request_t *handle, Arguments required, bool calls_itself,
                    const Add &add) {
    const TakenRequest taken(handle, motet_request_free);
    return use_step(context, {{"request", handle}}, [&](const StepRef &step) {
        Request &request = *handle->request;
        request.note(first_missing(required));
        request.note(request.check_own(context->run->class_name(), calls_itself));
        return add(request, step);
    });
}

}  // namespace

// A later version can have a larger member, whose new fields are then zero for an older program.
motet_error_t *motet_system_declare_class(motet_system_t *system, const char *name, const motet_member_t *members,
                                          size_t member_size, motet_props_t **out) {
    if (out != nullptr) {
        *out = nullptr;
    }
    return guard({{"members", members}}, [&]() -> Status {
        if (member_size != sizeof(motet_member_t)) {
            return {Code::INVALID, "member_size is " + std::to_string(member_size) +
                                       ", but must be sizeof(motet_member_t) of this or an earlier version of Motet"};
        }
        std::vector<std::string_view> texts;
        std::vector<Class::Member> own;
        std::vector<bool> has_function;
        for (const motet_member_t *member = members; member->declaration != nullptr; ++member) {
            own.push_back(to_member(*member));
            texts.emplace_back(member->declaration);
            has_function.push_back(member->function != nullptr);
        }
        Result<Ptr<motet::Node>> node = name == nullptr ? null_argument("name") : find_node(system);
        Result<Declarations> declared =
            node.ok() ? Declarations::parse(name, texts, std::move(has_function)) : std::move(node.status());
        if (!declared.ok() || out == nullptr) {
            return declared.ok() ? declare_class(node.value()->system(), declared.value(), false)
                                 : std::move(declared.status());
        }
        auto made = Class::make(std::move(declared.value()), std::move(own));
        Status status =
            made.ok() ? declare_class(node.value()->system(), made.value()->declared, true) : std::move(made.status());
        if (!status.ok()) {
            return status;
        }
        motet_props_t props{motet::make_counted<motet::Props>()};
        const Ptr<Handler> handler = motet::make_counted<Handler>();
        handler->of_class = made.value();
        handle_with(props, handler);
        status = handler->of_class->describe([&](const std::string &key, const std::string &value) {
            return motet::set_property(*props.props, key, value);
        });
        *out = status.ok() ? new motet_props_t(std::move(props)) : nullptr;
        return status;
    });
}

// ---- In a method

void *motet_context_user_data(const motet_context_t *context) {
    return in_method<void *>(context, {}, nullptr, [](MethodRun &run) { return run.user_data(); });
}

void *motet_context_state(const motet_context_t *context) {
    return in_method<void *>(context, {}, nullptr, [](MethodRun &run) { return run.state(); });
}

motet_value_t *motet_context_fields(motet_context_t *context) {
    return to_handle(in_method<Value *>(context, {}, nullptr, [](MethodRun &run) { return &run.fields(); }));
}

const motet_value_t *motet_context_in(const motet_context_t *context) {
    if (context != nullptr && context->run == nullptr) {
        return guard_or(static_cast<const motet_value_t *>(nullptr), [&] { return handled_value(*context); });
    }
    return to_handle(in_method<Value *>(context, {}, nullptr, [](MethodRun &run) { return &run.arguments(); }));
}

motet_value_t *motet_context_out(motet_context_t *context) {
    return to_handle(in_method<Value *>(context, {}, nullptr, [](MethodRun &run) { return &run.result(); }));
}

const char *motet_context_key(const motet_context_t *context) {
    return in_method(context, {}, context ? context->key : "", [](MethodRun &run) { return run.key().c_str(); });
}

const char *motet_context_task_id(const motet_context_t *context) {
    return in_method(context, {}, "", [](MethodRun &run) { return run.task_id(); });
}

const char *motet_context_call_id(const motet_context_t *context) {
    return in_method(context, {}, "", [](MethodRun &run) { return run.call_id(); });
}

int64_t motet_context_now(const motet_context_t *context) {
    const int64_t step = in_method(context, {}, int64_t{MOTET_STEP_CURRENT}, [](MethodRun &run) {
        const Result<StepRef> own = run.step();
        return own.ok() ? own.value().number() : MOTET_STEP_CURRENT;
    });
    return motet_step_now(motet_context_self(context), step);
}

int32_t motet_context_attempt(const motet_context_t *context) {
    return in_method(context, {}, 0, [](MethodRun &run) { return run.attempt(); });
}

int32_t motet_context_refuse(motet_context_t *context, const char *refusal, const char *format, ...) {
    if (refusal == nullptr || format == nullptr) {
        return motet_context_fail(context, MOTET_E_INVALID, "the name or the format of a refusal is NULL");
    }
    char *text = nullptr;
    va_list values;
    va_start(values, format);
    const int size = vasprintf(&text, format, values);
    va_end(values);
    if (size < 0) {
        return motet_context_fail(context, MOTET_E_NO_MEMORY, nullptr);
    }
    const int32_t code = guard_number([&] {
        return motet_context_fail(context, MOTET_E_REFUSAL, (refusal + std::string(size ? ": " : "") + text).c_str());
    });
    std::free(text);
    return code;
}

int32_t motet_context_retry_after(motet_context_t *context, int64_t delay_ns) {
    const long long delay_ms = delay_ns / motet::kMillisecond + (delay_ns % motet::kMillisecond > 0 ? 1 : 0);
    return motet_context_refuse(context, "RetryAfter", "%lldms", delay_ms);
}

const char *motet_error_refusal(const motet_error_t *error, const char *refusal) {
    const char *message = motet_error_message(error);
    if (motet_error_code(error) != MOTET_E_REFUSAL || refusal == nullptr ||
        !std::string_view(message).starts_with(refusal)) {
        return nullptr;
    }
    const std::string_view rest = message + std::strlen(refusal);
    return rest.empty() ? rest.data() : rest.starts_with(": ") ? rest.data() + 2 : nullptr;
}

int32_t motet_context_delete_state(motet_context_t *context) {
    return code_in_method(context, {}, [](MethodRun &run) { return run.delete_state(); });
}

motet_value_t *motet_context_new_row(motet_context_t *context, const char *collection) {
    return to_handle(in_method<Value *>(context, {{"collection", collection}}, nullptr,
                                        [&](MethodRun &run) { return run.new_row(collection); }));
}

int32_t motet_context_append(motet_context_t *context, const motet_value_t *row, int64_t *number) {
    int64_t unused = 0;
    int64_t &own = number != nullptr ? *number : unused;
    own = 0;
    return code_in_method(context, {}, [&](MethodRun &run) { return run.put_row(to_value(row), std::nullopt, own); });
}

int32_t motet_context_put(motet_context_t *context, const char *id, const motet_value_t *row) {
    int64_t unused = 0;
    return code_in_method(context, {{"id", id}},
                          [&](MethodRun &run) { return run.put_row(to_value(row), id, unused); });
}

int32_t motet_context_delete_row(motet_context_t *context, const char *collection, const char *id) {
    return use_rows(context, collection,
                    [&](const RowsRef &rows) { return id ? rows.erase(id) : null_argument("id"); });
}

int32_t motet_context_trim_rows(motet_context_t *context, const char *collection, int64_t through) {
    return use_rows(context, collection, [&](const RowsRef &rows) { return rows.clear(through); });
}

int32_t motet_context_clear_rows(motet_context_t *context, const char *collection) {
    return motet_context_trim_rows(context, collection, INT64_MAX);
}

int64_t motet_context_last_row(motet_context_t *context, const char *collection) {
    int64_t number = 0;
    const int32_t code = use_rows(context, collection, [&](const RowsRef &rows) {
        Result<int64_t> last = rows.last_number();
        number = last.ok() ? last.value() : 0;
        return std::move(last.status());
    });
    return code == MOTET_OK ? number : code;
}

// ---- Requests

motet_request_t *motet_request_new(motet_system_t *system, const char *method, const char *key) {
    return new_request(system, {"method", method},
                       [&](motet::System &own) { return Request::call(own, method, optional_text(key)); });
}

motet_request_t *motet_request_follow(motet_system_t *system, const char *what, const char *key) {
    return new_request(system, {"what", what},
                       [&](motet::System &own) { return Request::follow(own, what, optional_text(key)); });
}

motet_request_t *motet_request_rows(motet_context_t *context, const char *collection) {
    return in_method<motet_request_t *>(context, {{"collection", collection}}, nullptr,
                                        [&](MethodRun &run) { return new motet_request(run.read_rows(collection)); });
}

void motet_request_free(motet_request_t *request) {
    if (request != nullptr && !request->inherited()) {
        on_request(request, {}, false, [](Request &own) { return own.cancel(), true; });
        delete request;
    }
}

void motet_request_keep(motet_request_t *request, void *data, motet_release_fn release) {
    guard_or(false, [&] {
        std::shared_ptr<void> own = owned(data, release);
        if (request != nullptr) {
            request->data.swap(own);
        }
        return true;
    });
}

motet_value_t *motet_request_arguments(motet_request_t *request) {
    return to_handle(on_request<Value *>(request, {}, nullptr, [](Request &own) { return own.arguments(); }));
}

motet_value_t *motet_request_done(motet_request_t *request, const char *method) {
    return to_handle(on_request<Value *>(request, {{"method", method}}, nullptr,
                                         [&](Request &own) { return own.set_done(method); }));
}

motet_value_t *motet_request_failed(motet_request_t *request, const char *method) {
    return to_handle(on_request<Value *>(request, {{"method", method}}, nullptr,
                                         [&](Request &own) { return own.set_failed(method); }));
}

int32_t motet_request_target(motet_request_t *request, const motet_ref_t *actor) {
    return to_number(on_request(request, {{"actor", actor}}, Code::INVALID,
                                [&](Request &own) { return own.set_target(*to_ref(actor)); }));
}

int32_t motet_request_set(motet_request_t *request, const char *option, const char *value) {
    return to_number(on_request(request, {{"option", option}}, Code::INVALID,
                                [&](Request &own) { return own.set_option(option, optional_text(value)); }));
}

motet_error_t *motet_request_wait(motet_request_t *request, const motet_value_t **out) {
    if (out != nullptr) {
        *out = nullptr;
    }
    return guard({{"request", request}}, [&]() -> Status {
        request->check();
        Result<Value *> value = request->request->wait();
        if (MethodRun *run = MethodRun::of_thread(); run != nullptr && !request->request->is_caught()) {
            run->note(value.status());
        }
        if (value.ok() && out != nullptr) {
            *out = to_handle(value.value());
        }
        return std::move(value.status());
    });
}

int32_t motet_request_next(motet_request_t *request, const char *loop, motet_result_fn function, void *argument) {
    const Code code = on_request(request, {{"loop", loop}, {"function", function}}, Code::INVALID, [&](Request &own) {
        return own.deliver_in(loop, to_deliver(request, function, argument));
    });
    if (MethodRun *run = MethodRun::of_thread()) {
        run->note(Status(code));
    }
    return to_number(code);
}

// ---- Requests in a method

int32_t motet_context_post(motet_context_t *context, motet_request_t *request) {
    return add_to_step(context, request, {}, true,
                       [&](Request &own, const StepRef &step) { return own.post(step, context->context.trace()); });
}

int32_t motet_context_start_task(motet_context_t *context, const char *name, motet_request_t *request) {
    return add_to_step(context, request, {{"name", name}}, false, [&](Request &own, const StepRef &step) {
        return own.start(step, optional_text(name).value_or(""), context->context.trace());
    });
}

int32_t motet_context_remind(motet_context_t *context, const char *name, const char *schedule,
                             motet_request_t *request) {
    return add_to_step(
        context, request, {{"name", name}, {"schedule", schedule}}, true, [&](Request &own, const StepRef &step) {
            return own.remind(step, optional_text(name).value_or(""), optional_text(schedule).value_or(""));
        });
}

int32_t motet_context_cancel_reminder(motet_context_t *context, const char *name) {
    return use_step(context, {{"name", name}}, [&](const StepRef &step) { return step.cancel_reminder(name); });
}

int32_t motet_context_cancel_task(motet_context_t *context, const char *name) {
    return use_step(context, {{"name", name}}, [&](const StepRef &step) { return step.cancel_task(name); });
}

const char *motet_context_started_task_id(const motet_context_t *context, const char *name) {
    return in_method(context, {}, "",
                     [&](MethodRun &run) { return run.started_task_id(optional_text(name).value_or("")); });
}

const char *motet_context_error(const motet_context_t *context) {
    return in_method(context, {}, "", [](MethodRun &run) { return run.error(); });
}

// ---- Waiting

int32_t motet_context_call(motet_context_t *context, motet_request_t *request, motet_result_fn function,
                           void *argument) {
    return code_in_method(context, {{"request", request}, {"function", function}}, [&](MethodRun &run) {
        return run.call(request->request,
                        [&run, deliver = to_deliver(request, function, argument)](Result<Value *> value) {
                            call_back(run, [&] { deliver(std::move(value)); });
                        });
    });
}

void motet_request_catch(motet_request_t *request) {
    on_request(request, {}, false, [](Request &own) { return own.set_caught(), true; });
}

int32_t motet_context_yield(motet_context_t *context, motet_resume_fn function, void *argument) {
    return code_in_method(context, {}, [&](MethodRun &run) {
        return run.yield(function == nullptr ? nullptr : to_resume(run, function, owned(argument, nullptr)));
    });
}

int32_t motet_context_defer(motet_context_t *context, motet_resume_fn abandoned, void *argument,
                            motet_release_fn release) {
    return guard_number([&] {
        const std::shared_ptr<void> own = owned(argument, release);
        return code_in_method(context, {{"abandoned", abandoned}},
                              [&](MethodRun &run) { return run.defer(to_resume(run, abandoned, own)); });
    });
}

void motet_context_finish(motet_context_t *context) {
    in_method(context, {}, false, [](MethodRun &run) { return run.finish(), true; });
}
