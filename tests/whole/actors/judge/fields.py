"""The fields of an entity in memory survive an orderly move and a failed method, and a moved entity starts at once."""

import itertools
from collections import defaultdict

from plan import FOREVER

from actors.history import Arrival
from actors.judge.facts import Facts, Findings
from actors.judge.singletons import PATIENCE


def runs_by_entity(facts: Facts) -> list[list[Arrival]]:
    runs = defaultdict(list)
    for arrival in facts.history.arrivals:
        if arrival.receiver.startswith("entity "):
            runs[arrival.receiver].append(arrival)
    return list(runs.values())


def may_be_reset(facts: Facts, last: Arrival, until: float) -> bool:
    """Returns whether the host of this run may have crashed, was removed, or has closed as the last one."""
    lives, members = facts.history.lives, facts.plan.options.nodes
    host = lives[last.life]
    others = (each for each in lives if each.node < members and each.begin < host.closing and host.end < each.closing)
    if host.closing < until and (host.how in ("crashed", "died") or not any(others)):
        return True
    # The fields can also have been on their way to a node that has failed.
    return bool(facts.faults(last.begin, until, "crash", "split"))


def fields_survive(facts: Facts) -> Findings:
    for runs in runs_by_entity(facts):
        for last, run in itertools.pairwise(runs):
            has_counted = last.item and last.end < FOREVER and not last.has_failed
            move = "a close" if facts.history.lives[last.life].closing < run.begin else "a join"
            step = move if run.life != last.life else "a failed method" if last.has_failed else "a method"
            if run.count == last.count + bool(has_counted):
                facts.seen.update([f"a field survives {step}"] * bool(run.count))
            elif run.count:
                yield f"a field has a wrong value after {step}", (last, run)
            elif may_be_reset(facts, last, run.begin):
                facts.seen.add("a fault resets a field")
            else:
                yield f"a field is reset by {step}", (last, run)


def a_moved_entity_starts_at_once(facts: Facts) -> Findings:
    for runs in runs_by_entity(facts):
        for last, begin in zip(runs, [*(each.begin for each in runs[1:]), FOREVER], strict=True):
            host = facts.history.lives[last.life]
            if host.closing < facts.history.rest and begin > host.end + PATIENCE:
                if not may_be_reset(facts, last, host.end + PATIENCE):
                    yield "a moved entity does not start", (last, host)


CHECKS = [fields_survive, a_moved_entity_starts_at_once]
