#include "core/features/worker/parent_link.h"

#include <fcntl.h>
#include <poll.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <thread>

#include "core/base/config/value.h"
#include "core/base/fork.h"
#include "core/features/worker/child_process.h"
#include "core/features/worker/stop_signals.h"
#include "core/features/worker/worker_problems.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/system.h"
#include "core/remote/peer/remoting.h"

namespace motet {

namespace {

// A restart would load the model again, and cut the streams of all other callers. So the actor resumes after a failure,
// unless its props have a directive, or settings that only a restart would use.
void resume_by_default(Supervision &supervision) {
    if (!supervision.has_directive && !Supervisor(supervision).limits_restarts() && supervision.backoff.least == 0 &&
        !supervision.all_for_one) {
        supervision.directive = Directive::resume;
        supervision.by_code.try_emplace(Code::UNHANDLED, Directive::stop);  // as for every other actor
    }
}

// The parent logs standard error as warnings, so the usual lines of the level info are left out.
void override_log_levels(Logger &log, const Channel::Packet &packet) {
    for (size_t category = 0; category < kLogCategories.size(); ++category) {
        const std::optional<LogLevel> level = parse_log_level(packet[category + 1]);
        log.override_level(category, level == LogLevel::info ? LogLevel::warning : level);
    }
}

void wake_agent(Cell &agent) { agent.deliver_unbounded(Envelope::certain(types::check, {}, nullptr, {})); }

// The actor /system/parent. A Check makes it read the channel. A timer repeats that until the actor is created.
class ParentAgent final : public Behavior {
  public:
    explicit ParentAgent(Ptr<JobReports> reports) : reports_(std::move(reports)), channel_(reports_->channel()) {}

    Code receive(Context &context, const Envelope &envelope) override {
        switch (envelope.type()) {
        case types::pre_start:
        case types::post_restart:
            return context.self().timers().start(kTick, {.interval = 10 * kMillisecond}, types::check, {}, {}).code();
        case types::check:
            tick(context);
            return Code::OK;
        case types::terminated:
            report_end(context.system(), *Cell::from(hold(envelope.sender()).get()));
            return Code::OK;
        case types::actor_identity:
            if (envelope.sender()) {
                (void)channel_.send(ready_);
            }
            return Code::OK;
        default:
            return Code::UNHANDLED;
        }
    }

  private:
    static constexpr int64_t kTick = 1;            // a timer
    static constexpr size_t kMaxEndReason = 2048;  // bytes

    void tick(Context &context) {
        std::optional<Channel::Packet> packet = channel_.receive();
        for (; packet && is_packet(*packet, "levels", kLogCategories.size()); packet = channel_.receive()) {
            override_log_levels(context.system().log(), *packet);
        }
        if (!packet) {
            context.self().timers().cancel(kTick);
            context.system().guardians().request_close();
            return;
        }
        if (is_packet(*packet, "create", 3)) {
            ignore_stop_signals();  // only now: until the parent has heard from it, it ends a process with SIGTERM
            request_ = std::move(*packet);
        }
        if (const Ptr<const Props> type =
                request_.empty() ? nullptr : context.system().spawner().types().find(request_[1])) {
            context.self().timers().cancel(kTick);
            create(context, *type, std::exchange(request_, {}));
        }
    }

    void create(Context &context, const Props &type, const Channel::Packet &request) {
        System &system = context.system();
        const Ptr<Props> props = type.copy();
        props->type = request[1];
        props->arguments = std::make_shared<const std::vector<uint8_t>>(request[2].begin(), request[2].end());
        if (const int64_t batch_size = parse_integer(request[3]).value_or(1); batch_size > 1) {
            props->batch_size = batch_size;
        }
        props->strategies[SpawnStage::execution] = nullptr;  // the parent can be the same program, with the same props
        resume_by_default(props->supervision);
        reports_->observe(*props);
        const Result<Ptr<Cell>> made = system.spawner().spawn_from(SpawnStage::composition, *system.user_guardian(),
                                                                   props, ActorName::of("$worker"));
        const Result<Ptr<Cell>> intake =
            made.ok() ? system.spawner().create(
                            *system.user_guardian(), reports_->intake_props(*made.value()),
                            ActorName::of(std::string(kWorkerIntake.substr(kWorkerIntake.rfind('/') + 1))))
                      : Result<Ptr<Cell>>(Status(made.status().code(), made.status().message()));
        if (!intake.ok()) {
            (void)channel_.send({"stopped", intake.status().message()});
            return;
        }
        // The replies need memory too, so jobs may take only half of that for all mailboxes.
        const Result<MailboxSettings> mailbox = system.mailboxes().of(*props);
        if (!mailbox.ok()) {
            (void)channel_.send({"stopped", mailbox.status().message()});
            return;
        }
        ready_ = {"ready", intake.value()->full_path(), std::to_string(props->batch_size),
                  std::to_string(mailbox.value().capacity),
                  std::to_string(std::min(mailbox.value().size, system.mailboxes().size_of_all() / 2))};
        context.self().watch(*made.value());
        (void)context.tell(*made.value(), types::identify, {});  // it answers when it has started
    }

    // Python closes its dispatcher when an exit has ended the event loop. The actor has not stopped itself then.
    void report_end(System &system, const Cell &actor) const {
        (void)channel_.send(
            system.guardians().closing() || (actor.polled() && actor.polled()->dispatcher().is_closed())
                ? Channel::Packet{"closing"}
                : Channel::Packet{"stopped", std::string(end_reason_of(actor).substr(0, kMaxEndReason))});
    }

    const Ptr<JobReports> reports_;
    const Channel &channel_;
    Channel::Packet ready_;    // for the start of the actor
    Channel::Packet request_;  // to create the actor, while its type is not registered
};

}  // namespace

Result<Ptr<ParentLink>> ParentLink::acquire(Config &config) {
    static std::atomic<bool> acquired{false};
    const char *const socket = std::getenv(Channel::kVariable);
    if (!socket || *socket == '\0' || Channel::identify(ChildProcess::kInherited) != socket ||
        acquired.exchange(true)) {
        return Ptr<ParentLink>();
    }
    (void)fcntl(ChildProcess::kInherited, F_SETFD, FD_CLOEXEC);
    close_in_child(ChildProcess::kInherited);
    auto link = make_counted<ParentLink>();
    Channel channel{Descriptor(ChildProcess::kInherited)};
    Descriptor shared;
    const Channel::Packet settings = channel.receive(&shared).value_or(Channel::Packet());
    if (settings.size() < 5 || settings[0] != "settings") {  // an earlier program of the same command has read them
        return Ptr<ParentLink>();
    }
    Result<Address> parent = Address::parse(settings[1]);
    ReportRing ring;
    Status applied = parent.ok() ? ring.map(shared) : std::move(parent.status());
    for (size_t key = 5; applied.ok() && key + 1 < settings.size(); key += 2) {
        const bool has_own = settings[key] == "actor.mailbox-size" &&
                             config.size("actor.mailbox-size") != Config().size("actor.mailbox-size");
        applied = has_own ? Status() : config.set(settings[key], settings[key + 1]);
    }
    if (applied.ok() && config.text("log.level") == "info") {  // the parent logs standard error as warnings
        applied = config.set("log.level", "warning");
    }
    if (applied.ok()) {
        applied = config.set("log.format", "text");  // each line becomes the text of a line of the parent
    }
    if (!applied.ok()) {
        return Status(Code::INCOMPATIBLE, "this worker process cannot use the settings of its parent: " +
                                              applied.message() + "; use the same version of Motet in both");
    }
    link->reports_ = make_counted<JobReports>(std::move(channel), std::move(ring));
    link->parent_ = std::move(parent.value());
    if (const Result<Address> inner = Address::parse(settings[4]); inner.ok()) {
        link->shortcut_ = Shortcut{link->parent_, inner.value()};
    }
    link->stop_timeout_ = parse_integer(settings[2]).value_or(0);
    link->heartbeat_interval_ = parse_integer(settings[3]).value_or(kSecond);
    if (Status received = link->receive_keys(); !received.ok()) {
        return received;
    }
    return link;
}

// The parent sends its keys before it starts the process, and nothing else until the process listens.
Status ParentLink::receive_keys() {
    Descriptor file;
    const Channel::Packet packet = reports_->channel().receive(&file).value_or(Channel::Packet());
    if (!is_packet(packet, "keys", 1)) {
        return {};
    }
    Result<CurveKeyPair> own = CurveKeyPair::of_secret(parse_key(packet[1]).value_or(CurveKey()));
    if (!own.ok()) {
        return std::move(own.status());
    }
    board_ = make_counted<KeyBoard>(own.value(), std::move(file));
    board_->on_refresh([reports = reports_] { (void)reports->channel().send({"refresh"}); });
    return {};
}

Status ParentLink::start(System &system) {
    Remoting &remoting = *system.extensions().find<Remoting>();
    remoting.stop_filling_frames();
    if (Status shared = remoting.share_key(parent_, true); !shared.ok()) {
        return shared;
    }
    const Ptr<ParentLink> link(this);
    const auto props = Props::internal([link](Context &) { return std::make_unique<ParentAgent>(link->reports_); });
    Result<Ptr<Cell>> agent = system.spawn(*system.guardians().system(), props, "parent");
    if (!agent.ok()) {
        return std::move(agent.status());
    }
    (void)reports_->channel().send({"listening", system.address().text()});
    return system.run_elsewhere("motet-parent", [link, agent = agent.value()] {
        link->beat_until_end(*agent);
        wake_agent(*agent);
        // A living parent kills the process first, and logs that.
        std::this_thread::sleep_for(std::chrono::nanoseconds(link->stop_timeout_));
        std::this_thread::sleep_for(std::chrono::seconds(1));
        kill(0, SIGKILL);  // the group that the parent has created
    });
}

void ParentLink::report_health(const std::string &problem) const {
    (void)reports_->channel().send({"health", problem});
}

void ParentLink::report_close() const { (void)reports_->channel().send({"failing", "its program closes its system"}); }

void ParentLink::beat_until_end(Cell &agent) const {
    Channel::Packet sent = pack_problems({});
    pollfd end = {reports_->channel().descriptor(), POLLRDHUP, 0};
    while (::poll(&end, 1, static_cast<int>(heartbeat_interval_ / kMillisecond)) <= 0) {
        if (pollfd input = {end.fd, POLLIN, 0}; ::poll(&input, 1, 0) > 0) {
            wake_agent(agent);
        }
        reports_->send_heartbeat();
        Channel::Packet problems = pack_problems(agent.system().monitor().report().problems);
        if (problems != sent && reports_->channel().send(problems)) {
            sent = std::move(problems);
        }
    }
    reports_->close();
}

}  // namespace motet
