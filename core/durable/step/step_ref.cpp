#include "core/durable/step/step_ref.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/durable/schedule/schedule.h"
#include "core/durable/step/indexes.h"
#include "core/durable/step/origin.h"
#include "core/durable/step/step_tasks.h"
#include "core/durable/step/stored_message.h"
#include "core/durable/step/unknown_fields.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/context.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/flow/answer.h"
#include "core/local/actor/path.h"
#include "core/local/message/value_check.h"
#include "core/store/rules.h"

namespace motet::durable {

static std::string unreadable(std::string_view reason) {
    return "cannot be read, and stays as it is: " + std::string(reason);
}

// Returns the error about a state that does not fit the program, and lets the console show it.
Status StepRef::unfit(const store::State &state, const std::string &how) const {
    const std::string text = "the stored " + printable(state.type) + " of " + name_in_text(actor_.id) + " " + how;
    if (actor_.open_step().queue.faults().note_unreadable(actor_.id, state, text, system().clock().mono())) {
        system().log().warning(printable(text));
    }
    return {Code::TYPE_MISMATCH, text};
}

Status StepRef::check_readable(const OpenStep::Access &open) const {
    const int32_t version = actor_.partition->layout->settings.version;
    if (Status running = open.check_running(); !running.ok()) {
        return running;
    }
    if (!open.has_loaded()) {
        return {Code::INVALID_STATE, name_in_text(actor_.id) + " has not loaded its state"};
    }
    const KnownState &known = open.state();
    if (known.value && known.value->version > version) {
        return unfit(*known.value, unreadable("it has the version " + std::to_string(known.value->version) +
                                              ", but the class has the version " + std::to_string(version)));
    }
    if (known.value && !known.unknown_collection.empty()) {
        return unfit(*known.value, unreadable(describe_unknown({known.unknown_collection}, *actor_.partition->layout)));
    }
    return known.rejection;
}

// Also checks that the state is readable. The search takes time, so it runs without the lock, once after each load.
Status StepRef::survey_fields(OpenStep::Access &open) const {
    KnownState &known = open.state();
    if (Status readable = check_readable(open);
        !readable.ok() || !known.value || known.origin != 0 || known.is_surveyed) {
        return readable;
    }
    const std::shared_ptr<const store::State> loaded = known.value;
    auto kept = open.unlocked([&] {
        const Contracts &contracts = Contracts::of(system());
        const Layout &layout = *actor_.partition->layout;
        return find_kept_fields(contracts.reader_of(loaded->type), *loaded, layout,
                                actor_.open_step().queue.dispensable(layout), contracts.releases());
    });
    if (known.value == loaded && !kept.ok()) {
        known.rejection = unfit(*loaded, unreadable(kept.status().message()));
    } else if (known.value == loaded) {
        known.kept = std::move(kept.value());
        known.is_surveyed = true;
    }
    return check_readable(open);
}

// A step can be dropped long after its handler has saved the fields. The state then has an earlier origin again.
bool StepRef::must_load() const {
    const OpenStep::Access open(actor_.open_step(), number_);
    if (!open.check_running().ok()) {
        return true;
    }
    const Step *step = open.step();
    const StepNumber origin = step && step->save ? step->number : open.state().origin;
    return std::exchange(open.state().origin_of_fields, origin) != origin;
}

// A key can need a save although its fields are unchanged. Only a key with a state is listed, so its first row needs
// one. And only the state has the version that keeps older code away from all that the step has stored. A key that the
// step has deleted is brought back only for work that will run one of its methods.
bool StepRef::must_save() const {
    const int32_t version = actor_.partition->layout->settings.version;
    const OpenStep::Access open(actor_.open_step(), number_);
    const Step *step = open.step();
    if (!step) {
        return false;
    }
    if (const std::shared_ptr<const store::State> state = step->save.value_or(open.state().value)) {
        return state->version < version && (step->rows || !step->reminders.empty() || !step->posts.empty());
    }
    const auto is_put = [](const auto &change) { return change.second != nullptr; };
    const auto is_set = [](const store::Reminder &each) { return each.change != store::Reminder::Change::cancel; };
    const auto is_start = [](const auto &task) { return !task->type.empty(); };
    const auto concerns_key = [step](const store::Post &post) {
        const Origin origin = Origin::of(post.message);
        return !step->has_deleted() || !origin.done.type.empty() || !origin.failed.type.empty() ||
               post.message.actor == post.message.sender;
    };
    return (step->rows && std::ranges::any_of(step->rows->changes, is_put)) ||
           (version > 0 &&
            (std::ranges::any_of(step->posts, concerns_key) || std::ranges::any_of(step->reminders, is_set) ||
             std::ranges::any_of(step->tasks, is_start)));
}

// A class reads its state before each method, so the call has not run, and can wait if there is anything to wait for.
Status StepRef::drop_unread(const OpenStep::Access &open, Status error) const {
    const TypeId of_class = actor_.open_step().of_class;
    const char *name = of_class != 0 && error.code() == Code::TYPE_MISMATCH ? system().types().name(of_class) : nullptr;
    return open.drop_if_unfit(std::move(error), name && Contracts::of(system()).has_other_host(name));
}

Result<std::shared_ptr<const store::State>> StepRef::state() const {
    OpenStep::Access open(actor_.open_step(), number_);
    if (Status readable = survey_fields(open); !readable.ok()) {
        return drop_unread(open, std::move(readable));
    }
    const Step *step = open.step();
    return step && step->save ? *step->save : open.state().value;
}

Status StepRef::reject_state(std::string_view reason) const {
    Result<std::shared_ptr<const store::State>> present = state();
    if (!present.ok() || !present.value()) {
        return present.ok() ? Status(Code::INVALID_STATE, name_in_text(actor_.id) + " has no state")
                            : std::move(present.status());
    }
    const OpenStep::Access open(actor_.open_step(), number_);
    const Status &rejection = open.state().rejection = unfit(*present.value(), unreadable(reason));
    return drop_unread(open, rejection);
}

// A program must not overwrite a state that it cannot understand, such as one that a newer release has written. Its
// class reads the state before each method, and rejects one that it cannot decode. But readers skip unknown fields
// without an error, so the engine looks for those that it does not keep. A deletion needs no such check, because it is
// meant to erase all fields.
Status StepRef::check_replacement(const store::State &loaded, const store::State &next) const {
    if (loaded.type != next.type) {
        return unfit(loaded, unreadable("it is not a state of " + next.type + "; a class must keep its stored name"));
    }
    const Contracts &contracts = Contracts::of(system());
    const contract::Schema *reader = contracts.reader_of(loaded.type);
    const std::string loss =
        reader ? describe_erased_fields(*reader, loaded, next,
                                        actor_.open_step().queue.dispensable(*actor_.partition->layout),
                                        contracts.releases())
               : "";
    return loss.empty() ? Status() : unfit(loaded, "stays as it is: " + loss);
}

// The numbers of a list that can be followed go on, or a follower that returns would take new rows for ones that it
// has.
void StepRef::delete_rows(const OpenStep::Access &open) const {
    const Layout &layout = *actor_.partition->layout;
    for (size_t table = 0; table < layout.tables.size(); ++table) {
        StepRows &rows = open.step()->changed_rows();
        rows.clear(table, INT64_MAX);
        rows.has_long_clear = layout.has_collections();
        if (table < layout.settings.row_lists.size()) {
            const store::Counter kept =
                layout.can_be_followed(layout.tables[table]->collection) ? open.counter(table) : store::Counter();
            rows.counters[table] = {kept.last, kept.last, kept.incarnation};
        }
    }
}

// Only the state from the store is checked. This program has written all later ones, so they cost nothing.
Status StepRef::save(std::optional<TypeId> type, Bytes payload) const {
    std::shared_ptr<store::State> next;
    if (type) {
        Result<store::Message> row = make_row(*type, payload);
        if (!row.ok()) {
            return std::move(row.status());
        }
        if (const TypeId of_class = actor_.open_step().of_class; of_class != 0 && *type != of_class) {
            return {Code::INVALID, "a state has the name of its class as its type, and not " + row.value().type};
        }
        next = std::allocate_shared<store::State>(PoolAllocator<store::State>(),
                                                  store::State{std::move(row.value().type),
                                                               actor_.partition->layout->settings.version,
                                                               std::move(row.value().data)});
    }
    const Layout &layout = *actor_.partition->layout;
    auto published = next && layout.settings.publishes_state ? published_row(system(), *next) : nullptr;
    Status fits = published ? check_indexed_values(*layout.tables.back(), published->json) : Status();
    if (fits.ok() && !payload.empty() && actor_.open_step().of_class != 0) {
        fits = check_stored_value(payload, 0);
    }
    if (!fits.ok()) {
        return {fits.code(), "the state of " + name_in_text(actor_.id) + " cannot be stored: " + fits.message()};
    }
    OpenStep::Access open(actor_.open_step(), number_);
    if (Status readable = next ? survey_fields(open) : check_readable(open); !readable.ok()) {
        return open.drop_if_unfit(std::move(readable));
    }
    const KnownState &known = open.state();
    if (next && known.kept && !(open.step() && open.step()->has_deleted())) {
        known.kept->add_to(*next);
        published = published ? published_row(system(), *next) : nullptr;
    }
    if (next && known.value && !known.is_checked && !(open.step() && open.step()->save)) {
        Status replaces = open.unlocked([&, loaded = known.value] { return check_replacement(*loaded, *next); });
        if (!replaces.ok()) {
            return open.drop_if_unfit(std::move(replaces));
        }
        if (Status readable = check_readable(open); !readable.ok()) {  // another thread can have rejected it meanwhile
            return readable;
        }
    }
    const auto earlier = open.step() ? open.step()->save.value_or(nullptr) : nullptr;
    Result<Step *> step = open.writable(payload.size() - std::min(payload.size(), earlier ? earlier->data.size() : 0));
    if (step.ok() && !type) {  // a reminder would bring the actor back
        store::Reminder all{store::Reminder::Change::cancel, {}};
        all.message.actor = actor_.id;
        step.value()->reminders.push_back(std::move(all));
        delete_rows(open);
        cancel_all_tasks(*step.value(), actor_.id);
    }
    if (step.ok() && published) {
        step.value()->changed_rows().changes[{layout.tables.size() - 1, 0}] = published;
    }
    if (step.ok()) {
        step.value()->save = std::move(next);
        open.state().origin_of_fields = type ? step.value()->number : -1;
    }
    return std::move(step.status());
}

// The limits of backlogs and reads count only the payload of a row, so what is stored beside it must be small.
Status StepRef::set_callback(Origin::Callback &stored, const Callback &given) {
    constexpr size_t kMaxSize = size_t{16} << 10;
    if (given.type == 0) {
        return {};
    }
    Result<store::Message> row = make_row(given.type, given.payload);
    if (row.ok() && given.payload.size() > kMaxSize) {
        return {Code::TOO_LARGE,
                "the arguments of " + row.value().type + " have " + std::to_string(given.payload.size()) +
                    " bytes, but a call that gets an outcome can have 16 KiB; keep the rest in the state"};
    }
    if (row.ok()) {
        stored = {std::move(row.value().type), std::move(row.value().data)};
    }
    return std::move(row.status());
}

// A post is a row in the store of this node, so it arrives only if the target reads the same store. The row also needs
// the partitions of the target, which are known for a target that this node has spawned as durable, and for entities
// whose host it has found. Before that, a post to an entity is stored with a guess, which the store corrects.
Status StepRef::post(ActorRef &target, TypeId type, Bytes payload, const TraceContext &trace,
                     const Callbacks &callbacks) const {
    const Cell *cell = Cell::from(&target);
    std::shared_ptr<const Layout> layout;
    std::optional<std::string> key;
    if (const DurableActor *receiver = DurableActor::of(cell)) {
        layout = receiver->partition->layout;
        key = receiver->id.key;
    } else if (const EntityRef *entity = EntityRef::from(&target)) {
        const std::string path = host_path(entity->group().name());
        key = unescape_name(entity->escaped_key());
        layout = actor_.open_step().queue.find_layout(path);
        if (Status callable = layout ? Status() : Contracts::of(system()).check_not_tasks(entity->group().name());
            !callable.ok()) {
            return callable;
        }
        if (!layout && !entity->group().next_receiver(entity->escaped_key()) &&
            !system().extensions().entities()->lacks_store(entity->group().name())) {
            entity->group().look_up();
            layout = std::make_shared<const Layout>(Layout{.path = path, .settings = {}, .is_keyed = true});
        }
        if (!layout || !layout->has_entities()) {
            return {Code::NOT_FOUND, "a post needs a durable target, but " + entity->path() + " is not hosted as one"};
        }
    } else if (cell) {
        layout = actor_.open_step().queue.find_layout(cell->tree().local_path());
    } else if (const Result<ActorPath> path = ActorPath::parse(target.path()); path.ok()) {
        layout = actor_.open_step().queue.find_layout(path.value().local_text());
        if (layout && layout->is_plain() && !system().is_own(path.value().address.value_or(system().address()))) {
            layout = nullptr;  // that is another actor, which may have another store
        }
    }
    if (!layout) {
        return {Code::NOT_FOUND, "a post needs a durable target, but this node has not spawned " +
                                     target.public_path() + " from a durable class"};
    }
    if (Status reaches = layout->check_post ? layout->check_post() : Status(); !reaches.ok()) {
        return reaches;
    }
    Result<store::Message> row = make_post(*layout, std::move(key), type, payload);
    if (!row.ok()) {
        return std::move(row.status());
    }
    Origin origin{Origin::Kind::call, "", actor_.partition->layout->count};
    for (const auto &[given, stored] : {std::pair(callbacks.done, &origin.done), {callbacks.failed, &origin.failed}}) {
        if (Status fits = set_callback(*stored, given); !fits.ok()) {
            return fits;
        }
    }
    const contract::Methods &methods = Contracts::of(system()).methods();
    if (Status fits = methods.check_call(row.value().type, false, origin.done.type, origin.failed.type); !fits.ok()) {
        drop(fits.message());
        return fits;
    }
    row.value().origin = origin.encode();
    row.value().sender = actor_.id;
    row.value().line = store::line_of(row.value().actor.key, actor_.id);
    const OpenStep::Access open(actor_.open_step(), number_);
    Result<Step *> step = open.writable(size_of(row.value()));
    if (step.ok()) {
        row.value().trace = open.trace_of_send(trace, row.value().type, &row.value().actor);
        step.value()->posts.push_back({std::move(row.value()), ""});
    }
    return std::move(step.status());
}

Status StepRef::change_reminder(std::string_view name, store::Reminder change) const {
    if (name.empty() || name.size() > kMaxStoredNameSize || printable(name) != name) {
        return {Code::INVALID, "the name of a reminder has 1 to " + std::to_string(kMaxStoredNameSize) +
                                   " bytes of printable text, and is not " + excerpt(name)};
    }
    change.message.actor = actor_.id;
    change.message.count = actor_.partition->layout->count;
    change.message.name = name;
    const OpenStep::Access open(actor_.open_step(), number_);
    Result<Step *> step = open.writable(size_of(change.message));
    if (step.ok()) {
        change.message.trace = open.trace_of_handler();
        step.value()->reminders.push_back(std::move(change));
    }
    return std::move(step.status());
}

Status StepRef::remind(std::string_view name, std::string_view schedule, TypeId type, Bytes payload) const {
    using Change = store::Reminder::Change;
    Result<FirstTime> first = first_time(schedule, now());
    Result<store::Message> row = first.ok() ? make_row(type, payload) : std::move(first.status());
    if (!row.ok()) {
        return std::move(row.status());
    }
    if (Status callable = Contracts::of(system()).methods().check_call(row.value().type); !callable.ok()) {
        return callable;
    }
    row.value().due = first.value().due;
    row.value().schedule = first.value().repeats ? schedule : "";
    if (schedule.starts_with("every")) {
        row.value().origin = Origin{.first = first.value().due}.encode();
    }
    return change_reminder(name, {first.value().repeats ? Change::renew : Change::replace, std::move(row.value())});
}

Status StepRef::cancel_reminder(std::string_view name) const {
    return change_reminder(name, {store::Reminder::Change::cancel, {}});
}

// The clock is read at the first use, so other steps pay nothing. It can have been set back since a reminder was found
// due, but a handler that compares the time with its deadline must find that it has come.
store::Millis StepRef::now() const {
    const OpenStep::Access open(actor_.open_step(), number_);
    Step *step = open.step();
    if (step && step->now == 0) {
        const bool was_due = step->handled && step->handled->due < store::kAtClaim;
        step->now = std::max(wall_time(system()), was_due ? step->handled->due : 0);
    }
    return step ? step->now : wall_time(system());
}

int32_t StepRef::attempt() const {
    const OpenStep::Access open(actor_.open_step(), number_);
    const Step *step = open.step();
    return step && step->handled ? step->handled->attempts + 1 : 0;
}

const char *StepRef::message_id() const {
    const OpenStep::Access open(actor_.open_step(), number_);
    Step *step = open.step();
    if (step && step->handled && step->message_id.empty()) {
        step->message_id = message_id_of(*step->handled);
    }
    return step ? step->message_id.c_str() : "";
}

// The reply to a post is a part of its step. As with an ask, only the first one counts.
Code StepRef::reply(const ActorRef *asker, TypeId type, Bytes payload, const TraceContext &trace) const {
    OpenStep &open_step = actor_.open_step();
    if (asker) {
        return open_step.send(number_, asker, make_answer(open_step.cell, type, payload, trace));
    }
    const std::optional<Status> stored = store_reply(type, payload, trace);
    if (!stored) {
        return Context::answer(open_step.cell, nullptr, type, payload, trace);
    }
    if (!stored->ok()) {
        drop("its result cannot be stored: " + stored->message());
    }
    return stored->code();
}

// Returns nothing unless the step handles a stored message.
std::optional<Status> StepRef::store_reply(TypeId type, Bytes payload, const TraceContext &trace) const {
    const OpenStep::Access open(actor_.open_step(), number_);
    Step *step = open.step();
    if (!step || !step->handled) {
        return std::nullopt;
    }
    open.note_reply(type, payload);
    Result<store::Message> row = step->reply ? store::Message() : make_reply(*step->handled, type, payload);
    if (row.ok() && !row.value().type.empty()) {
        row.value().trace = trace.none() ? open.trace_of_handler() : stored_trace(system(), trace);
        step->bytes += size_of(row.value());
        step->reply = std::make_unique<store::Message>(std::move(row.value()));
    }
    return std::move(row.status());
}

void StepRef::drop(std::string_view reason) const {
    Status dropped(Code::FAILED, std::string(reason.empty() ? code_text(Code::FAILED) : reason));
    const OpenStep::Access open(actor_.open_step(), number_);
    open.drop(std::move(dropped));
}

}  // namespace motet::durable
