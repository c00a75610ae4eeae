"""Motet: actors that form a cluster, in Python as in C, C++, Java and Go.

    class Counter(motet.Entity, name="counters"):
        total: int = 0

        async def add(self, amount: int) -> int:
            self.total += amount
            return self.total

    async def main():
        async with motet.System() as system:
            system.host(Counter)
            print(await system.entity(Counter, "visits").add(1))

    asyncio.run(main())

The messages of a feature are in its module, such as motet.cluster.MemberUp and motet.map.AddToCounter.

All times are in seconds. Failed calls raise motet.Error, which has a code.
"""

# These run for their effects, so they are not statements, which Python can make lazy. The first explains what is wrong
# with an installation, and the second gives the engine the classes of errors.
__import__("motet._load")
__import__("motet._base.errors")

# ruff: noqa: E402
from motet import _native, cluster, load, partition, remoting, router, routing, signals, store, ticket, topic
from motet import map as map
from motet._actors.actor import Actor, Props, group, handles, pool
from motet._actors.context import Context
from motet._actors.kinds import entities, partitions, singleton
from motet._actors.options import AllocationStrategy, Directive, Overflow, SupervisionStrategy
from motet._base.codes import Code
from motet._base.config import parse_arguments
from motet._base.errors import ClosedError, ConstraintViolation, Error, FailedError, InvalidError, Refusal, TimeoutError
from motet._entities.context import EntityContext
from motet._entities.entity import Entity, blocking
from motet._entities.follow import FollowedRow, ProgressEvent, follow, follow_progress, follow_state
from motet._entities.rows import RowList, RowMap
from motet._entities.tasks import Attempt, RetryAfter, Tasks, attempt, task
from motet._features.discovery import Discovery
from motet._features.events import Events
from motet._features.keys import create_keys
from motet._features.shutdown import Shutdown, ShutdownReason, ShutdownTask
from motet._features.trace import Span, TraceBridge, current_traceparent
from motet._handlers.results import UNHANDLED
from motet._messages.arrays import Array
from motet._messages.codecs import Codec, register_codec
from motet._messages.fields import (
    ArrayOf,
    Fallback,
    Float32,
    Int8,
    Int16,
    Int32,
    Int64,
    LocalDateTime,
    Tag,
    Transient,
    UInt8,
    UInt16,
    UInt32,
    UInt64,
    field,
)
from motet._messages.messages import Message, message, register_message
from motet._messages.methods import OUTCOME
from motet._messages.pages import Row
from motet._refs.invocations import call, post, stream, tell, typed, untyped, wait_writable
from motet._refs.refs import ActorRef
from motet._refs.streams import Stream, detached
from motet._system.system import Peer, System
from motet.cluster import Cluster, QuorumLease, Suspicion
from motet.signals import *  # noqa: F403

__version__ = _native.VERSION_STRING

# Without map, which would hide the built-in function after `from motet import *`.
__all__ = [
    "Actor",
    "ActorRef",
    "AllocationStrategy",
    "Array",
    "ArrayOf",
    "Attempt",
    "ClosedError",
    "Cluster",
    "Code",
    "Codec",
    "ConstraintViolation",
    "Context",
    "Directive",
    "Discovery",
    "Entity",
    "EntityContext",
    "Error",
    "Events",
    "FailedError",
    "Fallback",
    "Float32",
    "FollowedRow",
    "Int16",
    "Int32",
    "Int64",
    "Int8",
    "InvalidError",
    "LocalDateTime",
    "Message",
    "Overflow",
    "Peer",
    "ProgressEvent",
    "Props",
    "QuorumLease",
    "Refusal",
    "RetryAfter",
    "Row",
    "RowList",
    "RowMap",
    "Shutdown",
    "ShutdownReason",
    "ShutdownTask",
    "Span",
    "Stream",
    "SupervisionStrategy",
    "Suspicion",
    "System",
    "Tag",
    "Transient",
    "Tasks",
    "TimeoutError",
    "TraceBridge",
    "UInt16",
    "UInt32",
    "UInt64",
    "UInt8",
    "OUTCOME",
    "UNHANDLED",
    "attempt",
    "blocking",
    "call",
    "cluster",
    "create_keys",
    "current_traceparent",
    "detached",
    "entities",
    "field",
    "follow",
    "follow_progress",
    "follow_state",
    "group",
    "handles",
    "load",
    "message",
    "parse_arguments",
    "partition",
    "partitions",
    "pool",
    "post",
    "register_codec",
    "register_message",
    "remoting",
    "router",
    "routing",
    "singleton",
    "store",
    "stream",
    "task",
    "tell",
    "ticket",
    "topic",
    "typed",
    "untyped",
    "wait_writable",
]
__all__ += signals.__all__
