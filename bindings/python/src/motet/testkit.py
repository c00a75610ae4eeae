"""Test kit: tools for tests of actors. A failed expectation is an AssertionError."""

import asyncio
import inspect
import os
import shlex
from collections.abc import Callable, Coroutine, Iterable
from datetime import datetime
from typing import Any, overload

from motet import _native
from motet._actors.context import Context
from motet._base.codes import Code
from motet._base.errors import make_error
from motet._entities.step import milliseconds
from motet._refs.refs import ActorRef, refusal
from motet._runtime.simulated import SimulatedLoop
from motet._system.system import System
from motet.signals import Terminated

__all__ = ["PATIENCE", "Probe", "ProcessKit", "TestKit", "await_until"]


#: How long an expectation waits by default, in seconds. Only a failing one takes so long.
PATIENCE = 30.0

_NODES = "the nodes of a kit have the numbers from 1 to 255"


class TestKit:
    """Runs whole systems in simulated time.

        async def story():
            async with motet.System() as first, motet.System() as second:
                ...

        TestKit(seed=1).run(story())

    In this coroutine, every `motet.System` is a node of the kit. It has no threads, and reaches the others over a
    simulated network. The nodes have the addresses 10.0.0.1, 10.0.0.2, ... in the order of their start. A new node gets
    the number of one that has ended.

    When all actors and coroutines wait, time passes at once to the next timer. So `await asyncio.sleep(3600)` takes no
    real time.

    The seed determines the order of actors and the losses of the network. So a test with the same seed always runs in
    the same way, unless the program itself uses other random numbers. The kit does not wait for events from outside,
    such as those of a real socket. `asyncio.to_thread` runs its function immediately, and no time passes meanwhile.

    start: the date at which the kit starts, with a time zone. The default is 2023-11-14 22:13:20 UTC.
    file: keeps the store in this new SQLite file instead of in memory, so that the test can query it.
    skip_idle: in a wait of over a minute, jumps over the time in which the nodes would only exchange heartbeats.
    """

    __test__ = False  # for pytest, which takes it for a test by its name

    def __init__(
        self,
        seed: int = 1,
        *,
        start: datetime | None = None,
        file: str | os.PathLike[str] | None = None,
        skip_idle: bool = True,
    ) -> None:
        self._kit = _native.testkit_new(seed)
        self._seed = seed
        _native.testkit_skip_idle(self._kit, int(skip_idle))
        if start is not None:
            if start.utcoffset() is None:
                raise make_error(Code.BAD_VALUE, f"start: {start} has no time zone; give it a tzinfo")
            since_1970 = milliseconds(start.timestamp()) * 1_000_000
            _native.testkit_start_at(self._kit, max(-(2**63), min(since_1970, 2**63 - 1)))
        if file is not None:
            _native.testkit_store_in(self._kit, os.fspath(file))

    def run[T](self, story: Coroutine[Any, Any, T], within: float = 6 * 3600.0) -> T:
        """Runs a coroutine, and returns its result.

        Raises TimeoutError after `within` simulated seconds that were not skipped, so that a test which hangs ends.
        """
        loop = SimulatedLoop(self._kit, self._seed)
        with asyncio.Runner(loop_factory=lambda: loop) as runner:
            return runner.run(self._limited(story, within, loop))

    async def _limited[T](self, story: Coroutine[Any, Any, T], within: float, loop: SimulatedLoop) -> T:
        activity = ""

        def expire() -> None:
            nonlocal activity
            activity = _native.testkit_activity(self._kit)
            limit.reschedule(0)

        loop.budget, loop.on_spent = within * 1e9, expire
        try:
            async with asyncio.timeout(None) as limit:
                return await asyncio.create_task(story)
        except TimeoutError as error:
            if limit.expired():
                raise TimeoutError(
                    f"the test has met the limit within={within:g} of TestKit.run, which counts the simulated seconds "
                    f"that are not skipped. At that time, {activity}"
                ) from error.__cause__
            raise
        finally:
            loop.on_spent = lambda: None

    @property
    def now(self) -> float:
        """The simulated time that has passed, in seconds."""
        return _native.testkit_now(self._kit) / 1e9

    def crash(self, node: int) -> None:
        """Ends a system as if its process was killed. Its handlers do not run again."""
        _check(_native.testkit_crash(self._kit, node), f"no node {node} runs")

    def block(self, node: int, other: int) -> None:
        """Blocks the network between two nodes. Data that they send waits until `heal`."""
        _check(_native.testkit_block(self._kit, node, other), _NODES)

    def partition(self, nodes: Iterable[int]) -> None:
        """Creates a network partition: blocks the network between these nodes and all others."""
        _check(_native.testkit_partition(self._kit, nodes), _NODES)

    def drop(self, node: int, other: int, share: float) -> None:
        """Drops a share (0 to 1) of the data between two nodes. As with TCP, it is sent again later."""
        _check(_native.testkit_drop(self._kit, node, other, share), f"{_NODES}, and a share is from 0 to 1")

    def delay(self, node: int, other: int, most: float) -> None:
        """Delays all data between two nodes by a random time of up to `most` seconds."""
        _check(_native.testkit_delay(self._kit, node, other, round(most * 1e9)), f"{_NODES}, and a delay is 0 or more")

    def heal(self, node: int | None = None, other: int | None = None) -> None:
        """Repairs the network between two nodes, or between all nodes."""
        if node is None or other is None:
            _native.testkit_heal_all(self._kit)
        else:
            _check(_native.testkit_heal(self._kit, node, other), _NODES)

    def store_faults(self, share: float) -> None:
        """Makes a share (0 to 1) of the requests to the store go wrong.

        All nodes of a kit have one store in memory, which outlives their crashes. The seed chooses each fault: a
        request is slow, fails, is stored but loses its answer, or is stored after its retry.
        """
        _check(_native.testkit_store_faults(self._kit, share), f"share: {share} is not allowed; use 0 to 1")

    def store_away(self, away: bool = True) -> None:
        """Makes each request to the store fail, until it is called with False."""
        _native.testkit_store_away(self._kit, int(away))

    def table_block(self, node: int, blocked: bool = True) -> None:
        """Cuts one node off from the table of members, until it is called with False.

        Nodes with any value of cluster.url share one table in memory. store_faults() and store_away() apply to it too,
        but the faults of the network do not.
        """
        _check(_native.testkit_table_block(self._kit, node, int(blocked)), _NODES)

    def table_failover(self, lost: float = 0) -> None:
        """Replaces the table of members by a standby that lacks the changes of the last `lost` seconds."""
        _check(
            _native.testkit_table_failover(self._kit, round(lost * 1e9)), f"lost: {lost} is not allowed; use 0 to 60"
        )


class ProcessKit:
    """Runs the nodes of a cluster as real processes. They have the numbers from 1 to size.

        with ProcessKit(2) as kit:
            kit.start(1, "motet node")
            kit.start(2, "python3 worker.py")
            await await_until(lambda: kit.status(1, 2) == "up")

    The programs can be of any language. They must read their settings from the environment, where the kit puts their
    address, the seed nodes and a control socket. Node 1 starts the cluster. The connections between the nodes pass
    through this process, so it can block them. Systems of the test itself are never blocked.

    Use a kit in one thread at a time. The end of `with` kills all nodes.
    """

    def __init__(self, size: int) -> None:
        self._kit = _native.process_kit_new(size)
        self._size = size

    def __enter__(self) -> ProcessKit:
        return self

    def __exit__(self, *_: object) -> None:
        for node in range(1, self._size + 1):
            self.kill(node)

    def start(self, node: int, command: str | Iterable[str]) -> None:
        """Starts the process of a node.

        The command is a list of words, or one text. A text is quoted as in a shell, but nothing is expanded.
        """
        _native.process_kit_start(self._kit, node, command if isinstance(command, str) else shlex.join(command))

    def kill(self, node: int) -> None:
        """Ends the process of a node with SIGKILL. It can start again at the same address."""
        _check_node(_native.process_kit_kill(self._kit, node))

    def terminate(self, node: int) -> None:
        """Sends SIGTERM to the process of a node, and does not wait for its end."""
        _check_node(_native.process_kit_terminate(self._kit, node))

    def pause(self, node: int) -> None:
        """Stops the process of a node with SIGSTOP, until `resume`."""
        _check_node(_native.process_kit_pause(self._kit, node))

    def resume(self, node: int) -> None:
        """Lets a paused process continue."""
        _check_node(_native.process_kit_resume(self._kit, node))

    def exit_code(self, node: int) -> int | None:
        """Returns the exit code of the last process of a node; None while it runs, and before its first start.

        If a signal has ended it, that is 128 plus the number of the signal, as in a shell.
        """
        code: int = _native.process_kit_exit_code(self._kit, node)
        if code == Code.INVALID_STATE:
            return None
        _check_node(min(code, 0))
        return code

    def address(self, node: int) -> str:
        """Returns the address of a node, also before its start."""
        return _of_node(_native.process_kit_address(self._kit, node))

    def status(self, observer: int, node: int) -> str:
        """Returns what the observer knows about a node.

        This is its status, such as "up"; "unreachable"; "none" if it is not a member; or "no answer" if the observer
        does not run.
        """
        return _of_node(_native.process_kit_status(self._kit, observer, node))

    def block(self, node: int, other: int) -> None:
        """Blocks the network between two nodes. Data that they send waits until `heal`."""
        _check_node(_native.process_kit_block(self._kit, node, other))

    def partition(self, nodes: Iterable[int]) -> None:
        """Creates a network partition: blocks the network between these nodes and all others."""
        _check_node(_native.process_kit_partition(self._kit, nodes))

    def heal(self) -> None:
        """Repairs the network between all nodes."""
        _native.process_kit_heal_all(self._kit)


def _of_node(text: str) -> str:
    _check_node(Code.OK if text else Code.INVALID)
    return text


def _check_node(code: int) -> None:
    _check(code, "the kit has no such node; its nodes have the numbers from 1 to its size")


def _check(code: int, message: str) -> None:
    if code != 0:
        raise make_error(code, message)


async def await_until(condition: Callable[[], Any], within: float = PATIENCE) -> Any:
    """Calls a function every 10 ms until its result is true, and returns that result. In a TestKit, its time passes.

    The function can be async. If it raises an AssertionError, the condition does not hold yet. Raises an AssertionError
    after `within` seconds, and cancels a call that still waits.
    """
    cause = None
    last = "its first call has not returned"
    try:
        async with asyncio.timeout(within) as limit:
            while True:
                try:
                    result = condition()
                    if result := await result if inspect.isawaitable(result) else result:
                        return result
                    cause, last = None, f"its last result was {result!r}"
                except AssertionError as failure:
                    cause, last = failure, f"it last failed with {failure!r}"
                await asyncio.sleep(0.01)
    except TimeoutError:
        if not limit.expired():
            raise
    raise AssertionError(f"a condition did not hold within {within:g} s: {last}") from cause


class Probe:
    """An actor that the test controls.

        probe = Probe(system)
        probe.tell(worker, Job(1))
        await probe.expect(Done)

    It sends messages and watches actors, and the test checks which messages it receives. A failed expectation is an
    AssertionError that lists all messages so far. Expectations run on the event loop of the system. In a program
    without one, use `system.run(probe.expect(...))`.

    To check dead letters, subscribe the probe: `system.events.subscribe(probe.ref, "dead-letters")`.
    """

    def __init__(self, system: System, name: str | None = None) -> None:
        self._waiting: asyncio.Queue[tuple[Any, ActorRef | None]] = asyncio.Queue()
        self._came: list[str] = []
        #: The actor of the probe.
        self.ref = system.spawn(self._receive, name)
        #: The sender of the last message that was taken; None if it had none.
        self.sender: ActorRef | None = None

    def _receive(self, context: Context, message: Any) -> None:
        self._came.append(repr(message) + (f" from {_place(context.sender)}" if context.sender else ""))
        self._waiting.put_nowait((message, context.sender))

    def tell(self, target: ActorRef, message: Any) -> Code:
        """Sends a message to an actor. The probe is the sender, so it receives the replies."""
        return target.tell(message, sender=self.ref)

    def reply(self, message: Any) -> Code:
        """Replies to the sender of the last message that was taken."""
        if self.sender is None:
            raise AssertionError(f"{_place(self.ref)} has no sender to reply to{self._story()}")
        return self.tell(self.sender, message)

    def watch(self, target: ActorRef) -> None:
        """Watches an actor: the probe receives a motet.Terminated when it stops or its node is lost."""
        refusal(_native.ref_watch(self.ref._handle, target._handle))

    @overload
    async def expect[T](self, expected: type[T], within: float = PATIENCE) -> T: ...
    @overload
    async def expect[T](self, expected: T, within: float = PATIENCE) -> T: ...
    async def expect(self, expected: Any, within: float = PATIENCE) -> Any:
        """Expects that the next message is of this class, or equal to this one; gives it."""
        message = await self._next(expected, within)
        if not (isinstance(message, expected) if isinstance(expected, type) else message == expected):
            raise AssertionError(
                f"{_place(self.ref)} expected {_named(expected)}, but it was {message!r}{self._story()}"
            )
        return message

    async def find[T](self, expected: type[T], within: float = PATIENCE) -> T:
        """Takes messages until one is of this class, and returns it."""
        clock = asyncio.get_running_loop().time
        deadline = clock() + within
        while not isinstance(message := await self._next(expected, deadline - clock()), expected):
            pass
        return message

    async def expect_terminated(self, actor: ActorRef, within: float = PATIENCE) -> None:
        """Expects that the next message is the motet.Terminated of this actor. The probe must watch it."""
        terminated = await self.expect(Terminated, within)
        if terminated.ref != actor:
            raise AssertionError(
                f"{_place(self.ref)} expected the end of {_place(actor)}, but it was {terminated!r}{self._story()}"
            )

    async def expect_none(self, during: float) -> None:
        """Expects that no message is waiting, and that none arrives during this time."""
        if (came := await self._take(during)) is not None:
            raise AssertionError(f"{_place(self.ref)} expected nothing for {during:g} s, but there was {came[0]!r}")

    async def _next(self, expected: Any, within: float) -> Any:
        if (came := await self._take(within)) is None:
            what = f"{_place(self.ref)} expected {_named(expected)} within {within:g} s"
            raise AssertionError(f"{what}, but no message arrived{self._story()}")
        message, self.sender = came
        return message

    async def _take(self, within: float) -> tuple[Any, ActorRef | None] | None:
        if not self._waiting.empty():
            return self._waiting.get_nowait()
        try:
            return await asyncio.wait_for(self._waiting.get(), within)
        except TimeoutError:
            return None

    def _story(self) -> str:
        """All messages so far, in order."""
        return f"; it has received {len(self._came)} in all" + (": " if self._came else "") + "; ".join(self._came)


def _place(ref: ActorRef) -> str:
    """The path without the incarnation."""
    return ref.path.partition("#")[0]


def _named(expected: Any) -> str:
    return expected.__name__ if isinstance(expected, type) else repr(expected)
