"""The states that must occur in some plan, because a generator can silently cease to reach something.

The checks of the judge add what they meet to `Facts.seen`. Each of these occurs in about one plan of twenty, or more
often.
"""

EXCUSES = [
    "a fault",
    "a busy key",
    "an earlier post",
    "a release",
    "a pause",
    "the limit of the cluster",
    "the limits of the nodes",
    "the limit of its group",
    "the rate",
]

MUST_OCCUR = [
    *(f"work waits for {each}" for each in EXCUSES),
    *(f"a call ends with {code}" for code in "OK No FAILED NOT_STORED STOPPED UNHANDLED UNREACHABLE".split()),
    *(f"a keyed call ends with {code}" for code in "OK No TIMEOUT".split()),
    *(f"a post fails with {code}" for code in "FAILED REFUSAL".split()),
    *(f"a task fails with {code}" for code in "FAILED REFUSAL TIMEOUT CANCELED".split()),
    *(f"a healthy {way} runs twice" for way in ("keyed call", "post", "task")),
    *(f"the console shows {kind}" for kind in "backlog claims mismatch parked store unreachable waits".split()),
    *(f"the console must show {kind}" for kind in ("failing", "put-off")),
    "a row of the inbox follows another",
    "a background row follows another",
    "a key goes back",
    "a new field gets a value beside old code",
    "work that has paid runs again",
    "an idempotency key is misused",
    "a call passes the post of another process",
    "a node notices that the store has gone back",
    "a last step is kept",
    "a method is canceled at its limit",
    "a group gets a place beside one that waits",
    "work that has failed is parked",
    "a task is canceled while it runs",
]
