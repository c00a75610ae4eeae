// A handover stops an actor without the loss of a message, so that another actor can take its place. The messages that
// its parent has forwarded, and that it has not handled, go back to the front of the parent's stash. That includes
// those that the actor has stashed. The parent decides which actor gets them next.
#pragma once

#include "core/base/clock.h"

namespace motet {

class Cell;
class EnvelopeList;
struct SystemMessage;

enum class StopAfter {
    handler,     // the one that runs
    open_calls,  // that handler, and the asks and streams that it has begun; see GracePeriod
    messages,    // all that it already has
    all_calls,   // these messages, and then its asks and streams
};

// Begins a handover, from any thread. An actor in the pause of a restart stops at once, whatever it should wait for.
void hand_over(Cell &cell, StopAfter what);

// For a parent of entities that is stopping, from any thread. If an entity still holds it up after a second, it returns
// the messages that it has by then. Of those that come back later it returns only asks, because they were overtaken.
void return_messages_soon(Cell &cell);

// Carries out SystemKind::hand_over, in a turn of the actor.
void skip_to_stop(Cell &cell);

// Follows each unstash by a handler or a restart. In a move, that has brought back the messages for the next actor.
// This one must not begin them, because the end of its grace period would cut one off.
void skip_again(Cell &cell);

// Ends the work of an actor that has used up its grace period, from any thread. Its streams and its handler are
// canceled, so that they can clean up. If it still runs after kTimeToCleanUp, it is stopped without waiting for
// anything else.
constexpr Nanos kTimeToCleanUp = 2 * kSecond;
void interrupt(Cell &cell);

// Called when an actor begins to stop. An entity is handed over also if its parent has not asked for that, because its
// key always has a next instance. The exception is one that has failed to start, whose callers must get the reason.
void hand_over_itself(Cell &cell);

// Called when the actor takes a poison pill. Returns true if it must not stop yet, because its children first handle
// the messages that it has passed to them. It then gets a ChildrenCaughtUp. have_caught_up: the pill is that message.
bool let_children_catch_up(Cell &cell, bool have_caught_up);

// Gives messages that the actor will not handle to its parent, if it is handed over. Otherwise they stay in the list.
void return_messages(Cell &cell, EnvelopeList &unhandled);

// Takes these messages, in a turn of the parent.
void take_returned_messages(Cell &parent, SystemMessage &returned);

}  // namespace motet
