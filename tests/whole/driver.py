"""The driver carries a plan out in a world, and records the history. It is the caller, the operator and the supervisor.

It judges nothing. After the last event it brings all work to an end, so that the judge can demand an empty store.
"""

import asyncio
import contextlib
import copy
import dataclasses
import json
import re

from history import Absence, Command, Death, Entry, Fault, History, Life, Look, News, Request, Run
from judge.promises import CONSOLE_CLEARS, PATIENCE, SETTLE
from plan import FOREVER, FROM_SQL, HOST_FAULTS, STORE_FAULTS, Event, Item
from programs.program import call_of
from worlds.world import World, problems_of, runs_in

import motet

#: After these, a caller has no reason to repeat its request.
FINAL_CODES = ("OK", "No", "ConstraintViolation", "FAILED")


class Driver:
    def __init__(self, world: World):
        self.world, self.plan, self.now = world, world.stage.plan, world.stage.now
        self.history = History()
        self.lives: dict[int, Life] = {}  # the latest of each host
        self.troubled: set[int | str] = set()  # the hosts, the "store", and "lasting", if a fault has them now
        self.is_paused = False

    async def run(self) -> History:
        await self.start_cluster()
        async with asyncio.TaskGroup() as group:
            watchers = [self.supervise(), self.watch_console()]
            for key in self.plan.options.keys if self.plan.options.follows else ():
                watchers += self.follow_journal(key), self.follow_state(key)
                if any(life.release == "new" for life in self.history.lives):
                    watchers.append(self.follow_seats(key))
            watchers = [group.create_task(each) for each in watchers]
            under_way = []
            for event in self.plan.events:
                await asyncio.sleep(event.at - self.now())
                under_way.append(group.create_task(self.carry_out(event)))
            await self.finish(under_way)
            history = await self.collect()
            for each in watchers:
                each.cancel()
        for host in self.lives:
            await self.world.stop(host, crashes=True)
        for caller in self.callers:
            with contextlib.suppress(motet.Error):
                await caller.close(timeout=0.1)
        return history

    def carry_out(self, event: Event):
        if event.kind == "send":
            return self.send(event.item)
        if event.kind == "read":
            return self.read(event.key, event.lasts)
        return (
            self.disturb(event) if event.kind in HOST_FAULTS + STORE_FAULTS else self.operate(event.kind, event.lasts)
        )

    # The hosts, and their faults

    async def start_cluster(self):
        options, settings = self.plan.options, self.world.settings
        if options.caller == "host":
            self.caller = self.world.releases["new"].host_on(motet.System(settings | options.settings))
            self.history.lives.append(Life(self.caller.address, "new", self.now()))
        else:
            self.caller = motet.System(settings | {"cluster.client.enabled": options.caller == "client"})
        self.callers = [self.caller, motet.System(settings)] if options.has_second_caller else [self.caller]
        for host, release in enumerate(options.hosts):
            if {life.release for life in self.history.lives} - {release}:
                await self.await_first_host()
            await self.start(host, release)
        await asyncio.sleep(-self.now())

    async def await_first_host(self):
        """Motet takes the release that it sees first for the older one, and the judge must know which that is."""
        while True:
            with contextlib.suppress(Exception):  # the tables do not exist yet
                if len(await self.world.query("SELECT DISTINCT path FROM claims")) == 2:
                    return
            await asyncio.sleep(0.1)

    async def start(self, host: int, release: str):
        begin = self.now()
        self.lives[host] = Life(await self.world.start(host, release), release, begin)
        self.history.lives.append(self.lives[host])

    async def disturb(self, event: Event):
        """Skips a fault whose victim has one already, and keeps the other hosts well beside a fault that lasts."""
        begin, is_lasting = self.now(), event.lasts > SETTLE
        victims = {"store"} if event.kind in STORE_FAULTS else {event.host, "lasting"} if is_lasting else {event.host}
        if self.troubled & victims or (is_lasting and self.troubled):
            return
        if "lasting" in self.troubled and event.kind in HOST_FAULTS and event.lasts:
            return
        self.troubled |= victims
        has_other_host = self.plan.options.caller == "host" or not self.troubled >= self.lives.keys()
        is_harmless = event.kind == "store_away" or (event.kind == "restart" and has_other_host)

        if event.kind in ("restart", "crash"):
            life = self.lives[event.host]
            life.end = begin
            await self.world.stop(event.host, crashes=event.kind == "crash")
            life.gone = self.now()
            await asyncio.sleep(event.lasts)
            await self.start(event.host, event.release)
        else:
            lives = dict(self.lives)
            for host in await self.world.disturb(event):
                self.history.absences.append(Absence(lives[host].node, begin, self.now()))
        if event.kind == "restore":  # it has taken back the operator's commands too
            await self.insist("pause kind=workers" if self.is_paused else "resume kind=workers")

        self.troubled -= victims
        # The others must go on beside a fault that lasts, so only its beginning and its end excuse anything.
        spans = [(begin, begin), (self.now(), self.now())] if is_lasting else [(begin, self.now())]
        self.history.faults += [Fault(event.kind, *span, is_harmless) for span in spans]

    async def supervise(self):
        """Starts a host again that has ended by itself."""
        while await asyncio.sleep(5, True):
            for host, life in list(self.lives.items()):
                if host not in self.troubled and self.world.has_ended(host):
                    self.history.deaths.append(Death(life.node, self.now()))
                    await self.disturb(Event(self.now(), "crash", host=host, release=life.release))

    async def watch_console(self):
        while True:
            begin = self.now()
            await asyncio.sleep(10)
            problems = await self.world.problems() | problems_of(self.caller)
            self.history.looks.append(Look(self.now(), sorted(problems)))
            if "paused" in dict(problems):  # a loaded machine is a fault that no plan has asked for
                self.history.faults.append(Fault("paused", begin, self.now()))

    # The operator

    async def operate(self, kind: str, lasts: float = 0):
        command = Command(kind, self.now(), FOREVER)
        if kind == "pause":
            if self.is_paused:
                return
            self.is_paused = True
            await self.insist("pause kind=workers")
            command.begin = self.now()
            await asyncio.sleep(lasts)
            self.is_paused = False
            await self.insist("resume kind=workers")
        elif kind == "cancel":
            if serials := [line.split("\t")[0] for line in await self.insist("tasks kind=workers")][::2]:
                await self.insist("cancel-tasks serials=" + ",".join(serials))
        elif kind == "drop":
            command.item = await self.drop_a_post()
        elif kind == "ignore":  # which reloads all partitions of the class
            await self.insist("ignore path=/user/left fields=mark unchecked=on")
            self.history.faults.append(Fault("ignore", command.begin, self.now()))
        else:
            await self.insist(f"{kind} id=all")
        command.end = self.now()
        self.history.commands.append(command)

    async def drop_a_post(self) -> int:
        """Discards a post that waits or runs, and returns its item. That reloads its partition, so it is a fault."""
        for message in map(json.loads, await self.insist("messages values=on")):
            id = re.search(r'"item": ?(\d+)', json.dumps(message))
            if id and message["type"].endswith((".step", ".novel")):
                if self.plan.items[int(id[1])].way in ("post", "outside"):
                    begin = self.now()
                    await self.insist(f"discard id={message['id']}")
                    self.history.faults.append(Fault("drop", begin, self.now()))
                    return int(id[1])
        return 0

    async def insist(self, line: str) -> list[str]:
        """Returns all pages of the output of a command. A few large calls fill one."""
        lines, page = [], await self.read_page(line)
        while page and page[0].startswith("after-"):
            lines += page[1:]
            page = await self.read_page(f"{line} {page[0]}")
        return lines + page

    async def read_page(self, line: str) -> list[str]:
        """Repeats a command until the store answers."""
        for attempts_left in reversed(range(120)):
            try:
                return await self.world.command(line)
            except motet.Error as error:
                if error.code == motet.Code.NOT_FOUND:
                    return []
                if not attempts_left:
                    raise
            await asyncio.sleep(1)

    async def stored_work(self) -> list[str]:
        """Returns a line for all work in the store. The schedules are left out, since they never end."""
        rows = [f"inbox {row}" for row in await self.world.query("SELECT entity, key FROM inbox")]
        messages = [line for line in await self.insist("messages") if line.split("\t")[5] != "schedule"]
        return rows + messages + await self.insist("tasks")

    # The caller

    def entity(self, key: str, process: int = 0):
        return self.world.releases["new"].entity(self.callers[process % len(self.callers)], key)

    async def send(self, item: Item):
        """Repeats a request that has an idempotency key, as the docs tell a user to."""
        for _ in range(6):
            with self.recorded(item.key, item.id) as request:
                request.count = await self.transmit(item) or 0
            if item.way not in ("keyed", "outside") or request.code in FINAL_CODES:
                return
            await asyncio.sleep(2)

    async def transmit(self, item: Item) -> int | None:
        if item.way in FROM_SQL:
            name, key = item.key.split("/")
            arguments = json.dumps({"item": item.id, "load": "x" * item.bytes})
            return await self.world.execute(
                "INSERT INTO inbox (entity, key, method, arguments, background) "
                f"VALUES ('{name}', '{key}', 'step', '{arguments}', {item.way == 'background'})"
            )
        call = call_of(self.entity(item.key, item.process), item)
        match item.way:
            case "call":
                return await call
            case "keyed":
                return await motet.call(call, idempotency_key=str(item.id))
            case "outside":
                await motet.post(call, idempotency_key=str(item.id))
            case "tell":
                if (code := motet.tell(call)) != motet.Code.OK:
                    raise motet.Error(code, "the tell was refused")

    async def read(self, key: str, lasts: float = 0):
        with self.recorded(key, 0) as request:
            if lasts:
                summaries = [each async for each in self.entity(key).stream(lasts)]
                request.is_torn = len(summaries) != 2
            else:
                summaries = [await self.entity(key).read()]
            for summary in summaries:
                request.count, request.tags, self.history.stops[key] = summary.count, summary.tags, summary.stops

    @contextlib.contextmanager
    def recorded(self, key: str, item: int):
        self.history.requests.append(request := Request(key, item, self.now()))
        try:
            yield request
            request.code = "OK"
        except motet.Refusal as refusal:
            request.code = type(refusal).__name__
        except motet.Error as error:
            request.code, request.error, request.is_retriable = error.code.name, str(error), error.retriable
        request.end = self.now()

    async def follow_journal(self, key: str):
        """Resumes from its cursor after each seventh row."""
        cursor = 0
        with self.recorded_end(key, "journal"):
            while True:
                async with contextlib.aclosing(motet.follow(self.entity(key).journal, after=cursor)) as rows:
                    async for row in rows:
                        self.history.news.append(News(key, "journal", self.now(), row.value.item))
                        cursor = row.cursor
                        if row.id % 7 == 0:
                            break

    async def follow_state(self, key: str):
        with self.recorded_end(key, "state"):
            async for state in motet.follow_state(self.entity(key)):
                self.history.news.append(News(key, "state", self.now(), state.count))

    async def follow_seats(self, key: str):
        """Only the new release allows this, so it must wait while the key is on an old host."""
        with self.recorded_end(key, "seats"):
            async for _ in motet.follow(self.entity(key).seats, after=0):
                pass

    @contextlib.contextmanager
    def recorded_end(self, key: str, follows: str):
        try:
            yield
        except motet.Error as error:
            self.history.news.append(News(key, follows, self.now(), error=f"{error.code.name} {error}"))

    # The end

    async def finish(self, under_way: list[asyncio.Task]):
        await asyncio.sleep(1)
        while self.troubled:
            await asyncio.sleep(1)
        await self.complete_the_update()
        await asyncio.gather(*under_way)
        await self.empty_the_store()
        await self.repeat_some_requests()
        await asyncio.gather(*map(self.read, self.plan.options.keys))
        await asyncio.sleep(CONSOLE_CLEARS)

    async def complete_the_update(self):
        """Leaves the releases mixed for long enough that a stall would show, and then deploys the new one."""
        if old := [host for host, life in self.lives.items() if life.release == "old"]:
            await asyncio.sleep(SETTLE + PATIENCE + 5)
        for host in old:
            await self.disturb(Event(self.now(), "restart", host=host, release="new"))
            await asyncio.sleep(3)

    async def empty_the_store(self):
        """Retries parked work once its bugs have ended, and discards the rest, whose outcomes can be parked in turn."""
        mended = max((each.broken_until for each in self.plan.items.values() if each.broken_until < FOREVER), default=0)
        for command in "retry", *["discard"] * 6:
            deadline = self.now() + 1500
            while (work := await self.stored_work()) and not all("\tparked\t" in each for each in work):
                if self.now() > deadline:
                    return
                await asyncio.sleep(5)
            if not work:
                return
            await asyncio.sleep(mended - self.now())
            await self.operate(command)

    async def repeat_some_requests(self):
        """Their idempotency keys must still be known, after all that has happened since."""
        last_restore = max((each.end for each in self.history.faults if each.kind == "restore"), default=-FOREVER)
        answered = [
            self.plan.items[each.item]
            for each in self.history.requests
            if each.item and each.code in ("OK", "No") and each.begin > last_restore
        ]
        await asyncio.gather(*(self.send(each) for each in answered[::2] if each.way in ("keyed", "outside")))
        await asyncio.gather(*(self.misuse_key(each) for each in answered[1::4] if each.way in ("keyed", "outside")))

    async def misuse_key(self, item: Item):
        self.history.misused_at = min(self.history.misused_at, self.now())
        try:
            await self.transmit(dataclasses.replace(item, bytes=item.bytes + 1))
            self.history.misuses[item.id] = "OK"
        except motet.Error as error:
            self.history.misuses[item.id] = error.code.name

    async def collect(self) -> History:
        history = self.history
        history.left = await self.stored_work()
        history.unready = [life.node for host, life in self.lives.items() if not await self.world.is_ready(host)]
        history.counts = {life.node: runs_in(await self.world.metrics(host)) for host, life in self.lives.items()}
        history.alarms = [line for line in self.world.errors() if "the store has gone back" in line]
        history.end, history.store_requests = self.now(), self.world.store_requests()
        for name in "left", "right":
            for key, value in await self.world.query(f"SELECT key, value FROM rows_{name}_journal ORDER BY key, id"):
                history.journal.append(Entry(f"{name}/{key}", **json.loads(value)))
            for rows in "seats", "prices":
                for key, value in await self.world.query(f"SELECT key, value FROM rows_{name}_{rows} ORDER BY key, id"):
                    history.lists.setdefault(f"{name}/{key} {rows}", []).append(json.loads(value)["name"])
        history.payments = [int(value) for (value,) in await self.world.query("SELECT value FROM rows_right_payments")]
        latest = {(run.place, run.item, run.method, run.node, run.begin): run for run in self.world.runs()}
        history.runs = sorted(map(self.cut_at_death, latest.values()), key=lambda run: run.begin)
        return copy.deepcopy(history)

    def cut_at_death(self, run: Run) -> Run:
        """A run cannot note its end if its process is killed."""
        ends = [life.gone for life in self.history.lives if life.node == run.node and life.gone >= run.begin]
        if run.end > (end := min([*ends, self.history.end])):
            run.end, run.how = end, "cut"
        return run
