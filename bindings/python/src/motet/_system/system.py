"""System: a running node.

If a program ends without closing its system, the system closes itself. In a forked child it does nothing.
"""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import logging
import os
import threading
import time
import weakref
from collections.abc import Coroutine, Mapping
from dataclasses import dataclass
from datetime import datetime
from types import TracebackType
from typing import Any, overload

from motet import _native
from motet._actors.actor import Behavior, Props
from motet._base.codes import Code
from motet._base.config import make_config
from motet._base.errors import Error, make_error
from motet._entities.entity import Entity
from motet._entities.step import time_of
from motet._features.events import Events
from motet._features.shutdown import Shutdown, ShutdownReason
from motet._features.trace import Span, TraceBridge
from motet._messages.messages import all_types, read
from motet._refs.invocations import typed
from motet._refs.refs import LOOK, TIMEOUT, ActorRef, Referent
from motet._refs.scope import outside_spans, running_loop
from motet._runtime.log import LogReader
from motet._runtime.node import Node
from motet._system import process
from motet._system.hosting import Hosting
from motet._system.hosts import Hosts
from motet._system.watchdog import LAST_HANDLER, WATCH, Watchdog
from motet.cluster import Cluster
from motet.map import ReplicatedMap
from motet.signals import ActorIdentity, Identify
from motet.store import KeyPage, ListKeys
from motet.topic import Service, Topic

#: The seconds that a system has to close when the program has left it open.
LAST_CLOSE = 5.0


@dataclass(frozen=True, slots=True)
class Peer:
    """Another node, as `System.peers` reports it."""

    address: str
    #: The state of the association: "idle", "handshaking", "active", "gated" or "quarantined".
    state: str
    #: The last known instance of the node; 0: none is known.
    uid: int
    #: How strongly the failure detector suspects the node; 0 if no detector monitors it.
    phi: float
    #: The number of bytes that wait to be sent to it.
    queued: int


def _name_of(entities: type[Entity] | str) -> str:
    if isinstance(entities, str):
        return entities
    if not isinstance(entities, type) or not issubclass(entities, Entity):
        raise TypeError(f"a subclass of motet.Entity or a name is expected, not {entities!r}")
    return entities._motet_interface().name


class System(Hosting):
    """A running node. It owns actors, sockets and the membership in a cluster.

    In a coroutine, use `async with motet.System() as system`. Handlers then run on this event loop. The system closes
    when the block or the loop ends.

    In other code, use `with motet.System() as system`. Handlers then run on an event loop in their own thread. Call
    coroutines with `system.run(...)`. The system closes when the block or the program ends.

    A forked child cannot use the systems of its parent, but it can start its own.
    """

    def __init__(
        self,
        settings: Mapping[str, object] | None = None,
        *,
        file: str | os.PathLike[str] | None = None,
        environment: bool = False,
        log: logging.Logger | None = None,
        trace_bridge: TraceBridge | None = None,
    ) -> None:
        """Starts a system.

        The settings come from these sources; later ones override earlier ones: the defaults, the TOML file, the
        environment variables MOTET_*, and `settings`. docs/configuration.md lists all keys.

        environment: makes an unknown variable MOTET_* an error instead of a warning.

        log: writes the log lines. None: the logger "motet". If it has no handlers, the lines go to standard error.

        trace_bridge: shares the current span and baggage with a tracing library: `motet.opentelemetry.Bridge()`.

        Raises motet.InvalidError for an unknown key or an invalid value, and TypeError if a hint of a registered
        message class is still not defined. Raises RuntimeError if gevent or eventlet has patched the threads.
        """
        process.check()
        config = make_config(settings, file, environment)
        self._log = LogReader(log, config)
        weakref.finalize(self, self._log.close).atexit = False  # at exit, the system closes first
        self._thread: threading.Thread | None = None
        self._exit: BaseException | None = None
        try:
            loop = asyncio.get_running_loop()
        except RuntimeError:
            loop = process.new_event_loop()
            self._thread = threading.Thread(target=self._serve, name="motet", daemon=True)
        try:
            self._node = Node(self, config, loop, self._log, trace_bridge)
        except BaseException:
            if self._thread is not None:
                loop.close()
            self._log.close()
            raise
        self._node.attach()
        self._hosts = Hosts(self._node)
        self.cluster = Cluster(self._node)
        self.events = Events(self._node)
        self.shutdown = Shutdown(self)
        process.add(self)
        if self._thread is None:
            self._node.close_with_loop()
            return
        process.leave_if_reloader(self)
        try:
            self._thread.start()
        except BaseException:  # no thread can be started, or Ctrl-C came
            loop.close()  # which closes the system
            raise

    @property
    def address(self) -> str:
        """The address: "motet.tcp://System@host:port", or "motet://System" without remoting."""
        return _native.system_address(self._node.handle)

    @property
    def uid(self) -> int:
        """The uid of this instance of the node; 0 if the system is closed."""
        return _native.system_uid(self._node.any_handle)

    @property
    def now(self) -> datetime:
        """The time on the clock that reminders use, in UTC: that of the machine, or of a test kit.

        A method uses `EntityContext.now`, which is fixed within its step.
        """
        return time_of(_native.system_now(self._node.handle))

    def metrics(self) -> str:
        """Returns the metrics of this node, as text for Prometheus (docs/metrics.md)."""
        return _native.system_metrics(self._node.handle)

    def schemas(self) -> str:
        """Returns the schemas of all message types as JSON, for `motet types --check` (docs/contracts.md)."""
        all_types()  # which completes and declares the types that had to wait for a later class
        return _native.system_schemas(self._node.handle).decode()

    def check_alive(self) -> None:
        """Liveness probe: raises motet.Error with Code.INVALID_STATE if the process must be restarted.

        See docs/health.md.
        """
        _native.system_check_alive(self._node.handle)

    def check_ready(self) -> None:
        """Readiness probe: raises motet.Error with Code.INVALID_STATE if this node should not receive work
        (docs/health.md).

        The message has the reason.
        """
        _native.system_check_ready(self._node.handle)

    def report_health(self, part: str, problem: str | None) -> None:
        """Reports a problem of a part of the program. The node is not ready until the problem is None again."""
        _native.system_report_health(self._node.handle, part, problem)

    @property
    def closed(self) -> bool:
        return self._node.closed

    def spawn[R: Referent = ActorRef](self, behavior: Behavior[R], name: str | None = None) -> R:
        """Creates an actor below /user. behavior: an Entity or Actor class, a function f(context, message), or Props.

        For an Entity class, the reference has its methods. It needs a name, under which its state is stored, unless
        the class declares `durable=False`.
        """
        ref: R = self._node.runner.spawn(behavior, name)
        return ref

    @overload
    def entity[E: Entity](self, name: type[E], key: str | bytes | int) -> E: ...
    @overload
    def entity(self, name: str, key: str | bytes | int) -> ActorRef: ...
    def entity(self, name: type[Entity] | str, key: str | bytes | int) -> Entity | ActorRef:
        """Returns the lasting reference of the entity with a key, on any member or client.

        name: its class, whose methods the reference then has; or the name under which it is hosted.

        It sends nothing: messages wait until a member hosts the name. A number stands for its decimal digits. Raises
        motet.Error with Code.BAD_NAME for an empty or too long key.
        """
        if not isinstance(name, str):
            return typed(name, self.entity(_name_of(name), key))
        if isinstance(key, str):
            key = key.encode()
        elif isinstance(key, int) and not isinstance(key, bool):
            key = b"%d" % key
        elif not isinstance(key, bytes):
            raise TypeError(f"the key of an entity is a str, bytes or an int, not {type(key).__name__}")
        return ActorRef(self._node, _native.system_entity(self._node.handle, name, key))

    async def stored_keys(
        self,
        name: type[Entity] | str,
        prefix: str = "",
        page_token: str = "",
        limit: int = 1000,
        timeout: float = TIMEOUT,
    ) -> KeyPage:
        """Returns a page of the keys of durable entities that have a state and begin with the prefix, on any member.

        If the entities are not durable, it has the keys that are live. page_token: the next_page_token of the previous
        page, which is empty after the last one. Raises the errors of `ActorRef.ask`.
        """
        page: KeyPage = await self.entity(_name_of(name), "keys").ask(ListKeys(prefix, page_token, limit), timeout)
        return page

    def register_actor(self, type_name: str, behavior: Behavior[Any]) -> None:
        """Registers a type of actors by name.

        Then `Props.of_type` can create such actors, on this node and from other nodes.

        The settings remote.creation.allow and remote.creation.deny restrict which types other nodes can create.
        """
        self._node.runner.register_actor(type_name, behavior)

    def ref(self, path: str) -> ActorRef:
        """Returns a reference to the actor at a path. Does not check whether it exists.

        "/user/a" is an actor of this node, "motet.tcp://S@host:1/user/a" one of any node, and "/user/*" stands for all
        that match.
        """
        return self._node.ref(path)

    async def resolve(self, path: str, timeout: float = TIMEOUT) -> ActorRef:
        """Returns a reference to the actor that exists at a path on any node.

        If several actors match, it is the first one that replies. Raises motet.Error with Code.NOT_FOUND if there is
        none, motet.TimeoutError after timeout seconds, and the errors of `ActorRef.ask`.
        """
        identity: ActorIdentity = await self.ref(path).ask(Identify(), timeout)
        if identity.ref is None:
            raise make_error(Code.NOT_FOUND, f"no actor is at {path}")
        return identity.ref

    def topic(self, name: str, *, required: bool = False, timeout: float = TIMEOUT) -> Topic:
        """Returns the topic with a name, such as "orders/eu" or "General Chat". Every node has all topics.

        required: a message without subscribers is a dead letter, instead of being dropped. timeout: the seconds that
        each request waits. Raises motet.Error with Code.BAD_NAME for an invalid name.
        """
        return Topic(ActorRef(self._node, _native.system_topic(self._node.handle, name, int(required))), timeout)

    def service(self, name: str, *, timeout: float = TIMEOUT) -> Service:
        """Returns the service with a name. Names, timeout and errors are those of `topic`."""
        return Service(ActorRef(self._node, _native.system_service(self._node.handle, name)), timeout)

    def replicated_map(self, name: str | ActorRef, *, timeout: float = TIMEOUT) -> ReplicatedMap:
        """Returns this node's copy of a replicated map. The first call with a name creates it, as /user/NAME.

        With a reference instead of a name, it returns the copy that this refers to, on any node. timeout: the seconds
        that each request waits. Raises motet.Error with Code.BAD_NAME if the name is not valid for an actor, and
        with Code.ALREADY_EXISTS if another actor has it.
        """
        if isinstance(name, str):
            name = self.spawn(Props.of_type("").with_setting("replicated-map", "on"), name)
        return ReplicatedMap(name, timeout)

    def peers(self) -> tuple[Peer, ...]:
        """Returns all nodes with which this system has exchanged data or tried to, in the order of their addresses."""
        return tuple(read(Peer, peer) for peer in self._node.codec.unpack(_native.system_peers(self._node.handle)))

    def reload_keys(self) -> None:
        """Reads remote.curve.key-file and remote.curve.authorized-keys-file again.

        A node whose key was removed from the authorized keys file is ignored from then on. A node whose key was added
        can connect.

        Raises motet.Error, which names the invalid file. A valid authorized keys file is applied even if the key file
        is invalid. With Code.INVALID_STATE, the system has no keys, or the key file has a new key that the system
        cannot use yet.
        """
        _native.system_reload_keys(self._node.handle)

    def span(self, name: str, traceparent: str | None = None, tracestate: str | None = None) -> Span:
        """Returns a span for a `with` block. Its parent is the current span, or that in the headers of a request."""
        return Span(self._node, name, traceparent, tracestate)

    def tracestate(self) -> str:
        """Returns the value for the tracestate header of the current trace; empty if there is none."""
        return _native.trace_state(self._node.handle, self._node.trace()).decode()

    def baggage(self, key: str) -> str:
        """Returns the value of a key in the baggage of the current trace; empty if there is none."""
        return _native.trace_baggage(self._node.handle, self._node.trace(), key).decode(errors="replace")

    def baggage_header(self) -> str:
        """Returns the baggage of the current trace as the value of a baggage header; empty if there is none."""
        return _native.trace_baggage_header(self._node.handle, self._node.trace()).decode()

    def run[T](self, work: Coroutine[Any, Any, T]) -> T:
        """Runs a coroutine on the event loop of this system, and returns its result.

        Call it in any thread but that of this loop: in a program without an event loop, or in a thread of a web server.
        Raises RuntimeError in the thread of the loop, and if the loop of the program does not run.

        After the system has closed, the coroutine runs on a new event loop. Calls that need the system raise
        motet.ClosedError, and `close` has no effect.
        """
        loop = self._node.loop
        if running_loop() is loop:
            work.close()
            raise RuntimeError("system.run() would block the event loop of the system; here, await instead")
        if self._node.forked:
            work.close()
            raise make_error(Code.FORKED)
        future = None
        try:
            future = None if self._thread is None and self.closed else self._node.submit(work)
            if future is None:
                return asyncio.run(work)
            while self._thread is None and not concurrent.futures.wait([future], WATCH).done:
                if not loop.is_running() and not future.done():
                    raise (
                        self._node.closed_error()
                        if self.closed
                        else RuntimeError("system.run(): the event loop of the system does not run")
                    )
            return future.result()
        finally:
            if future is not None:
                future.cancel()

    async def wait_closed(self, timeout: float | None = None) -> None:
        """Waits until the system has closed. Raises motet.TimeoutError if it still runs after timeout seconds.

        Raises motet.Error if the cluster ended the system: with Code.UNREACHABLE if it declared this node down, with
        Code.JOIN_REFUSED or Code.INCOMPATIBLE if no cluster admitted it. Raises it with Code.STOPPED if the close has
        lost messages.
        """
        try:
            async with asyncio.timeout(timeout):
                await self._wait_for_end()
                while self.uid != 0 and not self._node.forked:  # the engine ends after the last handler
                    await asyncio.sleep(LOOK)
        except TimeoutError:
            raise make_error(Code.TIMEOUT, f"the system has not closed within {timeout} s") from None
        self._raise_why_ended()

    def _raise_why_ended(self) -> None:
        if self.uid == 0 and not self._node.forked:
            _native.system_wait(self._node.any_handle, 0)

    async def _wait_for_end(self) -> None:
        if self.closed:
            return
        if self._node.loop is asyncio.get_running_loop():
            await self._node.wait_closed()
            return
        while self.uid != 0 and not self.closed:  # the loop of the system reports nothing while a handler blocks it
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(self._node.wait_closed(), WATCH)
        await self._wait_for_loop()

    async def run_until_terminated(self) -> None:
        """Waits until the system has closed, or the process receives SIGTERM or SIGINT. Then closes the system.

        Call it in the main thread, on any event loop. If the system was created outside of a coroutine, use
        `asyncio.run(system.run_until_terminated())`.

        Raises motet.Error if the cluster declared this node down, if no cluster admitted it, or if the close has lost
        messages. The program should then end with an exit code other than 0. A handler that still blocks the main
        thread 2 s after the end of the node is interrupted with SystemExit.
        """
        if threading.current_thread() is not threading.main_thread():
            raise RuntimeError(
                "only the main thread gets signals: call asyncio.run(system.run_until_terminated()) there"
            )
        with Watchdog(self) as watchdog:
            await watchdog.wait_for_end()
            await self.close()
        self._raise_why_ended()

    async def close(self, timeout: float | None = None) -> None:
        """Closes the system, and waits until it has closed. Further calls have no effect.

        The node leaves its cluster, the actors handle the messages that they already have, and other nodes receive what
        was sent to them. This runs the phases of `shutdown`.

        timeout: the time for all phases, in seconds. None: each phase has its own time. If handlers still run at the
        end of this time, raises motet.TimeoutError. The node always leaves its cluster in order, which can take up to 6
        s more.

        A close that has lost messages raises too: motet.TimeoutError if an actor has not handled those that waited for
        it, and motet.Error with Code.UNREACHABLE if another node has not acknowledged them.

        In a handler or a shutdown task, the call only starts the close, and does not wait for it.
        """
        await self._shut_down(ShutdownReason.ACTOR_SYSTEM_TERMINATE, None, timeout)

    async def _shut_down(self, reason: ShutdownReason, from_phase: str | None, timeout: float | None) -> None:
        """Runs on any event loop."""
        node = self._node
        if node.forked:
            return
        if node.closed and self.uid == 0:
            self._log.close()
            return
        scope = outside_spans()
        if scope is not None and scope.node is node:
            contextvars.Context().run(node.submit, self._shut_down(reason, from_phase, timeout))
            return
        nanoseconds = -1 if timeout is None else min(round(timeout * 1e9), 2**63 - 1)
        _native.shutdown_begin(node.handle, int(reason), from_phase, nanoseconds)
        try:
            while self.uid != 0:
                await asyncio.sleep(LOOK)
            await self._wait_for_loop()
            _native.shutdown_run(node.any_handle, int(reason), None, 0)  # raises what went wrong
        finally:
            _native.dispatcher_close(node.dispatcher)
            if node.loop is asyncio.get_running_loop() or not node.loop.is_running():
                node.finish()
        self._log.close()  # not after an error, which the caller may log

    async def _wait_for_loop(self) -> None:
        """Waits until the event loop of a system without a node has noticed this, unless a handler blocks that loop."""
        node, end = self._node, time.monotonic() + LAST_HANDLER
        is_own = node.loop is asyncio.get_running_loop()
        while node.loop.is_running() and not node.closed and (is_own or time.monotonic() < end):
            await asyncio.sleep(LOOK)

    async def __aenter__(self) -> System:
        if self._thread is not None:
            raise RuntimeError("async with: make the system inside the coroutine, so that it uses its event loop")
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        try:
            if not self.closed:
                await self.close()
        except Error as failure:
            self._note(failure, error)
        finally:
            self._log.close()

    def __enter__(self) -> System:
        if self._thread is None:
            raise RuntimeError("with: inside a coroutine use async with, so that the event loop can close the system")
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        if self._node.forked or self._thread is None:
            return
        try:
            if not self.closed:
                self._close_from_thread()
        except Error as failure:
            self._note(failure, error or self._exit)
        finally:
            with contextlib.suppress(RuntimeError):  # the loop has ended
                self._node.loop.call_soon_threadsafe(self._node.finish)
            self._thread.join(None if self.closed else LAST_HANDLER)
            self._log.close()
        if self._exit is not None:
            raise self._exit

    def _close_from_thread(self) -> None:
        """Prefers a loop of its own, because a handler can block that of the system."""
        if running_loop() is not None:
            self.run(self.close())
            return
        with asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
            runner.run(self.close())

    def _note(self, failure: Error, error: BaseException | None) -> None:
        """Raises the error of a close, unless another exception has ended the block."""
        if error is None:
            raise failure
        self._node.log.warning("%r: %s", self, failure)

    def _serve(self) -> None:
        """Runs the event loop of a system that was created outside of a coroutine, in its own thread.

        SystemExit and KeyboardInterrupt leave the loop. They close the system, and then leave the `with` block.
        """
        with asyncio.Runner(loop_factory=lambda: self._node.loop) as runner:
            life = runner.get_loop().create_task(self._node.serve())
            while not life.done():
                try:
                    runner.get_loop().run_until_complete(life)
                except (SystemExit, KeyboardInterrupt) as error:
                    self._exit = error
                    self._node.submit(self.close())

    def _loop_is_closed(self) -> None:
        """The event loop was closed before the system. Handlers no longer run, but the node leaves its cluster."""
        self._node.loop_ended = True
        try:
            _native.dispatcher_close(self._node.dispatcher)
            _native.system_close(self._node.any_handle, round(LAST_CLOSE * 1e9))
        except Error as failure:
            self._node.log.warning("%r: %s", self, failure)
        finally:
            self._node.finish()
            self._log.close()

    async def _close_at_end(self) -> None:
        """Closes a system that the program left open, so that the other nodes do not see a crash."""
        try:
            await self.close(LAST_CLOSE)
        except Error as failure:
            self._node.log.warning("%r was left open, and cut off at the end of the program: %s", self, failure)
            self._log.close()

    def _end_with_program(self) -> None:
        loop = self._node.loop
        if loop.is_running():  # in another thread
            asyncio.run(self._close_at_end())
        else:
            loop.run_until_complete(self._close_at_end())
        if self._thread is not None and self._thread.is_alive():
            self._thread.join(1.0)  # which a task of the program may hold up

    def __repr__(self) -> str:
        state = "of the parent process" if self._node.forked else "closed" if self.closed else self.address
        return f"<motet.System {state}>"
