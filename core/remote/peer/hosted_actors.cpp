#include "core/remote/peer/hosted_actors.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/local/actor/context.h"
#include "core/local/actor/lifecycle/catch_up.h"
#include "core/local/actor/remote_family.h"
#include "core/local/actor/spawn/actor_types.h"
#include "core/remote/peer/aliases.h"
#include "core/remote/peer/deployment_messages.h"
#include "core/remote/peer/peer.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

namespace {

constexpr size_t kMaxCreated = 100'000;  // by one peer

class Guardian final : public Behavior {
  public:
    Code receive(Context &, const Envelope &envelope) override {
        return is_signal(envelope.type()) ? Code::OK : Code::UNHANDLED;
    }
};

bool matches_any(const std::vector<std::string> &patterns, const std::string &type) {
    return std::any_of(patterns.begin(), patterns.end(),
                       [&](const std::string &pattern) { return matches(pattern, type); });
}

}  // namespace

HostedActors::HostedActors(RemotingNode &node) : node_(node) {}

HostedActors::~HostedActors() = default;

void HostedActors::close() {
    actors_.clear();
    guardian_ = nullptr;
}

void HostedActors::forget_if_empty(const Peer &peer) {
    if (const auto found = actors_.find(&peer); found != actors_.end() && found->second.empty()) {
        actors_.erase(found);
    }
}

void HostedActors::on_create(Peer &peer, Now now, const wire::System &message) {
    const TraceContext trace = message.context();
    const CurrentTrace current(trace);  // for the start of the actor
    const Status created = create(peer, message);
    if (!created.ok()) {
        node_.log.warn("refused creations", "refused to create " + std::string(message.watchee) + " for " + peer.text +
                                                ": " + created.message());
    }
    deployment_message::send(
        peer, now, wire::SystemKind::report, {message.watchee, message.watcher, trace},
        deployment_message::encode_report({created.ok() ? "created" : "refused", created.code(), created.message()}));
}

Status HostedActors::may_create(const Peer &peer, const std::string &type) const {
    const Config &config = node_.system.config();
    if (peer.receiver.reader().rights() != Rights::member) {
        return {Code::UNTRUSTED, peer.text + " is a client of " + node_.text + ", and may create nothing there"};
    }
    if (matches_any(config.list("remote.creation.deny"), type) ||
        !matches_any(config.list("remote.creation.allow"), type)) {
        return {Code::PEER_REFUSED, "remote.creation.allow and remote.creation.deny of " + node_.text +
                                        " do not let other nodes create actors of type \"" + type + "\""};
    }
    if (!node_.system.spawner().types().find(type)) {
        const std::string names = joined(node_.system.spawner().types().names());
        return {Code::NOT_FOUND, "no actor type \"" + type + "\" is registered at " + node_.text +
                                     (names.empty() ? "; there are none" : "; there are: " + names)};
    }
    return {};
}

// Returns the ref of an actor of the peer; none if this is not a path on its node.
static Ref actor_of_peer(Peer &peer, std::string_view path) {
    return path.starts_with('/') && !path.contains("://") ? peer.receiver.reader().find_sender(path) : Ref();
}

Status HostedActors::create(Peer &peer, const wire::System &message) {
    const std::string path(message.watchee);
    const std::optional<deployment_message::Creation> fields = deployment_message::decode_creation(message.content);
    const Result<ActorPath> parsed = ActorPath::parse(path);
    const auto parent = make_counted<RemoteParent>();
    parent->stand_in = actor_of_peer(peer, message.watcher);
    if (fields) {
        const std::string_view above = message.watcher.substr(0, message.watcher.rfind('/'));
        parent->actor =
            node_.deployment.aliases().replace(actor_of_peer(peer, fields->parent.empty() ? above : fields->parent));
    }
    if (!parent->actor || !parent->stand_in || !parsed.ok() || parsed.value().elements.size() != 3 ||
        parsed.value().elements[1] != kRemoteGuardian || !parsed.value().exact()) {
        return {Code::MALFORMED, "the request is not well formed"};
    }
    const std::string &type = fields->type;
    if (Status may = may_create(peer, type); !may.ok()) {
        return may;
    }
    if (const auto found = actors_.find(&peer); found != actors_.end() && found->second.size() >= kMaxCreated) {
        return {Code::QUEUE_FULL, "it has created " + std::to_string(kMaxCreated) + " actors here already"};
    }
    Ptr<Props> props = node_.system.spawner().types().find(type)->copy();
    if (props->strategies.applies(SpawnStage::storage, node_.system)) {  // it would silently lose its state
        return {Code::BAD_VALUE, "the type " + type + " is durable or runs tasks, so no other node can create it"};
    }
    props->type = type;
    props->arguments = std::make_shared<const ByteVector>(fields->arguments.begin(), fields->arguments.end());
    props->remote_family.parent = parent;
    if (!props->strategies[SpawnStage::composition]) {  // for a pool, it would be that of the routees
        props->supervision.backoff = fields->backoff;
    }
    props->supervision.elsewhere = [this, held = Ptr<Peer>(&peer), path,
                                    proxy = std::string(message.watcher)](Cell &, const SystemMessage &failure) {
        on_failure(held, path, proxy, failure);
    };
    Result<Ptr<Cell>> made = node_.system.spawner().spawn_from(SpawnStage::composition, *guardian(), props,
                                                               ActorName::of(parsed.value().elements[2]));
    if (made.ok()) {
        actors_[&peer][path] = made.value();
        node_.deployment.aliases().add(*parent->stand_in, made.value());
    }
    return made.status();
}

// Leaves the decision about a failure to the parent. Called on the thread of the guardian.
void HostedActors::on_failure(const Ptr<Peer> &peer, const std::string &path, const std::string &proxy,
                              const SystemMessage &failure) {
    ByteVector content = deployment_message::encode_report(deployment_message::Notice::of("failed", failure));
    node_.io_tasks.post([peer, path, proxy, content = std::move(content), trace = failure.trace](Now now) {
        deployment_message::send(*peer, now, wire::SystemKind::report, {path, proxy, trace}, content);
    });
}

// An actor that has failed waits for a decision that is on its way, so it is awaited.
void HostedActors::catch_up(Cell &actor, Envelope *flush) {
    const auto answer = [held = Ptr<Cell>(&actor),
                         number = ByteVector(flush->payload().begin(), flush->payload().end())] {
        (void)remote_parent_of(*held)->stand_in->tell(types::flushed, number, held.get(), {});
    };
    flush->destroy();
    CatchUp::begin(actor.system(), Ptr<Cell>(&actor), CatchUp::Blocked::awaited, answer);
}

Ptr<Cell> HostedActors::guardian() {
    if (!guardian_) {
        auto props = make_counted<Props>();
        props->make_behavior = [](Context &) -> Result<std::unique_ptr<Behavior>> {
            return std::unique_ptr<Behavior>(std::make_unique<Guardian>());
        };
        const Result<Ptr<Cell>> made = node_.system.spawner().create(*node_.system.user_guardian(), props,
                                                                     ActorName::of(std::string(kRemoteGuardian)));
        guardian_ = made.ok() ? made.value() : node_.system.user_guardian();  // it is closing, and creates nothing
    }
    return guardian_;
}

void HostedActors::on_order(const Peer &peer, const wire::System &message) {
    const std::optional<deployment_message::Notice> order = deployment_message::decode_order(message.content);
    const std::optional<SystemKind> kind = order ? deployment_message::kind_of(order->name) : std::nullopt;
    const auto found = actors_.find(&peer);
    const std::string path(message.watchee);
    if (!kind || found == actors_.end() || !found->second.contains(path)) {
        return;
    }
    const Ptr<Cell> actor = found->second[path];
    if (actor->stopped()) {
        found->second.erase(path);
        forget_if_empty(peer);
        return node_.deployment.aliases().note_end();
    }
    if (order->is_awaited) {
        remote_parent_of(*actor)->awaits_end.store(true);
    }
    actor->deliver_system(order->to_local(*kind, message.context()));
}

bool HostedActors::forget_stopped(const Peer &peer) {
    const auto found = actors_.find(&peer);
    if (found == actors_.end()) {
        return false;
    }
    const size_t stopped = std::erase_if(found->second, [](const auto &entry) { return entry.second->stopped(); });
    forget_if_empty(peer);
    return stopped > 0;
}

void HostedActors::stop_all(const Peer &peer) {
    if (const auto found = actors_.find(&peer); found != actors_.end()) {
        for (const auto &[path, actor] : std::exchange(found->second, {})) {
            actor->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        }
        forget_if_empty(peer);
    }
}

}  // namespace motet
