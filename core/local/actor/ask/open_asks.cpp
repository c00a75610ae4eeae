#include "core/local/actor/ask/open_asks.h"

#include <algorithm>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/system.h"

namespace motet {

// Returns false if the sender is not an ask.
static bool fail_unanswered(Cell &cell, const ActorRef *sender, const TraceContext &trace) {
    const bool stopped = cell.state().lifecycle().state() == ActorLifecycle::State::terminated;
    std::string text =
        cell.public_full_path() + (stopped ? " has stopped" : " was restarted") + " before it had answered";
    text += end_reason_of(cell).empty() ? "" : ": " + std::string(end_reason_of(cell));
    return Ask::fail(sender, trace, stopped ? Code::STOPPED : Code::FAILED, text, &cell);
}

void note_place(const Cell &cell, const ActorRef *sender, CallPlace::Stage stage) {
    if (Call *call = Call::of(sender)) {
        call->place().note(cell, stage);
    }
}

static void keep_ask(Cell &cell, const ActorRef &ask) {
    constexpr size_t kMax = 10'000;  // further asks end by their timeouts
    constexpr size_t kFew = 64;
    std::vector<Ref> &open = cell.state().cold().open_asks;
    if (open.size() >= kFew && open.size() == open.capacity()) {
        std::erase_if(open, [](const Ref &each) { return !each->awaits_answer(); });
    }
    ask.add_holder();
    if (Call *call = ask.call()) {  // an actor that has forwarded the message can release it after its receiver
        call->place().note(CallPlace::Stage::unanswered);
    }
    if (open.size() < kMax) {
        open.push_back(hold(&ask));
    }
}

Code begin_ask(const Cell &cell, const ActorRef *sender, TypeId type) {
    Call *call = type >= types::first_user ? Call::of(sender) : nullptr;
    if (!call) {
        return Code::OK;
    }
    call->place().note(cell, CallPlace::Stage::queued);  // it can come from the stash, or from a shared mailbox
    return call->begin(cell.incarnation() << 32 | static_cast<uint32_t>(type));
}

void skip_ask(Cell &cell, Envelope *message, Code cause) {
    const bool is_late = cause == Code::TIMEOUT;
    const char *why = is_late ? "not begun: it has waited too long for its deadline"
                              : "not begun: its caller has canceled it, or was lost";
    cell.system().dead_letters().take(message, cause, cell, 0, why, is_late ? Reason::too_late : Reason::none);
}

bool is_ended_ask(const Envelope &message) {
    const Call *call = Call::of(message.sender());
    return call && is_given_up(call->status());
}

Code excuse(const Cell &cell, const ActorRef *sender, Code code) {
    const Call *call = is_given_up(code) ? Call::of(sender) : nullptr;
    if (!call || !is_given_up(call->status())) {
        return code;
    }
    if (OutputGate *gate = cell.output_gate()) {
        gate->abort(code, {});
    }
    return Code::OK;
}

void release_ask(Cell &cell, const ActorRef &ask) {
    if (ask.remove_holder() == 0) {
        keep_ask(cell, ask);
    }
}

void release_handled(Cell &cell, Envelope *message) {
    if (is_open_ask(*message)) {
        release_ask(cell, *message->sender());
    }
    message->destroy();
}

void fail_open_asks(Cell &cell) {
    for (const Ref &ask : std::exchange(cell.state().cold().open_asks, {})) {
        if (ask->remove_holder() == 0) {
            (void)fail_unanswered(cell, ask.get(), cell.state().cause());
        }
    }
}

void abandon_handling(Cell &cell, const Envelope &message) {
    const bool is_ask = fail_unanswered(cell, message.sender(), message.trace());
    if (Envelope *copy = is_ask || is_signal(message.type()) ? nullptr : message.copy()) {
        cell.system().dead_letters().take(copy, Code::STOPPED, cell);
    }
}

}  // namespace motet
