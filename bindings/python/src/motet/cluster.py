"""Cluster: which nodes belong together, which of them are up, and which can be reached."""

import asyncio
import json
from collections.abc import AsyncIterator, Callable, Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from motet import _native
from motet._actors.actor import Actor, Props
from motet._base.codes import Code
from motet._base.errors import ClosedError, TimeoutError, make_error
from motet._features.discovery import Discovery
from motet._messages.messages import read
from motet._refs.refs import LOOK
from motet._signals import cluster_messages
from motet._signals.cluster_messages import *  # noqa: F403

if TYPE_CHECKING:
    from motet._actors.context import Context
    from motet._runtime.node import Node

__all__ = ["Cluster", "QuorumLease", "Suspicion"]
__all__ += cluster_messages.__all__

#: The number of events that an iterator holds. Further ones wait in the mailbox of its actor.
EVENTS = 64


@dataclass(frozen=True, slots=True)
class Suspicion:
    """The statement of a member (monitor) that another member (subject) does not respond."""

    monitor: str
    subject: str
    reason: str


@dataclass(frozen=True, slots=True)
class _Report:
    """The result of motet_cluster_report()."""

    state: ClusterState
    data: dict[str, dict[str, bytes]]
    suspicions: tuple[Suspicion, ...]


class QuorumLease:
    """The right of a node to act. It ends before another node can take over the work of this one.

    Check it with `if lease:` before each act that two nodes must never do at the same time, such as a write to shared
    storage.

    It can be used in any thread. It stays valid after the system has closed; the node may not act then.
    `motet/quorum_lease.h` describes the guarantees.
    """

    def __init__(self, node: Node) -> None:
        self._handle = _native.quorum_lease_open(node.handle)

    @property
    def epoch(self) -> int:
        """0 if this node may not act now.

        Otherwise the epoch, a fencing token: let the storage reject lower ones than it has seen.
        """
        return _native.quorum_lease_epoch(self._handle)

    def __bool__(self) -> bool:
        return self.epoch != 0

    def takeover_wait(self, uid: int) -> float:
        """Returns how many seconds to wait before this node may take over the work of a removed member.

        0: it may do so now. After the wait, call it again. uid: the uid of the member.
        """
        wait = _native.quorum_lease_takeover_wait(self._handle, uid)
        if wait < 0:
            raise make_error(wait, f"takeover of {uid}: {_native.code_text(wait)}")
        return wait / 1e9


class Cluster:
    """The membership of a system in a cluster: `system.cluster`."""

    def __init__(self, node: Node) -> None:
        self._node = node

    def join(self, address: str) -> None:
        """Joins the cluster of the node at "motet.tcp://System@host:port".

        A node that joins its own address starts a new cluster.

        Does not wait until the node is up: use `wait_up`.
        """
        _native.cluster_join(self._node.handle, address)

    def join_seeds(self, seeds: Iterable[str]) -> None:
        """Joins a cluster through seed nodes. The first one that is a member admits this node."""
        _native.cluster_join_seeds(self._node.handle, ",".join(seeds))

    def leave(self, address: str | None = None) -> None:
        """Makes this node leave the cluster in order, or the member at an address."""
        _native.cluster_leave(self._node.handle, address)

    def down(self, address: str) -> None:
        """Declares a member down.

        It is removed as soon as the other members have agreed. Use it only if it no longer runs.
        """
        _native.cluster_down(self._node.handle, address)

    def prepare_for_full_shutdown(self) -> None:
        """Prepares the shutdown of the whole cluster. From then on, no node can join or become up."""
        _native.cluster_prepare_for_full_shutdown(self._node.handle)

    def quorum_lease(self) -> QuorumLease:
        """Returns the quorum lease. Check it before each act that two nodes must never do at the same time."""
        return QuorumLease(self._node)

    async def wait_up(self, timeout: float = 20.0) -> None:
        """Waits until this node is up and may act (see `quorum_lease`), and the tables of the rows that it hosts exist.

        If the node is up but may not act yet, the call waits for that too, but at most 2 s longer. Raises
        motet.TimeoutError after timeout seconds, or the reason if the cluster refused the node or a table cannot be
        used. A client is up while it knows the members, and one of them answers.
        """
        deadline = asyncio.get_running_loop().time() + timeout
        while True:
            try:
                _native.cluster_wait_up(self._node.handle, 0)
                return
            except TimeoutError as reason:
                if asyncio.get_running_loop().time() >= deadline:
                    raise TimeoutError(Code.TIMEOUT, f"after {timeout:g} s, {reason}") from None
            await asyncio.sleep(LOOK)

    def on_up(self, call: Callable[[], object]) -> None:
        """Calls a function once when this node is up, or soon if it is up already.

        The function runs on the event loop of the system, so it must not block.
        """
        self._node.runner.spawn(Props(_Listener, MemberUp, call), None)

    def on_removed(self, call: Callable[[], object]) -> None:
        """Calls a function once when this node was removed from its cluster, or its system has ended.

        It must not block.
        """
        once = self._node.at_end(call)
        try:
            self._node.runner.spawn(Props(_Listener, MemberRemoved, once), None)
        except ClosedError:
            once()

    def set_discovery(self, discovery: Discovery) -> None:
        """Sets the lookup of nodes for cluster.discovery.method = "custom". Replaces a previous one."""
        if not isinstance(discovery, Discovery):
            raise TypeError(f"a motet.Discovery was expected, not {discovery!r}")
        self._node.requests.set_discovery(discovery)

    def state(self) -> ClusterState:
        """Returns the present state as this node sees it."""
        return self._report().state

    def set_data(self, key: str, value: bytes) -> None:
        """Shares a small value of this node with all members, such as the port of another service, or replaces it.

        It may be called before the node joins. motet/cluster.h has the limits.
        """
        _native.cluster_set_data(self._node.handle, key, value)

    def remove_data(self, key: str) -> None:
        """Removes a value of this node, if there is one."""
        _native.cluster_remove_data(self._node.handle, key)

    def data(self) -> dict[str, dict[str, bytes]]:
        """Returns the data of all members that have some, by address: `data()[address]["port"]`."""
        return self._report().data

    def suspicions(self) -> tuple[Suspicion, ...]:
        """Returns the present suspicions. A single suspicion does not make a member unreachable."""
        return self._report().suspicions

    def _report(self) -> _Report:
        return read(_Report, self._node.codec.unpack(_native.cluster_report(self._node.handle)))

    def snapshot(self) -> dict[str, Any]:
        """Returns all that this node knows about its cluster.

        `motet_cluster_snapshot` in motet/cluster.h lists the keys.
        """
        snapshot: dict[str, Any] = json.loads(_native.cluster_snapshot(self._node.handle))
        return snapshot

    async def events(self, *, initial_state_as_events: bool = False) -> AsyncIterator[ClusterEvent]:
        """Yields events: first the motet.cluster.ClusterState, then every change, until the system closes.

            async for event in system.cluster.events():
                print(event)

        initial_state_as_events: yields the events that lead to the present state, instead of the ClusterState.

        Use it on the event loop of the system. To end it early, close the iterator.
        """
        if asyncio.get_running_loop() is not self._node.loop:
            raise RuntimeError("cluster.events() belongs to the event loop of its system")
        queue: asyncio.Queue[ClusterEvent | None] = asyncio.Queue(EVENTS)
        ref = self._node.runner.spawn(Props(_Passage, queue, initial_state_as_events), None)
        try:
            while (event := await queue.get()) is not None:
                yield event
        finally:
            ref.stop()


class _Passage(Actor):
    """Passes the events of the cluster to an iterator, as fast as it takes them."""

    def __init__(self, queue: asyncio.Queue[ClusterEvent | None], as_events: bool) -> None:
        self._queue = queue
        self._initial = _native.INITIAL_STATE_AS_EVENTS if as_events else _native.INITIAL_STATE_AS_SNAPSHOT

    def pre_start(self, context: Context) -> None:
        _native.cluster_subscribe(context.system._node.handle, context.self._handle, self._initial)

    async def receive(self, context: Context, message: Any) -> None:
        if isinstance(message, ClusterEvent):
            await self._queue.put(message)

    def post_stop(self, context: Context) -> None:
        while self._queue.full():
            self._queue.get_nowait()
        self._queue.put_nowait(None)


class _Listener(Actor):
    """Calls a function once when this node itself receives an event of a certain class."""

    def __init__(self, wanted: type[MemberEvent], call: Callable[[], object]) -> None:
        self._wanted = wanted
        self._call = call

    def pre_start(self, context: Context) -> None:
        node = context.system._node.handle
        self._uid = _native.system_uid(node)
        _native.cluster_subscribe(node, context.self._handle, _native.INITIAL_STATE_AS_EVENTS)

    def receive(self, context: Context, message: Any) -> None:
        self._uid = context.system.uid or self._uid  # a node that joins again is a new member
        if isinstance(message, self._wanted) and message.member.uid == self._uid:
            context.self.stop()
            try:
                self._call()
            except Exception:
                context.system._node.log.exception("the function that waited for %s failed", self._wanted.__name__)
