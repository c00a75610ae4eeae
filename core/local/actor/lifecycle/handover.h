// A handover stops an actor without the loss of a message, so that another actor can take its place. The messages that
// its parent has forwarded, and that it has not handled, go back to the front of the parent's stash. That includes
// those that the actor has stashed. The parent decides which actor gets them next.
#pragma once

namespace motet {

class Cell;
struct SystemMessage;

enum class StopAfter {
    handler,   // the one that runs
    messages,  // those that it already has
    calls,     // also the asks and streams that it has begun; see GracePeriod
};

// Begins a handover, from any thread.
void hand_over(Cell &cell, StopAfter what);

// Called when an actor begins to stop. An entity is handed over also if its parent has not asked for that, because its
// key always has a next instance. The exception is one that has failed to start, whose callers must get the reason.
void hand_over_itself(Cell &cell);

// Called when the actor takes a poison pill. Returns true if it must not stop yet, because its children first handle
// the messages that it has passed to them. It then gets a ChildrenCaughtUp. have_caught_up: the pill is that message.
bool let_children_catch_up(Cell &cell, bool have_caught_up);

// Gives the messages that are left at the end of the actor to its parent, if it is handed over.
void return_messages(Cell &cell);

// Takes these messages, in a turn of the parent.
void take_returned_messages(Cell &parent, SystemMessage &returned);

}  // namespace motet
