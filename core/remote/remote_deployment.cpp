#include "core/remote/remote_deployment.h"

#include <algorithm>
#include <cstdio>

#include <msgpack.hpp>

#include "core/actor/actor_types.h"
#include "core/actor/cell.h"
#include "core/message/fields.h"
#include "core/remote/peer.h"
#include "core/remote/remote_child.h"
#include "core/remote/remoting_node.h"

namespace motet {

namespace {

constexpr std::string_view kGuardian = "$remote";  // a child of /user, and the parent of all that other nodes create
constexpr size_t kMaxArguments = 32 * 1024;        // bytes
constexpr size_t kMaxCreated = 100'000;            // by one peer
constexpr size_t kMaxReason = 2048;                // bytes of the text of a failure
constexpr const char *kOrders[] = {"restart", "resume", "stop"};

using Packer = msgpack::packer<msgpack::sbuffer>;

Bytes bytes_of(const msgpack::sbuffer &buffer) {
    return {reinterpret_cast<const uint8_t *>(buffer.data()), buffer.size()};
}

// Returns the beginning of a text in UTF-8, without a part of a character.
std::string_view beginning(std::string_view text, size_t most) {
    constexpr uint8_t kFirstBits = 0xc0;
    constexpr uint8_t kFurther = 0x80;
    size_t size = std::min(text.size(), most);
    while (size > 0 && size < text.size() && (static_cast<uint8_t>(text[size]) & kFirstBits) == kFurther) {
        --size;
    }
    return text.substr(0, size);
}

msgpack::sbuffer pack(const char *key, std::string_view value, const Status &reason) {
    msgpack::sbuffer buffer;
    Packer packer(buffer);
    packer.pack_map(3).pack(key).pack(value);
    packer.pack("code").pack(static_cast<int32_t>(reason.code()));
    packer.pack("error").pack(beginning(reason.message(), kMaxReason));
    return buffer;
}

msgpack::sbuffer pack_creation(const RemoteChild &child) {
    msgpack::sbuffer buffer;
    Packer packer(buffer);
    packer.pack_map(2).pack("type").pack(child.type).pack("arguments");
    const auto size = static_cast<uint32_t>(child.arguments ? child.arguments->size() : 0);
    packer.pack_bin(size);
    packer.pack_bin_body(size > 0 ? reinterpret_cast<const char *>(child.arguments->data()) : "", size);
    return buffer;
}

// actor, proxy: their paths, each on its own node.
void send(Peer &peer, Now now, wire::SystemKind kind, std::string_view actor, std::string_view proxy,
          const msgpack::sbuffer &content) {
    wire::System message;
    message.kind = kind;
    message.watchee = actor;
    message.watcher = proxy;
    message.content = bytes_of(content);
    peer.messenger.send(now, message);
}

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

RemoteDeployment::RemoteDeployment(RemotingNode &node) : node_(node) {}

RemoteDeployment::~RemoteDeployment() = default;

void RemoteDeployment::close() {
    actors_.clear();
    guardian_ = nullptr;
}

bool RemoteDeployment::has_children_at(const Peer &peer) const {
    const auto found = actors_.find(&peer);
    return found != actors_.end() && !found->second.children.empty();
}

bool RemoteDeployment::has_created_for(const Peer &peer) const {
    const auto found = actors_.find(&peer);
    return found != actors_.end() && !found->second.created.empty();
}

void RemoteDeployment::receive(Peer &peer, Now now, const wire::System &message) {
    if (message.kind == wire::SystemKind::order) {
        on_order(peer, message);
    } else if (message.kind == wire::SystemKind::report) {
        on_report(peer, message);
    } else {
        const Status created = create_here(peer, message);
        const std::string path(message.watchee);
        if (!created.ok()) {
            node_.log.warn("refused creations",
                           "refused to create " + path + " for " + peer.text + ": " + created.message());
        }
        report(peer, now, path, std::string(message.watcher), created.ok() ? "created" : "refused", created);
    }
}

void RemoteDeployment::restart(Peer &peer, Now now, const std::vector<wire::System> &unreceived) {
    stop_created_for(peer);
    const auto found = actors_.find(&peer);
    if (found == actors_.end()) {
        return;
    }
    auto children = std::exchange(found->second.children, {});
    for (const wire::System &message : unreceived) {
        if (message.kind == wire::SystemKind::create) {
            if (auto child = children.extract(std::string(message.watchee));
                !child.empty()) {  // otherwise it was stopped
                found->second.children.insert(std::move(child));
                peer.messenger.send(now, message);
            }
        }
    }
    forget_if_empty(peer);
}

void RemoteDeployment::forget_if_empty(const Peer &peer) {
    const auto found = actors_.find(&peer);
    if (found != actors_.end() && found->second.children.empty() && found->second.created.empty()) {
        actors_.erase(found);
    }
}

// The node of the parent.

Result<Ptr<Cell>> RemoteDeployment::spawn(const Address &node, Cell &parent, const Props &props, ActorName name) {
    const std::string who = "actor \"" + name.text() + "\": ";
    if (props.strategies[SpawnStage::composition]) {
        return Status(Code::BAD_VALUE, who + "a router lives where it is spawned, not at " + node.text() +
                                           "; its routees may live elsewhere: router.target-nodes");
    }
    if (props.strategies.applies(SpawnStage::execution, node_.system)) {
        return Status(Code::BAD_VALUE, who + "it is to be created at " + node.text() +
                                           ", but other properties run it on this machine; leave out one of the two");
    }
    if (props.type.empty()) {
        return Status(Code::INVALID, who + "it is to be created at " + node.text() +
                                         ", and so its props must name a type that is registered there");
    }
    const size_t most = std::min(kMaxArguments, node_.peers.settings().lane.max_frame / 2);  // it goes in one frame
    if (props.arguments && props.arguments->size() > most) {
        return Status(Code::TOO_LARGE, who + std::to_string(props.arguments->size()) + " bytes of arguments; at most " +
                                           std::to_string(most) + " go to another node");
    }
    Result<Ptr<Peer>> found = node_.peers.at(node);
    if (!found.ok()) {
        return std::move(found.status());
    }
    char unique[24];  // also secret, because the first peer that uses a name there gets it
    std::snprintf(unique, sizeof(unique), "-%llx", static_cast<unsigned long long>(node_.system.secret_number()));
    ActorPath path;
    path.address = node;
    path.elements = {"user", std::string(kGuardian), name.text().substr(0, kMaxNameSize - sizeof(unique)) + unique};
    auto child = make_counted<RemoteChild>();
    child->actor = make_counted<RemoteRef>(std::move(found.value()), path);
    child->type = props.type;
    child->arguments = props.arguments;
    return node_.system.spawner().create(parent, proxy_props(std::move(child), props.supervision), std::move(name));
}

void RemoteDeployment::create(const Ptr<RemoteChild> &child, Cell &proxy) {
    node_.work.post([this, child, held = Ptr<Cell>(&proxy)](Now now) {
        Peer &peer = child->actor->peer();
        const std::string &path = child->actor->local_path();
        child->proxy = held;
        actors_[&peer].children[path] = child;
        send(peer, now, wire::SystemKind::create, path, node_.own_path(*held), pack_creation(*child));
    });
}

void RemoteDeployment::order(const Ptr<RemoteChild> &child, ChildOrder order, const Status &reason) {
    node_.work.post([this, child, order, code = reason.code(), text = std::string(reason.message())](Now now) {
        Peer &peer = child->actor->peer();
        const std::string &path = child->actor->local_path();
        const auto found = actors_.find(&peer);
        if (found == actors_.end() || found->second.children.count(path) == 0) {
            return;  // it was never created, or its node is lost
        }
        const std::string proxy = node_.own_path(*child->proxy);
        if (order == ChildOrder::stop) {
            found->second.children.erase(path);
            forget_if_empty(peer);
            child->proxy = nullptr;
        }
        send(peer, now, wire::SystemKind::order, path, proxy,
             pack("order", kOrders[static_cast<size_t>(order)], {code, text}));
    });
}

void RemoteDeployment::on_report(const Peer &peer, const wire::System &message) {
    const auto fields = find_fields(message.content, {"report"});
    const auto found = actors_.find(&peer);
    const std::string path(message.watchee);
    if (!fields || !(*fields)[0].is(Field::Kind::text) || found == actors_.end() ||
        found->second.children.count(path) == 0) {
        return;  // the child was stopped before
    }
    const Ptr<RemoteChild> child = found->second.children[path];
    const Ptr<Cell> proxy = child->proxy;
    const std::string_view event = (*fields)[0].bytes;
    const Status reason = decode_failure(message.content);
    const auto tell_proxy = [&](ChildReport report) {
        const auto number = static_cast<uint8_t>(report);
        proxy->deliver_unbounded(patiently([&] {
            return Envelope::certain(types::remote_child, {&number, 1}, nullptr, {});
        }));
    };
    if (event == "created") {
        tell_proxy(ChildReport::created);
    } else if (event == "failed") {
        child->undecided = true;
        proxy->deliver_system(SystemMessage::certain({SystemKind::fail, {}, reason.code(), reason.message()}));
        tell_proxy(ChildReport::decide);
    } else if (event == "refused" && proxy->parent() != nullptr) {
        found->second.children.erase(path);
        forget_if_empty(peer);
        auto *failure = SystemMessage::certain({SystemKind::failed, Ref(proxy), reason.code(), reason.message()});
        failure->at = FailedAt::start;  // so it is stopped
        failure->props = make_counted<Props>();
        proxy->parent()->deliver_system(failure);
    }
}

void RemoteDeployment::forget_children_at(const Peer &peer) {
    if (const auto found = actors_.find(&peer); found != actors_.end()) {
        found->second.children.clear();
        forget_if_empty(peer);
    }
}

// The node of the actor.

Status RemoteDeployment::may_create(const Peer &peer, const std::string &type) const {
    const Config &config = node_.system.config();
    if (peer.receiver.reader().rights() != Rights::member) {
        return {Code::UNTRUSTED, peer.text + " is a client of " + node_.text + ", and may create nothing there"};
    }
    if (matches_any(config.list("remote.creation.deny"), type) ||
        !matches_any(config.list("remote.creation.allow"), type)) {
        return {Code::REFUSED, "remote.creation.allow and remote.creation.deny of " + node_.text +
                                   " do not let other nodes create actors of type \"" + type + "\""};
    }
    if (!node_.system.spawner().types().find(type)) {
        std::string names;
        for (const std::string &name : node_.system.spawner().types().names()) {
            names += (names.empty() ? "" : ", ") + name;
        }
        return {Code::NOT_FOUND, "no actor type \"" + type + "\" is registered at " + node_.text +
                                     (names.empty() ? "; there are none" : "; there are: " + names)};
    }
    return {};
}

Status RemoteDeployment::create_here(Peer &peer, const wire::System &message) {
    const std::string path(message.watchee);
    const auto fields = find_fields(message.content, {"type", "arguments"});
    const Result<ActorPath> parsed = ActorPath::parse(path);
    if (!fields || !(*fields)[0].is(Field::Kind::text) || !(*fields)[1].is(Field::Kind::binary) || !parsed.ok() ||
        parsed.value().elements.size() != 3 || parsed.value().elements[1] != kGuardian || !parsed.value().exact()) {
        return {Code::MALFORMED, "the request is not well formed"};
    }
    const std::string type((*fields)[0].bytes);
    if (Status may = may_create(peer, type); !may.ok()) {
        return may;
    }
    if (const auto found = actors_.find(&peer); found != actors_.end() && found->second.created.size() >= kMaxCreated) {
        return {Code::QUEUE_FULL, "it has created " + std::to_string(kMaxCreated) + " actors here already"};
    }
    Ptr<Props> props = node_.system.spawner().types().find(type)->copy();
    props->type = type;
    const std::string_view arguments = (*fields)[1].bytes;
    props->arguments = std::make_shared<const ByteVector>(arguments.begin(), arguments.end());
    props->supervision.elsewhere = [this, held = Ptr<Peer>(&peer), path,
                                    proxy = std::string(message.watcher)](Cell &child, const SystemMessage &failure) {
        on_failure(held, path, proxy, child, failure);
    };
    Result<Ptr<Cell>> made = node_.system.spawner().spawn_from(SpawnStage::composition, *guardian(), props,
                                                               ActorName::of(parsed.value().elements[2]));
    if (made.ok()) {
        actors_[&peer].created[path] = made.value();
    }
    return made.ok() ? Status() : Status(made.status().code(), made.status().message());
}

// Leaves the decision about a failure to the parent. Called on the thread of the guardian.
void RemoteDeployment::on_failure(const Ptr<Peer> &peer, const std::string &path, const std::string &proxy, Cell &child,
                                  const SystemMessage &failure) {
    const bool ends = failure.at == FailedAt::start || failure.at == FailedAt::kill;
    if (ends) {
        child.deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    }
    node_.work.post([this, peer, path, proxy, event = std::string(ends ? "refused" : "failed"), code = failure.code,
                     text = failure.text](Now now) {
        report(*peer, now, path, proxy, event, {code, text});
    });
}

Ptr<Cell> RemoteDeployment::guardian() {
    if (!guardian_) {
        auto props = make_counted<Props>();
        props->make_behavior = [](Context &) -> Result<std::unique_ptr<Behavior>> {
            return std::unique_ptr<Behavior>(std::make_unique<Guardian>());
        };
        const Result<Ptr<Cell>> made =
            node_.system.spawner().create(*node_.system.user_guardian(), props, ActorName::of(std::string(kGuardian)));
        guardian_ = made.ok() ? made.value() : node_.system.user_guardian();  // it is closing, and creates nothing
    }
    return guardian_;
}

void RemoteDeployment::report(Peer &peer, Now now, const std::string &path, const std::string &proxy,
                              std::string_view event, const Status &reason) {
    send(peer, now, wire::SystemKind::report, path, proxy, pack("report", event, reason));
}

void RemoteDeployment::on_order(const Peer &peer, const wire::System &message) {
    const auto fields = find_fields(message.content, {"order"});
    const auto found = actors_.find(&peer);
    const std::string path(message.watchee);
    if (!fields || !(*fields)[0].is(Field::Kind::text) || found == actors_.end() ||
        found->second.created.count(path) == 0) {
        return;
    }
    const Ptr<Cell> actor = found->second.created[path];
    const std::string_view order = (*fields)[0].bytes;
    const Status reason = decode_failure(message.content);
    if (order == kOrders[0]) {
        actor->deliver_system(SystemMessage::certain({SystemKind::restart, {}, reason.code(), reason.message()}));
    } else if (order == kOrders[1]) {
        actor->deliver_system(SystemMessage::certain({SystemKind::resume, {}}));
    } else if (order == kOrders[2]) {
        found->second.created.erase(path);
        forget_if_empty(peer);
        actor->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    }
}

bool RemoteDeployment::forget_stopped(const Peer &peer) {
    const auto found = actors_.find(&peer);
    if (found == actors_.end()) {
        return false;
    }
    const size_t stopped =
        std::erase_if(found->second.created, [](const auto &entry) { return entry.second->stopped(); });
    forget_if_empty(peer);
    return stopped > 0;
}

void RemoteDeployment::stop_created_for(const Peer &peer) {
    if (const auto found = actors_.find(&peer); found != actors_.end()) {
        for (const auto &[path, actor] : std::exchange(found->second.created, {})) {
            actor->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        }
        forget_if_empty(peer);
    }
}

}  // namespace motet
