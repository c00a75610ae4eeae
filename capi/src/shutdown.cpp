#include <motet/binding/dispatcher.h>
#include <motet/shutdown.h>

#include <cstring>
#include <exception>

#include "capi/src/callback.h"
#include "capi/src/objects.h"
#include "core/base/text.h"

using motet::PolledDispatcher;
using motet::ShutdownReason;
using motet::TaskNumber;
using namespace motet::capi;

static_assert(MOTET_SHUTDOWN_UNKNOWN == static_cast<int>(ShutdownReason::unknown) &&
              MOTET_SHUTDOWN_CLUSTER_DOWNING == static_cast<int>(ShutdownReason::cluster_downing) &&
              MOTET_SHUTDOWN_INCOMPATIBLE_CONFIGURATION_DETECTED ==
                  static_cast<int>(ShutdownReason::incompatible_configuration_detected));

namespace {

// An exception from C++ is a failure.
void run_task(const Callback<motet_shutdown_fn> &c_task, Node &node, motet_system_t *system, TaskNumber task) {
    try {
        c_task.run(system, task);
    } catch (const std::exception &error) {
        node.shutdown().complete(task, Status(Code::FAILED, error.what()));
    } catch (...) {
        node.shutdown().complete(task, Status(Code::FAILED, "an exception that is not a std::exception"));
    }
}

Status add(Node &node, const char *phase, const char *name, motet::CoordinatedShutdown::Begin begin, uint64_t *out) {
    Result<TaskNumber> task = node.shutdown().add(phase, name, std::move(begin), name[0] != '$');
    if (!task.ok()) {
        return std::move(task.status());
    }
    if (out != nullptr) {
        *out = task.value();
    }
    return {};
}

// Runs body with the node of a handle, also if the system is closed. Returns a negative code if there is none.
template <typename Body> int32_t with_node(const motet_system_t *system, Body &&body) {
    return guard_number([&]() -> int32_t {
        const Ptr<Node> node = systems().find(system);
        return node ? body(*node) : system == nullptr ? MOTET_E_INVALID : MOTET_E_CLOSED;
    });
}

// Runs the shutdown with a function of the node.
motet_error_t *shut_down(Status (Node::*run)(ShutdownReason, std::string_view, motet::Nanos), motet_system_t *system,
                         int32_t reason, const char *from, int64_t timeout_ns) {
    return guard({{"system", system}}, [&]() -> Status {
        if (reason < MOTET_SHUTDOWN_UNKNOWN || reason > MOTET_SHUTDOWN_INCOMPATIBLE_CONFIGURATION_DETECTED) {
            return {Code::INVALID, "reason " + std::to_string(reason) + " is none of MOTET_SHUTDOWN_*"};
        }
        const Ptr<Node> node = systems().find(system);
        return node ? ((*node).*run)(static_cast<ShutdownReason>(reason), from == nullptr ? "" : from,
                                     to_timeout(timeout_ns))
                    : Status();
    });
}

}  // namespace

motet_error_t *motet_shutdown_add(motet_system_t *system, const char *name, motet_shutdown_fn run, void *argument,
                                  motet_release_fn release, uint64_t *task) {
    return guard([&]() -> Status {
        const auto c_task = motet::make_counted<Callback<motet_shutdown_fn>>(run, argument, release);
        if (run == nullptr || name == nullptr) {
            return null_argument(run == nullptr ? "run" : "name");
        }
        const char *slash = std::strchr(name, '/');
        if (slash == nullptr) {
            return {Code::INVALID,
                    "name " + motet::excerpt(name) + ": begin it with a phase, as in service-stop/flush"};
        }
        Result<Ptr<Node>> node = find_node(system);
        if (!node.ok()) {
            return std::move(node.status());
        }
        // The shutdown belongs to the node, and does not own it. The thread of a task does.
        const auto begin = [owner = node.value().get(), system, c_task](TaskNumber number) {
            Status begun =
                owner->run_task([owner, system, c_task, number] { run_task(*c_task, *owner, system, number); });
            if (!begun.ok()) {
                owner->shutdown().complete(number, begun);
            }
        };
        return add(*node.value(), std::string(name, slash).c_str(), slash + 1, begin, task);
    });
}

motet_error_t *motet_shutdown_add_polled(motet_dispatcher_t *dispatcher, const char *phase, const char *name,
                                         uint64_t *task) {
    return on_dispatcher(
        dispatcher, {{"task", task}, {"phase", phase}, {"name", name}}, [&](PolledDispatcher &found) -> Status {
            Result<Ptr<Node>> node = find_node(static_cast<motet_system_t *>(found.system().handle()));
            if (!node.ok()) {
                return std::move(node.status());
            }
            const auto begin = [owner = node.value().get(), asked = Ptr<PolledDispatcher>(&found)](TaskNumber number) {
                asked->replies().request(motet::DeliveryKind::shutdown_task, number,
                                         [node = Ptr<Node>(owner), number](const Result<std::string> &answer) {
                                             node->shutdown().complete(number, answer.status());
                                         });
            };
            return add(*node.value(), phase, name, begin, task);
        });
}

int32_t motet_shutdown_complete(motet_system_t *system, uint64_t task, int32_t code, const char *message) {
    return with_node(system, [&](Node &node) {
        if (code > 0) {
            return MOTET_E_INVALID;
        }
        const auto failure = static_cast<Code>(code);
        const Status outcome =
            code == MOTET_OK ? Status() : Status(failure, message != nullptr ? message : motet::code_text(failure));
        return node.shutdown().complete(task, outcome) ? MOTET_OK : MOTET_E_NOT_FOUND;
    });
}

int32_t motet_shutdown_cancel(motet_system_t *system, uint64_t task) {
    return with_node(system, [&](Node &node) { return node.shutdown().cancel(task) ? MOTET_OK : MOTET_E_NOT_FOUND; });
}

motet_error_t *motet_shutdown_run(motet_system_t *system, int32_t reason, const char *from, int64_t timeout_ns) {
    return shut_down(&Node::shut_down, system, reason, from, timeout_ns);
}

motet_error_t *motet_shutdown_begin(motet_system_t *system, int32_t reason, const char *from, int64_t timeout_ns) {
    return shut_down(&Node::begin_shut_down, system, reason, from, timeout_ns);
}

int32_t motet_shutdown_reason(const motet_system_t *system) {
    return with_node(system, [](Node &node) {
        const std::optional<ShutdownReason> reason = node.shutdown().reason();
        return reason ? static_cast<int32_t>(*reason) : 0;
    });
}
