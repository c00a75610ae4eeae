#include "core/local/actor/lifecycle/supervisor.h"

#include <algorithm>
#include <cmath>

#include "core/base/assertion.h"

namespace motet {

static constexpr int kMaxDoublings = 62;

Nanos Backoff::delay(int failures, double chance) const {
    const double grown = static_cast<double>(least) * std::exp2(std::min(failures, kMaxDoublings));
    const double bounded = std::min(grown, static_cast<double>(std::max(least, most)));
    return static_cast<Nanos>(bounded * (1 + random * chance));
}

Directive Supervisor::directive_for(Code code, FailedAt at) const {
    Directive directive = settings_.directive;
    if (const auto found = settings_.by_code.find(code); found != settings_.by_code.end()) {
        directive = found->second;
    } else if (code == Code::UNHANDLED && directive == Directive::restart) {
        directive = Directive::stop;  // it does not handle Terminated, and a new instance would not either
    }
    // An actor that cannot start must not be restarted endlessly without a pause.
    const bool pauses = settings_.backoff.least > 0;
    switch (at) {
    case FailedAt::work:
        return directive;
    case FailedAt::restart:
        return directive != Directive::restart || pauses || limits_restarts() ? directive : Directive::stop;
    case FailedAt::start:
        return directive == Directive::restart && pauses ? directive : Directive::stop;
    case FailedAt::kill:
        break;
    }
    return Directive::stop;
}

Supervisor::Decision Supervisor::decide(Code code, FailedAt at) const {
    const Directive directive = directive_for(code, at);
    if (directive == Directive::resume && at != FailedAt::work) {
        return {Directive::restart};  // there is no instance that can continue
    }
    return {directive, settings_.all_for_one && (directive == Directive::restart || directive == Directive::stop)};
}

bool Supervisor::count_restart(RestartHistory &history, Nanos now) const {
    MOTET_ASSERT(limits_restarts());
    if (history.restarts == 0 || (settings_.within > 0 && now - history.window_start > settings_.within)) {
        history = {0, now};
    }
    return ++history.restarts <= (settings_.max_retries < 0 ? 1 : settings_.max_retries);
}

Nanos Supervisor::count_failure(FailureHistory &history, Nanos now, double chance) const {
    const Backoff &backoff = settings_.backoff;
    const Nanos reset_after = backoff.reset_after > 0 ? backoff.reset_after : (backoff.least + backoff.most) / 2;
    if (now - history.pause_end > reset_after) {  // from the end of the pause: waiting does not prove that it works
        history.failures = 0;
    }
    const Nanos pause = backoff.delay(history.failures, chance);
    history.failures = std::min(history.failures + 1, kMaxDoublings);
    history.pause_end = now + pause;
    return pause;
}

}  // namespace motet
