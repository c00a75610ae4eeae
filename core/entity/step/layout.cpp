#include "core/entity/step/layout.h"

#include "core/base/text.h"
#include "core/local/dispatch/timers.h"

#include <algorithm>

namespace motet::durable {

Nanos TaskSettings::longest_silence() const {
    return attempt_timeout > 0 ? std::min(attempt_timeout, kMaxDelay) : 3600 * kSecond;
}

bool Layout::can_be_followed(std::string_view what) const {
    return std::ranges::any_of(settings.followed, [what](const std::string &each) { return equal_folded(each, what); });
}

}  // namespace motet::durable
