"""A tell is refused at once, or it arrives once and in order, unless a node or link fails or its receiver stops.

What waits stays bounded. A close loses no waiting message that it has time for, and fails if it loses one.
"""

import bisect
from collections import defaultdict
from dataclasses import dataclass, field

from plan import FOREVER

from actors.floods import FULL, ROUTEES
from actors.history import Arrival, Life, LostItem, Tell
from actors.judge.facts import GRACE, LOSSES, PATIENCE, Facts, Findings, idle_time
from actors.plan import ON_A_HOST, Flood

#: The kinds of receivers that move to another member, with their waiting messages.
MOVING = ("singleton", "entity")
#: The messages that a binding takes from a mailbox in advance.
HANDOFF = 64
#: The seconds for which a close waits until other nodes have acknowledged its messages.
FLUSH = 5


@dataclass
class Item:
    tell: Tell
    flood: Flood
    sender: Life
    arrivals: list[Arrival] = field(default_factory=list)
    letters: list[LostItem] = field(default_factory=list)
    passed_at: float = FOREVER  # when its only receiver began a later item of its flood


class Target:
    """The receivers behind one reference, with all items for them."""

    def __init__(self, facts: Facts, items: list[Item]) -> None:
        self.facts, self.items, self.kind = facts, items, items[0].flood.to
        lives, members = facts.history.lives, facts.plan.options.nodes
        if self.kind in ON_A_HOST:
            self.hosts, self.size = [lives[items[0].tell.host]], ROUTEES if "pool" in self.kind else 1
        else:
            self.hosts = [each for each in lives if each.node < members]
            self.size = 1 if self.kind in MOVING else members
        self.work: list[tuple[float, float]] = []
        for run in sorted((run for item in items for run in item.arrivals), key=lambda each: each.begin):
            is_joined = self.work and run.begin < self.work[-1][1] + 0.01
            begin, end = self.work.pop() if is_joined else (run.begin, run.begin)
            self.work.append((begin, max(end, run.end if run.end < FOREVER else run.begin)))

    def faults(self, item: Item, begin: float, end: float, *kinds: str) -> list[tuple[float, float]]:
        """Returns those that can affect the way of this item."""
        nodes = {item.sender.node, *(each.node for each in self.hosts)}
        return self.facts.faults(begin, end, *kinds, nodes=nodes) if len(nodes) > 1 or self.kind in MOVING else []

    def is_late(self, item: Item, at: float) -> bool:
        """The stopwatch. It stands still while a receiver works, and during a fault and the recovery from it."""
        if at - item.tell.at <= PATIENCE:
            return False
        faults = self.faults(item, item.tell.at, at, *LOSSES, "short split")
        return idle_time(item.tell.at, at, self.work + faults) > PATIENCE

    def may_wait(self, item: Item, at: float) -> bool:
        """Returns whether an item that never arrives can have been on its way until this time."""
        return at < item.passed_at and not self.is_late(item, at)

    def may_lose_contact(self, item: Item) -> bool:
        faults = self.faults(item, item.tell.at, FOREVER, "crash", "split")
        return any(self.may_wait(item, begin) for begin, _ in faults)


def targets(facts: Facts) -> list[Target]:
    history, groups = facts.history, defaultdict(list)
    items = {it.item: Item(it, facts.plan.floods[it.flood], history.lives[it.life]) for it in history.tells}
    for arrival in history.arrivals:
        if arrival.item:
            items[arrival.item].arrivals.append(arrival)
    for letter in history.lost_items:
        items[letter.item].letters.append(letter)
    passed_at: dict[Flood, float] = {}
    for item in reversed(items.values()):
        item.passed_at = passed_at.get(item.flood, FOREVER)
        if item.arrivals and item.flood.to in ("actor", "child", *MOVING):
            passed_at[item.flood] = item.arrivals[0].begin
    for item in items.values():
        flood = item.flood
        groups[flood.to, item.tell.host, flood.key, flood.to in ("child", "spread pool") and flood.id].append(item)
    return [Target(facts, each) for each in groups.values()]


def items_arrive_once_and_in_order(facts: Facts) -> Findings:
    history, last, seen = facts.history, {}, set()
    for arrival in (each for each in history.arrivals if each.item):
        tell = history.tells[arrival.item - 1]
        if tell.code != "OK":
            yield "a refused item arrives", (tell, arrival)
        elif arrival.item in seen:
            yield "an item arrives twice", (tell, arrival)
        elif (earlier := last.get((tell.flood, arrival.receiver))) and earlier.item > arrival.item:
            yield "an item passes an earlier one", (earlier, tell, arrival)
        last[tell.flood, arrival.receiver] = arrival
        seen.add(arrival.item)


def each_accepted_item_arrives(facts: Facts) -> Findings:
    for target in targets(facts):
        for item in (each for each in target.items if each.tell.code == "OK"):
            example = target.kind, item.tell, item.arrivals, item.letters
            if not item.arrivals:
                if finding := judge_loss(target, item):
                    yield finding, example
            elif target.is_late(item, item.arrivals[0].begin):
                yield "an item waits for nothing", example
            elif item.letters and not target.faults(item, item.tell.at, item.letters[0].at, "crash", "split"):
                yield "an item is both handled and a dead letter", example
            else:
                note_close(target, item, item.arrivals[0])


def note_close(target: Target, item: Item, arrival: Arrival) -> None:
    lives = target.facts.history.lives
    if item.tell.at < lives[arrival.life].closing < arrival.begin - 1:
        target.facts.seen.add(f"a close waits for the backlog of the {target.kind}")
    if target.kind in MOVING and item.tell.at < lives[arrival.life].begin:
        target.facts.seen.add(f"a backlog follows its {target.kind} to a new node")


def judge_loss(target: Target, item: Item) -> str | None:
    """Returns the rule that is broken, if this item has never arrived."""
    facts, tell, sender = target.facts, item.tell, item.sender
    ended = [each for each in (sender, *target.hosts) if tell.at < each.end and target.may_wait(item, each.closing)]
    if any(each.how in ("crashed", "died") for each in ended):
        facts.seen.add("a crash loses items")
        return None
    closes = [each for each in ended if each.closing < facts.history.rest]
    if any(each.how == "timed out" and is_out_of_time(target, item, each) for each in closes):
        facts.seen.add("a close fails, and loses items")
        return None
    # An item for an actor of an earlier process reaches the next one of that node.
    nodes = {each.node for each in target.hosts}
    reached = (each for each in facts.history.lives if each.node in nodes and each.closing < facts.history.rest)
    if any(tell.at < it.end and target.may_wait(item, it.closing) and may_miss(target, item, it) for it in reached):
        return None
    # A plain actor outlives a lost contact, and handles all that its node has acknowledged.
    is_reported = any(facts.history.lives[each.life] is sender for each in item.letters)
    has_stopped = target.kind == "child" or target.kind not in ON_A_HOST or target.hosts[0].end < facts.history.rest
    is_cut_off = target.may_lose_contact(item) or (target.kind in ON_A_HOST and target.hosts[0].end < tell.at)
    if is_cut_off and (is_reported or (has_stopped and item.letters)):
        facts.seen.update(["a lost contact leaves dead letters"] * is_reported)
        return None
    if any(each.how == "timed out" for each in closes):
        return "a close loses an item that it has time for"
    if closes:
        return "a close loses an item, and reports success"
    return "a lost contact leaves no dead letter" if is_cut_off else "an accepted item is lost"


def is_out_of_time(target: Target, item: Item, life: Life) -> bool:
    """Returns whether a close has waited for this item as long as it must."""
    is_supervisor = life is item.sender and target.kind in ("child", "spread pool")
    if is_supervisor and target.may_lose_contact(item):
        return True  # a child stops when its node loses contact, so waiting would not help
    if life is item.sender and (target.may_lose_contact(item) or (item.flood.bytes and not is_supervisor)):
        return life.end - life.closing >= FLUSH  # heavy items wait on the sender's node while their receiver is slow
    if target.kind in MOVING and has_successor(target, life):
        return False
    if target.faults(item, life.closing, life.end, "crash", "split"):
        return True
    return (is_supervisor or life in target.hosts) and life.end - life.closing >= GRACE


def has_successor(target: Target, life: Life) -> bool:
    """Returns whether another member was there for a whole close."""
    is_calm = not target.facts.faults(life.closing, life.end, "crash", "split")
    return is_calm and any(each.begin < life.closing and life.end < each.closing for each in target.hosts)


def may_miss(target: Target, item: Item, host: Life) -> bool:
    """Returns whether the item may have reached a closing node, where no subscriber sees the last dead letters."""
    if host is item.sender or (target.kind not in ON_A_HOST and has_successor(target, host)):
        return False
    is_unread = any(target.facts.history.lives[each.life] is item.sender for each in item.letters)
    return is_unread or host.closing < target.facts.latest_arrival(item.tell.at) or target.may_lose_contact(item)


def backlogs_stay_bounded(facts: Facts) -> Findings:
    """While a node is away, items also wait in queues that no plan can fill. So only those of calm times count."""
    capacity = facts.plan.options.mailbox_capacity
    for target in targets(facts) if capacity else ():
        floods = dict.fromkeys(each.flood for each in target.items)
        limit = target.size * (capacity + HANDOFF) + sum(each.burst for each in floods)  # the last are under way
        begins: list[float] = []  # of the handlers of the items that wait
        for item in target.items:
            at = item.tell.at
            if item.arrivals and not target.faults(item, at, at, *LOSSES, "short split"):
                del begins[: bisect.bisect(begins, at)]
                bisect.insort(begins, item.arrivals[0].begin)
                if len(begins) > limit:
                    yield "more items wait than the mailboxes hold", (target.kind, len(begins), item.tell)


def senders_wait_only_for_work(facts: Facts) -> Findings:
    for target in targets(facts):
        for item in (each for each in target.items if each.tell.code in FULL):
            place = "its own" if item.tell.host == item.tell.life else "another"
            facts.seen.add(f"a full {target.kind} refuses a tell")
            if target.kind == "actor":
                facts.seen.add(f"a sender {'waits for' if item.flood.waits else 'ignores'} an actor of {place} node")
            if target.is_late(item, min(item.tell.waited_until, item.sender.end)):
                yield "wait_writable waits for nothing", (target.kind, item.tell)


CHECKS = [items_arrive_once_and_in_order, each_accepted_item_arrives, backlogs_stay_bounded, senders_wait_only_for_work]
