#include "core/cluster/state/member.h"

#include <algorithm>
#include <array>

#include "core/base/text.h"

namespace motet {

namespace {

constexpr std::array<const char *, 9> kStatusNames = {
    "joining", "weakly-up", "up",     "preparing-for-shutdown", "ready-for-shutdown", "leaving",
    "exiting", "down",      "removed"};

}  // namespace

const char *status_name(MemberStatus status) { return kStatusNames[static_cast<size_t>(status)]; }

std::optional<MemberStatus> status_of(std::string_view name) {
    for (size_t i = 0; i < kStatusNames.size(); ++i) {
        if (name == kStatusNames[i]) {
            return static_cast<MemberStatus>(i);
        }
    }
    return std::nullopt;
}

std::string Id128::text() const { return hex(high, 16) + hex(low, 16); }

bool Member::has_role(std::string_view role) const {
    return std::find(roles.begin(), roles.end(), role) != roles.end();
}

bool older(const Member &a, const Member &b) {
    const uint32_t number_of_a = a.up_number == 0 ? UINT32_MAX : a.up_number;
    const uint32_t number_of_b = b.up_number == 0 ? UINT32_MAX : b.up_number;
    return number_of_a != number_of_b ? number_of_a < number_of_b : a.node < b.node;
}

Member merge(const Member &left, const Member &right) {
    // Two members may have admitted it with different data of the same number. Either will do, if all choose the same.
    const bool is_left_later =
        left.observed != right.observed ? left.observed > right.observed : left.data >= right.data;
    Member joined = is_left_later ? left : right;
    const Member &other = is_left_later ? right : left;
    joined.status = std::max(left.status, right.status);
    joined.incarnation = std::max(left.incarnation, right.incarnation);
    if (joined.up_number == 0 || (other.up_number != 0 && other.up_number < joined.up_number)) {
        joined.up_number = other.up_number;
        joined.elders = other.elders;
    } else if (other.up_number == joined.up_number) {
        joined.elders = std::min(joined.elders, other.elders);
    }
    joined.vote_ended = left.vote_ended || right.vote_ended;
    joined.successor = std::max(left.successor, right.successor);
    joined.dead = left.dead || right.dead;
    joined.inactive = left.inactive || right.inactive;
    if (joined.gone()) {  // its suspicions no longer count: there is nothing to agree on
        joined.suspicions.clear();
        joined.broken_links.clear();
        joined.data.clear();
    }
    return joined;
}

}  // namespace motet
