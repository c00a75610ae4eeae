#include "core/features/partition/singleton_actor.h"

#include "core/features/partition/mark.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/actor/path.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

constexpr const char *kName = "singleton";

class SingletonActor final : public Behavior {
  public:
    SingletonActor(Ptr<Singletons> all, Ptr<Cluster> cluster, Ptr<LocalPartition> local, Ptr<const Props> props)
        : all_(std::move(all)), cluster_(std::move(cluster)), partition_(std::move(local)), props_(std::move(props)) {}

    Code receive(Context &context, const Envelope &envelope) override;
    bool takes_poison() const override { return true; }

  private:
    static constexpr int64_t kCheck = 1;  // a timer
    static constexpr Nanos kAskAgain = 200 * kMillisecond;
    static constexpr Nanos kLookAgain = 500 * kMillisecond;  // checks whether it may continue, or has ended
    static constexpr Nanos kInFlight = 100 * kMillisecond;   // for messages that the gossip has overtaken
    static constexpr Nanos kPatience = 5 * kSecond;          // for an actor that must end, until the log reports it

    void follow(Context &context);
    Status why_not(const Context &context, const Assignment &assignment) const;
    static void check_again(Context &context, Nanos delay);
    void wait(Context &context, const Envelope &envelope);
    void bring_back(Context &context);
    void ask_whether_arrived(Context &context) const;
    bool on_arrival(const Mark &mark);
    void have_arrived();
    Ref begin(Context &context);
    Ref find_remote(Context &context);
    void on_answer(Context &context, const Envelope &answer);
    ActorPath path_at(const Context &context, const Address &node) const;
    bool must_stop(Nanos now, const Assignment &assignment);
    void hand_over(Context &context);
    Ref send_on(Context &context, const UniqueAddress &successor);
    void ended(Context &context);

    const Ptr<Singletons> all_;
    const Ptr<Cluster> cluster_;
    const Ptr<LocalPartition> partition_;
    const Ptr<const Props> props_;

    Ref target_;                                 // the receiver of messages; none: they wait
    std::unique_ptr<Singletons::Held> waiting_;  // while messages wait
    uint64_t sent_on_ = 0;                  // a secret number for the last messages that were forwarded to another node
    std::optional<UniqueAddress> sent_to_;  // the node that has not confirmed them yet
    std::unique_ptr<Singletons::Held> on_its_way_;  // until it has confirmed them
    ReturnedMessages first_;                        // forwarded by the previous node; they come before all others
    std::unique_ptr<Singletons::Held> ahead_;       // while there are some
    Status refusal_;                                // why no singleton can be reached from here
    UniqueAddress owner_;                           // the node that must run it
    uint64_t question_ = 0;                         // a secret number for the question to that node
    Ref remote_;                                    // the actor there, when it has answered

    // Set while it runs here.
    std::unique_ptr<Singletons::Held> running_;
    Ptr<Cell> actor_;
    bool stays_ = false;                   // it runs here, and must not move
    std::optional<Nanos> stop_at_;         // when it must begin to end
    std::optional<Nanos> handed_over_at_;  // when it began to end
    bool hurried_ = false;
    bool named_ = false;  // the log reports that it does not end
};

Code SingletonActor::receive(Context &context, const Envelope &envelope) {
    switch (envelope.type()) {
    case types::pre_start:
        // Without member_data_changed: the data of the program move no partition, and would wake all of them.
        for (const TypeRange events :
             {TypeRange{kClusterEvents.first, types::member_data_changed - 1},
              TypeRange{types::member_data_changed + 1, kClusterEvents.last}, TypeRange{types::check, types::check}}) {
            context.system().events().subscribe(events, context.self());
        }
        if (partition_->allocator->of_singleton()) {
            partition_->allocator->begin(context.system().log());
        }
        [[fallthrough]];
    case types::post_restart:
    case types::check:
        follow(context);
        return Code::OK;
    case types::post_stop:
        if (partition_->allocator->of_singleton()) {
            partition_->allocator->end();
        }
        [[fallthrough]];
    case types::pre_restart:
        context.self().stash().push_front(first_.list);
        return Code::OK;
    case types::terminated:
        ended(context);
        return Code::OK;
    case types::singleton_question:  // asks whether it runs here; only yes needs an answer
        if (stays_ && Mark::read(envelope.payload()).node == cluster_->self().uid) {
            (void)context.reply(types::singleton_answer, envelope.payload());
        }
        return Code::OK;
    case types::singleton_answer:
        on_answer(context, envelope);
        return Code::OK;
    case types::actor_identity:
        if (on_arrival(Mark::read(envelope.payload()))) {
            return Code::OK;
        }
        break;
    case types::poison_pill:
        if (actor_) {  // it ends after the messages that it already has
            (void)context.forward(*actor_);
            return Code::OK;
        }
        [[fallthrough]];
    case types::cluster_shutting_down:  // no node that this one can reach will run it
        context.self().deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        return Code::OK;
    default:
        break;
    }
    if (kClusterEvents.contains(envelope.type())) {
        follow(context);
    } else if (target_) {
        (void)context.forward(*target_);
    } else if (!refusal_.ok()) {
        context.drop(refusal_.code(), refusal_.message());  // its key can belong elsewhere in the cluster's layout
    } else {
        wait(context, envelope);
    }
    return Code::OK;
}

// A leaving node continues until all others know that it leaves. Later messages wait on their nodes until the next
// singleton has started. So no message is forwarded twice, and they arrive in order.
void SingletonActor::follow(Context &context) {
    const Assignment assignment = partition_->look();
    const bool is_own = assignment.is_owned_by(cluster_->self());
    if (!assignment.is_owned_by(owner_)) {
        owner_ = assignment.owner.value_or(UniqueAddress());
        question_ = context.system().secret_number();
        remote_ = nullptr;
    } else if (!assignment.reachable) {
        remote_ = nullptr;  // another instance can be at its address later: ask again
    }
    if (sent_to_ && assignment.successor != sent_to_) {
        have_arrived();  // or they never will, because that node has left or crashed
    }
    if (actor_ && must_stop(context.system().clock().mono(), assignment)) {
        hand_over(context);
    } else if (handed_over_at_ && is_own && partition_->left() && partition_->is_free() && partition_->take_back()) {
        handed_over_at_.reset();  // it continues, with the actors that had to end
    }
    Ref target;
    Nanos again = 0;
    if (actor_ && (is_own || !partition_->left())) {
        target = handed_over_at_ ? Ref() : Ref(actor_);
        again = handed_over_at_ ? kLookAgain : is_own ? 0 : stop_at_ ? kInFlight : kAskAgain;
    } else if (is_own) {
        target = assignment.wait == 0 ? begin(context) : Ref();
        again = target ? 0 : std::max(assignment.wait, kAskAgain);
    } else if (assignment.leaves) {
        target = assignment.successor ? send_on(context, *assignment.successor) : Ref();
        waiting_.reset();  // no other member can run it
        ahead_.reset();
    } else if (assignment.owner && assignment.reachable) {
        if (!remote_ && !first_.list.empty()) {
            (void)send_on(context, owner_);
        }
        target = remote_ || !waiting_ ? remote_ : find_remote(context);
        again = !target && waiting_ ? kAskAgain : 0;
    } else if (!assignment.owner && assignment.fits && waiting_) {
        again = partition_->allocator->warn_if_unowned(context.system());
    }
    stays_ = actor_ && !handed_over_at_ && is_own;
    refusal_ = why_not(context, assignment);
    target_ = refusal_.ok() ? std::move(target) : Ref();
    if ((target_ || !refusal_.ok()) && waiting_) {
        bring_back(context);
    }
    if (sent_to_) {
        ask_whether_arrived(context);
        again = kAskAgain;
    }
    if (again > 0) {
        check_again(context, again);
    }
}

// Returns why no singleton can be reached. Messages then do not wait.
Status SingletonActor::why_not(const Context &context, const Assignment &assignment) const {
    if (!assignment.fits) {
        return Status(Code::INCOMPATIBLE, all_->mismatch());
    }
    if (assignment.over && partition_->allocator->of_singleton()) {
        return Status(Code::STOPPED, context.self().path() + ": the singleton has ended on " + owner_.address.text() +
                                         ": there is none until that node spawns it again or has left");
    }
    return {};
}

void SingletonActor::check_again(Context &context, Nanos delay) {
    (void)context.self().timers().start(kCheck, {.delay = delay}, types::check, {}, {});
}

// The messages that the previous node has forwarded are older than those that other nodes still hold.
void SingletonActor::wait(Context &context, const Envelope &envelope) {
    const auto capacity = static_cast<size_t>(context.self().props().stash_capacity);
    Envelope *copy = context.has_forwarded() && first_.list.size() < capacity ? envelope.copy() : nullptr;
    if (copy) {
        first_.list.push_back(copy);
        if (!ahead_) {
            ahead_ = all_->wait(partition_, true);
        }
    } else {
        context.stash_or_drop();
    }
    if (!waiting_) {
        waiting_ = all_->wait(partition_, false);
        follow(context);
    }
}

void SingletonActor::bring_back(Context &context) {
    context.self().stash().push_front(first_.list);
    (void)context.unstash_all();
    ahead_.reset();
    waiting_.reset();
}

Ref SingletonActor::begin(Context &context) {
    System &system = context.system();
    running_ = all_->begin(partition_);
    if (!running_ || !partition_->is_free()) {
        running_.reset();
        return {};
    }
    Result<Ptr<Cell>> made =
        system.spawner().spawn_from(SpawnStage::composition, context.self(), props_, ActorName::of(kName));
    if (!made.ok()) {
        system.log().error(context.self().full_path() + ": the singleton cannot begin: " + made.status().message());
        running_.reset();
        return {};
    }
    system.log().write(partition_->allocator->of_singleton() ? LogLevel::info : LogLevel::debug, [&] {
        return context.self().path() + ": the singleton of the cluster is on this node from now on";
    });
    actor_ = std::move(made.value());
    context.self().watch(*actor_);
    return Ref(actor_);
}

// Asks the node that must run it whether the actor runs there, and will stay.
Ref SingletonActor::find_remote(Context &context) {
    const Result<Ref> part = context.system().resolve(path_at(context, owner_.address));
    if (part.ok()) {
        (void)context.tell(*part.value(), types::singleton_question, Mark{owner_.uid, question_}.bytes());
    }
    return {};
}

void SingletonActor::on_answer(Context &context, const Envelope &answer) {
    if (!remote_ && Mark::read(answer.payload()) == Mark{owner_.uid, question_}) {
        ActorPath there = path_at(context, owner_.address);
        there.elements.emplace_back(kName);
        Result<Ref> actor = context.system().resolve(there);
        remote_ = actor.ok() ? std::move(actor.value()) : Ref();
        follow(context);
    }
}

ActorPath SingletonActor::path_at(const Context &context, const Address &node) const {
    ActorPath there = ActorPath::parse(context.self().path()).value();
    there.address = node;
    return there;
}

// A member that has seen the new owner sends no further messages. But its last ones use another lane than the gossip
// that reports this, and can arrive after it.
bool SingletonActor::must_stop(Nanos now, const Assignment &assignment) {
    if (assignment.is_owned_by(cluster_->self())) {
        stop_at_.reset();
    } else if (!assignment.keeps && (!stop_at_ || all_->hurries())) {
        stop_at_ = all_->hurries() ? now : now + kInFlight;
    }
    return stop_at_ && now >= *stop_at_;
}

// The singleton ends after the messages that it already has, or after the present one if this node has no more time. No
// other one starts before.
void SingletonActor::hand_over(Context &context) {
    const Nanos now = context.system().clock().mono();
    if (!handed_over_at_) {
        handed_over_at_ = now;
        actor_->hand_over(false);
    }
    if (all_->hurries() && !std::exchange(hurried_, true)) {
        actor_->hand_over(true);
    }
    if (now - *handed_over_at_ >= kPatience && !partition_->ends() && !std::exchange(named_, true)) {
        context.system().log().warning(actor_->full_path() +
                                       " must stop, because it moves to another node, but still runs after " +
                                       std::to_string(kPatience / kSecond) + " s: the next one waits for that");
    }
}

// Forwards the waiting messages to another node, which handles them before its own. Until they have arrived, no other
// node starts the actor, and this node does not leave.
Ref SingletonActor::send_on(Context &context, const UniqueAddress &successor) {
    Result<Ref> part = context.system().resolve(path_at(context, successor.address));
    if (!part.ok()) {
        return {};
    }
    context.self().stash().push_front(first_.list);
    if (context.self().stash().size() == 0) {
        return std::move(part.value());
    }
    while (Envelope *message = context.self().stash().pop()) {
        message->pass(context.self().hop());
        (void)part.value()->deliver(message);
    }
    sent_on_ = context.system().secret_number();
    sent_to_ = successor;
    if (!on_its_way_) {
        on_its_way_ = running_ && !actor_ ? std::move(running_) : all_->wait(partition_, true);
    }
    ahead_.reset();
    return std::move(part.value());
}

// The part there replies to an Identify after all forwarded messages. The question or the answer can be lost with a
// connection.
void SingletonActor::ask_whether_arrived(Context &context) const {
    if (const Result<Ref> part = context.system().resolve(path_at(context, sent_to_->address)); part.ok()) {
        (void)context.tell(*part.value(), types::identify, Mark{cluster_->self().uid, sent_on_}.bytes());
    }
}

// Returns false if it answers another question.
bool SingletonActor::on_arrival(const Mark &mark) {
    if (mark == Mark{cluster_->self().uid, sent_on_}) {
        have_arrived();
    }
    return mark.node == cluster_->self().uid;
}

void SingletonActor::have_arrived() {
    sent_to_.reset();
    on_its_way_.reset();
}

// A singleton that stops by itself is not started again. This part of it ends too.
void SingletonActor::ended(Context &context) {
    const bool handed_over = std::exchange(handed_over_at_, std::nullopt).has_value();
    actor_ = nullptr;
    stays_ = false;
    stop_at_.reset();
    hurried_ = false;
    named_ = false;
    target_ = nullptr;
    (void)partition_->take_back();
    if (!handed_over && partition_->allocator->of_singleton()) {
        running_.reset();
        context.self().deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        return;
    }
    if (const Assignment next = partition_->look(); handed_over && next.successor) {
        (void)send_on(context, *next.successor);
    }
    if (context.self().stash().size() > 0 && !waiting_) {
        waiting_ = all_->wait(partition_, false);
    }
    running_.reset();
    check_again(context, handed_over ? 1 : kAskAgain);
}

}  // namespace

Ptr<const Props> singleton_props(Ptr<Singletons> all, Ptr<Cluster> cluster, Ptr<LocalPartition> local,
                                 const Props &maker, Ptr<const Props> actor, int64_t most_waiting) {
    Ptr<Props> props = maker.for_maker();
    props->stash_capacity = most_waiting;
    props->make_behavior = [all = std::move(all), cluster = std::move(cluster), local = std::move(local),
                            actor = std::move(actor)](Context &) -> Result<std::unique_ptr<Behavior>> {
        return std::unique_ptr<Behavior>(std::make_unique<SingletonActor>(all, cluster, local, actor));
    };
    return props;
}

}  // namespace motet
