#include "core/local/actor/lifecycle/system_messages.h"

#include "core/local/actor/lifecycle/catch_up.h"
#include "core/local/actor/lifecycle/handover.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/lifecycle/supervise.h"
#include "core/local/actor/lifecycle/terminate.h"
#include "core/local/actor/remote_family.h"
#include "core/local/actor/system.h"
#include "core/local/message/signals.h"

namespace motet {

// Terminated names the ref that was watched, which can be that of a path.
void queue_terminated(Cell &cell, const SystemMessage &message) {
    const Ref watched =
        is_ended_entity_of(cell, *message.subject) ? message.subject : cell.watches().get().announce(*message.subject);
    if (watched) {
        cell.deliver_unbounded(Envelope::certain(
            types::terminated, encode_terminated(message.existence_confirmed, message.address_terminated),
            watched.get(), message.trace));
    }
}

namespace {

// An actor that is stopped before its first turn is never created, whether it has a trace or not.
bool is_followed_by_stop(const SystemMessage &message) {
    const SystemMessage *next = message.next;
    while (next && next->kind == SystemKind::watch) {
        next = next->next;
    }
    return next && next->kind == SystemKind::stop;
}

void process_system_message(Cell &cell, SystemMessage &message, TraceContext &creation) {
    if (StandIn *stand_in = stand_in_of(cell); stand_in && stand_in->relay(cell, message)) {
        return;
    }
    LifecycleDriver driver(cell);
    switch (message.kind) {
    case SystemKind::start:
        if (cell.locked_mailbox() && cell.input_gate()) {  // take_next_message() starts it, when its gate allows that
            return cell.state().set_cause(message.trace);
        }
        creation = message.trace;
        return is_followed_by_stop(message) ? void() : driver.start(message.trace);
    case SystemKind::stop:
        if (cell.state().is_entity()) {
            cell.state().note_stop();
        }
        if (message.code != Code::OK) {
            cell.state().cold().end_reason = "the actor has failed and was stopped: " + message.text;
        } else if (cell.props().stops_last && cell.system().guardians().closing() &&
                   cell.state().lifecycle().is_running() && cell.allows_handlers()) {
            return cell.deliver_unbounded(Envelope::certain(types::poison_pill, {}, nullptr, message.trace));
        }
        return driver.stop(message.trace);
    case SystemKind::fail:
        cell.state().set_cause(message.trace);
        return driver.fail(message.code, message.text);
    case SystemKind::suspend:
        return driver.suspend();
    case SystemKind::resume:
        return driver.resume();
    case SystemKind::restart:
        return driver.restart(message);
    case SystemKind::pause_ended:
        return driver.pause_ended();
    case SystemKind::return_marks:
        return return_marks(cell);
    case SystemKind::failed:
        cell.state().set_cause(message.trace);
        if (!supervise(cell, message)) {
            driver.fail(message.code, message.text, &message);
        }
        return;
    case SystemKind::child_terminated:
        return driver.child_terminated();
    case SystemKind::watch:
    case SystemKind::unwatch:
        return cell.watches().update_watchers(message);
    case SystemKind::hand_over:
        return skip_to_stop(cell);
    case SystemKind::returned:
        return take_returned_messages(cell, message);
    case SystemKind::terminated:
        return queue_terminated(cell, message);
    }
}

}  // namespace

void process_system_messages(Cell &cell, TraceContext &creation) {
    while (SystemMessage *message = cell.inbox().take_system_messages()) {
        while (message) {
            process_system_message(cell, *message, creation);
            delete std::exchange(message, message->next);
        }
    }
}

}  // namespace motet
