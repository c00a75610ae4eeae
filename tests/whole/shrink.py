"""Makes a failing plan short, by removing all that the finding does not need."""

import copy
import dataclasses
from collections.abc import Callable, Iterator

from plan import as_data

#: A part of a plan would be invalid without these.
ESSENTIAL = {"id", "way", "key", "name", "hosts", "keys", "to", "size"}
#: The lists in a part that can lose elements.
BRANCHES = ("then", "children")


def shrink[Plan](plan: Plan, still_fails: Callable[[Plan], bool]) -> Plan:
    """Removes runs of events, the longest first, and then the branches and fields of each part of the plan."""
    plan = copy.deepcopy(plan)

    def keeps(owner, field: str, value) -> bool:
        """Changes the plan in place, and takes that back unless it still fails."""
        before = getattr(owner, field)
        setattr(owner, field, value)
        if not (fails := still_fails(dataclasses.replace(plan))):
            setattr(owner, field, before)
        return fails

    def thin_out(owner, field: str):
        size = len(getattr(owner, field))
        while size:
            for at in reversed(range(0, len(getattr(owner, field)), size)):
                keeps(owner, field, getattr(owner, field)[:at] + getattr(owner, field)[at + size :])
            size //= 2

    for _ in range(2):  # simpler items can make further events needless
        thin_out(plan, "events")
        for part in plan.parts():
            for field in BRANCHES:
                if hasattr(part, field):
                    thin_out(part, field)
            for field, default in optional_fields(part):
                keeps(part, field, default)
    return dataclasses.replace(plan)


def optional_fields(owner) -> Iterator[tuple[str, object]]:
    """Yields the fields that differ from their defaults, with these."""
    for field in dataclasses.fields(owner):
        if field.name in as_data(owner).keys() - ESSENTIAL - set(BRANCHES):
            yield field.name, field.default_factory() if field.default is dataclasses.MISSING else field.default
