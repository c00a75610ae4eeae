#include "core/sharding/instance/entity_parent.h"

#include <atomic>
#include <memory>

#include "core/base/assertion.h"
#include "core/base/flat_map.h"
#include "core/base/hash.h"
#include "core/durable/durables.h"
#include "core/durable/key_listing.h"
#include "core/durable/step/durable_actor.h"
#include "core/features/router/protocol.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/context.h"
#include "core/local/actor/lifecycle/grace_period.h"
#include "core/local/actor/lifecycle/handover.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/path.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"
#include "core/sharding/handover/transfer_order.h"
#include "core/sharding/instance/false_starts.h"
#include "core/sharding/instance/kept_fields.h"
#include "core/sharding/instance/live_keys.h"
#include "core/sharding/instance/stragglers.h"
#include "core/sharding/instance/waiting_keys.h"

namespace motet {

namespace {

class EntityParent final : public Behavior {
  public:
    EntityParent(PartitionSettings settings, std::string name, Ptr<LocalPartition> local, Ptr<const Props> entity,
                 Nanos grace_period)
        : settings_(std::move(settings)), name_(std::move(name)), partition_(std::move(local)),
          entity_(std::move(entity)), stragglers_(grace_period) {}

    Code receive(Context &context, const Envelope &envelope) override;
    bool takes_poison() const override { return true; }
    bool passes_messages() const override { return !ends_since_; }
    void pass_on(Cell &self, Envelope *message) override;
    Ptr<Cell> receiver_of(Cell &self, std::string_view key) override;

  private:
    static constexpr int64_t kSweep = 1;  // timers
    static constexpr int64_t kTick = 2;
    static constexpr int64_t kPortion = 3;
    static constexpr Nanos kPortionPause = 2 * kMillisecond;
    static constexpr Nanos kOften = 250 * kMillisecond;
    static constexpr Nanos kTogether = kSecond;  // for actors that must end, before the others move without them
    static constexpr Nanos kAfterStraggler = 2 * kSecond;
    static constexpr size_t kMaxLeft = 100;  // if more actors remain, the whole partition waits for them

    struct Entity {
        Ptr<Cell> actor;
        Nanos used_at = 0;    // the last sweep that has found it in use
        int64_t given = 0;    // messages, also direct ones
        bool is_used = true;  // since the last sweep
        bool ending = false;
        bool retires = false;    // it has begun to end before a move, which therefore leaves it behind
        bool is_wanted = false;  // the store has messages for its successor

        void count_message() {
            ++given;
            is_used = true;
        }
        bool is_leaving() const { return actor->inbox().returns_messages() || actor->stopped(); }
    };

    void begin(Context &context);
    void tick(Context &context);
    static void schedule_tick(Context &context);
    void take_released();
    void start(Context &context, const std::string &key);
    void receive_fields(Context &context, const Envelope &message);
    void keep_fields(const std::string &name, const Entity &entity);
    void hand_over_fields(Context &context);
    void list_keys(Context &context);
    void route(Context &context, const Envelope &envelope);
    void ask_writer(Context &context, const std::string &key);
    void route_by_key(Context &context, const Envelope &envelope, const std::string &name);
    Entity *find_ready(std::string_view name);
    bool must_wait(const std::string &name, FlatMap<Entity>::Iterator found);
    void wait_for_successor(Context &context, const std::string &name);
    void resume(Context &context, const std::string &name);
    void broadcast(Context &context, const Envelope &wrapper);
    static void forward(Context &context, Envelope *copy, Entity &entity);
    Ptr<Cell> make(Context &context, const std::string &name);
    void sweep(Context &context);
    static void end(Entity &entity, StopAfter what);
    void end_all(Context &context);
    void follow_stragglers(Context &context);
    std::vector<Envelope *> take_for_next_host(Context &context, const LocalPartition::Names &staying);
    void release_others(Context &context);
    void stop_if_empty(Context &context);
    void ended(Context &context, const ActorRef &gone);

    const PartitionSettings settings_;
    const std::string name_;  // of all these entities, "rooms"
    const Ptr<LocalPartition> partition_;
    const Ptr<const Props> entity_;
    // By name. Unlike the family, it keeps an entity until this actor has taken the messages that it has returned.
    FlatMap<Entity> entities_;
    FalseStarts false_starts_;
    MovingFields moving_;              // of keys that are not among those
    WaitingKeys waiting_;              // empty while the partition ends: all messages are then in the stash
    LocalPartition::Names elsewhere_;  // must end on other nodes first
    std::optional<LocalPartition::Names> next_elsewhere_;  // until the messages of the others have arrived here
    std::optional<LocalPartition::Names> offered_;         // see release_others()
    std::optional<Nanos> ends_since_;                      // when the last of them began to end
    Stragglers stragglers_;
    Nanos held_up_since_ = 0;
    Nanos sweep_at_ = 0;
    Nanos paused_until_ = 0;
};

Code EntityParent::receive(Context &context, const Envelope &envelope) {
    switch (envelope.type()) {
    case types::pre_start:
    case types::post_restart:
        begin(context);
        return Code::OK;
    case types::pre_restart:
    case types::post_stop:
        waiting_.give_up(context.self());
        for (auto &[name, entity] : entities_) {  // some are left if the node has no time to wait for them
            keep_fields(name, entity);
        }
        hand_over_fields(context);
        if (offered_) {
            std::vector<Envelope *> messages = take_for_next_host(context, {});
            context.self().stash().push_front(messages);
        }
        return Code::OK;
    case types::check:
        if (!envelope.payload().empty() && next_elsewhere_) {
            take_released();
        }
        tick(context);
        return Code::OK;
    case types::terminated:
        ended(context, *envelope.sender());
        return Code::OK;
    case types::durable_start:
        start(context, {envelope.payload().begin(), envelope.payload().end()});
        return Code::OK;
    case types::entity_fields:
        receive_fields(context, envelope);
        return Code::OK;
    case types::list_keys:
        list_keys(context);
        return Code::OK;
    case types::poison_pill:
    case types::stop_after_calls:
        end_all(context);
        return Code::OK;
    default:
        if (is_signal(envelope.type())) {
            return Code::UNHANDLED;
        }
        route(context, envelope);
        return Code::OK;
    }
}

void EntityParent::begin(Context &context) {
    if (settings_.passivate_after > 0) {
        const Nanos often = settings_.passivate_after / 2 + 1;
        (void)context.self().timers().start(kSweep, {.delay = often, .interval = often}, types::check, {}, {});
    }
    elsewhere_ = partition_->elsewhere();
    if (partition_->ends()) {  // this began before the restart
        end_all(context);
    } else if (!elsewhere_.empty()) {
        schedule_tick(context);
    }
}

void EntityParent::schedule_tick(Context &context) {
    if (!context.self().timers().active(kTick)) {
        (void)context.self().timers().start(kTick, {.delay = kOften}, types::check, {}, {});
    }
}

void EntityParent::tick(Context &context) {
    sweep(context);
    false_starts_.resume(context.system().clock().mono());
    if (ends_since_ && !partition_->ends()) {  // the partition belongs to this node again, or lingers
        ends_since_.reset();
        offered_.reset();
        next_elsewhere_.reset();
        elsewhere_ = partition_->elsewhere();
        std::vector<Envelope *> messages = context.self().stash().pop_all();
        put_oldest_first(messages);
        context.self().stash().push_front(messages);
        (void)context.unstash_all();
    } else if (!ends_since_ && !elsewhere_.empty() && !next_elsewhere_ && partition_->is_free() &&
               partition_->elsewhere() != elsewhere_) {
        constexpr uint8_t kMark[] = {0xc0};  // it comes behind the messages that were handed over
        next_elsewhere_ = partition_->elsewhere();
        context.self().deliver_unbounded(Envelope::certain(types::check, kMark, nullptr, {}));
    }
    follow_stragglers(context);
    for (const std::string &name : ends_since_ ? std::vector<std::string>() : moving_.names()) {
        start(context, unescape_name(name));
    }
    for (const std::string &name : waiting_.names()) {
        resume(context, name);
    }
    if (ends_since_ || !stragglers_.empty() || !elsewhere_.empty() || false_starts_.has_pauses()) {
        schedule_tick(context);
    }
}

void EntityParent::take_released() {
    for (const std::string &name : elsewhere_) {
        if (!next_elsewhere_->contains(name)) {
            waiting_.take_handed_over(name);
        }
    }
    elsewhere_ = *std::exchange(next_elsewhere_, std::nullopt);
}

// The store has messages for this key, or it has moved here. Both try again if no entity starts.
void EntityParent::start(Context &context, const std::string &key) {
    const std::string name = name_of_key(key);
    if (const auto found = entities_.find(name); found != entities_.end()) {
        found->second.is_wanted = found->second.actor->stopped();
        return;
    }
    if (ends_since_ || elsewhere_.contains(name) || false_starts_.is_paused(name)) {
        return;
    }
    if (Ptr<Cell> made = make(context, name)) {
        (void)entities_.add(name, Entity{std::move(made)});
    }
}

// A key that is live has newer fields than these, which a failure must have delayed.
void EntityParent::receive_fields(Context &context, const Envelope &message) {
    const std::string name(addressed_key(message, name_));
    if (!name.empty() && !entity_->make_gates && entities_.find(name) == entities_.end()) {
        moving_.add(name, {message.payload().begin(), message.payload().end()});
        start(context, unescape_name(name));
    }
}

// An object of a class moves even without fields, so that it starts again.
void EntityParent::keep_fields(const std::string &name, const Entity &entity) {
    if (entity_->class_type != 0 && !entity_->make_gates && !entity.retires && entity.actor->stopped()) {
        moving_.add(name, take_left_fields(*entity.actor));
    }
}

// Without its quorum lease, this node cannot know that the others have not started these keys again.
void EntityParent::hand_over_fields(Context &context) {
    Cell &self = context.self();
    if (!moving_.empty() && self.inbox().returns_messages() && self.allows_handlers()) {
        if (const Assignment now = partition_->assignment(); now.owner || now.successor) {
            moving_.hand_over(self);
        }
    }
}

void EntityParent::list_keys(Context &context) {
    if (entity_->make_gates) {
        durable::list_keys(context, partition_->allocator->path());
    } else if (ends_since_) {
        context.stash_or_drop();
    } else if (!asks_one_partition(context)) {
        list_live_keys(context, settings_.count);
    } else {
        answer_with_live_keys(context, [this](const NameVisitor &visit) {
            for (auto &[name, entity] : entities_) {
                if (entity.ending ? !entity.retires : !entity.is_leaving()) {
                    visit(name);
                }
            }
            std::ranges::for_each(elsewhere_, visit);
            std::ranges::for_each(moving_.names(), visit);
        });
    }
}

void EntityParent::route(Context &context, const Envelope &envelope) {
    if (ends_since_) {
        return context.stash_or_drop();  // for the next owner of the partition
    }
    if (const std::string_view key = addressed_key(envelope, name_); !key.empty()) {
        envelope.type() == types::follow || envelope.type() == types::task_progress
            ? ask_writer(context, unescape_name(key))
            : route_by_key(context, envelope, std::string(key));
    } else if (envelope.type() == types::broadcast) {
        broadcast(context, envelope);
    } else {
        context.drop(Code::INVALID, kNeedsEntity);
    }
}

// The writer serves the followers of a key, so they start no entity. Without a key, it learns that they must leave.
void EntityParent::ask_writer(Context &context, const std::string &key) {
    const Envelope *message = key.empty() ? nullptr : context.envelope();
    if (!entity_->make_gates) {
        return message ? context.drop(Code::INVALID_STATE, "only durable entities can be followed") : void();
    }
    if (message && (!message->sender() || !message->sender()->is_ask() || key.size() > kMaxKeySize ||
                    stable_hash(key) % static_cast<size_t>(settings_.count) != partition_->number)) {
        return context.drop(Code::INVALID, "it must be asked, with the key of an entity of this partition");
    }
    const auto question = std::make_shared<durable::Question>(
        durable::Question{durable::OwnedEnvelope(message ? message->copy() : nullptr),
                          {partition_->allocator->path(), static_cast<int32_t>(partition_->number)},
                          key});
    if (question->message) {
        hold_ask(*question->message);
    } else if (message) {
        return context.drop(Code::NO_MEMORY);
    }
    durable::Durables::of(context.system())
        .queue()
        .push({.kind = durable::Request::Kind::question, .cell = Ptr<Cell>(&context.self()), .question = question});
}

// name: the key, as it is in the path of the entity.
void EntityParent::route_by_key(Context &context, const Envelope &envelope, const std::string &name) {
    auto found = entities_.find(name);
    if (must_wait(name, found) || waiting_.has(name)) {
        return wait_for_successor(context, name);
    }
    if (found == entities_.end()) {
        Ptr<Cell> made = make(context, name);
        if (!made) {
            return;
        }
        found = entities_.add(name, Entity{std::move(made)});
    }
    forward(context, envelope.copy(), found->second);
}

// Only the first message of an entity, and one that must wait, need the handler.
void EntityParent::pass_on(Cell &self, Envelope *message) {
    if (Entity *entity = find_ready(addressed_key(*message, name_))) [[likely]] {
        (void)deliver_to_instance(*entity->actor, message);
    } else {
        Behavior::pass_on(self, message);
    }
}

Ptr<Cell> EntityParent::receiver_of(Cell &, std::string_view key) {
    const Entity *entity = find_ready(key);
    return entity ? entity->actor : Ptr<Cell>();
}

// Returns the entity that takes a message for a key now, and counts this message; nullptr if there is none.
EntityParent::Entity *EntityParent::find_ready(std::string_view name) {
    const auto found = entities_.find(name);
    if (found == entities_.end() || must_wait(found->first, found) || waiting_.has(name)) {
        return nullptr;
    }
    found->second.count_message();
    return &found->second;
}

// Returns whether an earlier entity of this name must end first, here or on another node.
bool EntityParent::must_wait(const std::string &name, FlatMap<Entity>::Iterator found) {
    return (found == entities_.end() ? false_starts_.is_paused(name) : found->second.is_leaving()) ||
           elsewhere_.contains(name);
}

void EntityParent::wait_for_successor(Context &context, const std::string &name) {
    if (false_starts_.refuses(name)) {
        context.drop(Code::STOPPED, "the entity has stopped itself " + std::to_string(FalseStarts::kMost) +
                                        " times in a row before it had handled a message");
    } else if (const Code code = waiting_.add(context.self(), name, context.envelope()->copy()); code != Code::OK) {
        context.drop(code);
    }
}

// Passes on the waiting messages of a key, or their next portion, if it can have an instance now.
void EntityParent::resume(Context &context, const std::string &name) {
    const bool is_refused = false_starts_.refuses(name);
    if (!waiting_.has(name) || (must_wait(name, entities_.find(name)) && !is_refused)) {
        return;
    }
    if (!is_refused && waiting_.exceeds_portion(name)) {
        start(context, unescape_name(name));
        if (const auto found = entities_.find(name); found != entities_.end()) {
            waiting_.take_portion(name, [&](Envelope *message) { forward(context, message, found->second); });
            (void)context.self().timers().start(kPortion, {.delay = kPortionPause}, types::check, {}, {});
            return;
        }
    }
    waiting_.release(name);  // they are routed again, before all others
}

// Each copy is addressed to its entity, so that it reaches the next instance if this one returns it.
void EntityParent::broadcast(Context &context, const Envelope &wrapper) {
    Unwrapped inner;
    if (const Code code = unwrap(wrapper, context.system(), inner); code != Code::OK) {
        return context.drop(code);
    }
    const std::unique_ptr<Envelope, void (*)(Envelope *)> content(inner.envelope,
                                                                  [](Envelope *own) { own->destroy(); });
    Hops hops = wrapper.hops();
    hops.first.insert(hops.first.begin(), "");
    ++hops.all;
    for (auto &[name, entity] : entities_) {
        if (!entity.is_leaving()) {
            hops.first[0] = name_ + '/' + name;
            content->clear_hops();
            content->set_hops(hops);
            forward(context, content->copy(), entity);
        }
    }
}

// copy: nullptr if there was no memory for it.
void EntityParent::forward(Context &context, Envelope *copy, Entity &entity) {
    if (!copy) {
        return context.system().dead_letters().count(Code::NO_MEMORY, 1);
    }
    entity.count_message();
    (void)deliver_to_instance(*entity.actor, copy);
}

// Returns nothing for a key that does not belong here, which only a faulty peer or store can have. The message is then
// a dead letter.
Ptr<Cell> EntityParent::make(Context &context, const std::string &name) {
    MOTET_ASSERT(!ends_since_ && !elsewhere_.contains(name) && entities_.find(name) == entities_.end());
    const std::string key = unescape_name(name);
    std::string fields = moving_.take(name);
    if (hash_of_entity(name) % static_cast<size_t>(settings_.count) != partition_->number || key.empty() ||
        key.size() > kMaxKeySize || name_of_key(key) != name) {
        context.drop(Code::INVALID, "its key is not valid, or belongs to another partition");
        return {};
    }
    Spawner &spawner = context.system().spawner();
    Result<Ptr<Cell>> made =
        fields.empty() || entity_->strategies[SpawnStage::composition]
            ? spawner.spawn_from(SpawnStage::composition, context.self(), entity_, ActorName::of(name))
            : spawner.create(context.self(), entity_, ActorName::of(name), std::move(fields));
    if (!made.ok()) {
        context.system().log().error(name_ + '/' + name + ": " + made.status().message());
        context.drop(made.status().code(), made.status().message());
        return {};
    }
    return std::move(made.value());
}

// An entity without messages from here can have received others, such as posts, or can be working. The messages of its
// timers and reminders do not count.
//
// While the node has too many entities, checks come far more often than the sweeps, and only look for surplus ones.
// They can pile up behind a long one, so each is followed by a pause.
void EntityParent::sweep(Context &context) {
    const Nanos now = waiting_clock(context.system());
    const bool is_due = now >= sweep_at_;
    if (settings_.passivate_after == 0 || (!is_due && now < paused_until_)) {
        return;
    }
    sweep_at_ = is_due ? now + settings_.passivate_after / 4 : sweep_at_;
    const durable::Residents &residents = durable::Durables::of(context.system()).queue().residents();
    for (auto &[name, entity] : entities_) {
        const durable::DurableActor *stored = durable::DurableActor::of(entity.actor.get());
        const bool is_surplus = stored && residents.is_surplus(stored->residence);
        if (!is_due && !is_surplus) {
            continue;
        }
        Usage &usage = entity.actor->state().usage();
        const bool has_taken = usage.take_use();
        const bool is_busy =
            !MailboxLoad(*entity.actor).is_idle() || (stored && stored->wait() == durable::DurableActor::Wait::handler);
        if (is_surplus && !is_busy) {
            end(entity, StopAfter::messages);
        } else if (std::exchange(entity.is_used, false) || has_taken || (is_busy && !usage.is_scheduled())) {
            entity.used_at = now;
        } else if (PolledActor *polled = entity.actor->polled(); polled && polled->direct().clear(DirectState::kOpen)) {
            // The engine cannot see whether direct messages wait. The entity is busy until it has come to this mark.
            entity.actor->deliver_unbounded(Envelope::certain(types::catch_up_mark, {}, nullptr, {}));
        } else if (now - entity.used_at >= settings_.passivate_after) {
            end(entity, StopAfter::messages);
        }
    }
    paused_until_ = now + 10 * (waiting_clock(context.system()) - now);
}

// A move overrides a passivation, in which the entity would first handle all its messages.
void EntityParent::end(Entity &entity, StopAfter what) {
    entity.retires = entity.ending ? entity.retires : what == StopAfter::messages || entity.is_leaving();
    if (!std::exchange(entity.ending, true) || what == StopAfter::open_calls) {
        hand_over(*entity.actor, what);
    }
}

// Without a successor, no other node would handle the waiting messages.
void EntityParent::end_all(Context &context) {
    ends_since_ = context.system().clock().mono();
    partition_->begin_to_end();
    ask_writer(context, {});
    waiting_.give_up(context.self());
    const StopAfter what = partition_->has_successor.load() ? StopAfter::open_calls : StopAfter::all_calls;
    for (auto &[name, entity] : entities_) {
        end(entity, what);
    }
    schedule_tick(context);
    stop_if_empty(context);
}

void EntityParent::stop_if_empty(Context &context) {
    if (entities_.empty() && partition_->finish()) {
        context.self().deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    }
}

// The other keys do not wait for entities that take long to end, for example because they finish a stream.
void EntityParent::follow_stragglers(Context &context) {
    const Nanos now = context.system().clock().mono();
    const bool are_late = ends_since_ && now - *ends_since_ >= kTogether;
    for (auto each = entities_.begin(); are_late && each != entities_.end(); ++each) {
        stragglers_.add(each->first, each->second.actor, *ends_since_);
    }
    stragglers_.advance(now);
    if (const bool is_held_up = stragglers_.are_working(now);
        partition_->is_held_up.exchange(is_held_up) != is_held_up) {
        context.self().parent()->deliver_unbounded(Envelope::certain(types::check, {}, nullptr, {}));
        held_up_since_ = now;
    } else if (is_held_up && ends_since_ && now - held_up_since_ >= kTogether && partition_->has_successor.load()) {
        stragglers_.hurry();
    }
    if (are_late && stragglers_.size() <= kMaxLeft && !stragglers_.need_claim(now)) {
        release_others(context);
    }
}

// Takes the messages of all other keys out of the stash.
std::vector<Envelope *> EntityParent::take_for_next_host(Context &context, const LocalPartition::Names &staying) {
    const auto key_of = [this](const Envelope &message) { return std::string(addressed_key(message, name_)); };
    EnvelopeList others =
        context.self().stash().pop_if([&](const Envelope &message) { return !staying.contains(key_of(message)); });
    std::vector<Envelope *> messages;
    while (Envelope *message = others.pop_front()) {
        if (offered_ && offered_->contains(key_of(*message))) {
            mark_as_oldest(*message);
        } else {
            forget_transfers(message);
        }
        messages.push_back(message);
    }
    return messages;
}

// A key may start on the next node only when its waiting messages have arrived there.
void EntityParent::release_others(Context &context) {
    const LocalPartition::Names names = stragglers_.names();
    hand_over_fields(context);
    std::vector<Envelope *> messages = take_for_next_host(context, names);
    if (messages.empty() && names == offered_) {
        return;
    }
    if (partition_->offer(names, messages)) {
        offered_ = names;
        context.self().parent()->deliver_unbounded(Envelope::certain(types::check, {}, nullptr, {}));
    } else {
        context.self().stash().push_front(messages);
    }
}

void EntityParent::ended(Context &context, const ActorRef &gone) {
    const std::string name = static_cast<const Cell &>(gone).name();
    if (!ends_since_) {
        waiting_.take_returned(context.self());
    }
    if (const auto found = entities_.find(name); found != entities_.end() && found->second.actor.get() == &gone) {
        const Entity entity = std::move(found->second);
        entities_.erase(found);
        const durable::DurableActor *stored = durable::DurableActor::of(entity.actor.get());
        const int64_t given = entity.given + (stored ? stored->taken() : 0);
        const ColdState *cold = entity.actor->state().cold_if_any();
        const int64_t returned = cold ? cold->ending.returned : 0;
        false_starts_.ended(name, !entity.ending && returned > 0 && returned >= given, context.system().clock().mono());
        waiting_.begin_portions(name, given - returned);
        // An entity that stops itself, even during a move, wants its key to begin anew.
        const bool moves = entity.ending && (!entity.actor->state().was_stopped() || stragglers_.was_interrupted(name));
        if (moves) {
            keep_fields(name, entity);
        }
        // Its next handler may take as long, and would hold up the move again just when that can go on.
        if (stragglers_.remove(name) && stored && !ends_since_) {
            false_starts_.pause(name, context.system().clock().mono() + kAfterStraggler);
        }
        if (false_starts_.has_pauses()) {
            schedule_tick(context);
        }
        if (entity.is_wanted || moving_.has(name)) {
            start(context, unescape_name(name));
        }
    }
    if (!ends_since_) {
        resume(context, name);
    } else {
        stop_if_empty(context);
    }
}

}  // namespace

Ptr<const Props> entity_parent_props(const PartitionSettings &settings, Ptr<EntityGroup> group,
                                     Ptr<LocalPartition> local, Ptr<const Props> entity, int64_t most_waiting,
                                     Nanos grace_period) {
    Ptr<Props> props = entity->for_maker();
    props->input_gate = entity->input_gate;
    // A strategy can take long to create an entity, or wait.
    props->is_proxy = !entity->strategies[SpawnStage::composition];
    props->entities = group;
    props->stash_capacity = most_waiting;
    props->make_behavior = [settings, grace_period, name = group->name(), local = std::move(local),
                            entity = std::move(entity)](Context &) -> Result<std::unique_ptr<Behavior>> {
        return std::unique_ptr<Behavior>(std::make_unique<EntityParent>(settings, name, local, entity, grace_period));
    };
    return props;
}

}  // namespace motet
