// StepRef is what a handler can do in its step. It names the step by its number, so that a thread or task which has
// outlived its handler never acts in a later step. motet/binding/step.h describes the functions, and
// docs/methods.md the rules. Any thread can use it while it holds a reference to the actor.
#pragma once

#include <optional>

#include "core/durable/step/durable_actor.h"
#include "core/durable/step/origin.h"

namespace motet::durable {

class StepRef {
  public:
    explicit StepRef(DurableActor &actor, StepNumber number = kCurrentStep) : actor_(actor), number_(number) {}

    // Returns the step of the handler that the engine runs on this thread, if its actor is durable.
    static std::optional<StepRef> of_this_thread() {
        auto *actor = static_cast<DurableActor *>(CurrentGate::get());
        return actor ? std::optional<StepRef>(*actor) : std::nullopt;
    }

    DurableActor &actor() const { return actor_; }
    StepNumber number() const { return number_; }
    System &system() const { return actor_.open_step().cell.system(); }

    Result<std::shared_ptr<const store::State>> state() const;  // nullptr: it has none
    bool must_load() const;
    bool must_save() const;
    Status reject_state(std::string_view reason) const;
    Status save(std::optional<TypeId> type, Bytes payload) const;  // no type: deletes state and reminders

    struct Callback {
        TypeId type = 0;  // 0: none
        Bytes payload = {};
    };
    struct Callbacks {
        Callback done;
        Callback failed;
    };
    Status post(ActorRef &target, TypeId type, Bytes payload, const TraceContext &trace,
                const Callbacks &callbacks) const;

    Status remind(std::string_view name, std::string_view schedule, TypeId type, Bytes payload) const;
    Status cancel_reminder(std::string_view name) const;

    // step_tasks.cpp has these.
    struct TaskStart {
        std::string_view name;
        std::string_view kind;
        std::string_view retry_of = {};
        bool is_stream = false;
        int32_t attempts = 0;
        store::Millis delay = 0;
        store::Millis timeout = 0;
        std::string_view group = {};  // empty: that of its actor
    };
    Status start_task(const TaskStart &start, TypeId type, Bytes payload, const Callbacks &callbacks,
                      const TraceContext &trace) const;
    Status cancel_task(std::string_view name) const;
    const char *task_id(std::string_view name) const;  // valid until the handler ends

    store::Millis now() const;
    int32_t attempt() const;         // of its stored message; 0: it handles none
    const char *message_id() const;  // valid until the handler ends

    // These take a message as DurableActor::send() does. They also fail with NOT_STORED after a dropped step.
    Code tell(ActorRef &target, Envelope *message) const MOTET_OUTWARD {
        return actor_.open_step().tell(number_, target, message);
    }
    Code publish(Envelope *event) const MOTET_OUTWARD { return actor_.open_step().send(number_, nullptr, event); }
    Code reply(const ActorRef *asker, TypeId type, Bytes payload, const TraceContext &trace) const MOTET_OUTWARD;

    // Makes the step fail at its end, without a failure of the actor. Has no effect after that end.
    void drop(std::string_view reason) const;

  private:
    Status unfit(const store::State &state, const std::string &how) const;
    Status drop_unread(const OpenStep::Access &open, Status error) const;
    void delete_rows(const OpenStep::Access &open) const;
    Status check_readable(const OpenStep::Access &open) const;
    Status survey_fields(OpenStep::Access &open) const;
    Status check_replacement(const store::State &loaded, const store::State &next) const;
    static Status set_callback(Origin::Callback &stored, const Callback &given);
    Status change_reminder(std::string_view name, store::Reminder change) const;
    std::optional<Status> store_reply(TypeId type, Bytes payload, const TraceContext &trace) const;

    DurableActor &actor_;
    const StepNumber number_;
};

}  // namespace motet::durable
