// A Request is the call of a method as a value: its arguments, its target and its options. It can be sent, posted, or
// used for a task or reminder. Following an entity and reading rows are requests too. motet/method.h describes them.
//
// It keeps its first error until it is used. One thread uses it at a time.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/classes/value.h"
#include "core/entity/step/step_ref.h"
#include "core/local/actor/ask/stream.h"
#include "core/local/actor/context.h"

namespace motet::classes {

class Request final : public RefCounted {
  public:
    // key: of an entity of the class.
    static Ptr<Request> call(System &system, std::string_view method, std::optional<std::string_view> key);
    static Ptr<Request> follow(System &system, std::string_view what, std::optional<std::string_view> key);
    // row: the schema of the collection; nullptr for the progress of a task.
    static Ptr<Request> rows(const durable::StepRef &step, std::string_view collection, const contract::Schema *row);
    static Ptr<Request> failed(System *system, Status why);

    explicit Request(System *system) : system_(system) {}

    Code note(Status status) { return errors_.note(std::move(status)); }

    // These return nullptr if the method is unknown.
    Value *arguments() { return call_.arguments ? &call_.arguments->root() : nullptr; }
    Value *set_done(std::string_view method) { return set_callback(done_, method); }
    Value *set_failed(std::string_view method) { return set_callback(failed_, method); }

    Code set_target(ActorRef &target);
    Code set_option(std::string_view option, std::optional<std::string_view> value);

    bool is_stream() const { return kind_ == Kind::follow || (call_.arguments && call_.arguments->schema().is_stream); }

    // Returns INVALID unless its callbacks, and its call if that has no target, are methods of this class.
    Status check_own(std::string_view class_name, bool with_call) const;

    // ---- As a part of a step

    Status post(const durable::StepRef &step, const TraceContext &trace);
    Status start(const durable::StepRef &step, std::string_view name, const TraceContext &trace);
    Status remind(const durable::StepRef &step, std::string_view name, std::string_view schedule);

    // ---- With results

    // Sends the request unless that has happened, and returns the future of its result or next item. Returns nullptr if
    // there is nothing to wait for.
    Result<Ptr<Future>> next();

    // Returns the value of that future, or nullptr after the last one. It is valid until the next call.
    // REQUIRES: the future of next() is complete.
    Result<Value *> take();

    Result<Value *> wait();

    // Does the same as wait(), but lets an event loop call the function, unless cancel() comes first.
    // Errors: NOT_FOUND (the loop), CLOSED, INVALID_STATE (a function still waits).
    using Deliver = std::function<void(Result<Value *>)>;
    Code deliver_in(std::string_view loop, Deliver deliver);

    // Returns a mistake in reading its last result, unless it has been returned before.
    Status unreported_error() {
        return errors_.ok() || std::exchange(is_reported_, true) ? Status() : errors_.status();
    }

    void cancel();

  private:
    enum class Kind : uint8_t { call, follow, rows };
    enum class Wait : uint8_t { result, stored, none };

    struct Call {
        TypeId type = 0;  // 0: none
        std::optional<Document> arguments;
    };
    struct SendOptions {
        Nanos timeout;
        std::string_view idempotency_key = {};
        Wait wait = Wait::result;
        TraceContext trace = CurrentTrace::get();
    };

    void describe_call(Call &call, std::string_view method);
    void address(std::string_view member, std::optional<std::string_view> key);
    Value *set_callback(Call &callback, std::string_view method);
    Status prepare(const char *use, bool has_callbacks);
    Status prepare_stored(const char *use, bool has_callbacks);
    durable::StepRef::Callbacks callbacks();
    Status read_options(SendOptions &options) const;
    Status send();
    Status send_call(const SendOptions &options);
    Status find_reader();
    Status ask(TypeId type, Bytes payload, const SendOptions &options);

    const Ptr<System> system_;  // nullptr only after an error
    FirstError errors_;
    Kind kind_ = Kind::call;
    Call call_, done_, failed_;
    Ref target_;
    std::map<std::string, std::string, std::less<>> options_;

    Ptr<Cell> reader_;  // the actor whose rows it reads
    durable::StepNumber step_ = 0;
    std::string collection_;  // empty: progress

    const contract::Schema *result_schema_ = nullptr;
    std::unique_ptr<const contract::Schema> made_schema_;  // of rows with their ids
    std::optional<Document> result_;
    Ptr<Stream> stream_;
    Ptr<Future> future_;  // until its value is taken
    bool is_sent_ = false;
    bool has_result_ = false;   // that was not taken yet, unless it is a stream
    bool is_reported_ = false;  // the program has got the first error
    bool is_awaited_ = false;   // by deliver_in()
    std::atomic<bool> is_canceled_{false};
};

}  // namespace motet::classes
