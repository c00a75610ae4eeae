"""Motet: actors that form a cluster, in Python as in C, C++, Java and Go.

    async def main():
        async with motet.System() as system:
            echo = system.spawn(lambda context, message: context.reply(message))
            print(await echo.ask(motet.Message("demo.Text", "hello")))

    asyncio.run(main())

The messages of a feature are in its module, such as motet.cluster.MemberUp and motet.map.AddToCounter.

All times are in seconds. Failed calls raise motet.Error, which has a code.
"""

from motet import _load, _native, routing, signals  # _load first, as it says what is wrong with an installation
from motet import cluster, load, partition, remoting, router, store, ticket, topic
from motet import map as map
from motet._codes import Code
from motet._kinds import durable, partitions, singleton, work_queue, worker_process
from motet._options import AllocationStrategy, Directive, Overflow, SupervisionStrategy
from motet.actor import UNHANDLED, Actor, Props, group, handles, pool
from motet.arrays import Array
from motet.calls import Stream, detached
from motet.cluster import Cluster, QuorumLease, Suspicion
from motet.codecs import Codec, register_codec
from motet.config import settings_of
from motet.context import Context
from motet.discovery import Discovery
from motet.errors import ClosedError, Error, FailedError, InvalidError, TimeoutError
from motet.events import Events
from motet.fields import (
    ArrayOf,
    Fallback,
    Float32,
    Int8,
    Int16,
    Int32,
    Int64,
    LocalDateTime,
    Tag,
    UInt8,
    UInt16,
    UInt32,
    UInt64,
    field,
)
from motet.keys import create_keys
from motet.lease import Lease
from motet.messages import Message, message, register_message
from motet.protocols import Command, Request
from motet.refs import ActorRef
from motet.shutdown import Shutdown, ShutdownReason, ShutdownTask
from motet.signals import *  # noqa: F403
from motet.system import Peer, System
from motet.trace import Span, TraceBridge, current_traceparent

__version__ = _native.VERSION_STRING

# Without map, which would hide the built-in function after `from motet import *`.
__all__ = [
    "Actor",
    "ActorRef",
    "AllocationStrategy",
    "Array",
    "ArrayOf",
    "ClosedError",
    "Cluster",
    "Code",
    "Codec",
    "Command",
    "Context",
    "Directive",
    "Discovery",
    "Error",
    "Events",
    "FailedError",
    "Fallback",
    "Float32",
    "Int16",
    "Int32",
    "Int64",
    "Int8",
    "InvalidError",
    "Lease",
    "LocalDateTime",
    "Message",
    "Overflow",
    "Peer",
    "Props",
    "QuorumLease",
    "Request",
    "Shutdown",
    "ShutdownReason",
    "ShutdownTask",
    "Span",
    "Stream",
    "SupervisionStrategy",
    "Suspicion",
    "System",
    "Tag",
    "TimeoutError",
    "TraceBridge",
    "UInt16",
    "UInt32",
    "UInt64",
    "UInt8",
    "UNHANDLED",
    "cluster",
    "create_keys",
    "current_traceparent",
    "detached",
    "durable",
    "field",
    "group",
    "handles",
    "load",
    "message",
    "partition",
    "partitions",
    "pool",
    "register_codec",
    "register_message",
    "remoting",
    "router",
    "routing",
    "settings_of",
    "singleton",
    "store",
    "ticket",
    "topic",
    "work_queue",
    "worker_process",
]
__all__ += signals.__all__
