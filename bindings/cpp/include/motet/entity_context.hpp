// EntityContext: what a method or hook of a class can do, beside changing its fields.
//
//     void Order::place(std::int64_t price) {
//         const auto self = context().self<Order>();
//         context().post(context().entity<Wallet>(customer).call<&Wallet::withdraw>(price),
//                        {.done = self.call<&Order::ship>()});
//         context().remind("expiry", self.call<&Order::cancel>(), motet::after(24h));
//     }
//
// Each change that it makes is a part of the method's step: it is committed with the fields, or not at all. Timers,
// children and the like belong to the actor beneath. No refusal undoes those, so they are behind actor().
//
// Threads: use a context only inside the method that got it.
#pragma once

#include <motet/binding/step.h>
#include <motet/context.hpp>
#include <motet/entity.hpp>
#include <motet/invocation.hpp>
#include <motet/row.hpp>
#include <motet/schedule.hpp>
#include <motet/stored_fields.hpp>
#include <motet/task_call.hpp>

#include <chrono>
#include <string>
#include <vector>

namespace motet {

// The result of Entity::context(). Valid until its method has ended, also across a co_await.
//
// Posts, reminders and tasks need a durable class, and throw Code::invalid_state in any other. Their arguments can have
// the Ref of an entity, but no other (Code::invalid). A step stores at most 16 MiB (Code::too_large). Each error drops
// the step, even if the method catches it.
class EntityContext {
  public:
    EntityContext(const EntityContext &) = delete;
    EntityContext &operator=(const EntityContext &) = delete;

    // The key of this entity. A spawned class has the name of its actor instead, and a singleton "instance".
    [[nodiscard]] std::string key() const { return actor_.key(); }
    // The reference of this entity, with the methods of its class: context().self<Account>().
    template <class Class> [[nodiscard]] RefTo<Class> self() const { return RefTo<Class>(actor_.self()); }
    // The reference of an entity, as from SystemView::entity(): context().entity<Account>("bob").
    template <class Class, class Key> [[nodiscard]] RefTo<Class> entity(const Key &of) const {
        return actor_.entity<Class>(of);
    }
    [[nodiscard]] SystemView system() const { return actor_.system(); }

    // The actor beneath, with its timers, children and subscriptions. It also lets receive() reply to a message.
    [[nodiscard]] Context &actor() const { return actor_; }

    // The deadline of the call, and whether its caller still waits. Copy it to use it in another thread.
    [[nodiscard]] const CallStatus &call() const { return actor_.own_call(); }

    // The time on the clock that reminders use, in whole milliseconds. It is fixed within a step, and delays count from
    // it. In a class that is not durable, it keeps moving.
    [[nodiscard]] std::chrono::system_clock::time_point now() const {
        return detail::to_time(detail::check_number(motet_step_now(ref(), MOTET_STEP_CURRENT), "now"));
    }

    // The id of the current post or reminder; empty for any other call. It is the same in each attempt, and no other
    // call ever has it. So it serves as the idempotency key of a call to another service.
    [[nodiscard]] std::string call_id() const { return motet_step_message_id(ref(), MOTET_STEP_CURRENT); }

    // 1 plus the number of failures of the current post or reminder; 0 for any other call.
    [[nodiscard]] int attempt() const { return motet_step_attempt(ref(), MOTET_STEP_CURRENT); }

    // The id of the task whose outcome this method handles; otherwise empty. A task itself has motet::attempt().
    [[nodiscard]] std::string task_id() const { return motet_step_task_id(ref(), MOTET_STEP_CURRENT, ""); }

    // Gives the fields their initial values, and deletes the stored state, the rows, the reminders and the tasks. Posts
    // stay.
    void delete_state() const { actor_.fields_->erase(actor_.context_); }

    // Stores a call with this step. It takes effect exactly once, in the order of this sender, and waits in the store
    // until a member hosts its receiver. Its outcome comes back as a call of one of this entity's own methods:
    //
    //     context().post(bank.call<&Bank::charge>(10), {.done = self.call<&Order::ship>(),
    //                                                   .failed = self.call<&Order::cancel>()});
    //
    // Throws Code::not_found unless the receiver is a durable entity, or a durable object that this node has spawned.
    // Throws Code::invalid if done or failed is a call of another entity, and Code::type_mismatch if its parameter
    // `outcome` has a type that cannot take the outcome.
    template <class = void> void post(const detail::PostedCall &posted, const PostOptions &options = {}) const {
        detail::or_drop_step(ref(), [&] {
            const detail::PostedCall &done = own(options.done, "done"), &failed = own(options.failed, "failed");
            check_class(posted);
            detail::check(motet_step_post_call(ref(), MOTET_STEP_CURRENT, posted.target.get(), posted.type,
                                               posted.data(), posted.payload.size(), done.type, done.data(),
                                               done.payload.size(), failed.type, failed.data(), failed.payload.size(),
                                               nullptr, 0));
        });
    }

    // Stores a call of one of this entity's own methods, which runs later, also if all nodes were down at that time. It
    // replaces a reminder with the same name, of 1 to 256 bytes. If both repeat by the same schedule, the next time
    // stays as it was. Throws Code::bad_value if the schedule is not valid, and Code::invalid for a call of another
    // entity.
    template <class = void>
    void remind(const std::string &name, const detail::PostedCall &due, const Schedule &schedule) const {
        detail::or_drop_step(ref(), [&] {
            detail::check(motet_step_remind(ref(), MOTET_STEP_CURRENT, detail::to_text(name),
                                            detail::to_text(schedule.text), own(due, "a reminder").type, due.data(),
                                            due.payload.size()));
        });
    }

    // Cancels a reminder, if there is one. It does not run after this step, even if it is due.
    void cancel_reminder(const std::string &name) const {
        detail::check(motet_step_cancel_reminder(ref(), MOTET_STEP_CURRENT, detail::to_text(name)));
    }

    // Starts a task when this step is committed (motet/task_call.hpp), and returns its id. The name has 1 to 256
    // bytes. If an earlier task has it and has not ended or been canceled, the step is refused with a
    // ConstraintViolation. Throws Code::invalid if done or failed is a call of another entity.
    template <class = void>
    std::string start_task(const std::string &name, const TaskCall &task, const TaskOptions &options = {}) const {
        detail::or_drop_step(ref(), [&] {
            const detail::PostedCall &done = own(options.done, "done"), &failed = own(options.failed, "failed");
            const motet_type_t type = detail::check_number(task.type_(system().get()), name.c_str());
            const std::string lines = "attempts=" + std::to_string(options.attempts) +
                                      "\ndelay=" + std::to_string(options.delay.milliseconds()) +
                                      "ms\ntimeout=" + std::to_string(options.timeout.milliseconds()) +
                                      "ms\nretry-of=" + options.retry_of + "\ngroup=" + options.group;
            const Bytes payload = detail::as_bytes(task.payload_);
            detail::check(motet_step_start_task(ref(), MOTET_STEP_CURRENT, detail::to_text(name), task.kind_,
                                                task.is_stream_ ? 1 : 0, detail::to_text(lines), type, payload.data(),
                                                payload.size(), done.type, done.data(), done.payload.size(),
                                                failed.type, failed.data(), failed.payload.size(), nullptr, 0));
        });
        return motet_step_task_id(ref(), MOTET_STEP_CURRENT, name.c_str());
    }

    // Cancels a task, if there is one. Its attempt is canceled, and neither done nor failed runs after this step.
    void cancel_task(const std::string &name) const {
        detail::check(motet_step_cancel_task(ref(), MOTET_STEP_CURRENT, detail::to_text(name)));
    }

    // Reads the items that a task has yielded so far, also in the step that cancels it or learns of its failure. They
    // are not stored, so a crash can lose them: `co_await context().progress<std::string>("answer")`.
    template <class Item> [[nodiscard]] Future<std::vector<Item>> progress(const std::string &name) const {
        motet_ref_t *reader = nullptr;
        detail::check(motet_step_task_progress(ref(), MOTET_STEP_CURRENT, detail::to_text(name), &reader));
        return detail::ask_reader<std::vector<Item>>(Ref(reader), "progress.page", [](const Message &page) {
            return detail::items_in<Item>(page.system(), page.data());
        });
    }

  private:
    friend class Entity;

    explicit EntityContext(Context &actor) : actor_(actor) {}

    [[nodiscard]] const motet_ref_t *ref() const { return motet_context_self(actor_.context_); }

    // Returns the call, unless it is one of another entity.
    template <class = void> const detail::PostedCall &own(const detail::PostedCall &given, const char *what) const {
        if (given.type != 0 && motet_ref_equal(given.target.get(), ref()) == 0) {
            throw Error(Code::invalid, what + (" is a call of " + given.target.path()) +
                                           ", but must be one of this entity; use context().self<Class>()");
        }
        check_class(given);
        return given;
    }

    // A call of another class, as from self<Other>(), would be stored, and then fail for ever.
    template <class = void> void check_class(const detail::PostedCall &given) const {
        const std::string_view name = given.name;
        if (given.type != 0 && name.substr(0, name.rfind('.')) != actor_.class_ &&
            motet_ref_equal(given.target.get(), ref()) != 0) {
            throw Error(Code::invalid, std::string(name) + " is not a method of " + std::string(actor_.class_) +
                                           "; give context().self<Class>() the class of this entity");
        }
    }

    Context &actor_;
};

inline EntityContext Entity::context() {
    detail::running_method("context()");
    return EntityContext(*detail::method_context);
}

}  // namespace motet
