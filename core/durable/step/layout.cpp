#include "core/durable/step/layout.h"

#include "core/base/text.h"

#include <algorithm>

namespace motet::durable {

bool Layout::can_be_followed(std::string_view what) const {
    return std::ranges::any_of(settings.followed, [what](const std::string &each) { return equal_folded(each, what); });
}

}  // namespace motet::durable
