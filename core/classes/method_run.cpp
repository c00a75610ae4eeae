#include "core/classes/method_run.h"

#include "core/base/text.h"
#include "core/entity/step/rows_ref.h"
#include "core/features/contract/contracts.h"
#include "core/features/contract/payload_check.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/path.h"
#include "core/local/message/fields.h"

namespace motet::classes {

namespace {

using durable::RowsRef;

class ClassBehavior final : public Behavior {
  public:
    explicit ClassBehavior(std::shared_ptr<const Class> of) : instance_{std::move(of)} {}

    Code receive(Context &context, const Envelope &envelope) override {
        return MethodRun::receive(instance_, context, envelope);
    }

  private:
    ClassInstance instance_;
};

// The arguments and the result of "receive".
const contract::Schema &without_fields() {
    static const contract::Schema &schema = *new contract::Schema(Declarations::parse("receive", {}).value().state);
    return schema;
}

Status check_all_of(Document &document) { return check_payload(document.schema(), bytes_in(document.payload())); }

}  // namespace

// ---- Class

Status declare_class(System &system, const Declarations &declared, bool is_host) {
    std::vector<const contract::Schema *> schemas;
    if (declared.has_fields() || (is_host && declared.is_durable())) {
        schemas.push_back(&declared.state);
    }
    for (const Declarations::Method &method : declared.methods) {
        schemas.insert(schemas.end(), {&method.reply, &method.call});
    }
    for (const Declarations::Collection &collection : declared.collections) {
        schemas.push_back(&collection.row);
    }
    for (const contract::Schema *schema : schemas) {
        if (Status added = Contracts::of(system).declare(schema->json); !added.ok()) {
            return added;
        }
    }
    if (declared.is_of_tasks) {
        Contracts::of(system).set_tasks(declared.name, true);
    }
    return {};
}

Result<std::shared_ptr<const Class>> Class::make(Declarations declared, std::vector<Body> bodies, void *state) {
    const auto made = std::make_shared<Class>(Class{std::move(declared), std::move(bodies), state, {}, {}});
    const std::string place = "the class " + excerpt(made->declared.name);
    FirstError errors;
    const auto type_of = [&](const contract::Schema &schema) {
        Result<TypeId> type = TypeTable::of_process().intern(schema.name);
        errors.note(std::move(type.status()));
        return type.ok() ? type.value() : 0;
    };
    std::vector<std::string> names(made->bodies.size());  // of the members that need a function
    if (made->declared.receive) {
        names[*made->declared.receive] = "receive";
    }
    for (const Declarations::Method &method : made->declared.methods) {
        names[method.member] = method.name;
        made->methods.push_back({&method, type_of(method.call), type_of(method.reply)});
    }
    for (size_t member = 0; member < names.size(); ++member) {
        if (names[member].empty() != !made->bodies[member]) {
            errors.note({Code::INVALID, names[member].empty()
                                            ? place + " has a function for its member " + std::to_string(member + 1) +
                                                  ", which is not a method; write its parameters, also if they are ()"
                                            : place + " has no function for " + names[member] +
                                                  "; only a program that makes no props can leave that out"});
        }
    }
    for (const Declarations::Collection &collection : made->declared.collections) {
        made->row_types.push_back(type_of(collection.row));
    }
    made->state_type = type_of(made->declared.state);
    return errors.ok() ? Result<std::shared_ptr<const Class>>(made) : errors.status();
}

Status Class::describe(const std::shared_ptr<const Class> &of, Props &props, const SetProperty &set) {
    props.is_from_program = true;
    props.make_behavior = [of](Context &) { return std::unique_ptr<Behavior>(new ClassBehavior(of)); };
    std::vector<std::string> lists, maps;
    for (const Declarations::Collection &collection : of->declared.collections) {
        (collection.is_list ? lists : maps).push_back(collection.name);
    }
    FirstError errors;
    errors.note(set("class", of->declared.name));
    errors.note(set("durable", of->declared.is_durable() ? "on" : "off"));
    errors.note(set("durable.row-lists", joined(lists)));
    errors.note(set("durable.row-maps", joined(maps)));
    errors.note(set("durable.indexes", joined(of->declared.indexes, ";")));
    for (const auto &[key, value] : of->declared.properties) {
        errors.note(set(key, value));
    }
    return errors.ok() ? Status()
                       : Status(errors.status().code(),
                                "the class " + excerpt(of->declared.name) + ": " + errors.status().message());
}

// ---- The course of a call

class MethodRun::Resumption final : public Continuation {
  public:
    explicit Resumption(MethodRun &run) : run_(&run) {}

    Code run(Context &context, const Future &future) override { return run_->resume(context, future); }

  private:
    const Ptr<MethodRun> run_;
};

MethodRun::~MethodRun() {
    if (awaited_) {
        awaited_->cancel();
    }
}

Code MethodRun::receive(ClassInstance &instance, Context &context, const Envelope &message) {
    const Class &of = *instance.of;
    const auto found = std::ranges::find(of.methods, message.type(), &Class::Method::call);
    const Class::Method *method = found == of.methods.end() ? nullptr : &*found;
    if (!method && !of.declared.receive) {
        return Code::UNHANDLED;
    }
    const Ptr<MethodRun> run = make_counted<MethodRun>(instance, method);
    if (const Status loaded = run->load(context, message); !loaded.ok()) {
        // The engine has dropped the step of a state that it cannot read, and decides whether the call waits.
        const bool is_dropped = run->step_ && run->step_->state().status().code() == Code::TYPE_MISMATCH;
        return is_dropped ? Code::OK : context.fail(loaded.code(), loaded.message());
    }
    return run->run(context, of.bodies[method ? method->declared->member : *of.declared.receive]);
}

Status MethodRun::load(Context &context, const Envelope &message) {
    const contract::Schema &of_state = instance_.of->declared.state;
    Bytes stored = bytes_in(instance_.fields);
    if (durable::DurableActor *actor = durable::DurableActor::of(&context.self())) {
        Result<std::shared_ptr<const store::State>> state = step_.emplace(*actor).state();
        if (!state.ok()) {
            return std::move(state.status());
        }
        stored = state.value() ? bytes_in(state.value()->data) : Bytes();
        if (state.value() && state.value() != instance_.checked) {
            const Status fits = state.value()->type == of_state.name
                                    ? check_payload(of_state, stored)
                                    : Status(Code::TYPE_MISMATCH, "it is not a state of " + of_state.name +
                                                                      "; a class must keep its stored name");
            if (!fits.ok()) {
                return step_->reject_state(fits.message());
            }
        }
        instance_.checked = std::move(state.value());
    }
    const Bytes payload = method_ ? message.payload() : Bytes();
    const contract::Schema &of_call = method_ ? method_->declared->call : without_fields();
    if (Status fits = check_payload(of_call, payload); !fits.ok()) {
        return fits;
    }
    fields_.emplace(of_state, errors_, stored);
    arguments_.emplace(of_call, errors_, payload);
    renew_result();
    return {};
}

void MethodRun::renew_result() { result_.emplace(method_ ? method_->declared->reply : without_fields(), errors_); }

// A refusal of a method that this one has called is passed on, and so is the news that the caller has left. Any other
// error is a bug of this method, whatever its code says.
Code MethodRun::fail(const Status &status) {
    const bool is_passed_on = status.code() == Code::REFUSAL || is_given_up(status.code());
    return context_->fail(is_passed_on ? status.code() : Code::FAILED,
                          status.message().empty() ? code_text(status.code()) : status.message());
}

// A noted error comes before the code of the function, because that may have been computed from a wrong 0.
Code MethodRun::run(Context &context, const Body &body) {
    context_ = &context;
    const Code code = body(*this);
    if (code == Code::UNHANDLED) {
        (void)check_may_answer("leave its call unhandled");
    }
    for (const Ptr<Request> &request : answered_) {
        note(request->unreported_error());
    }
    if (!errors_.ok() || code != Code::OK) {
        return errors_.ok() ? code : fail(errors_.status());
    }
    return !next_  ? finish()
           : item_ ? await(Future::change_of(*context.envelope()->sender(), Call::Until::writable))
                   : await(awaited_->next());
}

// Other messages must wait if they could see or replace the fields. The gates of a durable actor see to that.
Code MethodRun::await(Result<Ptr<Future>> future) {
    if (!future.ok() && item_) {
        return fail(future.status());
    }
    if (!future.ok() || !future.value()) {
        return continue_with_answer();
    }
    Cell &actor = context_->self();
    const bool waits_alone = step_ || instance_.of->declared.has_fields();
    if (waits_alone && !item_ && future.value()->depends_on(actor)) {
        return fail({Code::INVALID_STATE, "a method cannot wait for a call of its own entity; call the C function"});
    }
    std::unique_ptr<Continuation> resumption = std::make_unique<Resumption>(*this);
    const Code added = actor.continuations().add(future.value(), *context_, resumption, waits_alone && !step_);
    return added == Code::OK ? added : fail(Status(added));
}

Code MethodRun::continue_with_answer() {
    answer_ = awaited_->take();
    answered_.push_back(std::exchange(awaited_, nullptr));
    return run(*context_, std::exchange(next_, nullptr));
}

Code MethodRun::resume(Context &context, const Future &future) {
    context_ = &context;
    if (!item_) {
        return continue_with_answer();
    }
    const ActorRef &reader = *context.envelope()->sender();
    const Code sent = future.status().ok()
                          ? Call::of(&reader)->send(method_->reply, bytes_in(*item_), &context.self(), context.trace())
                          : future.status().code();
    if (sent != Code::OK) {
        return sent == Code::QUEUE_FULL ? await(Future::change_of(reader, Call::Until::writable)) : fail(Status(sent));
    }
    item_.reset();
    renew_result();
    return run(context, std::exchange(next_, nullptr));
}

Code MethodRun::finish() {
    Context &context = *context_;
    const bool has_changed = fields_->has_changed() && context.envelope()->type() != types::pre_restart;
    const bool has_result = method_ && !is_stream();
    note(has_changed ? check_all_of(*fields_) : Status());
    note(has_result ? check_all_of(*result_) : Status());
    if (errors_.ok() && step_ && (has_changed || step_->must_save())) {
        note(step_->save(instance_.of->state_type, bytes_in(fields_->payload())));
    }
    if (!errors_.ok()) {
        return fail(errors_.status());
    }
    if (has_changed && !step_) {
        instance_.fields = fields_->payload();
    }
    const ActorRef *asker = context.envelope()->sender();
    if (is_stream()) {
        return Call::of(asker) ? Call::of(asker)->finish() : Code::OK;
    }
    if (!has_result) {
        return Code::OK;
    }
    const Bytes result = bytes_in(result_->payload());
    if (!step_) {
        return context.reply(method_->reply, result);
    }
    const Code sent = step_->reply(asker, method_->reply, result, context.trace());
    return asker ? sent : Code::OK;  // a result that cannot be stored has dropped the step, with a better reason
}

// ---- For the function that runs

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

const std::string &MethodRun::key() {
    if (const std::string path = context_->self().lasting_path(); key_.empty() && !path.empty()) {
        key_ = unescape_name(std::string_view(path).substr(path.rfind('/') + 1));
    }
    return key_;
}

const char *MethodRun::task_id() {
    if (task_id_.empty()) {
        task_id_ = step_ ? step_->task_id("") : find_folded_field(context_->envelope()->payload(), "$task").bytes;
    }
    return task_id_.c_str();
}

int32_t MethodRun::attempt() const {
    return step_ ? step_->attempt()
                 : static_cast<int32_t>(find_folded_field(context_->envelope()->payload(), "$attempt").integer);
}

void *MethodRun::memory(size_t size) {
    const size_t units = size / sizeof(std::max_align_t) + 1;
    if (memory_.empty()) {
        memory_.resize(units);
        std::memset(memory_.data(), 0, units * sizeof(std::max_align_t));
    } else if (units > memory_.size()) {
        note({Code::INVALID, "the memory of a call cannot grow; ask for the same size each time"});
        return nullptr;
    }
    return memory_.data();
}

Code MethodRun::delete_state() {
    fields_->reset(!step_);
    return note(step_ ? step_->save(std::nullopt, {}) : Status());
}

Result<size_t> MethodRun::find_collection(std::string_view name) const {
    const std::vector<Declarations::Collection> &all = instance_.of->declared.collections;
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
    return &new_rows_.emplace_front(index.value(), instance_.of->declared.collections[index.value()].row, errors_)
                .document.content();
}

// A class with rows cannot be spawned unless it is durable, so it has a step.
int64_t MethodRun::put_row(const Value *row, std::optional<std::string_view> id) {
    const auto made = std::ranges::find_if(new_rows_, [&](NewRow &each) { return &each.document.content() == row; });
    if (made == new_rows_.end() || !step_) {
        note({Code::INVALID, "a row must be the result of motet_context_new_row() in the same call"});
    } else {
        note(check_all_of(made->document));
    }
    if (!errors_.ok()) {
        return static_cast<int64_t>(errors_.status().code());
    }
    Result<RowsRef> rows = RowsRef::of(*step_, instance_.of->declared.collections[made->collection].name);
    Status put =
        rows.ok() ? rows.value().put(id, instance_.of->row_types[made->collection], bytes_in(made->document.payload()))
                  : std::move(rows.status());
    Result<int64_t> number = !put.ok() ? std::move(put) : id ? Result<int64_t>(0) : rows.value().last_number();
    return number.ok() ? number.value() : static_cast<int64_t>(note(std::move(number.status())));
}

Ptr<Request> MethodRun::read_rows(std::string_view collection) {
    if (step_ && collection == "progress") {
        return Request::rows(*step_, collection, nullptr);
    }
    Result<size_t> index = find_collection(collection);
    return index.ok() && step_
               ? Request::rows(*step_, collection, &instance_.of->declared.collections[index.value()].row)
               : Request::failed(&context_->system(), std::move(index.status()));
}

Status MethodRun::set_next(Body then) {
    if (next_) {
        return {Code::INVALID_STATE, "a function can yield or call only once; do the rest in the next function"};
    }
    next_ = std::move(then);
    return {};
}

Code MethodRun::yield(Body then) {
    if (!is_stream() || !Call::of(context_->envelope()->sender())) {
        return note({Code::INVALID_STATE, "only a method that is declared with a stream as its result can yield"});
    }
    if (const Code code = note(check_all_of(*result_)); code != Code::OK) {
        return code;
    }
    item_ = result_->payload();
    return note(set_next(std::move(then)));
}

Code MethodRun::call(Ptr<Request> request, Body then) {
    if (request->is_stream()) {
        return note({Code::INVALID, "a method can wait for one result, but not for a stream; start that as a task"});
    }
    const Code code = note(set_next(std::move(then)));
    if (code == Code::OK) {
        awaited_ = std::move(request);
    }
    return code;
}

Value *MethodRun::called(Status *error) {
    if (!answer_) {
        note({Code::INVALID_STATE, "only the function that follows motet_context_call() has a result to read"});
    } else if (answer_->ok()) {
        return answer_->value();
    } else if (Status failure(answer_->status().code(), answer_->status().message()); error) {
        *error = std::move(failure);
    } else {
        note(std::move(failure));
    }
    return nullptr;
}

}  // namespace motet::classes
