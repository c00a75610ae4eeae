"""Makes a plan for plain actors from a seed. As for entities, each seed uses only a random part of the features.

A plan spawns its trees at the time 0, and then has a few scenes. Each scene sends jobs to one actor, and disturbs it,
a relative or a node just then, since faults need a backlog, a stash or a pause to show.
"""

import itertools
import random
from collections.abc import Iterable

from actors.plan import Event, Job, Options, Plan, Pool, Role

FEATURES = [
    # What the actors do.
    *"watches reactions stashes small_stashes timers timer_pills overflowing_timers".split(),
    *"asks asks_of_parents goodbyes slow slow_hooks".split(),
    # How they fail, and are supervised.
    *"failures outages backoffs limits directives all_for_one".split(),
    *"pools resizers adjusts pools_on_members pools_on_nodes remote_restarts".split(),
    # How they end.
    *"stops graceful_stops restarts crashes short_splits splits".split(),
]


def make_plan(seed: int, without: Iterable[str] = (), only: Iterable[str] = ()) -> Plan:
    """without: features that are never used. only: uses exactly these, instead of a random part."""
    chance = random.Random(seed)
    share = chance.choice([0.4, 0.6, 0.9])
    # Without slow handlers there is no backlog, and without failures no supervision.
    drawn = {each for each in FEATURES if chance.random() < max(share, 0.8 * (each in ("slow", "failures")))}
    author = Author(chance, set(only) or drawn - set(without))
    return Plan(seed, author.options, author.make_events())


class Author:
    def __init__(self, chance: random.Random, features: set[str]) -> None:
        self.chance, self.features, self.ids = chance, features, itertools.count(1)
        is_spread = self.has("pools_on_members") or self.has("pools_on_nodes")
        nodes = self.one_of(2, 3, 3) if is_spread else self.one_of(1, 1, 2)
        self.options = Options(nodes, nodes > 1 and chance.random() < 0.3)
        #: The roles that have one actor at a time, so that others can name them, with their nodes.
        self.named: dict[str, tuple[Role, int]] = {}
        self.last_split = -100.0

    def has(self, feature: str, share: float = 1.0) -> bool:
        """Returns whether the plan uses this feature, and chooses it in this share of the cases."""
        return feature in self.features and self.chance.random() < share

    def one_of[T](self, *choices: T) -> T:
        return self.chance.choice(choices)

    def seconds(self, feature: str, share: float, *choices: float) -> float:
        return self.one_of(*choices) if self.has(feature, share) else 0

    def any_node(self) -> int:
        return self.chance.randrange(self.options.nodes)

    def make_events(self) -> list[Event]:
        events = []
        for name in "abc"[: self.one_of(1, 2, 3)]:
            node = self.any_node()
            events.append(Event(0, "spawn", node, self.make_role(name, node)))
        at = 0.0
        for _ in range(self.one_of(3, 6, 10)):
            at += self.one_of(0.2, 1, 3, 10, 40)
            events += [Event(at - 0.1, "respawn"), *self.make_scene(at)]
        for event in events:
            event.at = round(event.at, 3)
        return sorted(events, key=lambda each: each.at)

    def make_role(self, name: str, node: int, parent: Role | None = None, is_in_pool: bool = False) -> Role:
        one_of, has, seconds = self.one_of, self.has, self.seconds
        role = Role(name, pool=None if is_in_pool else self.make_pool())
        if not is_in_pool:
            self.named[name] = role, node
        if has("directives", 0.4):  # a root that escalates would close its node, and a routee its whole pool
            role.directive = one_of("resume", "stop", *["escalate"] * 2 * bool(parent and not role.pool))
        if role.directive == "restart" and has("limits", 0.4):
            role.max_retries = one_of(0, 1, 1, 2)
        # A routee on another node pauses, or fails in the start after a restart, only with "remote_restarts".
        is_free = not (role.pool and role.pool.place) or has("remote_restarts")
        if role.directive == "restart" and is_free:
            role.backoff = seconds("backoffs", 0.5, 0.5, 2, 20)
        role.all_for_one = has("all_for_one", 0.5)
        role.needs_database = has("outages", 0.4) and (is_free or role.directive == "stop")
        role.start_takes = seconds("slow_hooks", 0.3, 0.1, 1)
        role.stop_takes = seconds("slow_hooks", 0.3, 0.1, 1)
        role.stop_fails = has("failures", 0.1)
        role.watches_children = has("watches", 0.7)
        role.on_terminated = one_of("respawn", "respawn", "fail", "stop") if has("reactions", 0.8) else ""
        role.ready_after = seconds("stashes", 0.3, 0.5, 3)
        role.stash_capacity = one_of(1, 2) if has("small_stashes", 0.6) else role.stash_capacity
        role.beats = has("timers", 0.15)
        role.says_goodbye = bool(parent) and not role.pool and has("goodbyes", 0.4)
        is_in_pool = is_in_pool or bool(role.pool)
        count = 0 if len(name) == 3 else one_of(0, 0, 1) if is_in_pool else one_of(len(name) % 2, 1, 2, 3)
        role.children = [self.make_role(f"{name}{1 + each}", node, role, is_in_pool) for each in range(count)]
        return role

    def make_pool(self) -> Pool | None:
        one_of, has = self.one_of, self.has
        logic = one_of("round-robin", "smallest-mailbox")
        if has("pools_on_members", 0.12):
            return Pool(one_of(2, 3, 6), logic, place="members", per_member=one_of(1, 2, 8))
        if has("pools_on_nodes", 0.12):
            return Pool(one_of(2, 3, 6), logic, place="nodes")
        if has("resizers", 0.12):
            return Pool(one_of(1, 2), one_of(logic, "balancing"), grows_to=one_of(3, 5))
        return Pool(one_of(1, 2, 4), one_of(logic, "balancing")) if has("pools", 0.12) else None

    def make_scene(self, at: float) -> list[Event]:
        one_of, has = self.one_of, self.has
        pools = [each for each in self.named.values() if each[0].pool]
        role, node = one_of(*pools) if pools and self.chance.random() < 0.5 else one_of(*self.named.values())
        family = [each for name, (each, _) in self.named.items() if name[:-1] in (role.name[:-1], role.name)]
        sender = one_of(node, node, self.any_node())

        events, gap = [], one_of(0, 0, 0.05, 0.4)
        for number in range(one_of(3, 12, 25) if role.pool else one_of(1, 3, 6)):
            job = self.make_job(role if role.pool else one_of(role, role, one_of(*family)))
            job.way = "ask" if has("asks", 0.3) else "tell"
            events.append(Event(at + number * gap, "send", sender, job=job))
        if not role.pool and has("watches", 0.3) and has("stops"):  # a watch meets a stash or a restart
            other, first = one_of(*self.named), Job(next(self.ids), role.name, fails=has("failures", 0.4))
            first.watches, first.stashes_for = other, self.seconds("stashes", 0.8, 3)
            events += [Event(at - 0.05, "send", node, job=first), Event(at + 1, "stop", to=other)]
        if has("failures", 0.2):  # one cause hits a whole family at once
            events += [Event(at, "send", node, job=Job(next(self.ids), each.name, fails=True)) for each in family]
        for _ in range(one_of(0, 1, 1, 2)):
            when = at + one_of(0, 0.001, 0.3, 1.5)
            target = one_of(role, role, one_of(*family), self.named.get(role.name[:-1], (role,))[0])
            if choices := self.make_disturbances(when, target, sender):
                events.append(event := one_of(*choices))
                self.last_split = when if event.kind == "split" else self.last_split
        return events

    def make_disturbances(self, at: float, role: Role, sender: int) -> list[Event]:
        one_of, pool, node = self.one_of, role.pool, self.any_node()
        choices = {
            "stops": Event(at, "stop", to=role.name),
            "graceful_stops": Event(at, one_of("pill", "graceful_stop"), sender, to=role.name),
            "outages": Event(max(at - 1, 0), "outage", lasts=one_of(2, 6)),
            "restarts": Event(at, "restart", node, lasts=one_of(0, 2, 20)),
            "crashes": Event(at, "crash", node, lasts=one_of(0, 2, 20)),
        }
        if pool and pool.logic == "balancing" and self.has("graceful_stops", 0.4):
            return [Event(at, "broadcast_pill", sender, to=role.name)]
        if pool and self.has("graceful_stops", 0.25):
            return [choices["graceful_stops"]]
        if (pool and pool.place or role.backoff) and self.has("restarts", 0.4):
            return [choices["restarts"]]
        if pool and not pool.grows_to:
            choices["adjusts"] = Event(at, "adjust", to=role.name, change=one_of(-3, -1, -1, 2))
        if self.options.nodes > 1:
            if at > self.last_split + 15:  # short splits in a row would end a session as a long one does
                choices["short_splits"] = Event(at, "split", node, lasts=one_of(0.5, 2))
            choices["splits"] = Event(at, "split", node, lasts=one_of(8, 15, 40))
        return [event for feature, event in choices.items() if self.has(feature)]

    def make_job(self, role: Role, depth: int = 0) -> Job:
        one_of, has, seconds = self.one_of, self.has, self.seconds
        job = Job(next(self.ids), role.name)
        is_plain = role.name in self.named and not role.pool
        job.takes = seconds("slow", 0.4, 0.1, 0.5, 2) if is_plain else seconds("slow", 0.9, 0.2, 1, 1, 4)
        job.fails = has("failures", 0.2 if is_plain else 0.04)
        job.stashes_for = seconds("stashes", 0.25 if is_plain else 0.03, 0.5, 2, 5)
        job.asks_parent = len(role.name) > 1 and not role.pool and has("asks_of_parents", 0.3)
        if is_plain:
            others = [name for name in self.named if name != role.name] or [""]
            other = one_of(*others)
            job.watches = other if has("watches", 0.3) else ""
            job.unwatches = one_of(*others) if has("watches", 0.1) else ""
            job.quits_after = seconds("timer_pills", 0.07, 0.1, 2)
            if has("stops", 0.15):
                job.stops = one_of(role, *role.children, *role.children).name
        if depth < 2 and has("timers", 0.25) and (role.stash_capacity > 2 or has("overflowing_timers")):
            job.then.append(timer := self.make_job(role, depth + 1))
            timer.way, timer.delay = "timer", one_of(0.1, 1, 3)
        receivers = [each for each, _ in self.named.values()] if is_plain else role.children
        if depth < 2 and receivers and self.chance.random() < 0.3:
            job.then.append(self.make_job(one_of(*receivers), depth + 1))
        return job
