"""Discovery: finds the first nodes of a cluster when there are no fixed seed nodes."""

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Collection


class Discovery(ABC):
    """Finds the first nodes of a cluster. Pass an instance to `Cluster.set_discovery`."""

    @abstractmethod
    def lookup(self) -> Awaitable[Collection[str]] | Collection[str]:
        """Returns the addresses of nodes. The address of this node may be one of them.

        The method can be plain or async. It runs on the event loop of the system, so a plain one must not block. An
        exception is logged, and the node tries again later.
        """
