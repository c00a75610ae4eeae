#include "core/local/actor/busyness.h"

#include <algorithm>

#include "core/local/actor/cell.h"
#include "core/local/actor/mailbox/mailbox_load.h"

namespace motet {

Busyness busyness_of(ActorRef &receiver, const AskLoad *asks, std::optional<Nanos> asked_at) {
    using Rank = Busyness::Rank;
    Busyness seen = asks && asked_at ? asks->busyness(*asked_at) : Busyness();
    const Cell *actor = Cell::from(&receiver);
    if (!actor) {
        seen.rank = receiver.is_cut_off() ? Rank::unavailable : seen.rank;
        return seen;
    }
    const MailboxLoad load(*actor);
    const Offload *offload = offload_of(*actor);
    const bool is_dormant = offload && offload->state() == Offload::State::dormant;
    const int64_t shared = actor->routing() ? actor->routing()->waiting() : 0;
    seen.work =
        std::max(seen.work, static_cast<double>(load.queued() + shared + (load.is_idle() && !is_dormant ? 0 : 1)));
    if (offload) {  // its pool judges its health, and does not blame it for one bad key
        seen.rank = Rank::working;
    }
    seen.rank = actor->stopped() ? Rank::stopped : load.wants_work() ? seen.rank : Rank::unavailable;
    return seen;
}

}  // namespace motet
