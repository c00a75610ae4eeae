// Rounds decides whether another round of a CatchUp is worth its time, from the actors that each round finds busy.
//
// While messages only move on, as in a pipeline, the first actor that has any is done for good after a round. So the
// busy actors of an earlier round are never all busy again. If they are, then messages go in a circle, or new ones keep
// coming from a timer or from outside. That may never end, so only a few such repetitions follow each other.
//
// Knows: numbers of actors, times. Must never know: mailboxes, threads.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/clock.h"

namespace motet {

class Rounds {
  public:
    using Actors = std::vector<uint64_t>;

    // restless: the result of restless() of earlier rounds. Those actors get no repetition by themselves.
    explicit Rounds(Actors restless = {}) : restless_(std::move(restless)) {}

    bool is_first() const { return earlier_.empty(); }

    // Names all actors before the first round. Later ones do not count, since an actor can create them for ever.
    void set_known(Actors known);

    // Returns whether these actors get a round. shared: messages in the fullest mailbox that several of them share.
    bool admit(Nanos now, Actors busy, int64_t shared);

    // Returns the actors that still had real work when admit() refused them.
    const Actors &restless() const { return restless_; }

  private:
    Actors known_;                 // sorted, as all of these are
    std::vector<Actors> earlier_;  // the busy actors of each round
    Actors restless_;
    int repetitions_ = 0;
    int64_t owed_ = 0;  // at most so many messages in a shared mailbox are older than the repetitions
    Nanos round_begin_ = 0;
    Nanos unchanged_since_ = 0;  // the begin of the first of the rounds that had the same actors as the last one
};

}  // namespace motet
