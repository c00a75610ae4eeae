// Schedule computes when a reminder is due. motet_step_remind() lists the texts.
// Knows: calendars and time zones. Must never know: the present time, actors.
#pragma once

#include <string_view>

#include "core/store/store.h"

namespace motet::durable {

struct FirstTime {
    store::Millis due = 0;  // above kOverdue, or kAtClaim
    bool repeats = false;
};

// Returns when a reminder that is set now is due. Errors: BAD_VALUE, with the accepted forms.
Result<FirstTime> first_time(std::string_view schedule, store::Millis now);

// Returns the first time after now and after due, at which it was due last; or kAtClaim. Missed times are left out.
// Errors: BAD_VALUE, also for a zone that this machine lacks.
Result<store::Millis> next_time(std::string_view schedule, store::Millis due, store::Millis now);

}  // namespace motet::durable
