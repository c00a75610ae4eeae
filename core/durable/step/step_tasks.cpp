#include "core/durable/step/step_tasks.h"

#include <msgpack.hpp>

#include "core/base/text.h"
#include "core/durable/step/step_ref.h"
#include "core/durable/step/stored_message.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/path.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/local/message/fields.h"
#include "core/store/rules.h"

namespace motet::durable {

namespace {

constexpr int64_t kLongestTaskWait = kMaxDelay / kMillisecond;
constexpr int32_t kDefaultTaskAttempts = 50;  // whose pauses add up to about 21 hours

Status check_task_text(const char *what, std::string_view text) {
    if (text.empty() || text.size() > kMaxStoredNameSize || printable(text) != text) {
        return {Code::INVALID, std::string("the ") + what + " of a task has 1 to " +
                                   std::to_string(kMaxStoredNameSize) + " bytes of printable text, and is not " +
                                   excerpt(text)};
    }
    return {};
}

Status check_task(const StepRef::TaskStart &start, const store::Message &call) {
    for (const auto &[what, text] : {std::pair("name", start.name),
                                     {"kind", start.kind},
                                     {"group", start.group.empty() ? start.name : start.group},
                                     {"id", start.retry_of.empty() ? start.name : start.retry_of}}) {
        if (Status valid = check_task_text(what, text); !valid.ok()) {
            return valid;
        }
    }
    const std::string task = "the task " + excerpt(start.name);
    if (Status valid = check_actor_name(std::string(start.kind)); !valid.ok()) {
        return {Code::INVALID, task + " has a kind that no class can have: " + valid.message()};
    }
    if (start.attempts < 0 || start.timeout < 0) {
        return {Code::INVALID, task + " has negative attempts, or a negative timeout; 0 or more is accepted"};
    }
    if (call.type.find('+') != std::string::npos || !entries_of_map(view_of(call.data))) {
        return {Code::INVALID, task + " has a " + call.type + ", but the call of a task is a MessagePack map"};
    }
    return {};
}

// Without a kind, it cancels.
void change_task(Step &step, store::Task task) {
    const bool is_outcome = step.handled && step.handled->is_of_task && step.handled->name == task.name;
    const bool is_first = step.has_task.insert_or_assign(task.name, !task.kind.empty()).second;
    const bool is_new = !task.kind.empty() && is_first && !is_outcome && !step.has_task.contains("");
    step.reminders.push_back(
        {store::Reminder::Change::cancel,
         {.actor = {task.path, task.key}, .count = task.count, .name = task.name, .is_of_task = true}});
    step.tasks.push_back(std::make_shared<const store::Task>(std::move(task)));
    if (is_new) {
        step.new_tasks.push_back(step.tasks.back());
    }
}

store::Task task_named(const DurableActor &actor, std::string_view name) {
    return {actor.id.path, actor.id.key, actor.partition->layout->count, std::string(name)};
}

// After a restore, or a failover that loses commits, a stored message is handled again although its task may have run.
// The task must then get the same id, or a provider would take it for a new one. So the id comes from the message.
// Returns an empty text if the step handles none.
std::string repeatable_task_id(Step *step, const std::string &name) {
    if (!step || !step->handled) {
        return "";
    }
    const int32_t earlier = step->task_starts[name]++;
    return derived_id(message_id_of(*step->handled) + ' ' + std::to_string(earlier) + ' ' + name);
}

}  // namespace

Status TaskTerms::check(const store::Task &task) {
    return !decode<TaskTerms>(view_of(task.terms)) ? unreadable_work("terms")
           : !Origin::is_readable(task.on_failure) ? unreadable_work("on_failure")
                                                   : Status();
}

TaskTerms TaskTerms::of(const store::Task &task) {
    return decode<TaskTerms>(view_of(task.terms)).value_or(TaskTerms());
}

std::string TaskTerms::encode() const {
    const ByteVector bytes = encode_value([&](BodyPacker &packer) {
        packer.pack_array(6).pack(id).pack(is_stream).pack(is_of_entity).pack(attempts).pack(timeout);
        packer.pack_array(2).pack(done.type).pack(done.data);
    });
    return {bytes.begin(), bytes.end()};
}

std::string TaskTerms::origin_of(const Origin::Callback &call) const {
    return Origin{.kind = Origin::Kind::outcome, .id = id, .done = call}.encode();
}

Status task_timeout(const store::Task &task, const TaskTerms &terms) {
    return {Code::TIMEOUT, "the task " + excerpt(task.name) + " of the kind " + task.kind + " has not ended within " +
                               std::to_string(terms.timeout) + " ms"};
}

const store::Task *refused_task(const Step &step, const Status &why) {
    const auto found = std::ranges::find_if(
        step.new_tasks, [&why](const store::TaskChange &task) { return why.is_about(store::subject_of(*task)); });
    return found == step.new_tasks.end() ? nullptr : found->get();
}

std::string describe_second_task(const store::Task &task) {
    return name_in_text({task.path, task.key}) + " already has a task " + excerpt(task.name) +
           " that has not ended; give each task a name of its own, or cancel the earlier one first";
}

void cancel_all_tasks(Step &step, const store::ActorId &actor) {
    step.has_task = {{"", false}};
    step.tasks.push_back(std::make_shared<const store::Task>(store::Task{actor.path, actor.key, 1, ""}));
}

Status StepRef::start_task(const TaskStart &start, TypeId type, Bytes payload, const Callbacks &callbacks,
                           const TraceContext &trace) const {
    Result<store::Message> call = make_row(type, payload);
    if (Status valid = call.ok() ? check_task(start, call.value()) : std::move(call.status()); !valid.ok()) {
        return valid;
    }
    const Layout &layout = *actor_.partition->layout;
    const store::Millis now = this->now();
    const auto half_of_id = [&] { return store::store_id_of(system().secret_number()); };
    TaskTerms terms{std::string(start.retry_of), start.is_stream, layout.has_entities(),
                    start.attempts > 0 ? start.attempts : kDefaultTaskAttempts,
                    std::min(start.timeout, kLongestTaskWait)};
    store::Task task = task_named(actor_, start.name);
    if (terms.id.empty()) {
        const OpenStep::Access open(actor_.open_step(), number_);
        terms.id = repeatable_task_id(open.step(), task.name);
    }
    if (terms.id.empty()) {
        terms.id = half_of_id();
        terms.id += half_of_id();
    }
    Origin::Callback failed;
    for (const auto &[given, stored] : {std::pair(callbacks.done, &terms.done), {callbacks.failed, &failed}}) {
        if (Status fits = set_callback(*stored, given); !fits.ok()) {
            return fits;
        }
    }
    if (Status fits = Contracts::of(system()).methods().check_call(call.value().type, start.is_stream, terms.done.type,
                                                                   failed.type);
        !fits.ok()) {
        drop(fits.message());  // see post()
        return fits;
    }
    task.kind = start.kind;
    task.serial = actor_.open_step().queue.next_serial(system().secret_number());
    task.started = now;
    task.due = now + std::clamp<store::Millis>(start.delay, 0, kLongestTaskWait);
    task.type = std::move(call.value().type);
    task.data = std::move(call.value().data);
    task.terms = terms.encode();
    task.group = start.group;
    task.deadline = terms.timeout > 0 ? now + terms.timeout : 0;
    if (!failed.type.empty()) {
        task.on_failure = terms.origin_of(failed);
        task.late = terms.timeout > 0 ? make_failure(Code::TIMEOUT, task_timeout(task, terms).message()).data : "";
    }
    const OpenStep::Access open(actor_.open_step(), number_);
    Result<Step *> step = open.writable(sizeof task + task.data.size() + task.terms.size() + task.on_failure.size() +
                                        task.late.size() + sizeof(store::Message));
    if (step.ok()) {
        const std::map<std::string, bool> &has_task = step.value()->has_task;
        if (const auto earlier = has_task.find(task.name); earlier != has_task.end() && earlier->second) {
            return {Code::INVALID, describe_second_task(task)};
        }
        task.trace = open.trace_of_send(trace, task.type, nullptr);
        change_task(*step.value(), std::move(task));
    }
    return std::move(step.status());
}

Status StepRef::cancel_task(std::string_view name) const {
    if (Status valid = check_task_text("name", name); !valid.ok()) {
        return valid;
    }
    const OpenStep::Access open(actor_.open_step(), number_);
    Result<Step *> step = open.writable(sizeof(store::Task) + sizeof(store::Message));
    if (step.ok()) {
        change_task(*step.value(), task_named(actor_, name));
    }
    return std::move(step.status());
}

const char *StepRef::task_id(std::string_view name) const {
    const OpenStep::Access open(actor_.open_step(), number_);
    Step *step = open.step();
    if (!step) {
        return "";
    }
    std::string id;
    if (name.empty()) {
        id = step->handled && step->handled->is_of_task ? Origin::of(*step->handled).id : "";
    } else {
        const auto last = std::find_if(step->tasks.rbegin(), step->tasks.rend(), [&](const store::TaskChange &task) {
            return task->name.empty() || task->name == name;
        });
        id = last == step->tasks.rend() ? "" : TaskTerms::of(**last).id;
    }
    return id.empty() ? "" : step->task_ids.emplace_front(std::move(id)).c_str();
}

}  // namespace motet::durable
