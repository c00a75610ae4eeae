"""Lease: a lock in an external store that at most one node holds."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Awaitable


class Lease(ABC):
    """A lock in an external store that at most one node holds. It decides which side of a network partition continues.

    Implement the methods, and pass an instance to `Cluster.set_lease`. They can be plain or async. They run on the
    event loop of the system, so a plain one must not block. They return False if another node holds the lease, and
    raise an exception if the answer is unknown. Both are logged.

    name: the name of the lease (cluster.downing.lease-name). owner: the address and uid of a node.
    """

    @abstractmethod
    def acquire(self, name: str, owner: str) -> Awaitable[bool] | bool:
        """Gets the lease for the owner. Returns True also if the owner holds it already."""

    @abstractmethod
    def check(self, name: str, owner: str) -> Awaitable[bool] | bool:
        """Returns whether the owner holds the lease."""

    @abstractmethod
    def release(self, name: str, owner: str) -> Awaitable[bool] | bool:
        """Returns the lease to the store."""
