#include "core/local/actor/system.h"

#include <algorithm>
#include <thread>

#include "core/base/assertion.h"
#include "core/base/log_queue.h"
#include "core/base/random.h"
#include "core/base/standard_error.h"
#include "core/base/text.h"
#include "core/base/thread.h"
#include "core/local/actor/ask/wait_graph.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/lifecycle/grace_period.h"
#include "core/local/actor/path_provider.h"
#include "core/local/actor/selection.h"
#include "core/local/dispatch/event_loop.h"

namespace motet {

namespace {

constexpr size_t kMaxTimerShards = 8;

LogLevels log_levels(const Config &config) {
    LogLevels levels = *parse_log_level(config.text("log.level"));
    for (const std::string &name : config.names("log.category")) {
        if (const std::optional<size_t> category = find_log_category(name)) {
            levels[*category] = *parse_log_level(config.text("log.category.<name>", name));
        }
    }
    return levels;
}

Status check_log_categories(const Config &config) {
    for (const std::string &name : config.names("log.category")) {
        if (!find_log_category(name)) {
            return Status(Code::BAD_VALUE,
                          "log.category." + name + ": unknown category; expected one of " + joined(kLogCategories));
        }
    }
    return {};
}

size_t timer_shards(const Seams &seams) {
    return seams.driver ? 1 : std::clamp<size_t>(std::thread::hardware_concurrency(), 1, kMaxTimerShards);
}

DeadLetters::Settings dead_letter_settings(const Config &config) {
    return {config.integer("dead-letters.log-count"), config.duration("dead-letters.log-pause"),
            config.integer("dead-letters.history-size")};
}

}  // namespace

System::System(const Config &config, Seams seams)
    : config_(config), seams_(std::move(seams)), clock_(seams_.clock ? seams_.clock : &system_clock_),
      uid_(instance_of(seams_.uid != 0 ? seams_.uid : random_number())),
      log_(config.text("system.name"), log_levels(config), seams_.log),
      local_address_(Address::local(config.text("system.name"))), timers_(*clock_, timer_shards(seams_)),
      dead_letters_(*this, dead_letter_settings(config)),
      recorder_(config.text("trace.export") != "off", config.real("trace.sample-ratio"),
                static_cast<size_t>(config.integer("trace.queue-size")), uid_,
                static_cast<size_t>(config.size("trace.baggage-memory"))),
      spawner_(*this, seams_.modules), dispatchers_(config_, seams_.dispatcher), mailboxes_(config_, types()),
      monitor_(*this, seams_.driver != nullptr), guardians_(*this), secret_numbers_(seams_.uid) {}

System::~System() = default;

Result<Ptr<System>> System::start(const Config &config, Seams seams) {
    if (Status checked = check_log_categories(config); !checked.ok()) {
        return checked;
    }
    if (config.text("log.format") == "json") {
        set_log_format(LogFormat::json);
    }
    auto system = Ptr<System>::adopt(new System(config, std::move(seams)));
    Status started = system->begin();
    if (!started.ok()) {
        (void)system->shut_down(kSecond);
        return started;
    }
    return system;
}

Status System::begin() {
    WaitGraph::add_to(*this);
    Status begun = spawner_.read_deployments();
    if (begun.ok()) {
        begun = dispatchers_.start();
    }
    if (begun.ok() && !seams_.driver) {
        Result<std::unique_ptr<TimerThread>> thread = TimerThread::start(timers_);
        if (thread.ok()) {
            timer_thread_ = std::move(thread.value());
        } else {
            begun = std::move(thread.status());
        }
    }
    if (begun.ok()) {
        guardians_.start();
        monitor_.start();
    }
    return begun;
}

void System::plug_in(Ptr<RemoteProvider> remote) {
    extensions_.add(remote);
    remote_ = std::move(remote);
}

bool System::is_own(const Address &address) const {
    return address == local_address_ || address == this->address() || (remote_ && remote_->is_own(address));
}

Result<Ref> System::resolve(std::string_view path) {
    Result<ActorPath> parsed = ActorPath::parse(path);
    return parsed.ok() ? resolve(parsed.value()) : Result<Ref>(std::move(parsed.status()));
}

Result<Ref> System::resolve(const ActorPath &path) {
    // If the other node has other entities than this one, the path is a plain reference through that one node.
    if (const EntityProvider *entities = path.is_entity() ? extensions_.entities() : nullptr;
        entities && (!path.address || is_own(*path.address) || entities->shares_entities(*path.address))) {
        return EntityRef::make(*this, path.elements[1], unescape_name(path.elements[2]));
    }
    if (path.address && !is_own(*path.address)) {
        if (!remote_) {
            return Status(Code::BAD_ADDRESS,
                          "address \"" + path.address->text() + "\" is another node, and remote.enabled is off");
        }
        return remote_->ref(path);
    }
    if (Ref ask = path.ask() != 0 ? asks_.find(path.ask()) : Ref()) {
        return ask;
    }
    if (path.exact()) {
        std::vector<Ref> found = Selection::lookup(*this, path.elements);
        if (!found.empty() && (path.incarnation == 0 || found[0]->incarnation() == path.incarnation)) {
            return std::move(found[0]);
        }
    }
    if (PathProvider *provider = extensions_.find<PathProvider>()) {
        if (Result<Ref> provided = provider->find(*this, path); !provided.ok() || provided.value()) {
            return provided;
        }
    }
    return Ref(make_counted<Selection>(*this, path.elements, path.incarnation));
}

Ptr<Cell> System::user_guardian() const { return guardians_.user(); }

Result<Ptr<Cell>> System::spawn(Cell &parent, Ptr<const Props> props, const std::string &name, bool named) {
    return spawner_.spawn(parent, std::move(props), name, named);
}

void System::cell_terminated(const Cell &cell) {
    monitor_.note_stop(cell);
    spawner_.release(cell.props(), cell.dispatcher(), &cell);
    if (!cell.parent() || !cell.parent()->parent()) {
        guardians_.on_terminated(cell);
    }
}

Status System::close(Nanos timeout) {
    const Nanos deadline = system_clock_.now().mono + timeout;
    Status stopped = guardians_.stop_users(timeout / 2);
    Status ended = shut_down(std::max<Nanos>(deadline - system_clock_.now().mono, 0));
    return stopped.ok() ? std::move(ended) : std::move(stopped);
}

Status System::shut_down(Nanos timeout) {
    constexpr Nanos kLeastForThreads = kSecond / 2;  // an idle thread can end even if the timeout has passed
    const Nanos begun = system_clock_.now().mono;
    dispatchers_.polled().close();
    guardians_.stop_all(begun + timeout / 2 - system_clock_.now().mono);
    if (shut_down_.exchange(true)) {
        return {};
    }
    timers_.close();
    if (timer_thread_) {
        timer_thread_->stop();
    }
    backpressure_.close();
    monitor_.close();
    if (auto *grace = extensions_.find<GracePeriod>()) {
        grace->abandon();
    }
    const Nanos deadline = std::max(begun + timeout, system_clock_.now().mono + kLeastForThreads);
    if (!dispatchers_.shut_down(system_clock_, deadline)) {
        cut_off_.store(true);
        log_.summarize(INT64_MAX);
        retain();  // the running handler still uses the system
        return Status(Code::TIMEOUT, "system \"" + name() + "\": a handler has not ended");
    }
    guardians_.abandon();
    log_.summarize(INT64_MAX);
    spawner_.types().clear();
    return {};
}

bool System::await(std::unique_lock<std::mutex> &lock, std::condition_variable &changed, Nanos timeout,
                   const std::function<bool()> &condition) const {
    if (seams_.driver) {
        lock.unlock();
        seams_.driver->run_until(std::max<Nanos>(timeout, 0), [&] {
            std::lock_guard held(*lock.mutex());
            return condition();
        });
        lock.lock();
        return condition();
    }
    if (timeout < 0) {
        changed.wait(lock, condition);
        return true;
    }
    return changed.wait_for(lock, std::chrono::nanoseconds(timeout), condition);
}

// A thread cannot wait for a condition variable and for the work of its loops at once, so it alternates between them.
bool System::await_close(std::unique_lock<std::mutex> &lock, std::condition_variable &changed, Nanos timeout,
                         const std::function<bool()> &condition) const {
    MOTET_ASSERT(timeout >= 0);
    lock.unlock();
    const std::vector<EventLoop *> loops = dispatchers_.loops_of_caller();
    lock.lock();
    if (loops.empty()) {
        return await(lock, changed, timeout, condition);
    }
    for (const Nanos deadline = clock_->mono() + timeout; clock_->mono() < deadline;) {
        bool has_worked = false;
        lock.unlock();
        for (EventLoop *loop : loops) {
            has_worked = loop->run() > 0 || has_worked;
        }
        lock.lock();
        // Simulated time passes only in a wait, and it must pass also if the actors never become idle.
        if (await(lock, changed, has_worked && !seams_.driver ? 0 : kMillisecond, condition)) {
            return true;
        }
    }
    return condition();
}

bool System::on_own_thread() const {
    return EventLoop::is_inside() || (seams_.driver ? seams_.driver->inside() : on_engine_thread());
}

Status System::run_elsewhere(const std::string &name, std::function<void()> work) {
    if (seams_.driver) {
        seams_.driver->later(std::move(work));
        return {};
    }
    Result<std::thread> thread = start_thread(name, std::move(work));
    if (!thread.ok()) {
        return std::move(thread.status());
    }
    thread.value().detach();
    return {};
}

}  // namespace motet
