"""Work that could run does run.

Each item has a stopwatch. It starts when the item is due, and again when the pause after a failed attempt has ended.
It stands still while the item has an excuse, and must not pass PATIENCE. So an honest backlog can last for an hour,
while an idle key beside waiting work is a finding at once.
"""

import itertools
import math
from collections.abc import Iterator

from history import Life, Run
from plan import FOREVER, FROM_OUTSIDE, OUTCOMES, Item

from judge.facts import Facts
from judge.promises import GRACE, LONGEST_METHOD, PATIENCE, SETTLE


def excuse(facts: Facts, item: Item, at: float) -> str | None:
    """This is the list "When work may wait" of docs/promises.md. A new excuse would be a change of that page."""
    if facts.is_disturbed(at):
        return "a fault"
    if facts.lacks_release(item, at):
        return "a release"
    running, options = facts.running(item.place, at), facts.options
    if item.way != "task":
        if any(at < run.begin + LONGEST_METHOD for run in running):
            return "a busy key"
        if waits_for_a_slow_move(facts, item, at):
            return "a slow move"
        sender = facts.sender(item)
        line = (each for each in facts.unfinished(item.key, at) if sender and facts.sender(each) == sender)
        return "an earlier post" if any(facts.may_precede(each, item) for each in line) else None
    if facts.is_paused(at):
        return "a pause"
    if len(running) >= (options.cluster_limit or FOREVER):
        return "the limit of the cluster"
    if len(facts.of_group(item, running)) >= (options.group_limit or FOREVER):
        return "the limit of its group"
    able = [life for life in facts.servers(at) if life.release == "new" or not item.is_new]
    free = [life for life in able if sum(run.node == life.node for run in running) < options.limit]
    if not free:
        return "the limits of the nodes"
    if all(keeps_failing(facts, life, at) for life in free) and not all(
        keeps_failing(facts, life, at) for life in able
    ):
        return "a failing server"
    if options.rate and any(at - 1.1 / options.rate <= run.begin <= at for run in facts.runs_at["workers"]):
        return "the rate"
    return None


def waits_for_a_slow_move(facts: Facts, item: Item, at: float) -> bool:
    """A host serves its other keys while one slow method holds up a move, but not for a second that began meanwhile."""
    if not facts.is_disturbed(at - SETTLE, at):
        return False
    runs = [run for run in facts.history.runs if run.place.split("/")[0] == item.key.split("/")[0]]
    slow = [run for run in runs if run.end - run.begin > PATIENCE]
    return any(
        first.node == second.node and first.begin < second.begin < first.end <= at < min(second.end, first.end + GRACE)
        for first, second in itertools.permutations(slow, 2)
    )


def keeps_failing(facts: Facts, server: Life, at: float) -> bool:
    """Returns whether its last five tasks have failed, and it has tried one within a minute.

    One that was put off says nothing about the server.
    """
    own = [run for run in facts.runs_at["workers"] if run.node == server.node and server.begin <= run.begin <= at]
    ended = sorted((run for run in own if run.end <= at and run.how != "put off"), key=lambda run: run.end)
    return sum(run.how in ("failed", "hung") for run in ended[-5:]) == 5 and at < own[-1].begin + 61


def excuses(facts: Facts, item: Item, begin: float, end: float) -> dict[int, str | None]:
    """Returns the excuse for each whole second of a wait."""
    return {at: excuse(facts, item, at + 0.5) for at in range(math.ceil(begin), int(end))}


def unexcused_seconds(facts: Facts, item: Item, begin: float, end: float) -> list[int]:
    found = excuses(facts, item, begin, end)
    facts.seen.update(f"work waits for {each}" for each in found.values() if each)
    return [at for at, each in found.items() if not each]


def long_waits(facts: Facts) -> Iterator[tuple[Item, float, float]]:
    for item in facts.items.values():
        for ready, end in waits(facts, item):
            if end - ready > PATIENCE:
                yield item, ready, end


def waits(facts: Facts, item: Item) -> Iterator[tuple[float, float]]:
    """Yields each time from when the item is ready until it runs, or no longer needs to."""
    issued, runs = facts.issued(item), facts.runs[item.id]
    if item.way == "failed" and runs:  # it is due at the timeout of its task, if not earlier
        yield facts.deadline(facts.parents[item.id]), runs[0].begin
    if issued is None or (item.way in OUTCOMES and not runs):  # the rules of safety miss such an outcome
        return
    if item.way == "failed" and (facts.parents[item.id].timeout or facts.commands("cancel", "drop")):
        return  # the history does not say when its parent has failed
    if facts.is_unheard_of(item):
        return  # its attempts leave no runs, and it may be parked
    needless = needless_from(facts, item)
    ready, failures, crashes = issued + item.delay + item.every, 0, 0
    for run in runs:
        if run.end < issued and facts.may_be_lost(run):  # so was its cause, which has run again since
            continue
        yield ready, min(run.begin, needless)
        failures += run.how in ("failed", "hung")
        if failures >= facts.attempts(item) or run.how == "refused" or facts.rivals(item):
            return  # it may be parked now, until an operator retries it
        crashes += run.how == "cut"
        ready = run.end + pause_after(run.how, failures, crashes) + item.every
    if not runs or item.every:
        yield ready, needless


def pause_after(how: str, failures: int, crashes: int) -> float:
    """The longest pauses that docs/posts.md and docs/tasks.md allow, and that of the program's RetryAfter."""
    if how == "cut":
        return 60 * min(max(crashes - 2, 0), 4)
    return 1.25 * 0.1 * 2**failures if how in ("failed", "hung") else 3 if how == "put off" else 0


def needless_from(facts: Facts, item: Item) -> float:
    """Returns the time from which Motet no longer owes the item a run."""
    issued = facts.issued(item)
    if item.way in FROM_OUTSIDE and not facts.is_confirmed(item):
        return facts.requests[item.id][0].end
    ends = [facts.history.end, facts.canceled.get(item.id, FOREVER)]
    ends += [each.begin for each in facts.commands("drop") if each.item == item.id]  # also one that may be lost
    if item.way == "task":
        ends += [issued + (item.timeout or FOREVER)]
        if not facts.runs[item.id]:
            ends += [each.begin for each in facts.commands("cancel") if each.end >= issued - 3]
    return min(ends)


def work_waits_for_a_reason(facts: Facts):
    for item, ready, end in long_waits(facts):
        if len(late := unexcused_seconds(facts, item, ready, end)) > PATIENCE:
            yield f"a {item.noun} waits", f"item {item.id}, for {len(late)} s from {late[0]} on"


def methods_have_a_limit(facts: Facts):
    for run in facts.history.runs:
        if run.place != "workers" and run.end > run.begin + LONGEST_METHOD - 1:
            facts.seen.add("a method is canceled at its limit")
            if run.end > run.begin + LONGEST_METHOD + PATIENCE:
                yield "a method outlasts its limit", run


def places_go_to_the_fewest(facts: Facts):
    """The store learns of starts and ends a moment late, so only what has held for some seconds counts."""
    runs = facts.runs_at["workers"]
    waiting = [(each, *wait) for each in facts.items_at["workers"] if not each.is_new for wait in waits(facts, each)]
    for run in runs:
        since, task = run.begin - 3, facts.items[run.item]
        if facts.is_disturbed(since, run.begin):
            continue
        own = facts.of_group(task, (each for each in runs if each.begin < since and each.end > run.begin + 1))
        lately = [each for each in runs if each.begin < run.begin + 1 and each.end > since]
        for other, ready, end in waiting:
            if ready < since and end > run.begin + 1 and other.group_of_task != task.group_of_task:
                facts.seen.add("a group gets a place beside one that waits")
                if len(facts.of_group(other, lately)) < len(own) and not has_its_turn(facts, run, other, ready):
                    yield "a place goes to a group that has more than another", (run, other.id)


def has_its_turn(facts: Facts, run: Run, other: Item, ready: float) -> bool:
    """Groups share a rate in turns, so none begins twice while another waits in vain."""
    if not facts.options.rate:
        return False
    earlier = [each for each in facts.runs_at["workers"] if each.begin < run.begin]
    last = max(each.begin for each in facts.of_group(facts.items[run.item], earlier))
    return last < ready + 3 or any(each.begin > last - 1 for each in facts.of_group(other, earlier))


def followers_keep_up(facts: Facts):
    def is_late(entry, at):
        return sum(not facts.is_disturbed(each) for each in range(int(entry.at), int(at))) > PATIENCE

    for key in facts.options.keys if facts.options.follows else ():
        news = [each for each in facts.history.news if each.key == key]
        if any(each.error for each in news):
            continue
        rows, states = ([each for each in news if each.follows == of] for of in ("journal", "state"))
        for entry, row in itertools.zip_longest(facts.journals[key], rows):
            if entry and is_late(entry, row.at if row else facts.history.end):
                yield "a follower of rows waits", entry
            shown = (each.at for each in states if entry and each.value >= entry.number)
            if entry and is_late(entry, next(shown, facts.history.end)):
                yield "a follower of the state waits", entry


def the_store_gets_empty(facts: Facts):
    for line in facts.history.left:
        yield "work is left in the store", line


CHECKS = [
    work_waits_for_a_reason,
    methods_have_a_limit,
    places_go_to_the_fewest,
    followers_keep_up,
    the_store_gets_empty,
]
