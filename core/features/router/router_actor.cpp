#include "core/features/router/router_actor.h"

#include <algorithm>
#include <optional>

#include "core/features/router/pools.h"
#include "core/features/router/protocol.h"
#include "core/local/actor/context.h"
#include "core/local/actor/event_stream.h"
#include "core/local/actor/lifecycle/grace_period.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

class RouterActor final : public Behavior {
  public:
    RouterActor(Cell &self, std::shared_ptr<PoolReconciler> pool, std::shared_ptr<ClusterRoutees> cluster)
        : self_(self), router_(static_cast<Router &>(*self.routing())), pool_(std::move(pool)),
          cluster_(std::move(cluster)), pools_(pool_ ? self.system().extensions().find<Pools>() : nullptr) {
        if (pools_) {
            pools_->add(this, self);
        }
    }

    ~RouterActor() override {
        if (pools_) {
            pools_->remove(this);
        }
    }

    Code receive(Context &context, const Envelope &envelope) override;
    bool takes_poison() const override { return pool_ != nullptr; }

  private:
    Code handle(Context &context, const Envelope &envelope);
    Code receive_for_pool(Context &context, const Envelope &envelope);
    Code add(Context &context, const Envelope &request);
    Code remove(Context &context, const Envelope &request);
    void check();
    void ended(const ActorRef &gone);

    Cell &self_;
    Router &router_;
    const std::shared_ptr<PoolReconciler> pool_;
    const std::shared_ptr<ClusterRoutees> cluster_;
    const Ptr<Pools> pools_;       // none for a group, and in a system without a node
    std::vector<Routee> joining_;  // each change copies the whole list, so those that come in a row are added at once
};

Code RouterActor::receive(Context &context, const Envelope &envelope) {
    if (envelope.type() != types::add_routee && !joining_.empty()) {
        router_.add(std::exchange(joining_, {}));
    }
    const Code code = handle(context, envelope);
    self_.report_room();  // its routees may have changed
    return code;
}

Code RouterActor::handle(Context &context, const Envelope &envelope) {
    switch (envelope.type()) {
    case types::get_routees:
        (void)context.reply(types::routees, encode_routees(router_.routees()->list));
        return Code::OK;
    case types::add_routee:
        return add(context, envelope);
    case types::remove_routee:
        return remove(context, envelope);
    case types::loads:
        if (std::optional<MetricValues> values = decode_loads(envelope.payload())) {
            router_.set_loads(std::move(*values));
        } else {
            context.drop(Code::MALFORMED);
        }
        return Code::OK;
    case types::check:
        check();
        return Code::OK;
    case types::terminated:
        ended(*envelope.sender());
        return Code::OK;
    default:
        if (kClusterEvents.contains(envelope.type())) {
            router_.ask_for_check(self_);
            return Code::OK;
        }
        return pool_ ? receive_for_pool(context, envelope) : Code::UNHANDLED;
    }
}

Code RouterActor::receive_for_pool(Context &context, const Envelope &envelope) {
    switch (envelope.type()) {
    case types::adjust_pool_size:
        if (const std::optional<int64_t> change = decode_change(envelope.payload())) {
            pool_->adjust(*change);
        } else {
            context.drop(Code::MALFORMED);
        }
        break;
    case types::actor_identity:
        pool_->note_answer(envelope.payload(), self_.system().clock().mono());
        break;
    case types::post_restart:
        pool_->note_restart(self_);
        break;
    case types::stop_after_calls:
        if (delay_stop_for_calls(self_)) {
            return Code::OK;
        }
        [[fallthrough]];
    case types::poison_pill:
        pool_->begin_stop(envelope.trace());
        break;
    default:
        return Code::UNHANDLED;
    }
    pool_->reconcile(self_);
    return Code::OK;
}

Code RouterActor::add(Context &context, const Envelope &request) {
    if (router_.shared_mailbox()) {
        return Code::UNHANDLED;  // only its own routees can use the shared mailbox
    }
    std::optional<std::string> path = decode_routee(request.payload());
    Result<Routee> routee = path ? Routee::find(self_.system(), *path) : Status(Code::MALFORMED, "");
    if (!routee.ok() || routee.value().ref->means(self_)) {
        context.drop(Code::MALFORMED);
        return Code::OK;
    }
    joining_.push_back(routee.value());
    router_.ask_for_check(self_);
    if (routee.value().ref->incarnation() != 0) {
        self_.watch(*routee.value().ref);
    }
    return Code::OK;
}

Code RouterActor::remove(Context &context, const Envelope &request) {
    std::optional<std::string> path = decode_routee(request.payload());
    Result<Routee> wanted = path ? Routee::find(self_.system(), *path) : Status(Code::MALFORMED, "");
    if (!wanted.ok()) {
        context.drop(Code::MALFORMED);
        return Code::OK;
    }
    const auto is_meant = [&](const Routee &routee) { return routee.ref->means(*wanted.value().ref); };
    for (const Routee &routee : router_.replace(is_meant)) {
        routee.own ? pool_->remove(*routee.actor) : self_.unwatch(*routee.ref);
    }
    if (pool_) {
        pool_->reconcile(self_);
    }
    return Code::OK;
}

// Handles a timer, or a request of another thread: a routee has moved or ended, the size of the pool must be checked,
// or the cluster has changed.
void RouterActor::check() {
    router_.begin_check();
    router_.refresh();
    if (cluster_) {
        cluster_->follow(self_, router_);
    }
    if (pool_) {
        pool_->reconcile(self_);
    }
}

// One check serves all routees of a pool that end together.
void RouterActor::ended(const ActorRef &gone) {
    const auto is_added = [&](const Routee &routee) { return !routee.own && ActorRef::same(*routee.ref, gone); };
    if (std::ranges::any_of(router_.routees()->list, is_added)) {
        router_.replace(is_added);
    }
    if (pool_) {
        router_.ask_for_check(self_);
    }
}

}  // namespace

std::unique_ptr<Behavior> make_router_actor(Cell &self, std::shared_ptr<PoolReconciler> pool,
                                            std::shared_ptr<ClusterRoutees> cluster) {
    return std::make_unique<RouterActor>(self, std::move(pool), std::move(cluster));
}

}  // namespace motet
