#include "core/local/actor/open_asks.h"

#include "core/local/actor/ask.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/system.h"

namespace motet {

// Returns false if the sender is not an ask.
static bool fail_unanswered(Cell &cell, const ActorRef *sender, const TraceContext &trace) {
    const bool stopped = cell.state().lifecycle().state() == ActorLifecycle::State::terminated;
    bool is_ask = false;
    (void)if_memory_allows([&] {
        std::string text = cell.full_path() + (stopped ? " has stopped" : " was restarted") + " before it had answered";
        text += cell.end_reason().empty() ? "" : ": " + std::string(cell.end_reason());
        is_ask = Ask::fail(sender, trace, stopped ? Code::STOPPED : Code::FAILED, text, &cell);
    });
    return is_ask;
}

static void keep_ask(Cell &cell, const ActorRef &ask) {
    constexpr size_t kMost = 10'000;  // further asks end by their timeouts
    constexpr size_t kFew = 64;
    std::vector<Ref> &open = cell.state().cold().open_asks;
    if (open.size() >= kFew && open.size() == open.capacity()) {
        std::erase_if(open, [](const Ref &each) { return !each->awaits_answer(); });
    }
    ask.add_holder();
    if (open.size() < kMost) {
        (void)if_memory_allows([&] { open.push_back(hold(&ask)); });
    }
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
    if (Envelope *letter = is_ask || is_signal(message.type()) ? nullptr : message.copy()) {
        cell.system().dead_letters().take(letter, Code::STOPPED, cell);
    }
}

}  // namespace motet
