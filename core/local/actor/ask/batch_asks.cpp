#include "core/local/actor/ask/batch_asks.h"

#include <algorithm>
#include <utility>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/cell.h"

namespace motet {

// The decision of a parent on another node is not known here.
static bool continues_after_failure(const Cell &cell, Code code) {
    const Supervision &supervision = cell.props().supervision;
    return cell.state().lifecycle().is_running() && !supervision.elsewhere &&
           Supervisor(supervision).decide(code, FailedAt::work).directive == Directive::resume;
}

void BatchAsks::add(const Envelope &member) {
    ++members_;
    if (Call::of(member.sender())) {
        std::unique_ptr<Envelope, Destroy> ask(Envelope::share(member.message(), member.sender(), member.trace()));
        if (ask) {
            asks_.push_back(std::move(ask));
        }
    }
}

Code BatchAsks::fail(Cell &cell, Code code, std::string_view text) {
    auto asks = std::exchange(asks_, {});
    const auto has_given_up = [](const auto &ask) { return is_given_up(ask->sender()->call()->status()); };
    const bool is_excused = is_given_up(code) && std::ranges::any_of(asks, has_given_up);
    const bool repeats = members_ > 1 && (code == Code::REFUSAL || continues_after_failure(cell, code));
    for (auto ask = asks.rbegin(); repeats && ask != asks.rend(); ++ask) {
        Call &call = *(*ask)->sender()->call();
        if (call.status() == Code::OK && call.progress().items == 0) {  // a reader must not get an item twice
            call.isolate();
            hold_ask(**ask);
            cell.inbox().put_back(ask->release());
        }
    }
    // The handler has begun, so a retry is not safe. And the cancel of one caller is not that of the others.
    const Code reported = is_excused || code_retriable(code) ? Code::FAILED : code;
    for (const auto &ask : asks) {
        if (ask && ask->sender()->call()->status() == Code::OK) {
            Ask::fail(ask->sender(), ask->trace(), reported, text.empty() ? code_text(code) : text, &cell);
        }
    }
    const bool goes_on = is_excused || (code == Code::REFUSAL && !asks.empty());
    cell.state().cold().batch.has_failed = !goes_on && code != Code::REFUSAL;
    return goes_on ? Code::OK : code;
}

bool comes_alone(const Envelope &message) {
    const Call *call = Call::of(message.sender());
    return call && call->is_isolated();
}

}  // namespace motet
