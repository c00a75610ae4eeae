"""Answers questions about a history: which actors there were, what may have ended them, and what they waited for."""

import dataclasses
from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from plan import FOREVER

from actors.history import Fault, History, Instance, Life, Look, Run
from actors.plan import HARMLESS_SPLIT, RECOVERY, Plan, Role

#: The rule that was broken, and an example.
type Findings = Iterator[tuple[str, object]]

#: The seconds for which anything may wait without a reason.
PATIENCE = 5
#: The seconds after a fault in which a node that its cluster of seed nodes has removed ends.
DOWNING = 100
#: The kinds of faults by which two nodes can lose contact.
LOSSES = ("restart", "crash", "split")
#: actor.grace-period
GRACE = 30
#: The precision of the times of timers.
TICK = 0.002


@dataclass(eq=False, repr=False)
class Actor:
    """All that stood behind one reference. A pool has no instances, and is the parent of its routees."""

    ref: str
    role: Role
    life: Life  # on which it runs
    home: Life  # that has spawned it, or its pool
    parent: Actor | None
    owner: Instance | None  # that has spawned it
    is_pool: bool = False
    instances: list[Instance] = field(default_factory=list)
    children: list[Actor] = field(default_factory=list)

    def __repr__(self) -> str:
        return self.ref

    @property
    def is_routee(self) -> bool:
        return bool(self.parent and self.parent.is_pool)

    @property
    def pool(self) -> Actor | None:
        """The pool that it is, or that it is below."""
        return self if self.is_pool else self.parent and self.parent.pool

    @property
    def is_spread(self) -> bool:
        """Whether it is, or is below, a pool with routees on other nodes."""
        return bool(self.pool and self.pool.role.pool and self.pool.role.pool.place)

    @property
    def is_remote_child(self) -> bool:
        return self.role.node >= 0

    def is_below(self, instance: Instance) -> bool:
        return self.owner is instance or bool(self.parent and self.parent.is_below(instance))


@dataclass
class Blow:
    """A failure as a supervisor sees it: one that the plan has asked for, or its escalation."""

    actor: Actor
    instance: Instance
    at: float
    directive: str  # that follows from it
    is_escalated: bool
    #: Whether it costs a restart. It does not if an earlier failure already restarts this instance.
    counts: bool = False


@dataclass
class Cause:
    """A reason for which an actor may stop, from this time on."""

    at: float
    kind: str  # "orderly" after its earlier messages, the "close" of its node, or "abrupt"
    life: Life | None = None  # from which an orderly stop was sent


class Facts:
    def __init__(self, plan: Plan, history: History) -> None:
        self.plan, self.seen = plan, set[str]()
        #: The records of singletons have their own checks.
        history, self.singletons = without_singletons(plan, with_early_deaths(plan, history))
        self.history = history
        self.instances = {each.id: each for each in history.instances}
        self.probes = {each.ref: each for each in history.probes}
        self.runs: dict[int, list[Run]] = defaultdict(list)  # by job
        for run in history.runs:
            self.runs[run.job].append(run)
        self.failed_starts = {each.instance for each in history.failures if each.where == "start"}  # the instances
        self.spawned_at: dict[Actor, float] = {}
        #: By reference. A remote child has another one on its own node.
        self.actors = self._find_actors()
        self.all_actors = list(dict.fromkeys(self.actors.values()))
        self.blows = self._find_blows()
        self._causes: dict[Actor, list[Cause]] = {}
        self._waits: dict[tuple[str, str], list[tuple[float, float]]] = defaultdict(list)  # by root and kind
        for wait in history.waits:
            self._waits[wait.role[0], wait.kind].append((wait.begin, wait.end))
        for actor in self.all_actors:
            for instance in actor.instances:
                if instance.hook == "pre_restart":
                    begin = self.cleared(instance)
                    self._waits[actor.role.name[0], "pause"].append((begin, begin + max(self.backoffs(actor))))

    def _find_actors(self) -> dict[str, Actor]:
        actors: dict[str, Actor] = {}
        spawns, lives = {each.id: each for each in self.history.spawns}, self.history.lives
        for record in sorted([*spawns.values(), *self.history.instances], key=lambda each: each.id):
            if isinstance(record, Instance):
                actor, life = actors[spawns[record.spawn].ref], lives[record.life]
                if actor.is_pool:
                    actor = actors.get(record.ref) or Actor(record.ref, actor.role, life, actor.life, actor, None)
                actors[record.ref], actor.life = actor, life
                actor.instances.append(record)
            else:
                role, owner = self.plan.roles[record.role], self.instances.get(record.owner)
                parent = actors[owner.ref] if owner else None
                life = lives[record.life]
                actors[record.ref] = Actor(record.ref, role, life, life, parent, owner, bool(role.pool))
                self.spawned_at[actors[record.ref]] = record.at
        for actor in dict.fromkeys(actors.values()):
            if actor.parent:
                actor.parent.children.append(actor)
        return actors

    def _find_blows(self) -> dict[object, list[Blow]]:
        """Returns them by `fate`, in their order."""
        blows: dict[object, list[Blow]] = defaultdict(list)
        for failure in self.history.failures:
            instance, is_at_start = self.instances[failure.instance], failure.where == "start"
            while not failure.error:
                actor = self.actors[instance.ref]
                earlier, directive = blows[self.fate(actor)], actor.role.directive
                if is_at_start:
                    directive = self._directive_at_start(actor, instance)
                blow = Blow(actor, instance, failure.at, directive, instance.id != failure.instance)
                if directive == "restart":
                    restarts = (each for each in earlier if each.counts and each.directive == "restart")
                    blow.counts = not any(instance.begin < each.at for each in restarts)
                else:  # an instance that has not started cannot resume, also if its parent does
                    blow.counts = is_at_start and directive != "stop"
                earlier.append(blow)
                if directive != "escalate" or not actor.owner:
                    break
                instance, is_at_start = actor.owner, False
        return blows

    def _directive_at_start(self, actor: Actor, instance: Instance) -> str:
        """Supervision stops an actor that could otherwise fail again and again without a pause."""
        role = actor.role
        if role.directive == "restart" and role.backoff:
            return "restart"
        if instance is actor.instances[0] or (role.directive == "restart" and role.max_retries < 0):
            return "stop"
        return role.directive

    def actor_of(self, instance: int) -> Actor:
        return self.actors[self.instances[instance].ref]

    def fate(self, actor: Actor) -> object:
        """Returns the same for actors that are restarted and stopped together."""
        return actor.owner.id if actor.owner and actor.parent and actor.parent.role.all_for_one else actor

    def backoffs(self, actor: Actor) -> list[float]:
        """Returns the pauses that a restart of this actor can have. After a failure that resumes, there is none."""
        roles = [each.actor.role for each in self.blows[self.fate(actor)]] or [actor.role]
        return [each.backoff for each in roles] + [0 for each in roles if each.directive != "restart"]

    def end_of(self, instance: Instance) -> float:
        return min(instance.end, self.history.lives[instance.life].end)

    def nodes_of(self, actor: Actor) -> set[int]:
        """Returns the node on which it was spawned, and that on which it should run."""
        return {
            actor.home.node,
            actor.role.node % self.plan.options.nodes if actor.is_remote_child else actor.life.node,
        }

    def is_cut_off(self, actor: Actor) -> bool:
        """Returns whether it runs on another node than its parent, and the two can have lost contact."""
        if actor.life is actor.home:
            return False
        begin, end = self.spawned_at.get(actor, actor.instances[0].begin), self.end_of(actor.instances[-1])
        return bool(self.faults(begin, end, *LOSSES, nodes=self.nodes_of(actor)))

    def tree(self, actor: Actor) -> Iterator[Actor]:
        """Yields the actor and the descendants that it waits for."""
        yield actor
        for child in actor.children:
            yield from () if self.is_cut_off(child) else self.tree(child)

    def last_end(self, actors: Collection[Actor]) -> float:
        """Returns when the last instance in the trees of these actors has ended."""
        trees = (each for actor in actors for each in self.tree(actor))
        return max((self.end_of(each.instances[-1]) for each in trees if each.instances), default=-FOREVER)

    def cleared(self, instance: Instance) -> float:
        """Returns when it had ended with all that it owned."""
        children = self.actors[instance.ref].children
        owned = [each for each in children if each.owner is instance and not self.is_cut_off(each)]
        return max(self.end_of(instance), self.last_end(owned))

    def is_gone(self, actor: Actor) -> bool:
        """Returns whether it had stopped when all came to rest."""
        if (actor.life if actor.is_routee else actor.home).end < self.history.rest:
            return True
        if actor.is_routee:
            return actor.instances[-1].end < self.history.rest
        return actor.ref in self.probes and self.probes[actor.ref].code == "STOPPED"

    def causes(self, actor: Actor) -> list[Cause]:
        """Returns all reasons for which it may stop, except that its pool retires it."""
        if actor not in self._causes:
            self._causes[actor] = [*self._own_causes(actor), *self._inherited_causes(actor)]
        return self._causes[actor]

    def _own_causes(self, actor: Actor) -> Iterator[Cause]:
        yield Cause(actor.life.closing, "close" if actor.life.how != "died" else "abrupt")
        if actor.is_remote_child:
            since, host = self.spawned_at[actor], {actor.role.node % self.plan.options.nodes}
            spans = self.faults(since, FOREVER, "crash", "split", nodes=self.nodes_of(actor))
            spans += self.faults(since, FOREVER, "restart", nodes=host) + self.faults(since, since, "restart")
            yield from (Cause(begin, "abrupt") for begin, _ in spans)
        for request in self.history.requests:
            if self.actors[request.to] is not actor or request.kind == "adjust":
                continue
            if not request.instance or request.begin < self.instances[request.instance].ending + TICK:
                kind = "abrupt" if request.kind == "stop" else "orderly"
                yield Cause(request.begin - TICK * bool(request.instance), kind, self.history.lives[request.life])
        yield from (Cause(at, "abrupt") for at in self.fatal_failures(actor))
        if actor.is_pool and self.lost_routees(actor):  # it stops with the last of them
            ends = [max(self.fatal_failures(each), default=each.instances[-1].ending) for each in actor.children]
            yield Cause(max(ends), "abrupt")

    def fatal_failures(self, actor: Actor) -> Iterator[float]:
        """Yields the times of the failures for which supervision may stop it."""
        restarts = 0
        for blow in self.blows[self.fate(actor)]:
            restarts += blow.counts
            if blow.directive == "stop" or (
                blow.directive == "restart" and restarts > blow.actor.role.max_retries >= 0
            ):
                yield blow.at

    def _inherited_causes(self, actor: Actor) -> Iterator[Cause]:
        if not (parent := actor.parent):
            return
        for cause in self.causes(parent):
            yield cause if cause.kind == "close" or parent.is_pool else Cause(cause.at, "abrupt")
        if actor.owner and actor.owner.hook == "pre_restart":
            yield Cause(actor.owner.ending, "abrupt")
        if parent.is_pool:  # it is restarted with its siblings
            yield from (Cause(blow.at, "abrupt") for blow in self.blows[self.fate(parent)] if blow.counts)

    def lost_routees(self, pool: Actor) -> int:
        """Returns how many it may have lost for good: a fixed pool of one node replaces only a failed first start."""
        if not pool.role.pool or pool.role.pool.grows_to or pool.role.pool.place:
            return 0
        started = (each for each in pool.children if {one.id for one in each.instances} - self.failed_starts)
        stopped = {each.to for each in self.history.requests if each.kind == "stop"}
        return sum(each.ref in stopped or bool([*self.fatal_failures(each)]) for each in started)

    def may_stop(self, actor: Actor, at: float) -> bool:
        if any(cause.at <= at for cause in self.causes(actor)):
            return True
        if not (pool := actor.pool) or pool is actor:
            return False
        is_adjusted = any(each.kind == "adjust" and each.to == pool.ref for each in self.history.requests)
        return is_adjusted or actor.is_spread or bool(pool.role.pool and pool.role.pool.grows_to)

    def faults(self, begin: float, end: float, *kinds: str, nodes: Collection[int] = ()) -> list[tuple[float, float]]:
        """Returns the times of such faults that touch this span, each with the recovery from it.

        nodes: only those of these nodes, instead of all.
        """
        spans = []
        for fault in self.history.faults:
            if (kind := kind_of(fault)) in kinds and (not nodes or fault.node in nodes or fault.other in nodes):
                spans.append((fault.begin, fault.end + (PATIENCE if kind == "short split" else RECOVERY)))
        return [(first, last) for first, last in spans if first <= end and begin <= last]

    def latest_arrival(self, sent: float) -> float:
        """Returns when a message to another node has arrived, if nothing worse than a short split has happened."""
        usual = sent + 0.1 + self.history.jitter
        return max([usual, *(end for _, end in self.faults(sent, usual, "short split"))])

    def last_looks(self) -> list[Look]:
        """Returns those at rest."""
        return [each for each in self.history.looks if each.at > self.history.rest - 3 * PATIENCE]

    def waits(self, actor: Actor | None, *kinds: str) -> list[tuple[float, float]]:
        """Returns when anything in the tree of this actor, or in any tree, had "work", a "timer" or a "pause"."""
        roots = [actor.role.name[0]] if actor else [name for name in self.plan.roles if len(name) == 1]
        return [span for root in roots for kind in kinds for span in self._waits[root, kind]]

    def is_late(self, actor: Actor, begin: float, end: float, *kinds: str, is_remote: bool = False) -> bool:
        """The stopwatch. It stands still during work in the actor's tree, and during these further kinds of waits."""
        end = min(end, actor.life.end)
        if end - begin <= PATIENCE:
            return False
        spans = self.waits(actor, "work", *kinds)
        spans += [(each.begin, each.end) for each in self.history.faults if each.kind == "freeze"]
        roles = self.plan.roles[actor.role.name[0]].walk()
        if is_remote or any(each.node >= 0 or (each.pool and each.pool.place) for each in roles):
            spans += self.faults(begin, end, *LOSSES, "short split")
        return idle_time(begin, end, spans) > PATIENCE

    def is_grace_over(self, actor: Actor, at: float) -> bool:
        """Returns whether a routee can have been at work for a whole grace period before this time."""
        return idle_time(at - GRACE, at, self.waits(actor, "work", "timer", "pause")) < 1


def kind_of(fault: Fault) -> str:
    """To the other nodes, a broken link or a freeze is a split, a death is a crash, and a late start is a restart."""
    if fault.kind in ("split", "link", "freeze"):
        return "split" if fault.end - fault.begin > HARMLESS_SPLIT else "short split"
    return {"death": "crash", "late start": "restart"}.get(fault.kind, fault.kind)


def causes_of_death(plan: Plan, history: History, death: Fault) -> list[Fault]:
    """Only a cluster of seed nodes removes a member for good: one that was cut off, or has lost its majority."""
    if plan.cluster != "seeds" or death.node == plan.options.nodes:
        return []
    recent, since = [], death.begin
    for fault in reversed(history.faults):  # each further change of the members puts the decision off
        if fault.begin < death.begin and since < fault.end + DOWNING and fault.node < plan.options.nodes:
            if kind_of(fault) in LOSSES:
                recent, since = [fault, *recent], min(since, fault.begin)
    losses = [each for each in recent if kind_of(each) != "restart" and each.kind != "death"]
    if plan.options.nodes < 3 or len({each.node for each in recent}) > 1:
        return losses
    return [each for each in losses if death.node in (each.node, each.other) and kind_of(each) == "split"]


def with_early_deaths(plan: Plan, history: History) -> History:
    """A node that its cluster has removed was out since the fault that has caused this, although it ends later."""
    lives, faults = list(history.lives), list(history.faults)
    for index, fault in enumerate(faults):
        if fault.kind not in ("death", "restart", "crash"):
            continue
        number = max(n for n, each in enumerate(lives) if each.node == fault.node and each.begin < fault.begin)
        looks = [each for each in history.looks if each.life == number]
        is_out = fault.kind == "death" or (looks and not looks[-1].is_ready)  # the driver can come just before its end
        if is_out and (causes := causes_of_death(plan, history, fault)):
            lives[number] = dataclasses.replace(lives[number], closing=causes[0].begin, how="died")
            faults[index] = dataclasses.replace(fault, kind="death", begin=causes[0].begin)
    return dataclasses.replace(history, lives=lives, faults=faults)


def without_singletons(plan: Plan, history: History) -> tuple[History, History]:
    """Returns a history without their records, and one with only those."""
    spawns = {each.id for each in history.spawns if plan.roles[each.role].is_singleton}
    refs = {each.ref for each in history.spawns if each.id in spawns}
    instances = {each.id for each in history.instances if each.spawn in spawns}
    tests = {
        "spawns": lambda each: each.id in spawns,
        "instances": lambda each: each.id in instances,
        "failures": lambda each: each.instance in instances,
        "runs": lambda each: each.instance in instances,
        "sends": lambda each: each.to in refs,
        "probes": lambda each: each.ref in refs,
    }

    def part(is_singleton: bool) -> History:
        lists = {
            name: [it for it in getattr(history, name) if test(it) == is_singleton] for name, test in tests.items()
        }
        return dataclasses.replace(history, **lists)

    return part(False), part(True)


def idle_time(begin: float, end: float, spans: list[tuple[float, float]]) -> float:
    """Returns how much of this time lies in none of the spans."""
    idle = 0.0
    for first, last in sorted(spans):
        if first < end and last > begin:
            idle, begin = idle + max(first - begin, 0), last
    return idle + max(end - begin, 0)
