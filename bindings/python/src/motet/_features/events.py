"""Events: publish and subscribe within one system. For a cluster, see motet.topic."""

from typing import TYPE_CHECKING, Any

from motet import _native
from motet._base.errors import make_error
from motet._refs.refs import ActorRef
from motet._refs.scope import current

if TYPE_CHECKING:
    from motet._runtime.node import Node


class Events:
    """The events of a system, those of the engine and those of the program: `system.events`."""

    def __init__(self, node: Node) -> None:
        self._node = node

    def subscribe(self, subscriber: ActorRef, events: str | type) -> None:
        """Subscribes an actor of this system to events.

        events: "cluster", "members", "dead-letters", "mailboxes" or "remoting"; or a class, which is a message of the
        program or an event of the engine, such as motet.DeadLetter. motet.cluster.ClusterEvent,
        motet.cluster.MemberEvent and motet.remoting.RemotingEvent stand for all their events.
        """
        for name in self._node.codec.events(events):
            _native.system_subscribe(self._node.handle, subscriber._handle, name)

    def unsubscribe(self, subscriber: ActorRef, events: str | type) -> None:
        """Ends a subscription."""
        for name in self._node.codec.events(events):
            _native.system_unsubscribe(self._node.handle, subscriber._handle, name)

    def publish(self, event: Any) -> int:
        """Sends an event to every actor of this system that subscribes to its class. Returns how many have accepted it.

        In a handler, the sender is the actor itself, and the event belongs to the current trace. The event of a
        durable class leaves when its step is stored, so the result is 0.
        """
        node = self._node
        number, data = node.codec.encode(event)
        scope = current.get()
        if scope is not None and scope.step is not None:
            scope.step.call(_native.step_publish, node.handle, number, data, node.trace())
            return 0
        sender = scope.self_handle if scope is not None and scope.node is node else None
        count = _native.system_publish_traced(node.handle, sender, number, data, node.trace())
        if count < 0:
            raise make_error(count, f"publishing {node.codec.name(number)}: {_native.code_text(count)}")
        return count
