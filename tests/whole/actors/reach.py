"""The states that must occur in some plan for plain actors. The checks of the judge add them to `Facts.seen`."""

MUST_OCCUR = [
    "a parent pauses",
    "a node closes during a pause",
    "a restart of all siblings covers a second failure",
    "a restart ends the watch of a child",
    "a watch survives a restart",
    "Terminated is stashed",
    "a full stash takes Terminated",
    "a full stash refuses a job",
    "a timer's message is stashed",
    "a timer's message is stashed across a restart",
    "a timer stops its actor",
    *(f"a pool has a backlog at its {kind}" for kind in ("pill", "graceful_stop", "broadcast_pill", "adjust")),
    "a routee has a backlog when its node leaves",
    "a pool on members loses a node",
    "a pool on nodes loses a node",
    "a pool grows and shrinks",
]
