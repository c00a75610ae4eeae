"""Answers questions about a history: which actors there were, what may have ended them, and what they waited for."""

from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field

from plan import FOREVER

from actors.history import History, Instance, Life, Run
from actors.plan import HARMLESS_SPLIT, Plan, Role

#: The rule that was broken, and an example.
type Findings = Iterator[tuple[str, object]]

#: The seconds for which anything may wait without a reason.
PATIENCE = 5
#: The seconds after a node's absence in which others may not know that it is back, or that it was away.
RECOVERY = 35
#: actor.grace-period
GRACE = 30
#: The precision of the times of timers.
TICK = 0.002


@dataclass(eq=False, repr=False)
class Actor:
    """All that stood behind one reference. A pool has no instances, and is the parent of its routees."""

    ref: str
    role: Role
    life: Life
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

    def is_below(self, instance: Instance) -> bool:
        return self.owner is instance or bool(self.parent and self.parent.is_below(instance))

    def local_tree(self) -> Iterator[Actor]:
        """Yields itself and its descendants on its own node."""
        yield self
        for child in self.children:
            yield from child.local_tree() if child.life is self.life else ()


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
        self.plan, self.history, self.seen = plan, history, set[str]()
        self.instances = {each.id: each for each in history.instances}
        self.probes = {each.ref: each for each in history.probes}
        self.runs: dict[int, list[Run]] = defaultdict(list)  # by job
        for run in history.runs:
            self.runs[run.job].append(run)
        self.failed_starts = {each.instance for each in history.failures if each.where == "start"}  # the instances
        self.actors = self._find_actors()
        self.blows = self._find_blows()
        self._causes: dict[Actor, list[Cause]] = {}
        self._waits: dict[tuple[str, str], list[tuple[float, float]]] = defaultdict(list)  # by root and kind
        for wait in history.waits:
            self._waits[wait.role[0], wait.kind].append((wait.begin, wait.end))
        for actor in self.actors.values():
            for instance in actor.instances:
                if instance.hook == "pre_restart":
                    begin = self.cleared(instance)
                    self._waits[actor.role.name[0], "pause"].append((begin, begin + max(self.backoffs(actor))))

    def _find_actors(self) -> dict[str, Actor]:
        actors: dict[str, Actor] = {}
        spawns, lives = {each.id: each for each in self.history.spawns}, self.history.lives
        for record in sorted([*spawns.values(), *self.history.instances], key=lambda each: each.id):
            if isinstance(record, Instance):
                if record.ref not in actors:
                    pool = actors[spawns[record.spawn].ref]
                    actors[record.ref] = Actor(record.ref, pool.role, lives[record.life], pool, None)
                actors[record.ref].instances.append(record)
            else:
                role, owner = self.plan.roles[record.role], self.instances.get(record.owner)
                parent = actors[owner.ref] if owner else None
                actors[record.ref] = Actor(record.ref, role, lives[record.life], parent, owner, bool(role.pool))
        for actor in actors.values():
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

    def last_end(self, actors: Collection[Actor]) -> float:
        """Returns when the last instance of these actors, and of their descendants on the same node, has ended."""
        trees = (each for actor in actors for each in actor.local_tree())
        return max((self.end_of(each.instances[-1]) for each in trees if each.instances), default=-FOREVER)

    def cleared(self, instance: Instance) -> float:
        """Returns when it had ended with all that it owned."""
        owned = [each for each in self.actors[instance.ref].children if each.owner is instance]
        return max(self.end_of(instance), self.last_end(owned))

    def is_gone(self, actor: Actor) -> bool:
        """Returns whether it had stopped when all came to rest."""
        if actor.life.end < self.history.rest:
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
        yield Cause(actor.life.closing, "close")
        for request in self.history.requests:
            if request.to != actor.ref or request.kind == "adjust":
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
        return sum(bool([*self.fatal_failures(each)]) for each in started)

    def may_stop(self, actor: Actor, at: float) -> bool:
        if any(cause.at <= at for cause in self.causes(actor)):
            return True
        if not (pool := actor.pool) or pool is actor:
            return False
        is_adjusted = any(each.kind == "adjust" and each.to == pool.ref for each in self.history.requests)
        return is_adjusted or actor.is_spread or bool(pool.role.pool and pool.role.pool.grows_to)

    def faults(self, begin: float, end: float, *kinds: str) -> list[tuple[float, float]]:
        """Returns the times of such faults that touch this span, each with the recovery from it."""
        spans = []
        for fault in self.history.faults:
            is_short = fault.kind == "split" and fault.end - fault.begin <= HARMLESS_SPLIT
            if ("short split" if is_short else fault.kind) in kinds:
                spans.append((fault.begin, fault.end + (PATIENCE if is_short else RECOVERY)))
        return [(first, last) for first, last in spans if first <= end and begin <= last]

    def latest_arrival(self, sent: float) -> float:
        """Returns when a message to another node has arrived, if nothing worse than a short split has happened."""
        return max([sent + 0.1, *(end for _, end in self.faults(sent, sent + 0.1, "short split"))])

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
        if is_remote or any(each.pool and each.pool.place for each in self.plan.roles[actor.role.name[0]].walk()):
            spans += self.faults(begin, end, "restart", "crash", "split", "short split")
        return idle_time(begin, end, spans) > PATIENCE

    def is_grace_over(self, actor: Actor, at: float) -> bool:
        """Returns whether a routee can have been at work for a whole grace period before this time."""
        return idle_time(at - GRACE, at, self.waits(actor, "work", "timer", "pause")) < 1


def idle_time(begin: float, end: float, spans: list[tuple[float, float]]) -> float:
    """Returns how much of this time lies in none of the spans."""
    idle = 0.0
    for first, last in sorted(spans):
        if first < end and last > begin:
            idle, begin = idle + max(first - begin, 0), last
    return idle + max(end - begin, 0)
