"""The one scripted actor, which does what its role and its jobs say. It uses only the public API.

Each job travels in a trace whose id is that of the job, because this is all that a dead letter keeps of a message.
"""

import asyncio
import contextlib
import itertools
import re
from collections.abc import Awaitable, Callable, Iterator

import motet
from actors.history import DeadLetter, Failure, History, Instance, Request, Run, Send, Spawn, Wait, Watch
from actors.plan import Job, Plan, Role
from motet import routing

LOGICS = {each.name: each for each in (routing.RoundRobin, routing.SmallestMailbox, routing.Balancing)}
#: The seconds in which an actor finds that its database is away. They keep a loop of restarts from stopping the clock.
CONNECT_TAKES = 0.5
BEAT = 3
#: After so many instances, the actors spawn no more children, so that a run with an endless loop ends.
MOST_INSTANCES = 1500


@motet.message("whole.Do")
class Do:
    job: int


@motet.message("whole.Ping")
class Ping:
    """Every actor replies to it at once, also while it stashes."""


@motet.message("whole.Ready")
class Ready:
    pass


@motet.message("whole.Beat")
class Beat:
    instance: int


class Scripted(Exception):
    """A failure that the plan has asked for."""


class Stage:
    """What the driver and the actors share outside of Motet: the plan, the clock and the history."""

    def __init__(self, plan: Plan, clock: Callable[[], float]) -> None:
        self.plan, self.history = plan, History()
        self.addresses: list[str] = []  # of the nodes
        self.ids = itertools.count(1)
        self.latest: dict[str, Spawn] = {}  # by role
        self.last_note = -1e9
        self._clock = clock
        self._paths: dict[str, str] = {}

    def now(self) -> float:
        self.last_note = round(max(self._clock(), self.last_note + 1e-7), 7)
        return self.last_note

    def name(self, ref: motet.ActorRef) -> str:
        """Returns what the history calls it, such as "10.0.0.2/user/a/a1#4711"."""
        name = re.sub(r"^.*?@|:\d+|(?<=#)\d+(?=\d{6}$)", "", ref.path)
        self._paths[name] = ref.path
        return name

    def ref(self, system: motet.System, name: str) -> motet.ActorRef:
        return system.ref(self._paths[name])

    def prepare(self, system: motet.System, life: int) -> None:
        """Registers each role as a type, so that a pool of any node can have routees here."""
        for role in self.plan.roles.values():
            props = motet.Props(Actor, self, role, life).with_mailbox(stash_capacity=role.stash_capacity)
            system.register_actor(role.name, props)
        system.events.subscribe(system.spawn(self._note_dead_letter, "dead-letters"), motet.DeadLetter)

    def _note_dead_letter(self, context: motet.Context, letter: motet.DeadLetter) -> None:
        if letter.type == "whole.Do":
            job = int(letter.trace.split("-")[1], 16)
            self.history.dead_letters.append(DeadLetter(job, self.now(), letter.cause.name))

    def spawn(self, parent: motet.System | motet.Context, role: Role, life: int, owner: int = 0) -> motet.ActorRef:
        spawn, pool = Spawn(next(self.ids), role.name, life, owner, self.now()), role.pool
        is_together = owner and not pool and self.plan.roles[role.name[:-1]].all_for_one
        props = motet.Props.of_type(role.name, spawn.id).supervised(
            directive=motet.Directive(role.directive),
            max_retries=role.max_retries if role.directive == "restart" else None,
            strategy=motet.SupervisionStrategy.ALL_FOR_ONE
            if is_together and role.directive in ("restart", "stop")
            else None,
        )
        if role.backoff and role.directive == "restart":
            props = props.with_backoff(role.backoff)
        if pool:
            size = routing.Pressure(pool.size, pool.grows_to) if pool.grows_to else pool.size
            props = motet.pool(props, LOGICS[pool.logic](), size)
            if pool.place == "members":
                props = props.across_cluster(max_instances_per_node=pool.per_member)
            elif pool.place == "nodes":
                props = props.across_nodes(self.addresses)
        ref = parent.spawn(props, role.name)
        spawn.ref = self.name(ref)
        self.history.spawns.append(spawn)
        self.latest[role.name] = spawn
        return ref

    @contextlib.contextmanager
    def sending(self, system: motet.System, job: Job, to: motet.ActorRef, life: int, by: int = 0) -> Iterator[Send]:
        self.history.sends.append(send := Send(job.id, self.name(to), life, by, self.now()))
        with system.span("send", f"00-{job.id:032x}-{1:016x}-00"):
            yield send


class Actor(motet.Actor):
    def __init__(self, stage: Stage, role: Role, life: int, spawn: int) -> None:
        self.stage, self.history, self.role, self.life, self.spawn = stage, stage.history, role, life, spawn
        self.id = next(stage.ids)
        self.children: dict[str, motet.ActorRef] = {}
        self.is_stashing = False

    async def pre_start(self, context: motet.Context) -> None:
        role = self.role
        self.record = Instance(self.id, self.spawn, self.stage.name(context.self), self.life, self.stage.now())
        self.history.instances.append(self.record)
        with self.noting_failure("start"):
            for child in role.children:
                self.spawn_child(context, child)
            if role.beats:
                context.periodic_timer("beat", BEAT, BEAT, Beat(self.id))
            await self.work(role.start_takes)
            now = self.stage.now()
            if role.needs_database and any(each.kind == "outage" and now < each.end for each in self.history.faults):
                await self.work(CONNECT_TAKES)
                raise Scripted
            if role.ready_after:
                self.stash_for(context, role.ready_after)

    async def pre_restart(self, context: motet.Context, reason: motet.PreRestart) -> None:
        self.record.blamed = reason.type
        await self.end(context, "pre_restart")

    async def post_stop(self, context: motet.Context) -> None:
        await self.end(context, "post_stop")

    async def end(self, context: motet.Context, hook: str) -> None:
        self.record.hook, self.record.ending = hook, self.stage.now()
        if self.role.says_goodbye:
            await self.ask_parent(context)
        await self.work(self.role.stop_takes)
        self.record.end = self.stage.now()
        if self.role.stop_fails:
            raise Scripted

    def receive(self, context: motet.Context, message: object) -> Ping | Awaitable[None] | None:
        """Only a handler that waits is a coroutine, because the binding runs the others in another way."""
        match message:
            case Ping():
                return Ping()
            case Ready():
                self.is_stashing = False
                context.unstash_all()
            case Beat(instance) if instance != self.id:
                self.history.runs.append(Run(self.id, self.stage.now()))
            case motet.Terminated(ref) if self.takes(
                context, Run(self.id, self.stage.now(), notice=self.stage.name(ref))
            ):
                with self.noting_failure("notice"):
                    self.react(context, ref)
            case Do(number) if self.takes(context, Run(self.id, self.stage.now(), number)):
                job = self.stage.plan.jobs[number]
                return self.do_slowly(context, job) if job.takes or job.asks_parent else self.do(context, job)
        return None

    def takes(self, context: motet.Context, run: Run) -> bool:
        """Notes the run, and returns whether its message is to be handled now. It catches no error of the stash."""
        self.history.runs.append(run)
        if self.is_stashing:
            try:
                context.stash()
            except motet.Error as error:
                run.how = "overflowed"
                if error.code != motet.Code.MAILBOX_FULL:
                    self.history.failures.append(Failure(self.id, self.stage.now(), "stash", str(error)))
                raise
            run.how = "stashed"
        return not self.is_stashing

    def react(self, context: motet.Context, ref: motet.ActorRef) -> None:
        """Like most programs, it knows a child by its name."""
        child = next((each for each in self.role.children if each.name == ref.name), None)
        if not child:
            return
        match self.role.on_terminated:
            case "respawn" if not context.child(child.name) and self.history.lives[self.life].how == "":
                self.spawn_child(context, child)
            case "fail":
                raise Scripted
            case "stop":
                self.stop(context.self)

    async def do_slowly(self, context: motet.Context, job: Job) -> None:
        await self.work(job.takes)
        if job.asks_parent:
            await self.ask_parent(context)
        self.do(context, job)

    def do(self, context: motet.Context, job: Job) -> None:
        with self.noting_failure("job"):
            if target := self.find(context, job.watches):
                self.watch(context, target)
            if target := self.find(context, job.unwatches):
                self.history.watches.append(Watch(self.id, self.stage.name(target), self.stage.now(), is_on=False))
                context.unwatch(target)
            if job.stashes_for:
                self.stash_for(context, job.stashes_for)
            if job.quits_after:
                due = self.set_timer(context, ("quit", job.id), job.quits_after, motet.PoisonPill())
                self.history.requests.append(Request("timer", self.record.ref, self.life, due, self.id))
            if target := context.self if job.stops == self.role.name else self.children.get(job.stops):
                self.stop(target)
            for each in job.then:
                self.send(context, each)
            if job.fails:
                raise Scripted
            if job.way == "ask":
                context.reply(Ping())

    def send(self, context: motet.Context, job: Job) -> None:
        if target := context.self if job.way == "timer" else self.find(context, job.to):
            with self.stage.sending(context.system, job, target, self.life, self.id) as send:
                if job.way == "timer":
                    self.set_timer(context, job.id, job.delay, Do(job.id))
                else:
                    send.code = target.tell(Do(job.id)).name

    def find(self, context: motet.Context, role: str) -> motet.ActorRef | None:
        if role in self.children:  # each routee has its own
            return self.children[role]
        return self.stage.ref(context.system, self.stage.latest[role].ref) if role in self.stage.latest else None

    def spawn_child(self, context: motet.Context, role: Role) -> None:
        if len(self.history.instances) > MOST_INSTANCES:
            return
        child = self.children[role.name] = self.stage.spawn(context, role, self.life, self.id)
        if self.role.watches_children:
            self.watch(context, child)

    def watch(self, context: motet.Context, target: motet.ActorRef) -> None:
        self.history.watches.append(Watch(self.id, self.stage.name(target), self.stage.now()))
        context.watch(target)

    def stop(self, target: motet.ActorRef) -> None:
        self.history.requests.append(Request("stop", self.stage.name(target), self.life, self.stage.now()))
        target.stop()

    def stash_for(self, context: motet.Context, seconds: float) -> None:
        self.is_stashing = True
        self.set_timer(context, "ready", seconds, Ready())

    def set_timer(self, context: motet.Context, key: object, delay: float, message: object) -> float:
        context.timer(key, delay, message)
        return self.note_wait("timer", delay)

    async def ask_parent(self, context: motet.Context) -> None:
        """This wait is not noted, since a parent replies at once unless it has work of its own."""
        with contextlib.suppress(motet.Error):
            await context.parent.ask(Ping())
        self.end_if_cut_off()

    async def work(self, seconds: float) -> None:
        if seconds:
            self.note_wait("work", seconds)
            await asyncio.sleep(seconds)
            self.end_if_cut_off()

    def note_wait(self, kind: str, seconds: float) -> float:
        now = self.stage.now()
        self.history.waits.append(Wait(self.role.name, kind, now, now + seconds))
        return now + seconds

    def end_if_cut_off(self) -> None:
        """In the kit, a coroutine can outlive the process that it stands for."""
        if self.history.lives[self.life].end < self.stage.now():
            raise asyncio.CancelledError

    @contextlib.contextmanager
    def noting_failure(self, where: str) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            text = "" if isinstance(error, Scripted) else repr(error)
            self.history.failures.append(Failure(self.id, self.stage.now(), where, text))
            raise
