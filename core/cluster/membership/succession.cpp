#include "core/cluster/membership/succession.h"

#include <algorithm>
#include <string>

namespace motet {

// An operator's `down` and a leave both end the vote of a member, and that tells them from a removal for silence.
//
// The pause grows while one membership after the other ends soon, because each attempt delays the joins of other nodes,
// and each success moves keys.
void Succession::on_removed(Now now) {
    constexpr Nanos kShortestPause = 250 * kMillisecond;
    constexpr Nanos kLongestPause = 16 * kSecond;
    constexpr Nanos kLasting = 30 * kSecond;
    const Member *own = node_.state().known(node_.self().uid);
    if (!node_.table() || !table_.may_return() || leaving_.is_requested() || (own && (own->dead || own->vote_ended))) {
        return leaving_.end(true);
    }
    const Rejoin &last = node_.rejoin();
    const Nanos pause =
        now.mono - last.begins >= kLasting ? kShortestPause : std::clamp(2 * last.pause, kShortestPause, kLongestPause);
    node_.log(LogLevel::warning,
              "this node is no longer a member: it stops its entities, singletons and partitions, and joins again in " +
                  std::to_string(pause / kMillisecond) + " ms");
    step_down(node_.settings(), {now.mono + pause, pause, own || last.was_member});
}

void Succession::step_down(ClusterSettings settings, Rejoin rejoin) {
    const bool is_known = node_.table() || node_.own();  // to others, or to the subscribers of its events
    settings.initial_data = own_entry_.data();
    leaving_.step_down();
    successor_ = Successor{{node_.self().address, node_.self().uid + (is_known ? kNextMember : 0)},
                           std::move(settings),
                           node_.state().versions(),
                           rejoin,
                           events_.hand_over()};
}

bool Succession::may_be_replaced(Now now) const {
    return node_.ended() || (node_.table() ? table_.may_be_removed(now) : node_.own() != nullptr);
}

}  // namespace motet
