"""The world of the test kit. All nodes run in this thread, in simulated time, so a plan repeats exactly."""

import contextlib
import os
from collections import Counter
from collections.abc import Callable, Coroutine, Iterator

from programs.puppet import Conversation, Host, Turn, Words

import motet
from actors.plan import Plan
from actors.worlds.world import World
from motet.testkit import TestKit

PRELUDE = 10


class Simulated(World):
    PATIENCE, JITTER = 120, 0

    def __init__(self, plan: Plan) -> None:
        self._kit = TestKit(plan.seed)
        self._hosts: dict[int, Host] = {}
        self._cuts = Counter[tuple[int, int]]()  # faults can overlap
        self.addresses = [f"motet.tcp://motet@10.0.0.{1 + node}:2551" for node in plan.nodes]
        self.url = "sqlite:whole.db"

    def __exit__(self, *_: object) -> None:
        pass

    def clock(self) -> float:
        return self._kit.now - PRELUDE

    def run(self, story: Coroutine[object, object, None]) -> None:
        self._kit.run(story)

    async def start(self, node: int, settings: dict[str, str], converse: Callable[[Words], Conversation]) -> None:
        # The kit gives a new system the lowest free address, so others take those of absent nodes for this moment.
        others = []
        while not others or others[-1].address != self.addresses[node]:
            others.append(motet.System({"log.level": "off", "cluster.enabled": "off"}))
        self._kit.crash(node + 1)
        self._hosts[node] = Host(motet.System(settings | {"log.level": os.environ.get("WHOLE_LOG", "off")}), converse)
        for other in others[:-1]:
            self._kit.crash(self.addresses.index(other.address) + 1)
        for other in others:
            with contextlib.suppress(motet.Error):
                await other.close()

    async def stop(self, node: int, crashes: bool) -> bool:
        system = self._hosts[node].system
        if crashes and not system.closed:
            self._kit.crash(node + 1)
        try:
            await system.close()
        except motet.Error:
            return False
        return True

    def has_ended(self, node: int) -> bool:
        return self._hosts[node].system.closed

    async def perform(self, node: int, conversation: Conversation) -> None:
        await Turn(self._hosts[node], conversation).finish()

    def system(self, node: int) -> motet.System:
        return self._hosts[node].system

    @contextlib.contextmanager
    def cut(self, node: int, others: list[int]) -> Iterator[None]:
        links = [(1 + min(node, other), 1 + max(node, other)) for other in others]
        self._cuts.update(links)
        for link in links:
            self._kit.block(*link)
        yield
        self._cuts.subtract(links)
        for link in links:
            if not self._cuts[link]:
                self._kit.heal(*link)

    @contextlib.contextmanager
    def freeze(self, node: int) -> Iterator[None]:
        """The kit cannot stop a node, so this one only falls silent, also for the table of members."""
        self._kit.table_block(node + 1)
        with self.cut(node, [each for each in range(len(self.addresses)) if each != node]):
            yield
        self._kit.table_block(node + 1, False)
