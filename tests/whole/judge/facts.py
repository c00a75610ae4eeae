"""What follows from a plan and its history, for all checks."""

import functools
from collections import defaultdict
from collections.abc import Iterable

from history import Command, History, Life, Request, Run
from plan import FOREVER, FROM_OUTSIDE, FROM_SQL, OUTCOMES, Item, Plan

from judge.promises import NOTICES_LOSS, SETTLE


def grouped(records: Iterable, field: str) -> defaultdict[object, list]:
    groups = defaultdict(list)
    for record in records:
        groups[getattr(record, field)].append(record)
    return groups


class Facts:
    def __init__(self, plan: Plan, history: History):
        self.options, self.items, self.history = plan.options, plan.items, history
        self.parents = {child.id: item for item in self.items.values() for child in item.then + item.outcomes}
        # These three are by the id of an item.
        self.runs, self.entries = grouped(history.runs, "item"), grouped(history.journal, "item")
        self.requests = grouped(history.requests, "item")
        self.journals, self.runs_at = grouped(history.journal, "key"), grouped(history.runs, "place")
        self.items_at = grouped(self.items.values(), "place")
        self.dropped = {each.item: each.begin for each in self.commands("drop") if not self.may_be_lost(each)}
        self.was_restored = any(each.kind == "restore" for each in history.faults)
        self.seen: set[str] = set()

        self.canceled: dict[int, float] = {}  # when a step has canceled or replaced a reminder or task
        self.in_spite_of_cancel: list[int] = []  # the reminders and outcomes that were committed after that
        self.tags: dict[tuple[str, int], dict[str, str]] = defaultdict(dict)  # of a key, after so many steps
        for key in self.journals:
            self._replay_names(key)
            self._replay_tags(key)

        self.running, self.unfinished = functools.cache(self._running), functools.cache(self._unfinished)
        self.issued = functools.cache(self._issued)

    # The journal of a key is the order of its steps, so replaying it needs no search.

    def _replay_names(self, key: str):
        named: dict[tuple[str, str], int] = {}  # the reminders and tasks that have not ended, by way and name
        for entry in self.journals[key]:
            item = self.items[entry.item]
            cause = self.parents[item.id] if item.way in OUTCOMES else item
            if cause.id in self.canceled:
                self.in_spite_of_cancel.append(item.id)
            if named.get((cause.way, cause.name)) == cause.id and not cause.every:
                del named[cause.way, cause.name]
            ended = list(named) if item.wipes else [("reminder", item.cancels_reminder), ("task", item.cancels_task)]
            for name in ended:
                if name in named:
                    self.canceled[named.pop(name)] = self.last_end(item)
            for child in item.then:
                if child.name:
                    if (child.way, child.name) in named:
                        self.canceled[named[child.way, child.name]] = self.last_end(item)
                    named[child.way, child.name] = child.id

    def _replay_tags(self, key: str):
        for number, entry in enumerate(self.journals[key], 1):
            item = self.items[entry.item]
            before = {} if item.wipes or item.clears_tags else self.tags[key, number - 1]
            self.tags[key, number] = {name: value for name, value in (before | item.tags).items() if value}

    # The cluster

    def is_disturbed(self, begin: float, end: float | None = None) -> bool:
        """Returns whether a fault excuses waiting at any moment of this time."""
        return any(self._faults_in(begin, begin if end is None else end))

    def is_harmed(self, begin: float, end: float) -> bool:
        """Returns whether a fault also excuses errors and repeated runs."""
        return any(not each.is_harmless for each in self._faults_in(begin, end))

    def _faults_in(self, begin: float, end: float):
        return (each for each in self.history.faults if each.begin - 1 <= end and begin <= each.end + SETTLE)

    def may_be_lost(self, span: Request | Run | Command) -> bool:
        """Returns whether the store has gone back over this time."""
        restores = (each for each in self.history.faults if each.kind == "restore")
        after = NOTICES_LOSS if isinstance(span, Request) and not span.item else 0
        return any(each.begin <= span.end and span.begin <= each.end + after for each in restores)

    def commands(self, *kinds: str) -> list[Command]:
        return [each for each in self.history.commands if each.kind in kinds]

    def is_paused(self, at: float) -> bool:
        return any(each.begin <= at <= each.end for each in self.commands("pause"))

    def servers(self, at: float) -> list[Life]:
        away = {each.node for each in self.history.absences if each.begin <= at <= each.end}
        return [life for life in self.history.lives if life.begin <= at < life.end and life.node not in away]

    def lacks_release(self, item: Item, at: float) -> bool:
        """A key can be on any host, but a task needs only one server that has its method."""
        if not item.is_new and (item.way == "task" or not self.may_be_marked(item.key, at)):
            return False
        if item.way == "task":
            return all(life.release == "old" for life in self.servers(at))
        return any(life.release == "old" and life.begin <= at < life.end for life in self.history.lives)

    def may_be_marked(self, key: str, at: float) -> bool:
        """Returns whether the state of a key can have a value in the field of the new release."""
        runs = (run for each in self.items_at[key] if each.marks for run in self.runs[each.id])
        return any(run.how == "returned" and run.end <= at for run in runs)

    def process(self, item: Item) -> int:
        return item.process if self.options.has_second_caller else 0

    def _running(self, place: str, at: float) -> list[Run]:
        return [run for run in self.runs_at[place] if run.begin <= at < run.end]

    def of_group(self, task: Item, runs: Iterable[Run]) -> list[Run]:
        return [run for run in runs if self.items[run.item].group_of_task == task.group_of_task]

    # One item

    def last_end(self, item: Item) -> float | None:
        return max((run.end for run in self.runs[item.id]), default=None)

    def _issued(self, item: Item) -> float | None:
        """Returns when the item came into being, or None if it never did."""
        if item.way in FROM_OUTSIDE:
            return self.requests[item.id][0].begin
        parent = self.parents[item.id]
        if item.way == "failed":  # only its own run shows that Motet has given its parent up
            return self.last_end(parent) if self.runs[item.id] else None
        if parent.way == "task":
            returns = [run.end for run in self.runs[parent.id] if run.how == "returned"]
            return max(returns) if returns and self.issued(parent) is not None else None
        return self.last_end(parent) if self.entries[parent.id] else None

    def deadline(self, item: Item) -> float:
        """Returns when the timeout of a task ends."""
        starts = self.entries[self.parents[item.id].id] if item.timeout else []
        return starts[0].at + item.timeout if starts else FOREVER

    def is_confirmed(self, item: Item) -> bool:
        """Returns whether Motet has taken on a tell, a post from outside or a row, and no fault can have lost it."""
        requests = [each for each in self.requests[item.id] if each.code == "OK" and not self.may_be_lost(each)]
        if item.way == "tell":
            begin = self.issued(item)
            is_safe = not self.is_harmed(begin, self.last_end(item) or FOREVER)
            may_wait = any(self.lacks_release(item, at) for at in (begin, self.last_end(item) or begin + SETTLE))
            return bool(requests) and is_safe and not item.is_new and not may_wait
        return item.way in ("outside", *FROM_SQL) and bool(requests)

    def sender(self, item: Item) -> str | None:
        """Returns whose order the item has to keep."""
        if item.way == "post":
            return self.parents[item.id].key
        if item.way == "outside":
            return f"process {self.process(item)}"
        return item.way if item.way in FROM_SQL else None

    def _unfinished(self, key: str, at: float) -> list[Item]:
        """Returns the posts and outcomes that wait for a key or for their next attempt, the oldest first."""

        def is_unfinished(item: Item) -> bool:
            end = self.dropped.get(item.id, self.last_end(item) or FOREVER)
            return (issued := self.issued(item)) is not None and issued <= at <= end

        stored = [each for each in self.items_at[key] if self.sender(each) or each.way in ("keyed", *OUTCOMES)]
        return sorted(filter(is_unfinished, stored), key=self.issued)

    def may_precede(self, first: Item, second: Item) -> bool:
        """Returns whether the store can have got two posts of one sender in this order."""
        if first.way in FROM_OUTSIDE:  # posts that are under way at once have no order
            confirmations = (each.end for each in self.requests[second.id] if each.code == "OK")
            return first is not second and self.issued(first) <= next(confirmations, FOREVER)

        def place(post: Item) -> tuple[int, int]:
            parent = self.parents[post.id]
            return self.entries[parent.id][0].number, parent.then.index(post)

        return place(first) < place(second)

    def attempts(self, item: Item) -> int:
        if item.way in ("call", "tell"):
            return 1
        return item.attempts or self.options.attempts

    def failures(self, item: Item) -> int:
        return sum(run.how in ("failed", "hung") for run in self.runs[item.id])

    def is_bad(self, item: Item) -> bool:
        """Returns whether the plan lets the item go wrong at any time."""
        has_bug = item.broken_until or item.hangs_until or item.put_off_until
        may_be_parked = (item.timeout and not item.failed) or self.is_unheard_of(item)
        return bool(item.refuses or has_bug or self.rivals(item) or may_be_parked)

    def keeps_its_place(self, item: Item) -> bool:
        """Returns whether the item cannot have been parked. Its failures then hold up the later posts of its sender."""
        is_spent = self.failures(item) >= self.attempts(item)
        return not (item.refuses or is_spent or self.rivals(item) or self.is_unheard_of(item))

    def is_unheard_of(self, item: Item) -> bool:
        """Returns whether no host had ever had its method. That counts as a bug of the caller, such as a typo."""
        if not item.is_new or item.way not in FROM_OUTSIDE:
            return False
        return all(life.release == "old" or life.begin > self.issued(item) for life in self.history.lives)

    def is_discarded_typo(self, item: Item) -> bool:
        return self.is_unheard_of(item) and any(each.end > self.issued(item) for each in self.commands("discard"))

    def rivals(self, item: Item) -> list[Item]:
        """Returns the other items that claim the same seat."""
        if not item.claims:
            return []
        same_class = (each for each in self.items.values() if each.key.split("/")[0] == item.key.split("/")[0])
        return [each for each in same_class if each.claims == item.claims and each is not item]

    def is_taken(self, item: Item) -> bool:
        return any(self.entries[each.id] for each in self.rivals(item))

    def has_earned_failure(self, item: Item) -> bool:
        is_spent = self.failures(item) >= self.attempts(item)
        # A command that seems to fall into a restore can have come just after it.
        is_dropped = any(each.item == item.id for each in self.commands("drop"))
        return item.refuses or is_spent or self.is_taken(item) or is_dropped or self.is_discarded_typo(item)
