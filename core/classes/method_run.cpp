#include "core/classes/method_run.h"

#include "core/base/text.h"
#include "core/durable/step/rows_ref.h"
#include "core/features/contract/payload_check.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/message/fields.h"

namespace motet::classes {

using durable::RowsRef;

// The arguments and the result of "receive".
static const contract::Schema &without_fields() {
    static const contract::Schema &schema = *new contract::Schema(Declarations::parse("receive", {}).value().state);
    return schema;
}

// ---- The course of a call

// The engine drops it without a run if the instance ends, or the method has exceeded its time limit.
class MethodRun::Resumption final : public Continuation {
  public:
    explicit Resumption(MethodRun &run) : run_(&run) {}
    ~Resumption() override {
        if (run_) {
            run_->abandon({Code::STOPPED, "its actor has stopped or restarted, or it has exceeded its time limit"});
        }
    }

    Code run(Context &, const Future &) override {
        const Ptr<MethodRun> own = std::move(run_);
        return own->in_turn([&] { return own->go_on(); });
    }

    uint64_t awaited_ask(const Future &) const override { return run_->waits_->oldest_ask(); }

  private:
    Ptr<MethodRun> run_;
};

MethodRun::MethodRun(std::shared_ptr<ClassInstance> instance, const Class::Method *method, const Context &turn,
                     durable::OwnedEnvelope message)
    : instance_(std::move(instance)), method_(method), actor_(&turn.self()), message_(std::move(message)),
      trace_(turn.trace()) {}

Code MethodRun::receive(const std::shared_ptr<ClassInstance> &instance, Context &turn, const Envelope &message) {
    const Class &of = *instance->of;
    const auto found = std::ranges::find(of.methods, message.type(), &Class::Method::call);
    const Class::Method *method = found == of.methods.end() ? nullptr : &*found;
    const bool is_start = message.type() == types::pre_start || message.type() == types::post_restart;
    if (!method && !of.declared.receive && (!is_start || of.declared.computed.empty())) {
        return Code::UNHANDLED;
    }
    durable::OwnedEnvelope shared(Envelope::share(message.message(), message.sender(), turn.trace()));
    if (!shared) {
        return Code::NO_MEMORY;
    }
    const Ptr<MethodRun> run = make_counted<MethodRun>(instance, method, turn, std::move(shared));
    return run->in_turn([&] { return run->begin(); });
}

static thread_local MethodRun *run_of_thread = nullptr;

MethodRun *MethodRun::of_thread() { return run_of_thread; }

template <typename Work> Code MethodRun::in_turn(const Work &work) {
    MethodRun *const outer = std::exchange(run_of_thread, this);
    turn_thread_ = std::this_thread::get_id();
    Code code = Code::NO_MEMORY;
    try {
        code = work();
    } catch (const std::bad_alloc &) {
    }
    turn_thread_ = std::thread::id();
    run_of_thread = outer;
    if (code != Code::OK) {
        abandon({is_given_up(code) ? code : Code::CANCELED, "the method has failed"});
    }
    return code;
}

void MethodRun::abandon(const Status &why) {
    note(why);
    if (waits_) {
        waits_->abandon(why);
    }
}

bool MethodRun::is_last_hook() const {
    return message_->type() == types::post_stop || message_->type() == types::pre_restart;
}

Code MethodRun::begin() {
    if (const Status loaded = load(); !loaded.ok()) {
        // The engine has dropped the step of a state that it cannot read, and decides whether the call waits.
        const bool is_dropped = step_ && step_->state().status().code() == Code::TYPE_MISMATCH;
        return is_dropped ? Code::OK : context_.fail(loaded.code(), loaded.message());
    }
    compute_defaults(!is_stream() && !is_last_hook());
    const std::optional<size_t> member = method_ ? method_->declared->member : instance_->of->declared.receive;
    const Code code = member && errors_->ok() ? run_member(*member, result()) : Code::OK;
    const bool is_start = message_->type() == types::pre_start || message_->type() == types::post_restart;
    if (method_) {
        code == Code::UNHANDLED ? void(check_may_answer("leave its call unhandled"))
                                : note_returned(code, method_->declared->call.name);
    } else if (errors_->ok() && code != Code::OK && !(is_start && code == Code::UNHANDLED)) {
        return code;
    }
    return go_on();
}

Status MethodRun::load() {
    const contract::Schema &of_state = instance_->of->declared.state;
    Bytes stored = bytes_in(instance_->fields);
    if (durable::DurableActor *actor = durable::DurableActor::of(actor_.get())) {
        Result<std::shared_ptr<const store::State>> state =
            step_.emplace(*actor, actor->open_step().last_step()).state();
        if (!state.ok()) {
            return std::move(state.status());
        }
        stored = state.value() ? bytes_in(state.value()->data) : Bytes();
        if (state.value() && state.value() != instance_->checked) {
            const Status fits = state.value()->type == of_state.name
                                    ? check_payload(of_state, stored)
                                    : Status(Code::TYPE_MISMATCH, "it is not a state of " + of_state.name +
                                                                      "; a class must keep its stored name");
            if (!fits.ok()) {
                return step_->reject_state(fits.message());
            }
        }
        instance_->checked = std::move(state.value());
    }
    const Bytes payload = method_ ? message_->payload() : Bytes();
    const contract::Schema &of_call = method_ ? method_->declared->call : without_fields();
    if (Status fits = check_payload(of_call, payload); !fits.ok()) {
        return fits;
    }
    fields_.emplace(of_state, *errors_, stored);
    arguments_.emplace(of_call, *errors_, payload);
    result_.emplace(method_ ? method_->declared->reply : without_fields(), *errors_);
    return {};
}

// A default that is stored never changes again. Only a stream, or the end of the instance, cannot store it.
void MethodRun::compute_defaults(bool counts_as_change) {
    const bool had_changed = fields_->has_changed();
    for (const auto &[name, member] : instance_->of->declared.computed) {
        if (Value *field = fields().find(name); field && field->is_missing()) {
            const Class::Member *const outer = member_;
            note_returned(run_member(member, *field), "the function for the default of " + name);
            member_ = outer;
            if (field->packed().empty()) {
                field->fail(Code::TYPE_MISMATCH, "the function for its default has not set it");
            }
            fields_->set_changed(counts_as_change || had_changed);
        }
    }
}

Code MethodRun::run_member(size_t member, Value &out) {
    member_ = &instance_->of->members[member];
    return member_->body(*this, out);
}

// A function of C can fail with any number, such as -errno, so that says nothing about the call.
void MethodRun::note_returned(Code code, const std::string &name) {
    if (code != Code::OK && errors_->ok()) {
        const std::string why = actor_->state().take_explanation();
        note({is_given_up(code) ? code : Code::FAILED,
              !why.empty() ? why : name + " has returned " + std::to_string(static_cast<int32_t>(code))});
    }
}

// Other messages must wait if they could see or replace the fields. The gates of a durable actor see to that.
Code MethodRun::go_on() {
    constexpr int kOfTurn = 64;  // functions, after which other actors get the thread
    for (int count = 0; waits_ && count < kOfTurn && waits_->run_next(); ++count) {
    }
    const bool is_done = !waits_ || waits_->is_empty();
    if (!is_done && is_last_hook()) {
        note({Code::INVALID_STATE, "the last hook of an instance cannot wait; use a post or a task"});
    }
    if (is_done || !errors_->ok()) {
        return errors_->ok() ? complete() : fail();
    }
    std::unique_ptr<Continuation> resumption = std::make_unique<Resumption>(*this);
    note(Status(actor_->continuations().add(waits_->next_change(), context_, resumption, waits_alone() && !step_)));
    return resumption ? fail() : Code::OK;
}

// A refusal is passed on, also that of a method which this one has called, and so is the news that the caller has left.
// Any other error is a bug of this method, whatever its code says.
Code MethodRun::fail() {
    const Status status = errors_->status();
    const Call *call = Call::of(message_->sender());
    const bool is_passed_on =
        status.code() == Code::REFUSAL || (is_given_up(status.code()) && call && is_given_up(call->status()));
    return context_.fail(is_passed_on ? status.code() : Code::FAILED,
                         status.message().empty() ? code_text(status.code()) : status.message());
}

Code MethodRun::complete() {
    if (waits_) {
        waits_->abandon(Status(Code::CANCELED));  // which only ends its watch of the caller
    }
    const bool has_changed = fields_->has_changed() && message_->type() != types::pre_restart;
    const bool has_result = method_ && !is_stream();
    note(has_changed ? fields_->check() : Status());
    note(has_result ? result_->check() : Status());
    if (is_stream() && result_->has_changed()) {
        note({Code::INVALID_STATE, "the stream has set an item in out, but has not yielded it"});
    }
    if (errors_->ok() && step_ && (has_changed || step_->must_save())) {
        note(step_->save(instance_->of->state_type, bytes_in(fields_->payload())));
    }
    if (!errors_->ok()) {
        return fail();
    }
    if (has_changed && !step_) {
        instance_->fields = fields_->payload();
    }
    const ActorRef *asker = message_->sender();
    if (is_stream()) {
        return Call::of(asker) ? Call::of(asker)->finish() : Code::OK;
    }
    if (!has_result) {
        return Code::OK;
    }
    const Bytes result = bytes_in(result_->payload());
    if (!step_) {
        return context_.reply(method_->reply, result);
    }
    const Code sent = step_->reply(asker, method_->reply, result, trace_);
    return asker ? sent : Code::OK;  // a result that cannot be stored has dropped the step, with a better reason
}

// ---- For the program

Code MethodRun::check_may_answer(std::string_view act) {
    return !method_
               ? Code::OK
               : note({Code::INVALID_STATE, "the method " + method_->declared->call.name + " cannot " +
                                                std::string(act) + "; set its result in out, and return MOTET_OK"});
}

Result<durable::StepRef> MethodRun::step() const {
    if (!step_) {
        return Status(Code::INVALID_STATE, class_name() + " is not durable, so it has no rows, reminders or tasks");
    }
    return *step_;
}

const std::string &MethodRun::key() { return key_.empty() ? key_ = key_of(*actor_) : key_; }

const char *MethodRun::keep(const char *text) { return texts_.emplace(text).first->c_str(); }

const char *MethodRun::task_id() {
    return keep(step_ ? step_->task_id("")
                      : std::string(find_folded_field(message_->payload(), "$task").bytes).c_str());
}

const char *MethodRun::started_task_id(std::string_view name) {
    return step_ && !name.empty() ? keep(step_->task_id(name)) : "";
}

const char *MethodRun::call_id() { return step_ ? keep(step_->message_id()) : ""; }

int32_t MethodRun::attempt() const {
    return step_ ? step_->attempt() : static_cast<int32_t>(find_folded_field(message_->payload(), "$attempt").integer);
}

Code MethodRun::delete_state() {
    fields_->reset();
    fields_->set_changed(!step_);
    compute_defaults(!step_);
    return note(step_ ? step_->save(std::nullopt, {}) : Status());
}

Result<size_t> MethodRun::find_collection(std::string_view name) const {
    const std::vector<Declarations::Collection> &all = instance_->of->declared.collections;
    const auto found = std::ranges::find_if(all, [&](const auto &each) { return equal_folded(each.name, name); });
    if (found == all.end()) {
        const std::string names = joined(all, ", ", [](const auto &each) { return each.name; });
        return Status(Code::NOT_FOUND, class_name() + " has no collection " + excerpt(name) +
                                           (all.empty() ? "; declare it as a row-list or row-map" : ", only " + names));
    }
    return static_cast<size_t>(found - all.begin());
}

Value *MethodRun::new_row(std::string_view collection) {
    Result<size_t> index = find_collection(collection);
    if (note(std::move(index.status())) != Code::OK) {
        return nullptr;
    }
    return &new_rows_.emplace_front(index.value(), instance_->of->declared.collections[index.value()].row, *errors_)
                .document.content();
}

// A class with rows cannot be spawned unless it is durable, so it has a step.
Code MethodRun::put_row(const Value *row, std::optional<std::string_view> id, int64_t &appended) {
    const auto made = std::ranges::find_if(new_rows_, [&](NewRow &each) { return &each.document.content() == row; });
    if (made == new_rows_.end() || !step_) {
        note({Code::INVALID, "a row must be the result of motet_context_new_row() in the same call"});
    } else {
        note(made->document.check());
    }
    if (!errors_->ok()) {
        return errors_->status().code();
    }
    Result<RowsRef> rows = RowsRef::of(*step_, instance_->of->declared.collections[made->collection].name);
    Status put =
        rows.ok() ? rows.value().put(id, instance_->of->row_types[made->collection], bytes_in(made->document.payload()))
                  : std::move(rows.status());
    Result<int64_t> number = !put.ok() ? std::move(put) : id ? Result<int64_t>(0) : rows.value().last_number();
    appended = number.ok() ? number.value() : 0;
    return note(std::move(number.status()));
}

Ptr<Request> MethodRun::read_rows(std::string_view collection) {
    if (step_ && collection == "progress") {
        return Request::rows(*step_, collection, nullptr);
    }
    Result<size_t> index = find_collection(collection);
    return index.ok() && step_
               ? Request::rows(*step_, collection, &instance_->of->declared.collections[index.value()].row)
               : Request::failed(&context_.system(), std::move(index.status()));
}

// The first wait begins in a turn, since the program has the run only there until it defers.
Waits &MethodRun::waits() {
    if (!waits_) {
        waits_ = Waits::make(*actor_, message_->sender(), errors_);
    }
    return *waits_;
}

Code MethodRun::call(const Ptr<Request> &request, Request::Deliver then) {
    const Sender sender{step_, message_->sender(), is_in_turn() ? CurrentTrace::get() : trace_};
    return note(waits().call(request, sender, waits_alone(), std::move(then)));
}

Code MethodRun::yield(Waits::Resume then) {
    if (!is_stream() || !Call::of(message_->sender())) {
        return note({Code::INVALID_STATE, "only a method that is declared with a stream as its result can yield"});
    }
    const Code checked = note(result_->check());
    const Code code = checked != Code::OK
                          ? checked
                          : note(waits().yield(method_->reply, result_->payload(), trace_, std::move(then)));
    result_->renew_content();
    return code;
}

Code MethodRun::defer(Waits::Resume abandoned) {
    retain();
    const Code code = note(waits().defer(std::move(abandoned)));
    if (code != Code::OK) {
        release();
    }
    return code;
}

void MethodRun::finish() {
    if (waits_ && std::shared_ptr(waits_)->finish()) {
        release();
    } else {
        note({Code::INVALID_STATE, "only a call that is deferred can be finished"});
    }
}

}  // namespace motet::classes
