#include "core/remote/peer/remote_child.h"

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/context.h"
#include "core/local/actor/dead_letters.h"
#include "core/local/message/signals.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

namespace {

class ChildProxy final : public Behavior {
  public:
    explicit ChildProxy(Ptr<RemoteChild> child) : child_(std::move(child)) {}

    Code receive(Context &context, const Envelope &envelope) override {
        RemoteDeployment &deployment = child_->actor->peer().node.deployment;
        switch (envelope.type()) {
        case types::pre_start:
            deployment.create(child_, context.self());
            context.self().watch(*child_->actor);
            return Code::OK;
        case types::pre_restart:
            return Code::OK;
        case types::post_restart:
            child_->undecided = false;
            deployment.order(child_, ChildOrder::restart, decode_failure(envelope.payload()));
            poison_again(context);  // the previous instance may have dropped the poison pill
            return Code::OK;
        case types::post_stop:
            deployment.order(child_, ChildOrder::stop, {});  // also if the child has stopped by itself: both forget it
            return Code::OK;
        case types::terminated:
            if (!child_->refused) {  // otherwise the supervisor stops the proxy, with the reason
                context.self().deliver_system(
                    SystemMessage::certain({.kind = SystemKind::stop, .subject = {}, .trace = context.trace()}));
            }
            return Code::OK;
        case types::poison_pill:
        case types::stop_after_calls:
            // Repeated until the child has stopped, because a message can be lost.
            child_->poison = envelope.type();
            (void)context.self().timers().start(kPoison, {.delay = kPoisonAgain}, child_->poison, {}, {});
            return child_->created ? forward(context) : Code::OK;
        case types::remote_child:
            return on_report(context, deployment, static_cast<ChildReport>(envelope.payload()[0]));
        default:
            return forward(context);
        }
    }

    bool takes_poison() const override { return true; }

  private:
    static constexpr int64_t kPoison = 1;  // a timer
    static constexpr Nanos kPoisonAgain = 10 * kSecond;

    void poison_again(Context &context) const {
        if (child_->poison != 0) {
            context.self().deliver(Envelope::certain(child_->poison, {}, nullptr, {}));
        }
    }

    // A message that cannot be forwarded becomes a dead letter. The proxy does not fail.
    Code forward(Context &context) {
        if (child_->created) {
            (void)context.forward(*child_->actor);
        } else {
            context.stash_or_drop();
        }
        return Code::OK;
    }

    Code on_report(Context &context, RemoteDeployment &deployment, ChildReport report) {
        if (report == ChildReport::created) {
            child_->created = true;
            (void)context.unstash_all();
            poison_again(context);
        } else if (child_->undecided.exchange(false)) {
            deployment.order(child_, ChildOrder::resume, {});
        }
        return Code::OK;
    }

    const Ptr<RemoteChild> child_;
};

}  // namespace

Ptr<const Props> proxy_props(Ptr<RemoteChild> child, const Supervision &supervision) {
    auto props = make_counted<Props>();
    props->make_behavior = [child](Context &) -> Result<std::unique_ptr<Behavior>> {
        return std::unique_ptr<Behavior>(std::make_unique<ChildProxy>(child));
    };
    props->supervision = supervision;
    props->outlasts_pause = true;
    props->stash_capacity = 100'000;  // messages that arrive before the child is created
    return props;
}

}  // namespace motet
