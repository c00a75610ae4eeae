#include <motet/binding/support.h>
#include <motet/system.h>

#include <atomic>
#include <cstring>
#include <memory>
#include <mutex>

#include "capi/src/config.h"
#include "capi/src/objects.h"
#include "capi/src/plugins.h"
#include "capi/src/send.h"
#include "core/base/thread.h"
#include "core/local/actor/lifecycle/drain.h"
#include "core/local/dispatch/event_loop.h"
#include "core/remote/peer/aliases.h"

using namespace motet::capi;

namespace {

// Ends a system that has failed in its start.
struct EndSystem {
    void operator()(motet_system_t *system) const {
        motet_error_free(motet_system_close(system, 10 * MOTET_SECOND));
        motet_system_free(system);
    }
};

// Programs also get the references in their messages in this way.
Result<motet::Ref> ref_of_path(motet::System &system, std::string_view text) {
    Result<motet::ActorPath> path = motet::ActorPath::parse(text);
    Result<motet::Ref> ref = path.ok() ? system.resolve(path.value()) : std::move(path.status());
    if (!ref.ok()) {
        return ref;
    }
    const bool is_elsewhere = path.value().address && !system.is_own(*path.value().address);
    const motet::Aliases *aliases = is_elsewhere ? system.extensions().find<motet::Aliases>() : nullptr;
    return aliases ? aliases->replace(std::move(ref.value()))
                   : motet::Selection::follow(std::move(ref.value()), path.value());
}

motet_error_t *with_events(motet_system_t *system, const motet_ref_t *subscriber, const char *event, bool subscribe) {
    return on_node(system, {{"event", event}, {"subscriber", subscriber}}, [&](Node &node) -> Status {
        motet::System &its_system = node.system();
        if (Status local = check_subscriber(its_system, subscriber); !local.ok()) {
            return local;
        }
        const Ptr<motet::Cell> actor = to_actor(subscriber);
        Result<std::vector<motet::TypeRange>> events = motet::EventStream::named(its_system.types(), event);
        if (!events.ok()) {
            return std::move(events.status());
        }
        for (const motet::TypeRange range : events.value()) {
            if (subscribe) {
                its_system.events().subscribe(range, *actor);
            } else {
                its_system.events().unsubscribe(range, *actor);
            }
        }
        return {};
    });
}

// Returns the last refusal of a node that has closed; it names the setting, or the type and its field.
std::string why_refused(const Node &node) {
    if (const Status of_store = node.store_error(); !of_store.ok()) {
        return of_store.message();
    }
    const Status outcome = node.cluster() ? node.cluster()->wait_up(0) : Status();
    return outcome.code() == Code::JOIN_REFUSED
               ? outcome.message()
               : "its configuration or a message type does not match that of the cluster";
}

// Returns why a system has closed without a request of its program, or what its close has lost; OK for any other end.
Status why_ended(const Node &node) {
    const auto ended = [&](Code code, const std::string &why) {
        return Status(code, "system \"" + node.system().name() + "\" has closed: " + why);
    };
    switch (node.shutdown().reason().value_or(motet::ShutdownReason::unknown)) {
    case motet::ShutdownReason::cluster_downing:
        return ended(Code::UNREACHABLE, "the cluster declared this node down; restart it");
    case motet::ShutdownReason::cluster_join_unsuccessful:
        return ended(Code::JOIN_REFUSED, "no cluster accepted this node");
    case motet::ShutdownReason::incompatible_configuration_detected:
        return ended(Code::INCOMPATIBLE, why_refused(node));
    default:  // the codes of the close have other meanings in a wait
        Status lost = node.shutdown().unfinished();
        if (lost.ok()) {
            lost = node.system().extensions().get<motet::Drain>().losses(node.system());
        }
        return lost.ok() ? Status() : Status(Code::STOPPED, lost.message());
    }
}

// Returns whether users may use the name of a type.
bool is_of_users(const motet::TypeTable &types, motet_type_t type) {
    const char *name = type < motet::types::first_user ? nullptr : types.name(type);
    return name != nullptr && !motet::is_engines(name);
}

}  // namespace

SystemTable &motet::capi::systems() {
    static auto *table = new SystemTable;  // never destroyed, because a thread can use it while the process ends
    return *table;
}

motet_system_t *motet::capi::publish(Ptr<Node> node) {
    Ptr<motet::System> system(&node->system());
    motet_system_t *handle = systems().add(std::move(node));
    system->set_handle(handle);
    return handle;
}

Result<Ptr<Node>> motet::capi::find_node(const motet_system_t *system) {
    if (system == nullptr) {
        return null_argument("system");
    }
    Ptr<Node> node = systems().find(system);
    if (!node) {
        return Status(Code::CLOSED, "the system was freed");
    }
    if (node->closed()) {
        return Status(Code::CLOSED, "system \"" + node->system().name() + "\" is closed");
    }
    return node;
}

Status motet::capi::check_subscriber(const motet::System &system, const motet_ref_t *subscriber) {
    const Ptr<motet::Cell> actor = to_actor(subscriber);
    if (!actor || &actor->system() != &system) {
        return {Code::INVALID, "subscriber " + to_ref(subscriber)->public_full_path() +
                                   " is not an actor of this system; only these receive its events"};
    }
    return {};
}

int64_t motet::capi::copy_text(const std::string &text, char *buffer, size_t capacity) {
    if (buffer != nullptr && capacity > 0) {
        size_t size = std::min(text.size(), capacity - 1);
        std::memcpy(buffer, text.data(), size);
        buffer[size] = '\0';
    }
    return static_cast<int64_t>(text.size());
}

motet_error_t *motet_system_start(const motet_config_t *config, motet_system_t **out) {
    return guard({cleared(out)}, [&]() -> Status {
        motet::Seams seams;
        seams.log = config == nullptr ? nullptr : config->log;
        Result<Ptr<Node>> node =
            Node::start(config == nullptr ? motet_config().config : config->config, std::move(seams));
        if (!node.ok()) {
            return std::move(node.status());
        }
        std::unique_ptr<motet_system_t, EndSystem> system(publish(std::move(node.value())));
        if (Status started = start_plugins(system.get()); !started.ok()) {
            return started;
        }
        *out = system.release();
        return {};
    });
}

motet_error_t *motet_system_close(motet_system_t *system, int64_t timeout_ns) {
    return guard({{"system", system}}, [&]() -> Status {
        if (timeout_ns < 0) {
            return {Code::INVALID,
                    "timeout_ns " + std::to_string(timeout_ns) + ": a close takes a time of 0 or more nanoseconds"};
        }
        Ptr<Node> node = systems().find(system);
        return node ? node->close(to_timeout(timeout_ns)) : Status();
    });
}

void motet_system_free(motet_system_t *system) {
    motet_error_free(guard([&]() -> Status {
        Ptr<Node> node = systems().remove(system);
        return node ? node->close(0) : Status();
    }));
}

motet_error_t *motet_system_wait(motet_system_t *system, int64_t timeout_ns) {
    return guard({{"system", system}}, [&]() -> Status {
        Ptr<Node> node = systems().find(system);
        if (!node) {
            return {};
        }
        for (const motet::EventLoop *loop : node->system().dispatchers().loops_of_caller()) {
            if (timeout_ns != 0 && loop->has_run() && !loop->is_closed()) {
                return {Code::INVALID_STATE, "the thread of an event loop must not wait, because the close needs that "
                                             "loop: run it until it is closed"};
            }
        }
        Status closed = node->wait_closed(to_timeout(timeout_ns));
        return closed.ok() ? why_ended(*node) : std::move(closed);
    });
}

motet_error_t *motet_system_wait_threads(motet_system_t *system, int64_t timeout_ns) {
    return guard({{"system", system}}, [&]() -> Status {
        if (motet::on_engine_thread()) {
            return {Code::INVALID_STATE, "a thread of the engine cannot wait for the threads of a system to end"};
        }
        Ptr<Node> node = systems().find(system);
        return node ? node->wait_threads(to_timeout(timeout_ns)) : Status(Code::CLOSED, "the system was freed");
    });
}

int64_t motet_system_address(const motet_system_t *system, char *buffer, size_t capacity) {
    return guard_number([&]() -> int64_t {
        Ptr<Node> node = systems().find(system);
        if (!node) {
            return system == nullptr ? MOTET_E_INVALID : MOTET_E_CLOSED;
        }
        return copy_text(node->system().address().text(), buffer, capacity);
    });
}

int64_t motet_system_now(const motet_system_t *system) {
    return guard_number([&]() -> int64_t {
        const Result<Ptr<Node>> node = find_node(system);
        return node.ok() ? node.value()->system().clock().now().wall : to_number(node.status().code());
    });
}

uint64_t motet_system_uid(const motet_system_t *system) {
    return guard_or(uint64_t{0}, [&] {
        Result<Ptr<Node>> node = find_node(system);
        const Ptr<motet::Cluster> cluster = node.ok() ? node.value()->cluster() : nullptr;
        return cluster ? cluster->term.uid() : node.ok() ? node.value()->system().uid() : 0;
    });
}

motet_type_t motet_system_type(motet_system_t *system, const char *name) {
    return guard_number([&]() -> motet_type_t {
        Result<Ptr<Node>> node = find_node(system);
        if (!node.ok() || name == nullptr) {
            return node.ok() ? MOTET_E_INVALID : to_number(node.status().code());
        }
        Result<motet::TypeId> type = node.value()->system().types().intern(name);
        return type.ok() ? type.value() : to_number(type.status().code());
    });
}

const char *motet_system_type_name(const motet_system_t *system, motet_type_t type) {
    return guard_or(static_cast<const char *>(nullptr), [&] {
        Ptr<Node> node = systems().find(system);
        return node ? node->system().types().name(type) : nullptr;
    });
}

int64_t motet_system_stall_time(motet_system_t *system, const char *dispatcher) {
    return dispatcher == nullptr ? MOTET_E_INVALID : number_on_node(system, [&](Node &node) -> int64_t {
        motet::System &its_system = node.system();
        const std::map<std::string, motet::Nanos> ages =
            its_system.dispatchers().stall_times(its_system.clock().now().mono);
        const auto age = ages.find(dispatcher);
        return age == ages.end() ? MOTET_E_NOT_FOUND : age->second;
    });
}

int64_t motet_system_metrics(motet_system_t *system, char *buffer, size_t capacity) {
    return number_on_node(system, [&](Node &node) -> int64_t {
        const Result<std::string> metrics = node.metrics();
        return metrics.ok() ? copy_text(metrics.value(), buffer, capacity) : to_number(metrics.status().code());
    });
}

motet_error_t *motet_system_check_alive(motet_system_t *system) {
    return on_node(system, {}, [&](Node &node) { return node.health().alive(); });
}

motet_error_t *motet_system_check_ready(motet_system_t *system) {
    return on_node(system, {}, [&](Node &node) { return node.health().ready(); });
}

motet_error_t *motet_system_report_health(motet_system_t *system, const char *part, const char *problem) {
    return on_node(system, {{"part", part}},
                   [&](Node &node) { return node.health().report(part, problem == nullptr ? "" : problem); });
}

motet_error_t *motet_system_ref(motet_system_t *system, const char *path, motet_ref_t **out) {
    return on_node(system, {cleared(out), {"path", path}},
                   [&](Node &node) -> Status { return give(ref_of_path(node.system(), path), out); });
}

motet_error_t *motet_system_subscribe(motet_system_t *system, const motet_ref_t *subscriber, const char *event) {
    return with_events(system, subscriber, event, true);
}

motet_error_t *motet_system_unsubscribe(motet_system_t *system, const motet_ref_t *subscriber, const char *event) {
    return with_events(system, subscriber, event, false);
}

Result<int64_t> motet::capi::publish_event(const motet_system_t *system, const std::optional<durable::StepRef> &step,
                                           const motet_ref_t *sender, motet_type_t type, const uint8_t *data,
                                           size_t size, const uint8_t *trace, size_t trace_size) {
    Result<Ptr<Node>> node = find_node(system);
    if (!node.ok()) {
        return std::move(node.status());
    }
    System &its_system = node.value()->system();
    if (!is_of_users(its_system.types(), type) || (data == nullptr && size > 0) || !is_trace(trace, trace_size)) {
        return Status(Code::INVALID);
    }
    if (size > kMaxPayloadSize) {
        return Status(Code::TOO_LARGE);
    }
    if (!step) {
        return its_system.events().publish(type, to_bytes(data, size), to_ref(sender), to_trace(trace, trace_size));
    }
    if (&step->system() != &its_system) {
        return Status(Code::INVALID_STATE, "a durable entity can publish events only in its own system");
    }
    const Code code =
        step->publish(Envelope::make(type, to_bytes(data, size), to_ref(sender), to_trace(trace, trace_size)));
    return code == Code::OK ? Result<int64_t>(int64_t{0}) : Result<int64_t>(Status(code));
}

int64_t motet_system_publish(motet_system_t *system, const motet_ref_t *sender, motet_type_t type, const uint8_t *data,
                             size_t size) {
    return in_current_trace(motet_system_publish_traced, system, sender, type, data, size);
}

int64_t motet_system_publish_traced(motet_system_t *system, const motet_ref_t *sender, motet_type_t type,
                                    const uint8_t *data, size_t size, const uint8_t *trace, size_t trace_size) {
    return guard_number([&]() -> int64_t {
        Result<int64_t> count = publish_event(system, motet::durable::StepRef::of_this_thread(), sender, type, data,
                                              size, trace, trace_size);
        return count.ok() ? count.value() : to_number(count.status().code());
    });
}
