"""Topics and services: publish and subscribe in a cluster, and actors that are found by a name.

    orders = system.topic("orders")
    await orders.subscribe(packer, group="packers")
    orders.publish(Order("tea"))

Handles can be used in handlers and on any event loop. Their coroutines ask, so they raise the errors of `ActorRef.ask`.
An actor that must not wait can tell the messages of this module to `ref`. docs/topics.md has the guarantees and limits.
"""

from collections.abc import AsyncGenerator
from dataclasses import dataclass
from typing import Any

from motet._base.codes import Code
from motet._features.changes import changes
from motet._refs.refs import TIMEOUT, ActorRef
from motet._signals import topic_messages
from motet._signals.topic_messages import *  # noqa: F403

__all__ = ["Service", "Topic"]
__all__ += topic_messages.__all__


@dataclass(frozen=True)
class _Listed:
    #: The topic or the service as a receiver of messages.
    ref: ActorRef
    #: The seconds that each request waits for its reply.
    timeout: float = TIMEOUT

    async def actors(self) -> tuple[ActorRef, ...]:
        """Returns its actors on all reachable nodes, in the order of their paths."""
        return _actors(await self.ref.ask(GetListing(), self.timeout))

    def changes(self) -> AsyncGenerator[tuple[ActorRef, ...]]:
        """Yields its actors now, and after each change. A slow reader gets only the latest.

        The iterator ends with the system; to end it earlier, leave the loop or close it.
        """
        return changes(self.ref, lambda context: self.ref.tell(WatchListing(context.self)), Listing, _actors)


class Topic(_Listed):
    """Sends each message to its subscribers on all nodes: `system.topic(name)`."""

    def publish(self, message: Any) -> Code:
        """Sends a message to each subscriber without a group, and to one of each group. Does not wait.

        Sender, trace and result are those of `ActorRef.tell`.
        """
        return self.ref.tell(message)

    async def subscribe(self, subscriber: ActorRef, group: str | None = None) -> None:
        """Subscribes an actor of this node until it stops. Returns when all reachable members have stored that.

        group: up to 255 bytes. The subscribers of one group share the messages. A second call replaces the group.
        """
        await self.ref.ask(Subscribe(subscriber, group), self.timeout)

    async def unsubscribe(self, subscriber: ActorRef) -> None:
        """Ends a subscription. Returns when all reachable members have removed it."""
        await self.ref.ask(Unsubscribe(subscriber), self.timeout)


class Service(_Listed):
    """Sends each message to one of its actors: `system.service(name)`.

    Send with `service.ref.tell` or `service.ref.ask`. An ask goes to the actor with the fewest open ones, and a tell to
    each in turn. Without actors, a message is a dead letter with the cause STOPPED.
    """

    async def add(self, actor: ActorRef) -> None:
        """Adds an actor of this node until it stops. Returns when all reachable members have stored that."""
        await self.ref.ask(Subscribe(actor), self.timeout)

    async def remove(self, actor: ActorRef) -> None:
        """Removes an actor. Returns when all reachable members have removed it."""
        await self.ref.ask(Unsubscribe(actor), self.timeout)


def _actors(listing: Listing) -> tuple[ActorRef, ...]:
    return listing.actors
