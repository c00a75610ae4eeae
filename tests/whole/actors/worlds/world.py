"""What the driver needs of a world: nodes whose actors are puppets, and ways to hurt them."""

import abc
from collections.abc import Callable, Coroutine
from contextlib import AbstractContextManager

from programs.puppet import Conversation, Words

import motet


class World(AbstractContextManager):
    """A node keeps its number and its address for the whole plan."""

    #: The real seconds after which a run counts as hung.
    PATIENCE: int
    #: The seconds by which the effect of a command can follow its note.
    JITTER: float

    addresses: list[str]
    url: str  # for cluster.url

    @abc.abstractmethod
    def clock(self) -> float:
        """It begins below 0, so that the nodes can form their cluster before the plan begins."""

    @abc.abstractmethod
    def run(self, story: Coroutine[object, object, None]) -> None: ...

    @abc.abstractmethod
    async def start(self, node: int, settings: dict[str, str], converse: Callable[[Words], Conversation]) -> None:
        """It does not wait for the node to join."""

    @abc.abstractmethod
    async def stop(self, node: int, crashes: bool) -> bool:
        """Closes or kills a node, and waits for its end. Returns False if the close has failed."""

    @abc.abstractmethod
    def has_ended(self, node: int) -> bool: ...

    @abc.abstractmethod
    async def perform(self, node: int, conversation: Conversation) -> None:
        """Lets the main program of a node obey these commands, until they or the node have ended."""

    def system(self, node: int) -> motet.System | None:
        """Returns None if the node runs in another process. Such a world leaves out the floods of a plan."""
        return None

    @abc.abstractmethod
    def cut(self, node: int, others: list[int]) -> AbstractContextManager[None]:
        """Blocks the links between a node and others."""

    @abc.abstractmethod
    def freeze(self, node: int) -> AbstractContextManager[None]: ...
