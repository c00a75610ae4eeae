#include "core/features/worker/worker_process.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

#include "core/local/actor/system.h"
#include "core/remote/peer/remoting.h"

namespace motet {

WorkerProcess::WorkerProcess(std::shared_ptr<const WorkerSettings> settings)
    : settings_(std::move(settings)), wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

WorkerProcess::State WorkerProcess::state() const {
    const std::lock_guard lock(mutex_);
    return state_;
}

void WorkerProcess::stop(Nanos most) {
    const Nanos now = clock_.mono();
    {
        const std::lock_guard lock(mutex_);
        kill_at_ = std::min(kill_at_, now + std::min({most, settings_->stop_timeout, kNever / 2}));
    }
    (void)eventfd_write(wake_.get(), 1);
}

void WorkerProcess::run(Cell &proxy) {
    proxy_ = &proxy;
    std::string failure;
    if (!if_memory_allows([&] { failure = supervise(); })) {
        patiently([&] { failure = "there was no memory to supervise the worker process, so it " + child_.finish(); });
    }
    channel_ = Channel();
    publish({});  // first, so that a sender whose ask fails below can try again at once
    if (address_) {
        Remoting &remoting = *proxy.system().extensions().find<Remoting>();
        patiently([&] { (void)remoting.share_key(*address_, false); });
        if (!failure.empty()) {  // ends the asks and watches that wait for it
            patiently([&] { remoting.node_lost(*address_, 0, failure); });
        }
    }
    publish({.ended = true, .failure = std::move(failure)});
}

// Returns the failure.
std::string WorkerProcess::supervise() {
    if (const Status started = start(); !started.ok()) {
        return started.message();
    }
    while (!child_.has_exited()) {
        const Nanos deadline = enforce_deadlines();
        if (asked_to_exit_ && clock_.mono() >= deadline) {
            proxy_->system().log().warning(name_ + "the process has not exited in time, and is killed");
            break;
        }
        wait_for_input(
            std::min({deadline, outputs_[0].report_at().value_or(kNever), outputs_[1].report_at().value_or(kNever)}));
        read_reports();
        log_output(0);
        log_output(1);
    }
    const std::string process =
        "worker process " + std::to_string(child_.id()) + " (" + settings_->command.words[0] + ")";
    const std::string exit = child_.finish();
    read_reports();
    log_output(0);
    log_output(1);
    return !outcome_ ? process + " " + exit : outcome_->empty() ? "" : process + ": " + *outcome_;
}

Status WorkerProcess::start() {
    System &system = proxy_->system();
    Channel of_worker;
    Status started = wake_.get() < 0 ? io_error("cannot create a descriptor for the process", EMFILE)
                                     : Channel::open(channel_, of_worker);
    if (!started.ok()) {
        return started;
    }
    Channel::Packet settings = configuration_for_worker(system.config());
    settings.insert(settings.begin(), {"settings", system.address().text(), std::to_string(settings_->stop_timeout)});
    if (!channel_.send(settings)) {
        return {Code::TOO_LARGE, "the settings remote.* are too large for a worker process"};
    }
    Command command = settings_->command;
    command.environment[Channel::kVariable] = Channel::identify(of_worker.descriptor());
    command.environment.emplace("PYTHONUNBUFFERED", "1");  // otherwise Python holds back lines that it writes to a pipe
    started = child_.start(command, of_worker.descriptor());
    name_ = proxy_->path().substr(system.address().text().size()) + " [" + std::to_string(child_.id()) + "]: ";
    if (settings_->start_timeout > 0) {
        ready_by_ = clock_.mono() + std::min(settings_->start_timeout, kNever / 2);
    }
    return started;
}

void WorkerProcess::wait_for_input(Nanos deadline) {
    const Nanos longest = child_.exit_descriptor() < 0 ? 50 * kMillisecond : 3600 * kSecond;
    const Nanos timeout = std::clamp<Nanos>(deadline - clock_.mono(), 0, longest);
    pollfd inputs[] = {{wake_.get(), POLLIN, 0},
                       {channel_.descriptor(), POLLIN, 0},
                       {child_.outputs()[0].get(), POLLIN, 0},
                       {child_.outputs()[1].get(), POLLIN, 0},
                       {child_.exit_descriptor(), POLLIN, 0}};
    (void)::poll(inputs, std::size(inputs), static_cast<int>(timeout / kMillisecond) + 1);
    eventfd_t ignored = 0;
    (void)eventfd_read(wake_.get(), &ignored);
}

void WorkerProcess::read_reports() {
    constexpr int kAllReports = 3;  // of one process, so a faulty one cannot delay its deadlines
    for (int count = 0; count < kAllReports && channel_.descriptor() >= 0; ++count) {
        if (const std::optional<Channel::Packet> packet = channel_.receive()) {
            on_report(*packet);
        } else {
            channel_ = Channel();
        }
    }
}

void WorkerProcess::on_report(const Channel::Packet &packet) {
    System &system = proxy_->system();
    if (asked_to_exit_) {
        return;
    }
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
        (void)channel_.send({"create", settings_->type, settings_->arguments});
    } else if (is_packet(packet, "ready", 1)) {
        Result<Ref> actor = system.resolve(packet[1]);
        if (!actor.ok()) {
            return end_with(actor.status().message());
        }
        ready_by_ = kNever;
        publish({.actor = std::move(actor.value())});
    } else if (is_packet(packet, "stopped", 1)) {
        end_with(packet[1]);
    } else if (is_packet(packet, "closing", 0)) {
        end_with(std::nullopt);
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
        proxy_->system().log().log(stream == 0 ? LogLevel::info : LogLevel::warning, name_ + line);
    }
}

// Returns the next deadline.
Nanos WorkerProcess::enforce_deadlines() {
    if (clock_.mono() >= ready_by_) {
        end_with("it has not " +
                 (address_ ? "registered and started the actor type \"" + settings_->type + "\"" : "started a system") +
                 " within process.start-timeout, " + std::to_string(settings_->start_timeout / kMillisecond) + " ms");
    }
    Nanos kill_at = kNever;
    {
        const std::lock_guard lock(mutex_);
        kill_at = kill_at_;
    }
    if (kill_at != kNever && !asked_to_exit_) {
        end_with("");
    }
    return std::min(ready_by_, kill_at);
}

// Asks the process to exit.
void WorkerProcess::end_with(std::optional<std::string> outcome) {
    outcome_ = std::move(outcome);
    asked_to_exit_ = true;
    ready_by_ = kNever;
    channel_.end_stream();
    if (!address_) {  // it has no system that reads the channel
        child_.signal(SIGTERM);
    }
    stop();
    publish({});
}

void WorkerProcess::publish(State state) {
    {
        const std::lock_guard lock(mutex_);
        std::swap(state_, state);
    }
    proxy_->deliver_unbounded(patiently([] { return Envelope::certain(types::check, {}, nullptr, {}); }));
}

}  // namespace motet
