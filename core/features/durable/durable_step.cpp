// What the handler of a durable actor can do in its step.
#include "core/base/patience.h"
#include "core/base/text.h"
#include "core/features/contract/contracts.h"
#include "core/features/durable/durable_actor.h"
#include "core/features/durable/schedule.h"
#include "core/features/durable/stored_message.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/path.h"

namespace motet::durable {

static Status unreadable_state(const store::ActorId &id, const store::State &state, std::string_view reason) {
    return {Code::TYPE_MISMATCH, "the stored " + printable(state.type) + " of " + id.path +
                                     (id.key.empty() ? "" : " with the key " + excerpt(id.key)) +
                                     " cannot be read, and stays as it is: " + std::string(reason)};
}

// Stands for the target of an ask while earlier steps are unconfirmed.
class DurableActor::AskTarget final : public ActorRef {
  public:
    AskTarget(Cell &asker, ActorRef &target) : asker_(&asker), target_(&target) {}

    Code deliver(Envelope *envelope) override {
        OwnedEnvelope message(envelope);
        const Code code = DurableActor::of(asker_.get())->send_outside(target_.get(), message);
        return code == Code::OK ? code : system().dead_letters().take(message.release(), code, *target_);
    }
    void deliver_system(SystemMessage *message) override { target_->deliver_system(message); }
    System &system() const override { return target_->system(); }
    std::string path() const override { return target_->path(); }
    uint64_t incarnation() const override { return target_->incarnation(); }

  private:
    const Ptr<Cell> asker_;
    const Ref target_;
};

Ref DurableActor::ask_target(ActorRef &target) {
    return is_settled() ? Ref(&target) : Ref::adopt(new AskTarget(cell_, target));
}

Code DurableActor::send_outside(const ActorRef *target, OwnedEnvelope &message) {
    if (output_.bytes() >= Output::kMaxBytes) {
        return Code::QUEUE_FULL;
    }
    HeldList held(1);
    held.front().add(target, std::move(message));
    if (const std::lock_guard lock(mutex_); !is_stale()) {
        output_.append(held);
    }
    if (!held.empty()) {
        held.front().lose(cell_, Code::OUTCOME_UNKNOWN, cell_.path() + " has lost the steps before this message");
    }
    output_.flush();
    return Code::OK;
}

Code DurableActor::send(const ActorRef *target, Envelope *envelope) {
    OwnedEnvelope message(envelope);
    if (!message) {
        return Code::NO_MEMORY;
    }
    if (const std::lock_guard lock(mutex_); !open_.empty()) {
        Held &held = open_.front();
        if (held.bytes >= Output::kMaxBytes && !held.sends.empty()) {
            return Code::QUEUE_FULL;
        }
        held.add(target, std::move(message));
        return Code::OK;
    }
    return send_outside(target, message);
}

// Returns the open step, and adds to its size.
Result<Step *> DurableActor::writable_step(size_t more) {
    if (open_.empty()) {
        return Status(Code::INVALID_STATE, id.path + " can change its store only while it handles a message or starts");
    }
    Held &held = open_.front();
    if (held.cause && is_stream(held.cause->sender())) {
        return Status(Code::INVALID_STATE,
                      id.path + ": the handler of a stream can only read; use an ask for a change");
    }
    if (held.step->bytes + more > Step::kMaxBytes) {
        return Status(Code::TOO_LARGE, id.path + ": this step would store " + std::to_string(held.step->bytes + more) +
                                           " bytes, but at most 16 MiB are accepted");
    }
    held.step->bytes += more;
    return held.step.get();
}

Status DurableActor::check_readable() const {
    const int32_t version = partition->layout->settings.version;
    if (phase_ != Phase::started && load_.load() == 0) {
        return {Code::INVALID_STATE, id.path + " has not loaded its state"};
    }
    if (state_ && state_->version > version) {
        return unreadable_state(id, *state_,
                                "it has the version " + std::to_string(state_->version) +
                                    ", but durable.version of this program is " + std::to_string(version));
    }
    return rejection_.ok() ? Status() : Status(rejection_.code(), rejection_.message());
}

Result<std::shared_ptr<const store::State>> DurableActor::state() {
    const std::lock_guard lock(mutex_);
    if (Status readable = check_readable(); !readable.ok()) {
        return readable;
    }
    was_read_ = true;
    return open_.empty() ? state_ : open_.front().step->save.value_or(state_);
}

Status DurableActor::reject_state(std::string_view reason) {
    Result<std::shared_ptr<const store::State>> present = state();
    if (!present.ok() || !present.value()) {
        return present.ok() ? Status(Code::INVALID_STATE, id.path + " has no state") : std::move(present.status());
    }
    const std::lock_guard lock(mutex_);
    rejection_ = unreadable_state(id, *present.value(), reason);
    return {rejection_.code(), rejection_.message()};
}

Status DurableActor::save(std::optional<TypeId> type, Bytes payload) {
    std::shared_ptr<const store::State> next;
    if (type) {
        Result<store::Message> row = make_row(*type, payload);
        if (!row.ok()) {
            return std::move(row.status());
        }
        next = std::allocate_shared<store::State>(PoolAllocator<store::State>(),
                                                  store::State{std::move(row.value().type),
                                                               partition->layout->settings.version,
                                                               std::move(row.value().data)});
    }
    std::unique_lock lock(mutex_);
    const std::shared_ptr<const store::State> unread = is_checked_ || was_read_ ? nullptr : state_;
    if (unread) {  // no reader has had the chance to reject it
        lock.unlock();
        const Status fits = next && next->type != unread->type
                                ? Status(Code::TYPE_MISMATCH, "read it before a " + next->type + " replaces it")
                                : Contracts::of(cell_.system()).check(unread->type, view_of(unread->data));
        if (!fits.ok()) {
            return unreadable_state(id, *unread, fits.message());
        }
        lock.lock();
    }
    if (Status readable = check_readable(); !readable.ok()) {
        return readable;
    }
    const auto earlier = open_.empty() ? nullptr : open_.front().step->save.value_or(nullptr);
    Result<Step *> step = writable_step(payload.size() - std::min(payload.size(), earlier ? earlier->data.size() : 0));
    if (step.ok()) {
        step.value()->save = std::move(next);
    }
    return std::move(step.status());
}

Status DurableActor::post(ActorRef &target, TypeId type, Bytes payload, const TraceContext &trace) {
    const Cell *cell = Cell::from(&target);
    const DurableActor *receiver = of(cell);
    std::shared_ptr<const Layout> layout;
    if (receiver) {
        layout = receiver->partition->layout;
    } else if (cell) {
        layout = queue_.find_layout(cell->tree().local_path());
    } else if (const Result<ActorPath> path = ActorPath::parse(target.path()); path.ok()) {
        layout = queue_.find_layout(path.value().local_text());
        if (layout && layout->is_plain() &&
            !cell_.system().is_own(path.value().address.value_or(cell_.system().address()))) {
            layout = nullptr;  // that is another actor, which may have another store
        }
    }
    if (!layout) {
        return {Code::NOT_FOUND, "a post needs a durable target, but this node has not spawned " + target.path() +
                                     " as one; a node that only sends spawns it without a handler"};
    }
    if (Status reaches = layout->check_post ? layout->check_post(queue_) : Status(); !reaches.ok()) {
        return reaches;
    }
    Result<store::Message> row = make_post(
        cell_.system(), *layout, receiver ? std::optional(receiver->id.key) : std::nullopt, type, payload, trace);
    if (!row.ok()) {
        return std::move(row.status());
    }
    const std::lock_guard lock(mutex_);
    Result<Step *> step = writable_step(size_of(row.value()));
    if (step.ok()) {
        step.value()->posts.push_back({std::move(row.value()), "", 0});
    }
    return std::move(step.status());
}

Status DurableActor::accept_post(const Envelope &post) {
    constexpr uint8_t kNoFields[] = {0x80};
    Result<store::Post> opened = patiently([&] { return open_post(cell_.system(), *partition->layout, id.key, post); });
    if (!opened.ok()) {
        return std::move(opened.status());
    }
    begin(&post);
    patiently([&] {
        const std::lock_guard lock(mutex_);
        Step &step = *open_.front().step;
        step.bytes = size_of(opened.value().message);
        step.posts.push_back(std::move(opened.value()));
    });
    if (post.sender()) {
        patiently([&] { send(post.sender(), Envelope::certain(types::posted, kNoFields, &cell_, post.trace())); });
    }
    end(Code::OK, {});
    return {};
}

Status DurableActor::change_reminder(std::string_view name, store::Reminder change) {
    if (name.empty() || name.size() > kMaxStoredNameSize || printable(name) != name) {
        return {Code::INVALID, "the name of a reminder has 1 to " + std::to_string(kMaxStoredNameSize) +
                                   " bytes of printable text, and is not " + excerpt(name)};
    }
    change.message.actor = id;
    change.message.count = partition->layout->count;
    change.message.name = name;
    const std::lock_guard lock(mutex_);
    Result<Step *> step = writable_step(size_of(change.message));
    if (step.ok()) {
        step.value()->reminders.push_back(std::move(change));
    }
    return std::move(step.status());
}

Status DurableActor::remind(std::string_view name, std::string_view schedule, TypeId type, Bytes payload) {
    using Change = store::Reminder::Change;
    Result<FirstTime> first = first_time(schedule, wall_time(cell_.system()));
    Result<store::Message> row = first.ok() ? make_row(type, payload) : std::move(first.status());
    if (!row.ok()) {
        return std::move(row.status());
    }
    row.value().due = first.value().due;
    row.value().schedule = first.value().repeats ? schedule : "";
    return change_reminder(name, {first.value().repeats ? Change::renew : Change::replace, std::move(row.value())});
}

Status DurableActor::cancel_reminder(std::string_view name) {
    return change_reminder(name, {store::Reminder::Change::cancel, {}});
}

DurableActor::StoredMessage DurableActor::stored_message() const {
    const std::lock_guard lock(mutex_);
    const store::Message *handled = open_.empty() ? nullptr : open_.front().step->handled.get();
    return handled ? StoredMessage{handled->id, handled->attempts + 1} : StoredMessage();
}

}  // namespace motet::durable
