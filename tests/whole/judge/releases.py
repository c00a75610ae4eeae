"""Old code runs only keys that it understands, and no key returns to an older release while the newer one keeps half of
its greatest share of the hosts.

The judge cannot see the moment at which a host joins or is removed. So it computes the least and the most that a share
can have been, and demands the rule only where it holds for both.
"""

import itertools
import math
from fractions import Fraction

from history import Life

from judge.facts import Facts
from judge.promises import SETTLE


def old_code_heeds_new_fields(facts: Facts):
    for key, journal in facts.journals.items():
        mark = 0
        for entry in journal:
            if mark and entry.mark < 0:
                if not any(each.begin <= entry.at and key.startswith("left") for each in facts.commands("ignore")):
                    yield "old code has run a key that has a value in a new field", entry
            elif entry.mark not in (mark, -1):
                yield "a new field has lost its value", entry
            item = facts.items[entry.item]
            mark = item.id if item.marks else 0 if item.wipes else mark
            if item.marks and any(life.release == "old" and life.end > entry.at for life in facts.history.lives):
                facts.seen.add("a new field gets a value beside old code")


def keys_move_forward(facts: Facts):
    lives = facts.history.lives
    older = lives[0].release  # the store has seen it first, even if the program calls it "new"
    for key in facts.options.keys:
        for first, second in itertools.pairwise(facts.runs_at[key]):
            left, reached = (life_of(lives, run.node, run.begin).release for run in (first, second))
            if left != older == reached:
                facts.seen.add("a key goes back")
                least = least_share(facts, older, first.begin, second.begin)
                if 2 * least >= greatest_share(facts, older, second.begin):
                    yield "a key has gone back to an older release", (first, second)


def life_of(lives: list[Life], node: str, at: float) -> Life:
    return [life for life in lives if life.node == node and life.begin <= at][-1]


def least_share(facts: Facts, older: str, begin: float, end: float) -> Fraction:
    return min(shares(facts, older, at)[0] for at in range(math.floor(begin), math.ceil(end) + 1))


def greatest_share(facts: Facts, older: str, end: float) -> Fraction:
    begin = next(life.begin for life in facts.history.lives if life.release != older)
    return max(shares(facts, older, at)[1] for at in range(math.ceil(begin), math.ceil(end) + 1))


def shares(facts: Facts, older: str, at: float) -> tuple[Fraction, Fraction]:
    """Returns the least and the most that the newer release can have at one moment."""
    other_faults = (each for each in facts.history.faults if each.kind not in ("restart", "crash"))
    if any(each.begin - 1 <= at <= each.end + SETTLE for each in other_faults) or any(
        each.begin <= at <= each.end + SETTLE for each in facts.history.absences
    ):
        return Fraction(0), Fraction(1)
    lives = facts.history.lives
    possible = [life for life in lives if life.begin - 1 <= at <= life.gone + SETTLE]
    certain = [life for life in possible if at < life.end - 1 and (life is lives[0] or at >= joined_by(life))]

    def share(newer_ones: list[Life], older_ones: list[Life]) -> Fraction:
        count = sum(life.release != older for life in newer_ones)
        return Fraction(count, max(1, count + sum(life.release == older for life in older_ones)))

    return share(certain, possible), share(possible, certain)


def joined_by(life: Life) -> float:
    """The first hosts have formed their cluster when the plan begins."""
    return 0 if life.begin < -5 else life.begin + SETTLE


CHECKS = [old_code_heeds_new_fields, keys_move_forward]
