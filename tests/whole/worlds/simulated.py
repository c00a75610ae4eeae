"""The world of the test kit. All nodes run in this thread, in simulated time, so a plan repeats exactly."""

import asyncio
import contextlib
import datetime
import io
import logging
import os
import re
import sqlite3
import sys
import tempfile

from plan import Event, Plan
from programs.program import Release, Stage
from worlds.world import PRELUDE, World, problems_of

import motet
from motet import _native
from motet.testkit import TestKit

START = datetime.datetime(2030, 1, 1, tzinfo=datetime.UTC)


class Simulated(World):
    PATIENCE = 300

    def __init__(self, plan: Plan):
        self._folder = tempfile.TemporaryDirectory(dir="/dev/shm" if os.path.isdir("/dev/shm") else None)
        self._file = f"{self._folder.name}/store.db"
        self._kit = TestKit(plan.seed, file=self._file, start=START)
        self._hosts, self._nodes, self._runs = {}, {}, []  # the kit numbers its nodes itself
        self.stage = Stage(plan, START.timestamp() + PRELUDE, self._clock, self._runs.append)
        self.releases = {name: Release(self.stage, name == "new") for name in ("old", "new")}
        self.settings = {"cluster.url": "sqlite:whole.db", "log.level": os.environ.get("WHOLE_LOG", "error")}
        for name, value in plan.options.thresholds.items():
            self._control(f"limit {name} {value}")
        self._control(f"commit-delay {round(1000 * plan.options.commit_takes)}")

    def __enter__(self):
        self._log = logging.StreamHandler(sys.stderr if "WHOLE_LOG" in os.environ else io.StringIO())
        self._errors: list[str] = []
        self._log.addFilter(lambda record: self._errors.append(record.getMessage()) or True)
        logging.getLogger("motet").addHandler(self._log)
        return self

    def __exit__(self, *_):
        logging.getLogger("motet").removeHandler(self._log)
        self._folder.cleanup()

    def _clock(self) -> float:
        return START.timestamp() + self._kit.now

    def _control(self, line: str) -> str:
        return _native.testkit_control(self._kit._kit, line)

    def run(self, story):
        return self._kit.run(story)

    async def start(self, host, release):
        system = motet.System(self.settings | self.stage.plan.options.settings)
        self._hosts[host] = self.releases[release].host_on(system)
        self._nodes[host] = int(re.search(r"\.(\d+):\d+$", system.address)[1])
        return system.address

    async def stop(self, host, crashes):
        system = self._hosts.pop(host)
        if crashes and not system.closed:
            self._kit.crash(self._nodes[host])
        with contextlib.suppress(motet.Error):  # a close that meets its time limit has still ended the node
            await system.close()

    def has_ended(self, host):
        return self._hosts[host].closed

    async def disturb(self, fault: Event):
        kit, node = self._kit, self._nodes[fault.host]
        callers = 1 + self.stage.plan.options.has_second_caller
        others = [each for each in range(1, len(self._nodes) + callers + 1) if each != node]
        match fault.kind:
            case "split":
                await self._hurt_links(fault, node, others, kit.block)
            case "link":  # the cluster may give up either end
                neighbor = (fault.host + 1) % len(self._nodes)
                other = self._nodes[neighbor] if neighbor != fault.host else others[0]
                await self._hurt_links(fault, node, [other], kit.block)
                return [fault.host, neighbor]
            case "lossy":
                await self._hurt_links(fault, node, others, lambda a, b: kit.drop(a, b, 0.3))
            case "laggy":
                await self._hurt_links(fault, node, others, lambda a, b: kit.delay(a, b, 0.5))
            case "unlisted":
                await self._switch(fault, lambda is_on: kit.table_block(node, is_on))
            case _:
                await self._hurt_store(fault)
                return []
        return [fault.host]

    async def _hurt_store(self, fault: Event):
        kit = self._kit
        match fault.kind:
            case "store_away":
                await self._switch(fault, kit.store_away)
            case "store_faults":
                await self._switch(fault, lambda is_on: kit.store_faults(0.3 * is_on))
            case "old_members":
                kit.table_failover(fault.lasts)
            case "restore":
                self._control("snapshot")
                await asyncio.sleep(fault.lasts)
                self._control("restore")
                if fault.host % 2:  # otherwise the connections survive, as they can behind a pooler
                    await self._switch(Event(0, "store_away", lasts=1), kit.store_away)

    async def _hurt_links(self, fault: Event, node: int, others: list[int], hurt):
        def switch(is_on):
            for other in others:
                (hurt if is_on else self._kit.heal)(node, other)

        await self._switch(fault, switch)

    @staticmethod
    async def _switch(fault: Event, switch):
        switch(True)
        await asyncio.sleep(fault.lasts)
        switch(False)

    async def command(self, line):
        return self._control(f"state {line}").splitlines()

    async def query(self, sql):
        with contextlib.closing(sqlite3.connect(self._file)) as store:
            return store.execute(sql).fetchall()

    async def execute(self, sql):
        with contextlib.closing(sqlite3.connect(self._file)) as store, store:
            store.execute(sql)

    async def problems(self):
        return set().union(*map(problems_of, self._hosts.values()))

    async def metrics(self, host):
        return "" if self._hosts[host].closed else self._hosts[host].metrics()

    def errors(self):
        return self._errors

    def runs(self):
        return self._runs

    def store_requests(self):
        return int(self._control("requests"))
