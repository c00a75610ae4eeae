"""An actor behaves the same on any node, until contact is lost.

The other checks make no exception for a remote child, so they judge its supervision, its messages and its stop.
"""

import itertools
from collections import defaultdict

from actors.judge.facts import Actor, Facts, Findings


def remote_children(facts: Facts) -> list[Actor]:
    return [each for each in facts.all_actors if each.is_remote_child and each.instances]


def no_successor_starts_beside_a_child(facts: Facts) -> Findings:
    by_name: dict[tuple[Actor | None, str], list[Actor]] = defaultdict(list)
    for child in remote_children(facts):
        by_name[child.parent, child.role.name].append(child)
    for children in by_name.values():
        for old, new in itertools.pairwise(children):
            if facts.is_cut_off(old):
                facts.seen.add("a remote child is replaced after a lost contact")
            elif new.instances[0].begin < facts.last_end([old]):
                yield "a successor starts beside a remote child", (old.instances[-1], new.instances[0])
            else:
                facts.seen.add("a remote child has a successor")


def a_child_ends_with_its_reference(facts: Facts) -> Findings:
    rest = facts.history.rest
    for child in remote_children(facts) if not facts.history.is_restless else ():
        if facts.is_gone(child) and facts.end_of(child.instances[-1]) > rest:
            yield "a remote child runs on without its parent", child.instances[-1]
        if len(child.instances) > 1 and child.role.backoff:
            facts.seen.add("a remote child pauses")


def a_child_has_one_reference(facts: Facts) -> Findings:
    """On the node of its parent, the sender of its messages is the reference that `spawn` has returned."""
    for send in facts.history.sends:
        child = facts.actor_of(send.instance) if send.instance else None
        if child and child.is_remote_child and child.life is not child.home and not facts.is_cut_off(child):
            for run in facts.runs[send.job][:1]:
                # The reference ends with the child, so a later message can have either.
                if facts.actor_of(run.instance).life is child.home and run.begin < child.instances[-1].ending:
                    if run.sender != child.ref:
                        yield "a remote child sends from another reference than its parent has", (child, run)
                    facts.seen.add("a remote child writes to the node of its parent")


CHECKS = [no_successor_starts_beside_a_child, a_child_ends_with_its_reference, a_child_has_one_reference]
