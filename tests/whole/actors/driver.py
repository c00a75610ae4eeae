"""Carries a plan for plain actors out in the test kit. The driver is the main program and operator of each node."""

import asyncio
import contextlib
import os
from collections.abc import Awaitable

import motet
from actors.history import Fault, History, Life, Probe, Request
from actors.plan import HARMLESS_SPLIT, Event, Plan
from actors.program import MOST_INSTANCES, Do, Ping, Stage
from motet import router
from motet.testkit import TestKit

#: The seconds before a plan begins, in which its nodes form their cluster.
PRELUDE = 5
#: All has come to rest when nothing was noted for so long. That is more than any pause, timeout or failure detection.
CALM = 70
#: The seconds after the last event at which the driver gives up waiting for that. Its asks wait as long.
LONGEST = 900


class Driver:
    def __init__(self, plan: Plan) -> None:
        self.plan, self.kit = plan, TestKit(plan.seed)
        self.stage = Stage(plan, self.clock)
        self.history = self.stage.history
        self.systems: list[motet.System] = []  # by life
        self.lives: dict[int, int] = {}  # the present one of each node that runs
        # One node is away at a time. The kit gives a new system the lowest free address, so each then keeps its own.
        # And no node joins during a long split, which would end it.
        self.absence = asyncio.Lock()

    def clock(self) -> float:
        return self.kit.now - PRELUDE

    def run(self) -> History:
        self.kit.run(self.story())
        return self.history

    async def story(self) -> None:
        history = self.history
        for node in range(self.plan.options.nodes):
            self.stage.addresses.append(self.start(node).address)
        async with asyncio.TaskGroup() as group:
            for event in self.plan.events:
                await asyncio.sleep(event.at - self.clock())
                group.create_task(self.carry_out(event))
            limit = self.stage.now() + LONGEST
            while (left := self.stage.last_note + CALM - self.clock()) > 0.001 and self.clock() < limit:
                await asyncio.sleep(left)
            history.is_restless = left > 0.001 or len(history.instances) > MOST_INSTANCES
            await self.probe()
            history.rest = self.stage.now()
            await asyncio.gather(*(self.stop(node) for node in list(self.lives)))
        history.end = self.stage.now()

    def start(self, node: int) -> motet.System:
        settings = {"log.level": os.environ.get("WHOLE_LOG", "off")}
        if self.plan.has_cluster:
            settings["cluster.url"] = "sqlite:whole.db"
        life = self.lives[node] = len(self.systems)
        self.systems.append(system := motet.System(settings))
        self.history.lives.append(Life(node, self.stage.now()))
        self.stage.prepare(system, life)
        return system

    async def stop(self, node: int, crashes: bool = False) -> None:
        number = self.lives.pop(node)
        system, life = self.systems[number], self.history.lives[number]
        life.closing, life.how = self.stage.now(), "died" if system.closed else "crashed" if crashes else "closed"
        if life.how == "crashed":
            self.kit.crash(node + 1)
            life.end = life.closing
        try:
            await system.close()
        except motet.Error:
            life.how = "timed out" if life.how == "closed" else life.how
        life.end = min(life.end, self.stage.now())

    async def carry_out(self, event: Event) -> None:
        node = event.node % self.plan.options.nodes
        if event.kind in ("restart", "crash"):
            await self.restart(event, node)
        elif event.kind in ("split", "outage"):
            is_long = event.kind == "split" and event.lasts > HARMLESS_SPLIT
            async with self.absence if is_long else contextlib.nullcontext():
                await self.disturb(event, node)
        elif event.kind in ("spawn", "respawn"):
            self.spawn_roots()
        elif target := self.stage.latest.get(event.job.to if event.job else event.to):
            # Only its own node can stop an actor at once. A pool is adjusted there too, so that no order is lost.
            life = target.life if event.kind in ("stop", "adjust") else self.lives.get(node)
            if event.kind in ("adjust", "broadcast_pill") and not self.plan.roles[event.to].pool:
                return  # shrinking has removed the pool
            if life in self.lives.values() and not self.systems[life].closed:
                await (self.send if event.job else self.request)(
                    event, self.stage.ref(self.systems[life], target.ref), life
                )

    async def restart(self, event: Event, node: int) -> None:
        async with self.absence:
            self.history.faults.append(fault := Fault(event.kind, node, self.stage.now(), 0))
            await self.stop(node, crashes=event.kind == "crash")
            await asyncio.sleep(event.lasts)
            system = self.start(node)
            fault.end = self.stage.now()
            self.spawn_roots()
            if self.plan.has_cluster:
                await code_of(system.cluster.wait_up())

    def spawn_roots(self) -> None:
        """Spawns each root whose time has come, if its node runs and its name is free."""
        for event in self.plan.events:
            life = self.lives.get(event.node % self.plan.options.nodes)
            if event.role and event.at < self.stage.now() + 0.001 and life is not None:
                try:
                    self.stage.spawn(self.systems[life], event.role, life)
                except motet.Error as error:
                    if error.code not in (motet.Code.ALREADY_EXISTS, motet.Code.CLOSED):
                        raise

    async def disturb(self, event: Event, node: int) -> None:
        now = self.stage.now()
        self.history.faults.append(Fault(event.kind, node, now, now + event.lasts))
        others = [each for each in range(self.plan.options.nodes) if each != node and event.kind == "split"]
        for other in others:
            self.kit.block(node + 1, other + 1)
        await asyncio.sleep(event.lasts)
        for other in others:
            self.kit.heal(node + 1, other + 1)
        self.stage.now()  # the calm begins no earlier

    async def send(self, event: Event, target: motet.ActorRef, life: int) -> None:
        assert event.job
        with self.stage.sending(self.systems[life], event.job, target, life) as send:
            if event.job.way == "ask":
                send.code = await code_of(target.ask(Do(event.job.id), LONGEST))
                send.end = self.stage.now()
            else:
                send.code = target.tell(Do(event.job.id)).name

    async def request(self, event: Event, target: motet.ActorRef, life: int) -> None:
        request = Request(event.kind, self.stage.name(target), life, self.stage.now(), change=event.change)
        self.history.requests.append(request)
        match event.kind:
            case "stop":
                with contextlib.suppress(motet.InvalidError):  # the path of an actor that has stopped
                    target.stop()
            case "pill":
                target.tell(motet.PoisonPill())
            case "broadcast_pill":
                target.tell(router.Broadcast(motet.PoisonPill()))
            case "adjust":
                target.tell(router.AdjustPoolSize(event.change))
            case "graceful_stop":
                request.code = await code_of(target.graceful_stop(LONGEST))
                request.end = self.stage.now()

    async def probe(self) -> None:
        for spawn in list(self.history.spawns):
            if spawn.life in self.lives.values() and not (system := self.systems[spawn.life]).closed:
                self.history.probes.append(probe := Probe(spawn.ref, self.stage.now(), "OK"))
                try:
                    if self.plan.roles[spawn.role].pool:
                        probe.routees = len(
                            (await self.stage.ref(system, spawn.ref).ask(router.GetRoutees(), 1)).routees
                        )
                    else:
                        await self.stage.ref(system, spawn.ref).ask(Ping(), 1)
                except motet.Error as error:
                    probe.code = error.code.name


async def code_of(request: Awaitable[object]) -> str:
    try:
        await request
    except motet.Error as error:
        return error.code.name
    return "OK"
