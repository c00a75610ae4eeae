#include "core/remote/peer/remote_child.h"

#include <algorithm>
#include <array>
#include <bit>

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/actor/flow/forwarding.h"
#include "core/local/actor/remote_family.h"
#include "core/local/message/decode.h"
#include "core/local/message/signals.h"
#include "core/remote/peer/deployment_messages.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

namespace {

using deployment_message::Notice;

// Only the turns of the proxy use it, apart from take_traffic().
class RemoteChild final : public StandIn {
  public:
    RemoteChild(Ptr<RemoteRef> actor, const Props &props)
        : actor_(std::move(actor)), type_(props.type), arguments_(props.arguments) {}

    bool relay(Cell &proxy, const SystemMessage &message) override;
    bool has_lost_contact() const override { return has_lost_contact_; }
    bool take_traffic() override { return has_traffic_.exchange(false, std::memory_order_relaxed); }

    void create(Cell &proxy);
    void receive(Context &context, const Envelope &envelope);

  private:
    enum class State : uint8_t { fresh, requested, created, refused, ended };

    static constexpr int64_t kPoisonTimer = 1;
    static constexpr int64_t kContactTimer = 2;
    static constexpr Nanos kPoisonAgain = 10 * kSecond;
    static constexpr Nanos kSilence = 2 * kSecond;

    RemoteDeployment &deployment() const { return actor_->peer().node.deployment; }
    void forward(Context &context);
    void on_report(Context &context, const Notice &report);
    void notify_parent(Context &context, const Notice &failure, Ptr<const Props> props);
    void flush(Cell &proxy);
    void await_contact(Cell &proxy);
    void check_contact(Cell &proxy);
    void on_silence(Cell &proxy);
    void return_all_marks(Cell &proxy);
    void end(Cell &proxy, const TraceContext &trace);

    const Ptr<RemoteRef> actor_;
    const std::string type_;
    std::shared_ptr<const ByteVector> arguments_;  // until they are sent
    State state_ = State::fresh;
    std::optional<Notice> stop_;  // the first such order
    std::atomic<bool> has_traffic_{false};

    std::vector<Ref> marks_;  // their senders, which wait for the answer to the last flush
    uint64_t flushes_ = 0;
    Nanos contact_since_ = 0;  // the host must have sent something after this time
    bool is_silent_ = false;
    bool has_lost_contact_ = false;
};

void RemoteChild::create(Cell &proxy) {
    if (state_ == State::fresh) {
        state_ = State::requested;
        const std::shared_ptr<const ByteVector> arguments = std::move(arguments_);
        deployment().create(actor_, proxy, type_, arguments ? Bytes(*arguments) : Bytes());
        proxy.watch(*actor_);
    }
}

// A child that is stopped before the first turn of its proxy is never created, like a local one.
bool RemoteChild::relay(Cell &proxy, const SystemMessage &message) {
    const std::optional<std::string_view> name = deployment_message::order_of(message.kind);
    const bool stops = message.kind == SystemKind::stop;
    if (!name || (stops && (state_ == State::fresh || state_ >= State::refused))) {
        state_ = name ? State::ended : state_;
        return false;
    }
    create(proxy);
    Notice order = Notice::of(*name, message);
    order.is_awaited = stops && awaits_its_children(*proxy.parent());
    deployment().order(actor_, order, message.trace);
    if (stops && !stop_) {
        stop_ = std::move(order);
        proxy.timers().cancel(kPoisonTimer);
        await_contact(proxy);
    }
    if (stops && is_silent_) {
        on_silence(proxy);
    }
    return true;
}

void RemoteChild::receive(Context &context, const Envelope &envelope) {
    Cell &proxy = context.self();
    switch (envelope.type()) {
    case types::pre_start:
        return;
    case types::post_stop:
        return deployment().forget(actor_);
    case types::terminated:
        if (state_ != State::refused) {  // otherwise the supervisor stops the proxy, with the reason
            has_lost_contact_ = decode_field<bool>(envelope.payload(), "address_terminated").value_or(false);
            end(proxy, context.trace());
        }
        return;
    case types::remote_child:
        return on_report(context, deployment_message::decode_report(envelope.payload()).value_or(Notice()));
    case types::catch_up_mark:
        marks_.push_back(hold(envelope.sender()));
        ++flushes_;
        return is_silent_ ? on_silence(proxy) : flush(proxy);
    case types::flushed:  // without a sender, it says that the flush has not reached the actor
        if (envelope.sender() &&
            std::ranges::equal(envelope.payload(), std::bit_cast<std::array<uint8_t, 8>>(flushes_))) {
            is_silent_ = false;
            return_all_marks(proxy);
        }
        return;
    case types::check:
        return check_contact(proxy);
    case types::poison_pill:
    case types::stop_after_calls:
        if (!stop_) {  // repeated until the child has stopped, because a message can be lost
            (void)proxy.timers().start(kPoisonTimer, {.delay = kPoisonAgain}, envelope.type(), {}, {});
        }
        [[fallthrough]];
    default:
        return forward(context);
    }
}

// A message that cannot be forwarded becomes a dead letter. So does one that follows a stop, when the proxy ends.
void RemoteChild::forward(Context &context) {
    if (state_ == State::created && !stop_) {
        has_traffic_.store(true, std::memory_order_relaxed);
        (void)context.forward(*actor_);
    } else if (const Code code = context.stash(); code != Code::OK) {
        context.drop(code);
    }
}

void RemoteChild::on_report(Context &context, const Notice &report) {
    Cell &proxy = context.self();
    is_silent_ = report.name == kSilentReport;
    if (is_silent_) {
        on_silence(proxy);
    } else if (report.name == "created" && state_ == State::requested) {
        state_ = State::created;
        proxy.forwarding()->set_next(actor_.get());
        (void)context.unstash_all();
        for (const Ref &sender : std::exchange(marks_, {})) {  // behind the unstashed messages
            proxy.deliver_unbounded(Envelope::certain(types::catch_up_mark, {}, sender.get(), {}));
        }
    } else if (report.name == "failed") {
        proxy.system().monitor().note_failure(proxy, report.error);
        notify_parent(context, report, Ptr<const Props>(&proxy.props()));
    } else if (report.name == "refused" && stop_) {
        end(proxy, context.trace());
    } else if (report.name == "refused") {
        state_ = State::refused;
        Notice failure = report;
        failure.at = FailedAt::start;
        notify_parent(context, failure, make_counted<Props>());  // without a backoff, so that it is stopped
    }
}

void RemoteChild::notify_parent(Context &context, const Notice &failure, Ptr<const Props> props) {
    SystemMessage *message = failure.to_local(SystemKind::failed, context.trace());
    message->subject = message->origin = hold(&context.self());
    message->props = std::move(props);
    context.self().parent()->deliver_system(message);
}

// The flush follows the forwarded messages. The host answers it when the child and its descendants have caught up.
void RemoteChild::flush(Cell &proxy) {
    await_contact(proxy);
    if (state_ == State::created) {
        (void)actor_->tell(types::flush, std::bit_cast<std::array<uint8_t, 8>>(flushes_), &proxy, {});
    }
}

// REQUIRES: something is about to be sent, which a running host acknowledges.
void RemoteChild::await_contact(Cell &proxy) {
    if (!proxy.timers().active(kContactTimer)) {
        contact_since_ = proxy.system().clock().mono();
        (void)proxy.timers().start(kContactTimer, {.delay = kSilence}, types::check, {}, {});
    }
}

// The next flush replaces one that was lost, and gives the host something to acknowledge.
void RemoteChild::check_contact(Cell &proxy) {
    if (!marks_.empty() || (stop_ && proxy.system().guardians().begins_to_close())) {
        deployment().check_contact(actor_, proxy, contact_since_);
        flush(proxy);
    } else if (stop_) {
        (void)proxy.timers().start(kContactTimer, {.delay = kSilence}, types::check, {}, {});
    }
}

// A parent that waits for this child handles no messages, so a close would wait for it in vain.
void RemoteChild::on_silence(Cell &proxy) {
    return_all_marks(proxy);
    if (stop_ && proxy.system().guardians().begins_to_close()) {
        has_lost_contact_ = true;
        end(proxy, {});
    }
}

void RemoteChild::return_all_marks(Cell &proxy) {
    if (!stop_) {
        proxy.timers().cancel(kContactTimer);  // first, because a WorkProbe counts a timer as work
    }
    for (const Ref &sender : std::exchange(marks_, {})) {
        (void)sender->deliver(Envelope::certain(types::catch_up_mark, {}, &proxy, {}));
    }
}

void RemoteChild::end(Cell &proxy, const TraceContext &trace) {
    state_ = State::ended;
    marks_.clear();
    proxy.deliver_system(stop_.value_or(Notice()).to_local(SystemKind::stop, trace));
}

class ChildProxy final : public Behavior {
  public:
    explicit ChildProxy(RemoteChild &child) : child_(child) {}

    Code receive(Context &context, const Envelope &envelope) override {
        child_.receive(context, envelope);
        return Code::OK;
    }

    bool takes_poison() const override { return true; }

  private:
    RemoteChild &child_;  // the cell holds it
};

}  // namespace

Ptr<const Props> proxy_props(Ptr<RemoteRef> actor, const Props &props) {
    auto proxy = make_counted<Props>();
    proxy->remote_family.stand_in = make_counted<RemoteChild>(std::move(actor), props);
    proxy->make_behavior = [](Context &context) -> Result<std::unique_ptr<Behavior>> {
        auto &child = static_cast<RemoteChild &>(*stand_in_of(context.self()));
        child.create(context.self());
        return std::unique_ptr<Behavior>(std::make_unique<ChildProxy>(child));
    };
    proxy->supervision = props.supervision;
    proxy->stash_capacity = 100'000;  // messages that arrive before the child is created
    return proxy;
}

}  // namespace motet
