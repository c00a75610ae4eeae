#include "core/local/actor/lifecycle/rounds.h"

#include <algorithm>

namespace motet {

void Rounds::set_known(Actors known) {
    known_ = std::move(known);
    std::ranges::sort(known_);
}

bool Rounds::admit(Nanos now, Actors busy, int64_t shared) {
    constexpr size_t kMostRounds = 128;  // among many actors, endless messages need not repeat themselves
    constexpr int kMostRepetitions = 8;
    constexpr Nanos kLongestUnchanged = 10 * kSecond;  // so that slow handlers do not repeat for the whole grace period
    constexpr Nanos kRealWork = 50 * kMillisecond;     // an actor also looks busy while it only returns its mark

    std::erase_if(busy, [this](uint64_t actor) { return !std::ranges::binary_search(known_, actor); });
    std::ranges::sort(busy);
    const bool is_unchanged = !is_first() && busy == earlier_.back();
    const auto is_repeated = [&busy](const Actors &before) {
        return before.empty() ? busy.empty() : std::ranges::includes(busy, before);
    };
    const bool repeats = std::ranges::any_of(earlier_, is_repeated);
    // A mark is not behind the messages of a shared mailbox. But each round takes one of them, so those rounds are
    // free.
    owed_ = repeats ? std::min(owed_ - 1, shared) : shared;
    if (repeats && owed_ > 0) {
        round_begin_ = unchanged_since_ = now;
        return true;
    }
    repetitions_ = repeats ? repetitions_ + 1 : 0;
    unchanged_since_ = is_unchanged && repetitions_ > 0 ? unchanged_since_ : now;
    const bool is_known_as_restless = repetitions_ > 0 && is_unchanged && !busy.empty() && busy == restless_;
    if (is_known_as_restless || earlier_.size() >= kMostRounds || repetitions_ >= kMostRepetitions ||
        (repetitions_ > 1 && now - unchanged_since_ >= kLongestUnchanged)) {
        restless_ = is_known_as_restless || now - round_begin_ >= kRealWork ? std::move(busy) : Actors();
        return false;
    }
    earlier_.push_back(std::move(busy));
    round_begin_ = now;
    return true;
}

}  // namespace motet
