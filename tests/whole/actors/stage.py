"""What the driver and the scripts of all actors share outside of Motet: the plan, the clock and the history.

A script is a generator, which yields commands for programs/puppet.py, or its like in Java and Go. Each `yield` returns
the result of its command, or raises `Refused`.
"""

import itertools
import re
from collections.abc import Callable, Generator, Iterator

from programs.puppet import Conversation

from actors.history import History, Send, Spawn
from actors.plan import FOR_EVER, Job, Plan, Role

type Script[T = None] = Generator[tuple[object, ...], str, T]

#: The role of members that a pool with the place "nowhere" needs.
MISSING_ROLE = "gpu"
#: The ids in the traces of the items of floods come after this, and those of jobs before.
ITEMS = 2**64


class Refused(Exception):
    def __init__(self, code: str, retriable: str, text: str) -> None:
        super().__init__(f"{code}: {text}")
        self.code, self.is_retriable, self.text = code, retriable == "true", text


def trace_of(job: int = 2**100) -> str:
    """Each job travels in a trace with its id, because that is all that a dead letter keeps of a message."""
    return f"00-{job:032x}-{1:016x}-00"


def attempt(*command: object) -> Script[str]:
    """Returns the code with which the command ends."""
    try:
        yield command
    except Refused as error:
        return error.code
    return "OK"


class Stage:
    def __init__(self, plan: Plan, clock: Callable[[], float], addresses: list[str]) -> None:
        self.plan, self.history, self.addresses = plan, History(), addresses
        self.ids = itertools.count(1)
        self.spawns: dict[int, Spawn] = {}  # by id
        self.latest: dict[str, Spawn] = {}  # by role
        self.paths: dict[str, str] = {}  # by name
        self.last_note = -1e9
        self._clock = clock

    def now(self) -> float:
        self.last_note = round(max(self._clock(), self.last_note + 1e-7), 7)
        return self.last_note

    def name(self, path: str) -> str:
        """Returns what the history calls a reference, such as "n2/user/a/a1#471100" on node 2."""
        name = re.sub(r"(?<=#)\d+(?=\d{6}$)", "", path)
        for node, address in enumerate(self.addresses):
            name = name.replace(f"{address}/", f"n{node}/")
        self.paths[name] = path
        return name

    def conversation(self, script: Script[object], life: int) -> Conversation:
        """It ends with its process, which a coroutine can outlive in the kit."""
        result = ["OK", None]
        while self._clock() <= self.history.lives[life].end:
            try:
                command = script.send(result[1]) if result[0] == "OK" else script.throw(Refused(*result))
            except StopIteration:
                return
            result = yield [str(each) for each in command]

    def spawn(self, role: Role, life: int, owner: int = 0) -> Script[str]:
        """Returns the path. The actor can start before that is known, and its process can end."""
        spawn = Spawn(number := next(self.ids), role.name, life, owner, self.now(), f"?#{number}")
        self.history.spawns.append(spawn)
        self.spawns[number] = spawn
        try:
            path = yield "spawn", role.name, number, *itertools.chain(*self._properties(role))
        except Refused:
            self.history.spawns.remove(spawn)
            raise
        spawn.ref, self.latest[role.name] = self.name(path), spawn
        return path

    def _properties(self, role: Role) -> Iterator[tuple[str, object]]:
        parent, members = self.plan.roles.get(role.name[:-1]), self.addresses[: self.plan.options.nodes]
        yield "supervision.directive", role.directive
        if parent and parent.all_for_one and not role.pool and role.directive in ("restart", "stop"):
            yield "supervision.strategy", "all-for-one"
        if role.directive == "restart":
            yield "supervision.max-retries", role.max_retries
            yield from [("supervision.backoff.min", f"{role.backoff * 1000:.0f}ms")] * bool(role.backoff)
        yield from [("stash-capacity", role.stash_capacity)] * (role.stash_capacity != Role.stash_capacity)
        yield from [("singleton", "on")] * role.is_singleton
        yield from [("remote", members[role.node % len(members)])] * (role.node >= 0)
        if not (pool := role.pool):
            return
        yield from [("router", f"{pool.logic}-pool"), ("router.instances", pool.size)]
        if pool.grows_to:
            yield "router.resizer", "pressure"
            yield from [("router.resizer.lower-bound", pool.size), ("router.resizer.upper-bound", pool.grows_to)]
        if pool.place == "nodes":
            yield "router.target-nodes", ",".join(members)
        elif pool.place:
            yield from [("router.cluster", "on"), ("router.max-instances-per-node", pool.per_member)]
            yield from [("router.use-roles", MISSING_ROLE)] * (pool.place == "nowhere")

    def send(self, job: Job, to: str, life: int, instance: int = 0, path: str = "") -> Script:
        """to: the name of the receiver. path: another way to it than its own."""
        self.history.sends.append(send := Send(job.id, to, life, instance, self.now()))
        message = path or self.paths[to], "do", f"{job.id} {job.bytes}", trace_of(job.id)
        if job.way != "ask":
            send.code = yield "tell", *message
            return
        try:
            yield "ask", *message, job.timeout or FOR_EVER
            send.code = "OK"
        except Refused as error:
            send.code, send.is_retriable, send.error = error.code, error.is_retriable, error.text
        send.end = self.now()
