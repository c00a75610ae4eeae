#include "core/local/actor/lifecycle/supervise.h"

#include <algorithm>

#include "core/local/actor/cell.h"
#include "core/local/actor/lifecycle/failure_log.h"
#include "core/local/actor/lifecycle/supervisor.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

void send_directive(Cell &child, Directive directive, const SystemMessage &failure, uint64_t order) {
    const SystemKind kind = directive == Directive::restart  ? SystemKind::restart
                            : directive == Directive::resume ? SystemKind::resume
                                                             : SystemKind::stop;
    child.deliver_system(SystemMessage::certain({.kind = kind,
                                                 .subject = {},
                                                 .code = failure.code,
                                                 .text = failure.text,
                                                 .delay = failure.delay,
                                                 .order = order,
                                                 .trace = failure.trace}));
}

void log_directive(System &system, Directive directive, bool with_siblings, const SystemMessage &failure) {
    const bool restart = directive == Directive::restart;
    const bool resume = directive == Directive::resume;
    log_failure(system, resume ? LogLevel::warning : LogLevel::error, failure.text, [&] {
        std::string outcome = restart ? "is restarted" : resume ? "goes on" : "is stopped";
        if (with_siblings) {
            outcome += " with its siblings";
        }
        if (restart && failure.delay > 0) {
            outcome += " in " + std::to_string(failure.delay / kMillisecond) + " ms";
        }
        return failure.subject->public_full_path() + in_trace(failure.trace) + " failed and " + outcome;
    });
}

// Counts a restart of each child, and returns whether all are within their limit.
bool count_restarts(Cell &parent, const std::vector<Ptr<Cell>> &children, const Supervisor &supervisor) {
    const Nanos now = parent.system().clock().now().mono;
    return std::all_of(children.begin(), children.end(), [&](const Ptr<Cell> &child) {
        return parent.tree().family().count_restart(*child, supervisor, now);
    });
}

}  // namespace

bool supervise(Cell &parent, const SystemMessage &failure) {
    auto &child = static_cast<Cell &>(*failure.subject);
    if (!parent.children().contains(child)) {
        log_failure(parent.system(), LogLevel::warning, failure.text,
                    [&] { return child.public_full_path() + " failed, and has stopped meanwhile"; });
        return true;
    }
    const Supervision &settings = static_cast<const Props &>(*failure.props).supervision;
    if (settings.elsewhere) {
        settings.elsewhere(child, failure);
        return true;
    }
    const Supervisor supervisor(settings);
    Supervisor::Decision decision = supervisor.decide(failure.code, failure.at);
    if (decision.directive == Directive::escalate) {
        if (parent.state().lifecycle().state() == ActorLifecycle::State::failed) {
            // The earlier failure of the parent has suspended this child too, but only one resume will follow.
            child.deliver_system(SystemMessage::certain({SystemKind::resume, {}}));
        }
        return false;
    }
    Family &family = parent.tree().family();
    if (decision.directive != Directive::stop && failure.order < family.last_order(child)) {
        log_failure(parent.system(), LogLevel::error, failure.text, [&] {
            return child.public_full_path() + in_trace(failure.trace) + " failed and is restarted with its siblings";
        });
        return true;  // by the order that was on its way when the child failed
    }
    const std::vector<Ptr<Cell>> children =
        decision.includes_siblings ? parent.children().all() : std::vector{Ptr<Cell>(&child)};
    if (decision.directive == Directive::restart && supervisor.limits_restarts() &&
        !count_restarts(parent, children, supervisor)) {
        decision.directive = Directive::stop;
    }
    if (!failure.is_logged || decision.directive == Directive::stop || children.size() > 1) {
        log_directive(parent.system(), decision.directive, children.size() > 1, failure);
    }
    const bool restarts_all = decision.directive == Directive::restart && children.size() > 1;
    for (const Ptr<Cell> &each : children) {
        send_directive(*each, decision.directive, failure, restarts_all ? family.order_restart(*each) : 0);
    }
    return true;
}

}  // namespace motet
