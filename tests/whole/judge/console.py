"""The console names a problem when there is one, and not otherwise.

Any problem of any node will do, because the console names only the oldest key of a class, and omits the effects of a
cause that it knows.
"""

from plan import FOREVER, OUTCOMES

from judge.facts import Facts
from judge.progress import excuses, long_waits, waits
from judge.promises import CONSOLE_CLEARS, CONSOLE_LOOKS_BACK, CONSOLE_NOTICES

#: Work that waits for these is merely queued, which is not a problem by itself.
ORDINARY = (
    "a fault",
    "a busy key",
    "the limit of the cluster",
    "the limits of the nodes",
    "the limit of its group",
    "the rate",
)
#: These tell of what is over, so they do not count as naming work that waits or fails.
AFTERMATH = {"crashes"}


def quiet_moments(facts: Facts) -> list[float]:
    return [look.at for look in facts.history.looks if not set(look.kinds) - AFTERMATH]


def console_names_waiting_work(facts: Facts):
    for item, ready, end in long_waits(facts):
        for at in quiet_moments(facts):
            if ready + CONSOLE_NOTICES < at < end:
                reasons = set(excuses(facts, item, at - CONSOLE_NOTICES, at).values())
                if reasons.isdisjoint(ORDINARY):
                    yield f"is silent about a {item.noun} that waits for {reasons.pop() or 'nothing'}", (item.id, at)


def silences_about_failures(facts: Facts, *ways: str, how: str = "failed"):
    """Work counts as failing from its first failure until its last run begins. An operator's retry resets it."""
    for item in facts.items.values():
        runs = facts.runs[item.id]
        for at in quiet_moments(facts) if item.way in ways and runs and runs[0].how == how else ():
            since = at - CONSOLE_NOTICES
            is_reset = any(since <= each.end <= at for each in facts.commands("retry")) or facts.is_disturbed(since, at)
            if runs[0].end < since and at < runs[-1].begin and not is_reset:
                yield f"is silent about a {item.noun} that has {how}", (item.id, at)


def console_names_failing_posts(facts: Facts):
    return silences_about_failures(facts, "post", "outside")


def console_names_failing_reminders(facts: Facts):
    return silences_about_failures(facts, "reminder")


def console_names_failing_outcomes(facts: Facts):
    return silences_about_failures(facts, *OUTCOMES)


def console_names_failing_tasks(facts: Facts):
    return silences_about_failures(facts, "task")


def console_names_tasks_that_are_put_off(facts: Facts):
    return silences_about_failures(facts, "task", how="put off")


def console_is_quiet_when_all_is_well(facts: Facts):
    spans = troubles(facts)
    for look in facts.history.looks:
        for kind in look.kinds:
            facts.seen.add(f"the console shows {kind}")
            clears = CONSOLE_CLEARS + CONSOLE_LOOKS_BACK.get(kind, 0)
            if not any(begin <= look.at <= end + clears for begin, end in spans):
                yield f"shows {kind} when all is well", look


def only_a_loss_raises_the_alarm(facts: Facts):
    """All recovers from a false alarm, so no other check would notice one."""
    for line in facts.history.alarms:
        facts.seen.add("a node notices that the store has gone back")
        if not facts.was_restored:
            yield "says that the store has gone back, although it has not", line


def hosts_are_ready_at_the_end(facts: Facts):
    for node in facts.history.unready:
        yield "shows a host as not ready at the end", node


def troubles(facts: Facts) -> list[tuple[float, float]]:
    """Returns each time in which something was wrong or slow."""
    history = facts.history
    spans = [(each.begin, each.end) for each in history.faults + history.absences + history.commands]
    spans += [(each.begin, each.end) for each in history.requests if each.code != "OK" or each.end > each.begin + 2]
    spans += [(run.begin, run.end) for run in history.runs if run.end > run.begin + 2]
    spans += [(ready, end) for item in facts.items.values() for ready, end in waits(facts, item) if end > ready + 2]
    tidied = max((each.end for each in facts.commands("retry", "discard")), default=0) if not history.left else FOREVER
    for run in history.runs:  # what has gone wrong can stay parked until the operator's last command
        if run.item and facts.is_bad(item := facts.items[run.item]):
            spans.append((run.begin, max(facts.last_end(item), tidied)))
    return spans


CHECKS = [
    console_names_waiting_work,
    console_names_failing_posts,
    console_names_failing_reminders,
    console_names_failing_outcomes,
    console_names_failing_tasks,
    console_names_tasks_that_are_put_off,
    console_is_quiet_when_all_is_well,
    only_a_loss_raises_the_alarm,
    hosts_are_ready_at_the_end,
]
