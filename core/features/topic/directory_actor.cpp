#include "core/features/topic/directory_actor.h"

#include <algorithm>
#include <deque>
#include <set>

#include "core/base/config/cluster_use.h"
#include "core/cluster/state/available_nodes.h"
#include "core/features/topic/listings.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/message/decode.h"

namespace motet {

void wake_directory(Cell &actor) { actor.deliver_unbounded(Envelope::certain(types::check, {}, nullptr, {})); }

namespace {

constexpr int64_t kDirectoryTimer = 1;
constexpr uint8_t kEmptyMap[] = {0x80};
constexpr size_t kEnvelopesPerTurn = 256;
constexpr size_t kMaxPendingReplies = 100'000;

// Returns "/user/a#17".
std::string local_path_of(const ActorRef &actor) { return ActorPath::parse(actor.full_path()).value().local_text(); }

class DirectoryActor final : public Behavior {
  public:
    DirectoryActor(Cell &self, Ptr<TopicTable> topic_table)
        : self_(self), system_(self.system()), topic_table_(std::move(topic_table)),
          is_client_(is_cluster_client(system_.config())),
          directory_(system_.uid(), is_client_,
                     std::min<size_t>(kMaxSubscriptionBytes,
                                      system_.config().size("remote.max-message-size") - kTopicUpdateOverhead)),
          listings_(self, directory_) {}

    Code receive(Context &context, const Envelope &envelope) override;

  private:
    // A reply that is sent when all members have a version.
    struct PendingReply {
        uint64_t version;
        TypeId type;
        Ref asker;
        std::string topic;
        TraceContext trace;
    };

    bool is_ready() const { return standing_ != Standing::joining && (is_untrusted_ || directory_.is_ready()); }
    void follow_members();
    void receive_update(Context &context, const Envelope &envelope);
    void forget(const ActorRef &stopped);
    void work();
    void handle(TopicTable::Queued queued);
    void refuse_subscriptions();
    Status serve(const std::string &topic, const Envelope &request);
    Status change(const std::string &topic, const Envelope &request);
    Status watch(const std::string &topic, const Envelope &request);
    Result<Ptr<Cell>> actor_in(const Envelope &request, std::string_view field) const;
    void track(const std::string &topic, Cell &actor);
    void update_subscribers();
    void send_pending();

    Cell &self_;
    System &system_;
    const Ptr<TopicTable> topic_table_;
    const bool is_client_;
    Directory directory_;
    Listings listings_;
    uint64_t nodes_version_ = 0;
    Standing standing_ = Standing::alone;
    bool is_untrusted_ = false;  // the members exchange no subscriptions with this client
    std::optional<Address> relay_;
    std::map<std::string, std::set<std::string>> topics_of_;  // by the actors that subscribe to them or watch them
    std::deque<PendingReply> replies_;
    bool is_woken_ = false;  // by itself
};

// Other messages only change the state. The wake-up comes after those that wait now, so they share the work.
Code DirectoryActor::receive(Context &context, const Envelope &envelope) {
    follow_members();
    switch (envelope.type()) {
    case types::pre_start:
        system_.events().subscribe(kClusterEvents, self_);
        system_.events().subscribe({types::check, types::check}, self_);
        return Code::OK;
    case types::check:
        is_woken_ = false;
        if (!envelope.payload().empty()) {
            directory_.tick();
            listings_.try_again();
        }
        work();
        return Code::OK;
    case types::topic_update:
        receive_update(context, envelope);
        break;
    case types::terminated:
        forget(*envelope.sender());
        break;
    default:
        if (!kClusterEvents.contains(envelope.type())) {
            return Code::UNHANDLED;
        }
    }
    if (!std::exchange(is_woken_, true)) {
        wake_directory(self_);
    }
    return Code::OK;
}

// A client keeps its relay as long as possible, because a change can reorder its messages. A node has no peers until
// it is up, so that its actors get no work before.
void DirectoryActor::follow_members() {
    const uint64_t version = AvailableNodes::of(system_).version();
    if (version == std::exchange(nodes_version_, version)) {
        return;
    }
    MemberPeers peers = AvailableNodes::of(system_).peers();
    standing_ = peers.standing;
    is_untrusted_ = peers.is_untrusted;
    if (standing_ == Standing::failed) {
        topic_table_->close(system_);
    }
    if (standing_ == Standing::joining) {
        peers = {};
    }
    const Directory::Members &members = peers.reachable;
    if (is_client_ && !members.empty() && !(relay_ && members.contains(*relay_))) {
        relay_ = std::next(members.begin(), static_cast<ptrdiff_t>(system_.secret_number() % members.size()))->first;
        topic_table_->set_relay(*relay_);
    }
    if (is_untrusted_) {
        peers = {};
    }
    directory_.set_members(std::move(peers.reachable), std::move(peers.unreachable), std::move(peers.joining));
}

void DirectoryActor::receive_update(Context &context, const Envelope &envelope) {
    const std::optional<TopicUpdate> update = decode_topic_update(envelope.payload());
    const std::optional<Address> from = envelope.sender() ? node_in(envelope.sender()->path()) : std::nullopt;
    if (update && from && !system_.is_own(*from)) {
        directory_.receive(*from, *update);
    } else {
        context.drop(Code::MALFORMED);
    }
}

void DirectoryActor::forget(const ActorRef &stopped) {
    const std::string actor = local_path_of(stopped);
    for (const std::string &topic : topics_of_[actor]) {
        (void)directory_.change({topic, actor, std::nullopt});
        listings_.unwatch(topic, actor);
    }
    topics_of_.erase(actor);
}

void DirectoryActor::work() {
    if (topic_table_->has_queued()) {
        directory_.activate();
    }
    if (is_untrusted_) {
        refuse_subscriptions();
    }
    if (is_ready()) {
        topic_table_->set_unknown(directory_.unknown());
        for (TopicTable::Queued &queued : topic_table_->take(kEnvelopesPerTurn)) {
            handle(std::move(queued));
        }
        system_.backpressure().changed(TopicTable::kQueue);
    } else {
        topic_table_->pause();
    }
    update_subscribers();  // before the acknowledgments, which promise that this node uses the subscriptions
    const bool is_open = is_ready() && topic_table_->open(nodes_version_);
    if (is_ready() && !is_open && !std::exchange(is_woken_, true)) {
        wake_directory(self_);
    }
    if (is_open && standing_ == Standing::up && directory_.version_of_all_members() == directory_.version()) {
        topic_table_->set_introduced();
    }
    send_pending();
    if ((directory_.needs_ticks() || listings_.has_refused()) && !self_.timers().active(kDirectoryTimer)) {
        (void)self_.timers().start(kDirectoryTimer, {.delay = Directory::kTick}, types::check, kEmptyMap, {});
    }
}

void DirectoryActor::handle(TopicTable::Queued queued) {
    if (queued.envelope->type() >= types::first_user) {
        update_subscribers();
        (void)topic_table_->publish(system_, queued.topic, std::move(queued.envelope));
    } else if (is_untrusted_ && relay_ && queued.envelope->type() == types::get_listing) {
        if (const Result<Ref> there = system_.resolve(relay_->text() + queued.topic.text()); there.ok()) {
            (void)there.value()->deliver(queued.envelope.release());
        }
    } else if (const Status served = serve(queued.topic.name, *queued.envelope); !served.ok()) {
        const std::string why = std::string(system_.types().name(queued.envelope->type())) + ": " + served.message();
        const std::string target = system_.address().text() + queued.topic.name;
        // WatchListing is mostly told, and its sender would wait for ever for the first Listing.
        if (const Envelope &request = *queued.envelope;
            request.type() == types::watch_listing && request.sender() && !request.sender()->is_ask()) {
            (void)hold(request.sender())
                ->tell(types::failure, encode_failure(served.code(), why), nullptr, request.trace());
        }
        system_.dead_letters().take(queued.envelope.release(), served.code(), target, 0, why);
    }
}

// Does not wait until the directory is ready, because a client that may not list the members never is.
void DirectoryActor::refuse_subscriptions() {
    for (TopicTable::Queued &queued : topic_table_->take_subscriptions()) {
        handle(std::move(queued));
    }
}

Status DirectoryActor::serve(const std::string &topic, const Envelope &request) {
    if (is_untrusted_ && TopicTable::is_subscription(request.type())) {
        return Status(Code::UNTRUSTED, "this node has only the rights of a client, which cannot subscribe to a topic, "
                                       "offer a service, or watch their listings; do that on a member");
    }
    switch (request.type()) {
    case types::subscribe:
    case types::unsubscribe:
        return change(topic, request);
    case types::watch_listing:
        return watch(topic, request);
    case types::get_listing:
        (void)Context::answer(self_, request.sender(), types::listing, listings_.of(topic), request.trace());
        return {};
    default:
        return Status(Code::UNHANDLED, "expected a message of the program, Subscribe, Unsubscribe, GetListing or "
                                       "WatchListing");
    }
}

Status DirectoryActor::change(const std::string &topic, const Envelope &request) {
    Result<Ptr<Cell>> actor = actor_in(request, "subscriber");
    const bool subscribes = request.type() == types::subscribe;
    if (!actor.ok() && (subscribes || actor.status().code() != Code::STOPPED)) {
        return std::move(actor.status());
    }
    const auto group = decode_field<std::string>(request.payload(), "group", "");
    if (!group) {
        return Status(Code::MALFORMED, "expected a map whose field group is a text");
    }
    if (group->size() > (is_service(topic) ? 0 : kMaxGroupSize)) {
        return Status(Code::INVALID, "a group of " + std::to_string(group->size()) + " bytes; a topic accepts up to " +
                                         std::to_string(kMaxGroupSize) + ", and a service accepts no group");
    }
    if (replies_.size() >= kMaxPendingReplies) {
        return Status(Code::QUEUE_FULL, std::to_string(replies_.size()) + " changes wait for other members");
    }
    if (actor.ok()) {
        if (!directory_.change({topic, local_path_of(*actor.value()), subscribes ? group : std::nullopt})) {
            return Status(Code::TOO_LARGE, "the subscriptions of this node would take more than " +
                                               std::to_string(directory_.max_size()) + " bytes");
        }
        track(topic, *actor.value());
    }
    if (request.sender()) {
        replies_.push_back({directory_.version(), subscribes ? types::subscribed : types::unsubscribed,
                            hold(request.sender()), topic, request.trace()});
    }
    return {};
}

Status DirectoryActor::watch(const std::string &topic, const Envelope &request) {
    Result<Ptr<Cell>> actor = actor_in(request, "watcher");
    if (!actor.ok()) {
        return std::move(actor.status());
    }
    if (!listings_.watch(topic, local_path_of(*actor.value()), actor.value())) {
        return Status(Code::QUEUE_FULL, "this node has " + std::to_string(Listings::kMaxWatches) + " watches already");
    }
    track(topic, *actor.value());
    return {};
}

// Errors: MALFORMED, INVALID (it is on another node), STOPPED.
Result<Ptr<Cell>> DirectoryActor::actor_in(const Envelope &request, std::string_view field) const {
    const std::string text(decode_field<RefPath>(request.payload(), field).value_or(RefPath()).path);
    const Result<ActorPath> path = ActorPath::parse(text);
    if (text.empty() || !path.ok()) {
        return Status(Code::MALFORMED, "expected a map with a " + std::string(field) + ", which is an actor reference");
    }
    if (path.value().address && !system_.is_own(*path.value().address)) {
        return Status(Code::INVALID, text + " is on another node; send the request to the same path on that node");
    }
    const Result<Ref> found = system_.resolve(path.value());
    if (Ptr<Cell> actor = local_actor_of(found.ok() ? found.value().get() : nullptr)) {
        return actor;
    }
    return Status(Code::STOPPED, text + " is not a running actor");
}

// Watches an actor as long as it subscribes to a topic or watches one.
void DirectoryActor::track(const std::string &topic, Cell &actor) {
    const std::string path = local_path_of(actor);
    std::set<std::string> &topics = topics_of_[path];
    if (directory_.own().of(topic).contains(path) || listings_.watches(topic, path)) {
        topics.insert(topic);
        self_.watch(actor);
    } else if (topics.erase(topic); topics.empty()) {
        topics_of_.erase(path);
        self_.unwatch(actor);
    }
}

void DirectoryActor::update_subscribers() {
    const std::vector<Directory::Change> changes = directory_.take_changes();
    if (!changes.empty()) {
        topic_table_->change_subscribers(system_, changes);
    }
    for (const Directory::Change &changed : changes) {
        listings_.changed(changed.topic);
    }
}

void DirectoryActor::send_pending() {
    for (const Directory::Sending &sending : directory_.take_sendings()) {
        if (const Result<Ref> there = system_.resolve(ActorPath{sending.to, {std::string(kDirectoryElement)}});
            there.ok()) {
            (void)there.value()->tell(types::topic_update, encode_topic_update(sending.update), &self_, {});
        }
    }
    listings_.send();
    for (const uint64_t stored = directory_.version_of_all_members();
         !replies_.empty() && replies_.front().version <= stored; replies_.pop_front()) {
        const PendingReply &reply = replies_.front();
        (void)reply.asker->tell(reply.type, kEmptyMap, system_.resolve(reply.topic).value().get(), reply.trace);
    }
}

}  // namespace

Ptr<Cell> directory_actor(System &system, const Ptr<TopicTable> &topic_table) {
    const Ptr<Cell> guardian = system.guardians().system();
    if (!guardian) {
        return {};
    }
    if (Ptr<Cell> running = guardian->children().find(kDirectoryElement)) {
        return running;
    }
    const auto props = Props::internal(
        [topic_table](Context &context) { return std::make_unique<DirectoryActor>(context.self(), topic_table); });
    props->supervision.directive = Directive::resume;  // its peers rely on its versions
    (void)system.spawn(*guardian, Ptr<const Props>(props), std::string(kDirectoryElement));  // or another thread does
    return guardian->children().find(kDirectoryElement);
}

}  // namespace motet
