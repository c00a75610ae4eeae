#include "core/entity/step/step_ref.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/entity/step/origin.h"
#include "core/entity/step/schedule.h"
#include "core/entity/step/step_tasks.h"
#include "core/entity/step/stored_message.h"
#include "core/entity/step/unknown_fields.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/context.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/path.h"

namespace motet::durable {

static std::string unreadable(std::string_view reason) {
    return "cannot be read, and stays as it is: " + std::string(reason);
}

// Returns the error about a state that does not fit the program, and lets the console show it.
Status StepRef::unfit(const store::State &state, const std::string &how) const {
    const std::string text = "the stored " + printable(state.type) + " of " + name_in_text(actor_.id) + " " + how;
    actor_.queue_.faults().note_unreadable(actor_.id, state, text, system().clock().mono());
    return {Code::TYPE_MISMATCH, text};
}

Status StepRef::has_ended() const {
    return {Code::INVALID_STATE,
            name_in_text(actor_.id) + ": this step has ended with its handler; tell the actor a message instead"};
}

// Returns the open step, and adds to its size.
Result<Step *> StepRef::writable(size_t more) const {
    if (!actor_.history_.is_current(number_)) {
        return has_ended();
    }
    if (actor_.open_.empty()) {
        return Status(Code::INVALID_STATE,
                      name_in_text(actor_.id) +
                          " can change its store only in a step; a hook that follows a failure or an "
                          "interrupted handler can only read, because the actor may know dropped changes");
    }
    HeldStep &held = actor_.open_.front();
    if (held.cause && is_stream(held.cause->sender())) {
        return Status(Code::INVALID_STATE, name_in_text(actor_.id) +
                                               " can only read while it produces a stream, whose items leave before "
                                               "any commit; start a task, and let the caller follow its progress");
    }
    if (held.step->bytes + more > Step::kMaxBytes) {
        return Status(Code::TOO_LARGE, name_in_text(actor_.id) + ": this step would store " +
                                           std::to_string(held.step->bytes + more) +
                                           " bytes, but at most 16 MiB are accepted");
    }
    held.step->bytes += more;
    return held.step.get();
}

Status StepRef::check_readable() const {
    const int32_t version = actor_.partition->layout->settings.version;
    if (!actor_.history_.is_current(number_)) {
        return has_ended();
    }
    if (actor_.phase_ != DurableActor::Phase::started && actor_.load_.load() == 0) {
        return {Code::INVALID_STATE, name_in_text(actor_.id) + " has not loaded its state"};
    }
    if (actor_.state_ && actor_.state_->version > version) {
        return unfit(*actor_.state_, unreadable("it has the version " + std::to_string(actor_.state_->version) +
                                                ", but durable.version of this program is " + std::to_string(version)));
    }
    return actor_.rejection_.ok() ? Status() : Status(actor_.rejection_.code(), actor_.rejection_.message());
}

// Also checks that the state is readable. The search takes time, so it runs without the lock, once after each load.
Status StepRef::survey_fields(std::unique_lock<std::mutex> &lock) const {
    if (Status readable = check_readable();
        !readable.ok() || !actor_.state_ || actor_.of_state_.origin != 0 || actor_.of_state_.is_surveyed) {
        return readable;
    }
    const std::shared_ptr<const store::State> loaded = actor_.state_;
    lock.unlock();
    auto kept = find_kept_fields(Contracts::of(system()).reader_of(loaded->type), *loaded,
                                 actor_.partition->layout->settings.retired_fields);
    lock.lock();
    if (actor_.state_ == loaded && !kept.ok()) {
        actor_.rejection_ = unfit(*loaded, unreadable(kept.status().message()));
    } else if (actor_.state_ == loaded) {
        actor_.of_state_.kept = std::move(kept.value());
        actor_.of_state_.is_surveyed = true;
    }
    return check_readable();
}

Result<StepNumber> StepRef::state_origin() const {
    const std::lock_guard lock(actor_.mutex_);
    if (!actor_.history_.is_current(number_)) {
        return has_ended();
    }
    const Step *step = open_step();
    return step && step->save ? step->number : actor_.of_state_.origin;
}

Result<std::shared_ptr<const store::State>> StepRef::state() const {
    std::unique_lock lock(actor_.mutex_);
    if (Status readable = survey_fields(lock); !readable.ok()) {
        return readable;
    }
    actor_.of_state_.was_read = true;
    return actor_.open_.empty() ? actor_.state_ : actor_.open_.front().step->save.value_or(actor_.state_);
}

Status StepRef::reject_state(std::string_view reason) const {
    Result<std::shared_ptr<const store::State>> present = state();
    if (!present.ok() || !present.value()) {
        return present.ok() ? Status(Code::INVALID_STATE, name_in_text(actor_.id) + " has no state")
                            : std::move(present.status());
    }
    const std::lock_guard lock(actor_.mutex_);
    actor_.rejection_ = unfit(*present.value(), unreadable(reason));
    return {actor_.rejection_.code(), actor_.rejection_.message()};
}

// A program must not overwrite a state that it cannot understand, such as one that a newer version has written. A
// handler that reads the state finds that out and rejects it. If no handler has read it, the engine checks it here
// against the contract of its type. But readers skip unknown fields without an error, so the engine always looks for
// those that it does not keep. A deletion needs no such check, because it is meant to erase all fields.
Status StepRef::check_replacement(const store::State &loaded, bool was_read, const store::State *next) const {
    const Contracts &contracts = Contracts::of(system());
    if (!was_read) {
        const Status fits = next && next->type != loaded.type
                                ? Status(Code::TYPE_MISMATCH, "read it before a " + next->type + " replaces it")
                                : contracts.check(loaded.type, view_of(loaded.data));
        if (!fits.ok()) {
            return unfit(loaded, unreadable(fits.message()));
        }
    }
    const std::string loss = next ? describe_erased_fields(contracts.reader_of(loaded.type), loaded, *next,
                                                           actor_.partition->layout->settings.retired_fields)
                                  : "";
    return loss.empty() ? Status() : unfit(loaded, "stays as it is: " + loss);
}

// The numbers of a list that can be followed go on, or a follower that returns would take new rows for ones that it
// has.
void StepRef::delete_rows(Step &step) const {
    const Layout &layout = *actor_.partition->layout;
    for (size_t table = 0; table < layout.tables.size(); ++table) {
        StepRows &rows = step.changed_rows();
        rows.clear(table, INT64_MAX);
        rows.has_long_clear = layout.has_collections();
        if (table < layout.settings.row_lists.size()) {
            const store::Counter stored =
                actor_.of_state_.counters ? actor_.of_state_.counters[table] : store::Counter();
            store::Counter &counter = rows.counters.emplace(table, stored).first->second;
            const int64_t last = layout.can_be_followed(layout.tables[table]->collection) ? counter.last : 0;
            counter = {last, last};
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
        next = std::allocate_shared<store::State>(PoolAllocator<store::State>(),
                                                  store::State{std::move(row.value().type),
                                                               actor_.partition->layout->settings.version,
                                                               std::move(row.value().data)});
    }
    const Layout &layout = *actor_.partition->layout;
    const auto published = next && layout.settings.publishes_state ? published_row(system(), *next) : nullptr;
    std::unique_lock lock(actor_.mutex_);
    if (Status readable = next ? survey_fields(lock) : check_readable(); !readable.ok()) {
        return readable;
    }
    const Step *open = open_step();
    if (next && actor_.of_state_.kept && !(open && open->has_deleted())) {
        actor_.of_state_.kept->add_to(*next);
    }
    if (actor_.state_ && !actor_.of_state_.is_checked && (actor_.open_.empty() || !actor_.open_.front().step->save)) {
        const std::shared_ptr<const store::State> loaded = actor_.state_;
        const bool was_read = actor_.of_state_.was_read;
        lock.unlock();
        if (Status replaces = check_replacement(*loaded, was_read, next.get()); !replaces.ok()) {
            return replaces;
        }
        lock.lock();
        if (Status readable = check_readable(); !readable.ok()) {  // another thread can have rejected it meanwhile
            return readable;
        }
    }
    const auto earlier = actor_.open_.empty() ? nullptr : actor_.open_.front().step->save.value_or(nullptr);
    Result<Step *> step = writable(payload.size() - std::min(payload.size(), earlier ? earlier->data.size() : 0));
    if (step.ok() && !type) {  // a reminder would bring the actor back
        store::Reminder all{store::Reminder::Change::cancel, {}};
        all.message.actor = actor_.id;
        step.value()->reminders.push_back(std::move(all));
        delete_rows(*step.value());
        cancel_all_tasks(*step.value(), actor_.id);
    }
    if (step.ok() && published) {
        step.value()->changed_rows().changes[{layout.tables.size() - 1, 0}] = published;
    }
    if (step.ok()) {
        step.value()->save = std::move(next);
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
                     const std::optional<Callbacks> &callbacks) const {
    const Cell *cell = Cell::from(&target);
    const DurableActor *receiver = DurableActor::of(cell);
    std::shared_ptr<const Layout> layout;
    std::optional<std::string> key;
    if (receiver) {
        layout = receiver->partition->layout;
        key = receiver->id.key;
    } else if (const EntityRef *entity = EntityRef::from(&target)) {
        const std::string path = host_path(entity->group().name());
        key = unescape_name(entity->escaped_key());
        layout = actor_.queue_.find_layout(path);
        if (!layout && !entity->group().next_receiver(entity->escaped_key()) &&
            !system().extensions().entities()->lacks_store(entity->group().name())) {
            entity->group().look_up();
            layout = std::make_shared<const Layout>(Layout{.path = path, .settings = {}, .is_keyed = true});
        }
        if (!layout || !layout->has_entities()) {
            return {Code::NOT_FOUND, "a post needs a durable target, but " + entity->path() + " is not hosted as one"};
        }
    } else if (cell) {
        layout = actor_.queue_.find_layout(cell->tree().local_path());
    } else if (const Result<ActorPath> path = ActorPath::parse(target.path()); path.ok()) {
        layout = actor_.queue_.find_layout(path.value().local_text());
        if (layout && layout->is_plain() && !system().is_own(path.value().address.value_or(system().address()))) {
            layout = nullptr;  // that is another actor, which may have another store
        }
    }
    if (!layout) {
        return {Code::NOT_FOUND, "a post needs a durable target, but this node has not spawned " +
                                     target.public_path() +
                                     " as one; a node that only sends spawns it without a handler"};
    }
    if (Status reaches = layout->check_post ? layout->check_post() : Status(); !reaches.ok()) {
        return reaches;
    }
    Result<store::Message> row = make_post(*layout, std::move(key), type, payload, trace);
    if (!row.ok()) {
        return std::move(row.status());
    }
    Origin origin{callbacks ? Origin::Kind::call : Origin::Kind::actor, actor_.id.key, actor_.id.path,
                  actor_.partition->layout->count, layout->has_entities()};
    if (callbacks) {
        for (const auto &[given, stored] :
             {std::pair(callbacks->done, &origin.done), {callbacks->failed, &origin.failed}}) {
            if (Status fits = set_callback(*stored, given); !fits.ok()) {
                return fits;
            }
        }
    }
    row.value().origin = origin.encode();
    const std::lock_guard lock(actor_.mutex_);
    Result<Step *> step = writable(size_of(row.value()));
    if (step.ok()) {
        step.value()->posts.push_back({std::move(row.value()), "", 0});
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
    const std::lock_guard lock(actor_.mutex_);
    Result<Step *> step = writable(size_of(change.message));
    if (step.ok()) {
        step.value()->reminders.push_back(std::move(change));
    }
    return std::move(step.status());
}

Status StepRef::remind(std::string_view name, std::string_view schedule, TypeId type, Bytes payload) const {
    using Change = store::Reminder::Change;
    Result<FirstTime> first = first_time(schedule, wall_time(system()));
    Result<store::Message> row = first.ok() ? make_row(type, payload) : std::move(first.status());
    if (!row.ok()) {
        return std::move(row.status());
    }
    row.value().due = first.value().due;
    row.value().schedule = first.value().repeats ? schedule : "";
    return change_reminder(name, {first.value().repeats ? Change::renew : Change::replace, std::move(row.value())});
}

Status StepRef::cancel_reminder(std::string_view name) const {
    return change_reminder(name, {store::Reminder::Change::cancel, {}});
}

Step *StepRef::open_step() const {
    return actor_.history_.is_current(number_) && !actor_.open_.empty() ? actor_.open_.front().step.get() : nullptr;
}

int32_t StepRef::attempt() const {
    const std::lock_guard lock(actor_.mutex_);
    const Step *step = open_step();
    return step && step->handled ? step->handled->attempts + 1 : 0;
}

std::optional<store::State> StepRef::outcome(bool with_data) const {
    const std::lock_guard lock(actor_.mutex_);
    const Step *step = open_step();
    if (!step || !step->handled || Origin::kind_of(*step->handled) != Origin::Kind::outcome) {
        return std::nullopt;
    }
    return store::State{Contracts::of(system()).present_name(step->handled->type), 0,
                        with_data ? step->handled->data : ""};
}

const char *StepRef::message_id() const {
    const std::lock_guard lock(actor_.mutex_);
    Step *step = open_step();
    if (step && step->handled && step->message_id.empty()) {
        step->message_id = message_id_of(*step->handled);
    }
    return step ? step->message_id.c_str() : "";
}

// A task that lives as long as its actor sends nothing but late messages. While no step is unconfirmed they go straight
// to their target, so that the task learns of a full mailbox or a closed system as any other sender does.
Code StepRef::tell(ActorRef &target, Envelope *message) const {
    bool follows_its_step = false;
    {
        const std::lock_guard lock(actor_.mutex_);
        follows_its_step = !actor_.history_.is_current(number_) && !actor_.history_.is_dropped(number_);
    }
    return message && follows_its_step && actor_.is_settled() ? target.deliver(message)
                                                              : actor_.send_in(number_, &target, message);
}

// The reply to a post is a part of its step. As with an ask, only the first one counts.
Code StepRef::reply(const ActorRef *asker, TypeId type, Bytes payload, const TraceContext &trace) const {
    if (asker) {
        return actor_.send_in(number_, asker, Envelope::make(type, payload, &actor_.cell_, trace));
    }
    std::unique_lock lock(actor_.mutex_);
    Step *step = open_step();
    if (!step || !step->handled) {
        lock.unlock();
        return Context::answer(actor_.cell_, nullptr, type, payload, trace);
    }
    if (actor_.failure_.ok()) {
        actor_.failure_ = refusal_in(type, payload);
    }
    Result<store::Message> row = step->reply ? store::Message() : make_reply(*step->handled, type, payload, trace);
    if (!row.ok()) {
        lock.unlock();
        drop("its reply cannot be stored: " + row.status().message());
    } else if (!row.value().type.empty()) {
        step->bytes += size_of(row.value());
        step->reply = std::make_unique<store::Message>(std::move(row.value()));
    }
    return row.status().code();
}

void StepRef::drop(std::string_view reason, bool has_unfit_state) const {
    Status dropped(Code::FAILED, std::string(reason.empty() ? code_text(Code::FAILED) : reason));
    const std::lock_guard lock(actor_.mutex_);
    if (actor_.history_.is_current(number_) && actor_.drop_reason_.ok()) {
        actor_.drop_reason_ = std::move(dropped);
        if (!actor_.open_.empty()) {
            actor_.open_.front().has_unfit_state = has_unfit_state;
        }
    }
}

}  // namespace motet::durable
