#include "core/features/worker/worker_process.h"

#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <utility>

#include "core/base/config/value.h"
#include "core/features/worker/worker_problems.h"
#include "core/local/actor/system.h"
#include "core/remote/peer/remoting.h"

namespace motet {

WorkerProcess::WorkerProcess(std::shared_ptr<const WorkerSettings> settings, double chance)
    : settings_(std::move(settings)), health_(*settings_, chance) {}

WorkerProcess::State WorkerProcess::state() const {
    const std::lock_guard lock(mutex_);
    return state_;
}

std::vector<Problem> WorkerProcess::problems() const {
    const std::lock_guard lock(mutex_);
    return problems_;
}

void WorkerProcess::stop(Nanos most) {
    const Nanos now = clock_.mono();
    {
        const std::lock_guard lock(mutex_);
        const Nanos kill_at = now + std::min({most, settings_->stop_timeout, kNever / 2});
        if (kill_at >= kill_at_) {
            return;
        }
        kill_at_ = kill_at;
    }
    wake_.ring();
}

// A process that has crashed is cut off a moment before its exit is seen. Its exit code is the better reason.
void WorkerProcess::disconnect() {
    const Nanos now = clock_.mono();
    const std::lock_guard lock(mutex_);
    lost_at_ = std::min(lost_at_, now + kSecond);
    state_.intake = nullptr;
}

void WorkerProcess::watch_jobs() {
    if (!jobs_.request_signal()) {
        wake_.ring();
    }
}

void WorkerProcess::abandon(std::string failure) {
    publish([&](State &state) {
        state.ended = true;
        state.failure = std::move(failure);
    });
}

void WorkerProcess::run(Cell &proxy, Ptr<KeyBoard> board, const std::function<void()> &changed) {
    board_ = std::move(board);
    proxy_ = &proxy;
    const std::string failure = supervise(changed);
    channel_ = Channel();
    jobs_.read_reports();
    publish([](State &state) { state.intake = nullptr; });
    changed();  // first, so that a sender whose ask fails below can try again at once
    const bool was_orderly = failure.empty() && !is_killed_;
    jobs_.close(proxy, failure.empty() ? "its worker process was stopped" : failure, was_orderly);
    if (address_) {
        Remoting &remoting = *proxy.system().extensions().find<Remoting>();
        (void)remoting.share_key(*address_, false);
        if (board_) {
            board_->set_worker(*address_, false);
        }
        if (!failure.empty()) {  // ends the other asks and the watches that wait for it
            remoting.node_lost(*address_, 0, failure);
        }
    }
    abandon(std::move(failure));
    changed();
}

// Returns the failure.
std::string WorkerProcess::supervise(const std::function<void()> &changed) {
    if (const Status started = start(); !started.ok()) {
        return started.message();
    }
    while (is_running()) {
        if (clock_.mono() >= follow_at_) {
            follow_descendants();
        }
        limit_restart();
        const Nanos deadline = enforce_deadlines();
        if (!is_killed_ && asked_to_exit_ && clock_.mono() >= deadline) {
            proxy_->system().log().warning(log_.prefix + "the process has not exited in time, and is killed");
            is_killed_ = true;
        }
        if (is_killed_) {
            break;
        }
        changed();
        read_input(
            std::min({deadline, outputs_[0].report_at().value_or(kNever), outputs_[1].report_at().value_or(kNever)}));
    }
    const std::string process =
        "worker process " + std::to_string(child_.id()) + " (" + settings_->command.words[0] + ")";
    const std::string exit = child_.finish();
    read_reports(1'000'000);  // all, unless a process outside of its group still writes
    log_output(0);
    log_output(1);
    return !outcome_ ? process + " " + exit : outcome_->empty() ? "" : process + ": " + *outcome_;
}

// A signal to all processes ends a script that has started the worker, but not the worker. That still has its channel.
bool WorkerProcess::is_running() {
    if (!has_lost_script_ && child_.has_exited()) {
        if (!address_ || !child_.was_terminated()) {
            return false;
        }
        has_lost_script_ = true;
    }
    return !has_lost_script_ || channel_.descriptor() >= 0;
}

Status WorkerProcess::start() {
    System &system = proxy_->system();
    Channel of_worker;
    Status started = wake_.descriptor() < 0 ? io_error("cannot create a descriptor for the process", EMFILE)
                                            : Channel::open(channel_, of_worker);
    const Result<Descriptor> reports =
        started.ok() ? ReportRing::create_file() : Result<Descriptor>(std::move(started));
    started = reports.ok() ? jobs_.open(reports.value()) : Status(reports.status().code(), reports.status().message());
    if (!started.ok()) {
        return started;
    }
    Channel::Packet settings = configuration_for_worker(system.config());
    settings.insert(settings.begin(),
                    {"settings", system.address().text(), std::to_string(settings_->stop_timeout),
                     std::to_string(settings_->heartbeat_interval()),
                     is_behind_nat(system.config()) ? inner_address(system.config(), system.address()).text() : ""});
    if (!channel_.send(settings, reports.value().get())) {
        return {Code::TOO_LARGE, "the settings remote.* are too large for a worker process"};
    }
    if (board_ && !channel_.send({"keys", key_text(board_->own().secret)}, board_->file())) {
        return io_error("cannot pass the keys of this node to a worker process", errno);
    }
    Command command = settings_->command;
    const std::string id = command.environment[Channel::kVariable] = Channel::identify(of_worker.descriptor());
    command.environment.emplace("PYTHONUNBUFFERED", "1");  // otherwise Python holds back lines that it writes to a pipe
    started = child_.start(command, of_worker.descriptor(), Channel::kVariable + ("=" + id));
    log_.prefix = without_proxies(proxy_->tree().local_path()) + " [" + std::to_string(child_.id()) + "]: ";
    publish([&](State &state) { state.pid = child_.id(); });
    if (settings_->start_timeout > 0) {
        ready_by_ = clock_.mono() + std::min(settings_->start_timeout, kNever / 2);
    }
    return started;
}

// While jobs end, this thread looks for their reports now and then, which costs less than a signal for each.
void WorkerProcess::read_input(Nanos deadline) {
    const int64_t finished = jobs_.finished();
    const bool is_busy = std::exchange(finished_, finished) != finished || !jobs_.request_signal();
    const Nanos longest = std::min({settings_->heartbeat_interval(), is_busy ? kReportDelay : kNever,
                                    child_.exit_descriptor() < 0 ? 50 * kMillisecond : kNever});
    const Nanos timeout = std::clamp<Nanos>(std::min(deadline, wake_.due()) - clock_.mono(), 0, longest);
    pollfd inputs[] = {{wake_.descriptor(), POLLIN, 0},
                       {channel_.descriptor(), POLLIN, 0},
                       {child_.outputs()[0].get(), POLLIN, 0},
                       {child_.outputs()[1].get(), POLLIN, 0},
                       {has_lost_script_ ? -1 : child_.exit_descriptor(), POLLIN, 0}};
    (void)::poll(inputs, std::size(inputs), static_cast<int>(timeout / kMillisecond) + 1);
    wake_.reset(inputs[0].revents != 0, clock_.mono());
    if (address_) {
        health_.advance(clock_.mono());
    }
    read_reports(inputs[1].revents != 0 ? 256 : 0);  // a faulty process must not delay its deadlines
    for (const size_t stream : {size_t{0}, size_t{1}}) {
        if (inputs[2 + stream].revents != 0 || outputs_[stream].report_at()) {
            log_output(stream);
        }
    }
}

void WorkerProcess::read_reports(int most) {
    for (; most > 0 && channel_.descriptor() >= 0; --most) {
        const std::optional<Channel::Packet> packet = channel_.receive();
        if (!packet) {
            channel_ = Channel();
        } else if (packet->empty()) {
            break;
        } else if (is_packet(*packet, "alive", 4)) {
            const auto number = [&packet](size_t word) { return parse_integer((*packet)[word]).value_or(0); };
            health_.on_heartbeat({number(1), number(2), number(3), number(4) != 0}, jobs_.given());
            send_log_levels();
        } else if (is_packet(*packet, "refresh", 0) && board_) {
            board_->refresh();
        } else if (!asked_to_exit_) {
            on_report(*packet);
        }
    }
    jobs_.read_reports();
    health_.on_jobs_ended(jobs_.finished());
}

void WorkerProcess::on_report(const Channel::Packet &packet) {
    System &system = proxy_->system();
    if (is_packet(packet, "listening", 1) && !address_) {
        Result<Address> address = Address::parse(packet[1]);
        if (address.ok()) {
            address_ = address.value();  // first, because the key is also shared after a timeout
        }
        const Status shared = address.ok() ? system.extensions().find<Remoting>()->share_key(address.value(), true)
                                           : std::move(address.status());
        if (!shared.ok()) {
            return end_with(shared.message());
        }
        if (board_) {
            board_->set_worker(*address_, true);
        }
        send_log_levels();
        (void)channel_.send({"create", settings_->type, settings_->arguments, std::to_string(settings_->batch_size)});
    } else if (is_packet(packet, "ready", 4)) {
        Result<Ref> intake = system.resolve(packet[1]);
        if (!intake.ok()) {
            return end_with(intake.status().message());
        }
        follow_descendants();  // a model starts its engine while it loads
        publish([&](State &state) {
            state.withheld = std::move(intake.value());
            state.is_relayed = is_behind_nat(proxy_->system().config());
            state.batch_size = parse_integer(packet[2]).value_or(1);
            state.most_jobs = parse_integer(packet[3]).value_or(0);
            state.most_bytes = parse_integer(packet[4]).value_or(0);
        });
        end_start();
    } else if (is_packet(packet, "health", 1)) {
        publish([&](State &state) { state.report = packet[1]; });
        end_start();
    } else if (is_packet(packet, "failing", 1)) {
        publish([&](State &state) { state.failing = packet[1]; });
    } else if (packet[0] == "problems") {
        std::vector<Problem> problems = unpack_problems(packet, ActorMonitor::id_of(*proxy_));
        const std::lock_guard lock(mutex_);
        problems_ = std::move(problems);
    } else if (is_packet(packet, "stopped", 1)) {
        end_with(packet[1]);
    } else if (is_packet(packet, "closing", 0)) {
        end_with(std::nullopt);
    }
}

// This only answers packets of the process, so that one which is frozen cannot fill the channel.
void WorkerProcess::send_log_levels() {
    const LogOverrides levels = proxy_->system().log().overrides();
    if (std::exchange(log_.levels, levels) != levels) {
        Channel::Packet packet = {"levels"};
        for (const std::optional<LogLevel> level : levels) {
            packet.emplace_back(level ? kLogLevelNames[static_cast<size_t>(*level)] : "");
        }
        (void)channel_.send(packet);
    }
}

// A program can report a problem until it has loaded what it needs. Its start lasts until then.
void WorkerProcess::end_start() {
    if (const State now = state(); now.withheld && now.report.empty()) {
        ready_by_ = kNever;
        publish([](State &state) { state.intake = std::exchange(state.withheld, nullptr); });
    }
}

// Reads once, because a process that writes without end must not delay its deadlines. One read empties a pipe.
void WorkerProcess::log_output(size_t stream) {
    Descriptor &pipe = child_.outputs()[stream];
    char bytes[64 * 1024];
    const ssize_t size = pipe.get() < 0 ? 0 : read(pipe.get(), bytes, sizeof bytes);
    std::vector<std::string> lines =
        outputs_[stream].add({bytes, static_cast<size_t>(std::max<ssize_t>(size, 0))}, clock_.mono());
    if (size == 0 || child_.id() == 0) {
        pipe = Descriptor();
        for (std::string &line : outputs_[stream].finish()) {
            lines.push_back(std::move(line));
        }
    }
    for (const std::string &line : lines) {
        proxy_->system().log().log(stream == 0 ? LogLevel::info : LogLevel::warning, log_.prefix + line);
    }
}

void WorkerProcess::follow_descendants() {
    child_.follow_descendants();
    follow_at_ = clock_.mono() + kFollowInterval;
}

// A restart of the actor loads its model again, so it has the time limit of a start. Attempts during the first start
// have no limit of their own.
void WorkerProcess::limit_restart() {
    const int64_t restart = jobs_.restart();
    if (restart != restart_ && settings_->start_timeout > 0 && state().intake) {
        restart_ = restart;
        ready_by_ = restart == 0 ? kNever : clock_.mono() + std::min(settings_->start_timeout, kNever / 2);
    }
}

// Returns the next deadline.
Nanos WorkerProcess::enforce_deadlines() {
    if (clock_.mono() >= ready_by_) {
        const std::string failing = state().report.empty() ? state().failing : "it reports " + state().report;
        end_with("it has not " +
                 (restart_ != 0 ? "restarted its actor"
                  : address_    ? "registered and started the actor type \"" + settings_->type + "\""
                                : "started a system") +
                 " within process.start-timeout, " + std::to_string(settings_->start_timeout / kMillisecond) + " ms" +
                 (failing.empty() ? "" : "; " + failing));
    }
    Nanos kill_at = kNever;
    Nanos lost_at = kNever;
    {
        const std::lock_guard lock(mutex_);
        state_.wear = health_.wear();
        kill_at = kill_at_;
        lost_at = lost_at_;
    }
    if (asked_to_exit_) {
        return kill_at;
    }
    if (std::string failure = health_.failure(); !failure.empty()) {  // it may not exit by itself
        child_.signal(SIGKILL);  // first, or it could still end its asks with another reason
        end_with(std::move(failure));
        is_killed_ = true;
    } else if (kill_at != kNever) {
        end_with("");
    } else if (clock_.mono() >= lost_at) {
        end_with("the connection to it was lost");
    }
    return std::min(ready_by_, kill_at);
}

// Asks the process to exit.
void WorkerProcess::end_with(std::optional<std::string> outcome) {
    outcome_ = std::move(outcome);
    asked_to_exit_ = true;
    ready_by_ = kNever;
    follow_descendants();  // after its exit, they are no longer its descendants
    channel_.end_stream();
    if (!address_) {  // it has no system that reads the channel
        child_.signal(SIGTERM);
    }
    stop();
    publish([](State &state) { state.intake = nullptr; });
}

}  // namespace motet
