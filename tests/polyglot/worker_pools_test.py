"""Pools of local actors and of worker processes behave alike. Worker processes are kept healthy, and lose nothing
silently.

  worker_pools_test.py BUILD_FOLDER [CLASS]

CMakeLists.txt lists the classes, which run in parallel.
"""

import asyncio
import collections
import json
import os
import shlex
import signal
import subprocess
import unittest

from workers_test import BUILD, HERE, PATIENCE, Fixture, exists, in_process, until

# isort: split
# The import above has put these modules on the path.
from model import Done, Job, Model

import motet
from motet import Code, routing

COMMAND = shlex.join(["/usr/bin/python3", f"{HERE}/python/model.py"])


async def ask(target, action="", number=0):
    return await target.ask(Job(action, number), timeout=PATIENCE)


async def send(target, action="", numbers=(0,)):
    """Returns the tasks of asks that have been sent."""
    tasks = [asyncio.create_task(ask(target, action, number)) for number in numbers]
    await asyncio.sleep(0)
    return tasks


async def codes(tasks):
    return [getattr(outcome, "code", Code.OK) for outcome in await asyncio.gather(*tasks, return_exceptions=True)]


async def open_stream(target, action="stream", **options):
    """Returns a stream, and its first item."""
    stream = target.stream(Job(action), PATIENCE, **options)
    return stream, await anext(stream)


async def count(stream):
    return len([item async for item in stream])


async def routees(pool):
    return (await pool.ask(motet.router.GetRoutees(), timeout=PATIENCE)).routees


def problem(system):
    try:
        system.check_ready()
        return ""
    except motet.Error as error:
        return str(error)


class Models(Fixture):
    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)  # it records a stack for each task

    def props(self, settings=None):
        return in_process(COMMAND, settings, motet.Props.of_type("test.Model", str(self.folder)))

    def batcher(self, settings=None):
        return in_process(COMMAND, settings, motet.Props.of_type("test.Batcher", str(self.folder)))

    def start(self, settings=None):
        system = super().start({"cluster.enabled": "off", **(settings or {})})
        self.addCleanup(self.release)
        return system

    def start_with_console(self, settings=None):
        return self.start({"cluster.enabled": "on", "control.socket": f"{self.folder}/socket", **(settings or {})})

    async def problems(self, kind, condition=bool):
        """Waits until the problems of this kind in `motet stuck` meet a condition, and returns them."""
        command = [BUILD / "cli/motet", "stuck", "--json", "--socket", self.folder / "socket"]
        async with asyncio.timeout(PATIENCE):
            while True:
                ended = await asyncio.to_thread(subprocess.run, command, stdout=subprocess.PIPE)
                if condition(found := [each for each in json.loads(ended.stdout)["problems"] if each["kind"] == kind]):
                    return found
                await asyncio.sleep(0.2)

    def release(self):
        (self.folder / "slow").unlink(missing_ok=True)
        (self.folder / "release").touch()

    def begun(self):
        path = self.folder / "begun"
        return [int(line) for line in path.read_text().split()] if path.exists() else []

    def loads(self):
        return len(list(self.folder.glob("loads.*")))

    async def hold(self, target, action="hold", number=-1):
        (task,) = await send(target, action, [number])
        await until(lambda: number in self.begun())
        return task

    async def pool(self, logic, size=2, settings=None, system=None):
        """Returns a pool whose routees run, and the reply of each."""
        pool = (system or self.start()).spawn(motet.pool(self.props(settings), logic, size))
        return pool, [await ask(routee) for routee in await routees(pool)]


class Alike:
    async def test_logics_that_use_all_routees(self):
        system = self.start()
        for logic in routing.RoundRobin(), routing.Random(), routing.ConsistentHashing("number"):
            with self.subTest(logic):
                pool, first = await self.pool(logic, system=system)
                replies = await asyncio.gather(*await send(pool, numbers=range(200)))
                counts = collections.Counter(reply.instance for reply in replies)
                self.assertEqual(set(counts), {reply.instance for reply in first})
                if isinstance(logic, routing.RoundRobin):
                    self.assertEqual(list(counts.values()), [100, 100])
                if isinstance(logic, routing.ConsistentHashing):
                    self.assertEqual(await asyncio.gather(*await send(pool, numbers=range(200))), replies)

    async def test_logics_that_reach_each_routee(self):
        system = self.start()
        for number, logic in enumerate(
            (routing.Broadcasting(), routing.ScatterGather(PATIENCE), routing.TailChopping(PATIENCE)), 1
        ):
            with self.subTest(logic):
                (self.folder / "release").unlink(missing_ok=True)
                pool, _ = await self.pool(logic, system=system)
                tasks = await send(pool, "hold", [number])
                await until(lambda number=number: self.begun().count(number) == 2)
                self.release()
                self.assertEqual(await codes(tasks), [Code.OK])
                with self.assertRaisesRegex(motet.Error, "a stream has one producer"):
                    await open_stream(pool)

    async def test_balancing_avoids_a_busy_routee(self):
        pool, _ = await self.pool(routing.Balancing())
        long = await self.hold(pool)
        others = [await ask(pool) for _ in range(5)] + await asyncio.gather(*await send(pool, numbers=range(20)))
        self.release()
        self.assertNotIn((await long).instance, {reply.instance for reply in others})

    async def test_balancing_spreads_streams(self):
        pool, _ = await self.pool(routing.Balancing())
        opened = []
        for _ in range(6):
            await asyncio.sleep(0.05)  # a routee that is still busy would hide the choice
            opened.append(await open_stream(pool))
        self.assertEqual(len({first.instance for _, first in opened}), 2)

    async def test_routee_that_leaves_its_pool_finishes_its_streams(self):
        system = self.start()
        pool, _ = await self.pool(routing.RoundRobin(), system=system)
        staying, leaving = await routees(pool)
        streams = [(await open_stream(leaving))[0] for _ in range(2)]
        stopped = asyncio.Event()

        class Watcher(motet.Actor):
            def pre_start(self, context):
                context.watch(leaving)

            def receive(self, context, terminated):
                stopped.set()

        system.spawn(Watcher)
        pool.tell(motet.router.AdjustPoolSize(-1))
        self.assertEqual(await routees(pool), (staying,))
        await codes([asyncio.wait_for(stopped.wait(), 0.3)])
        self.release()
        self.assertEqual([await count(stream) for stream in streams], [1, 1])
        await until(stopped.is_set)

    async def test_close_cuts_streams_after_the_grace_period(self):
        system = self.start({"actor.grace-period": "50ms"})
        pool, _ = await self.pool(routing.RoundRobin(), system=system)
        opened = [await open_stream(routee) for routee in await routees(pool)]
        pool.tell(motet.router.AdjustPoolSize(-1))
        await routees(pool)
        await system.close()
        self.assertLessEqual(set(await codes([count(stream) for stream, _ in opened])), {Code.STOPPED, Code.CLOSED})
        self.assertEqual(["phase calls-done is over" in line for line in self.log.problems()], [True])

    async def test_smallest_mailbox_avoids_a_long_queue(self):
        pool, first = await self.pool(routing.SmallestMailbox())
        waiting = await send((await routees(pool))[0], "hold", range(5))
        self.assertEqual({(await ask(pool)).instance for _ in range(10)}, {first[1].instance})
        self.release()
        await asyncio.gather(*waiting)

    async def test_mailbox_limit_counts_all_that_wait(self):
        system = self.start()
        props = self.props({"mailbox.capacity": 4})
        for number, target in (-1, system.spawn(props)), (-2, system.spawn(motet.pool(props, routing.Balancing(), 1))):
            (self.folder / "release").unlink(missing_ok=True)
            long = await self.hold(target, number=number)
            tasks = await send(target, numbers=range(10))
            self.assertEqual(await codes(tasks[5:]), [Code.MAILBOX_FULL] * 5)  # direct messages can exceed it by one
            self.release()
            self.assertEqual((await codes([long, *tasks]))[:5], [Code.OK] * 5)

    async def test_expired_asks_do_not_begin(self):
        pool, _ = await self.pool(routing.Balancing(), 1)
        long = await self.hold(pool)
        self.assertEqual(await codes([pool.ask(Job("", 1), timeout=0.05) for _ in range(5)]), [Code.TIMEOUT] * 5)
        self.release()
        await asyncio.gather(long, ask(pool))
        self.assertNotIn(1, self.begun())

    async def test_resizer_follows_the_pressure(self):
        resizer = routing.Pressure(lower_bound=1, upper_bound=2, messages_per_resize=1)
        pool, _ = await self.pool(routing.Balancing(), resizer)
        tasks = [await self.hold(pool)]
        async with asyncio.timeout(PATIENCE):
            while len(await routees(pool)) < 2:
                tasks += await send(pool)
            await asyncio.gather(*tasks[1:])
            self.release()
            await tasks[0]
            while len(await routees(pool)) > 1:
                pool.tell(Job("note"))
                await asyncio.sleep(0.01)

    async def test_close_answers_all_accepted_asks(self):
        system = self.start()
        pool, _ = await self.pool(routing.Balancing(), system=system)
        single = system.spawn(self.props())
        tasks = [await self.hold(single), *await send(single, numbers=range(50)), *await send(pool, "hold", range(100))]
        system.shutdown.add("before-actor-system-terminate", "release", self.release)
        await system.close()
        self.assertEqual(set(await codes(tasks)), {Code.OK})

    async def test_console_names_a_stuck_routee_and_the_backlog_of_its_pool(self):
        system = self.start_with_console({"actor.slow-handler-after": "1s"})
        pool = system.spawn(motet.pool(self.props(), routing.Balancing(), 1), "models")
        tasks = [await self.hold(pool), *await send(pool, numbers=range(100))]
        (stuck,) = await self.problems(
            "stuck", lambda found: len(found) == 1 and "Model.receive" in found[0].get("stack", "")
        )
        self.assertEqual(
            (stuck["actor"], stuck["group"], stuck["type"]), ("/user/models/$a", "/user/models", "test.Job")
        )
        self.assertRegex(system.metrics(), r'motet_actor_handler_age_seconds{group="/user/models"} [1-9]')
        (backlog,) = await self.problems("backlog")
        self.assertRegex(backlog["text"], "^/user/models handles .* and 100 messages wait")
        self.release()
        await asyncio.gather(*tasks)
        for kind in "stuck", "backlog":
            await self.problems(kind, lambda found: not found)

    async def test_console_names_failing_handlers(self):
        model = self.start_with_console().spawn(self.props(), "model")
        self.assertEqual(set(await codes(await send(model, "fail", range(10)))), {Code.FAILED})
        (failures,) = await self.problems("failures")
        self.assertEqual(failures["actor"], "/user/model")
        self.assertIn("no such layer", failures["text"])


class Local(Alike, Models):
    def props(self, settings=None):
        return in_process("", settings, motet.Props(Model, str(self.folder)))


class Processes(Alike, Models):
    async def test_routee_that_loads_gets_no_jobs(self):
        system = self.start()
        pools = [
            await self.pool(logic, system=system)
            for logic in (routing.RoundRobin(), routing.SmallestMailbox(), routing.Balancing())
        ]
        (self.folder / "slow").touch()
        for _, first in pools:
            os.kill(first[0].pid, signal.SIGKILL)
        await until(lambda: self.loads() == 9)
        for pool, first in pools:
            self.assertEqual(
                {reply.pid for reply in await asyncio.gather(*await send(pool, numbers=range(10)))}, {first[1].pid}
            )
        self.assertEqual(problem(system), "")

    async def test_each_routee_knows_its_index(self):
        pool, first = await self.pool(routing.RoundRobin(), settings={"process.environment.DEVICE": "cuda:{index}"})
        self.assertEqual([reply.device for reply in first], ["cuda:0", "cuda:1"])
        os.kill(first[1].pid, signal.SIGKILL)
        await until(lambda: self.loads() == 3)
        self.assertEqual((await ask((await routees(pool))[1])).device, "cuda:1")

    async def test_close_waits_for_all_jobs_in_flight(self):
        system = self.start()
        worker = system.spawn(self.props({"process.max-in-flight": 20}))
        tasks = [await self.hold(worker), *await send(worker, numbers=range(50))]
        system.shutdown.add("before-actor-system-terminate", "release", self.release)
        await system.close()
        self.assertEqual(set(await codes(tasks)), {Code.OK})

    async def test_messages_wait_while_the_process_has_its_most_streams(self):
        worker = self.start().spawn(self.props({"process.max-streams": 2, "process.max-in-flight": 10}))
        streams = [worker.stream(Job("stream", number), PATIENCE) for number in range(3)]
        await asyncio.gather(*map(anext, streams[:2]))
        self.assertEqual(await codes([worker.ask(Job(), timeout=0.2)]), [Code.TIMEOUT])
        self.assertEqual(self.begun(), [0, 1])
        await streams[0].aclose()
        await anext(streams[2])

    async def test_stream_that_the_process_forwards_does_not_count(self):
        system = self.start()
        (self.folder / "next").write_text(system.spawn(motet.Props(Model, str(self.folder))).path)
        worker = system.spawn(self.props({"process.max-streams": 1}))
        stream, _ = await open_stream(worker, "forward")
        await ask(worker)
        self.release()
        self.assertEqual(await count(stream), 1)

    async def test_more_reports_than_the_ring_holds(self):
        worker = self.start().spawn(self.props({"process.max-in-flight": 10_000, "process.idle-timeout": "200ms"}))
        tasks = [await self.hold(worker, "keep", number) for number in (1, 2)]
        for _ in range(6000):
            worker.tell(Job("note"))
        await asyncio.gather(*tasks, *await send(worker, "answer", range(2)))
        pid = tasks[0].result().pid
        await until(lambda: not exists(pid))  # it has no unfinished job

    async def test_dropped_message_frees_its_place(self):
        worker = self.start().spawn(self.props())
        worker.tell(motet.partition.ChildEnvelope(1, "missing", Job()))
        await ask(worker)

    async def test_ask_can_expire_in_the_process(self):
        worker = self.start().spawn(self.props({"process.max-in-flight": 2, "process.idle-timeout": "200ms"}))
        long = await self.hold(worker)
        self.assertEqual(await codes([worker.ask(Job(), timeout=0.05)]), [Code.TIMEOUT])
        self.release()
        pid = (await long).pid
        await until(lambda: not exists(pid))  # it has no unfinished job


class Crashes(Models):
    async def test_only_the_fatal_job_fails(self):
        worker = self.start().spawn(self.props())
        fatal = await self.hold(worker, "crash")
        others = await send(worker, numbers=range(50))
        self.release()
        with self.assertRaisesRegex(motet.Error, "was ended by signal 9") as failure:
            await fatal
        self.assertEqual(failure.exception.code, Code.FAILED)
        self.assertEqual([reply.number for reply in await asyncio.gather(*others)], list(range(50)))

    async def test_jobs_that_wait_for_a_lost_process_go_to_another_one(self):
        pool, (_, survivor) = await self.pool(routing.RoundRobin())
        lost = (await routees(pool))[0]
        pid = (await ask(lost)).pid
        fatal, waiting = await self.hold(lost), await send(pool, numbers=range(10))
        (self.folder / "slow").touch()  # the successor does not finish its start
        os.kill(pid, signal.SIGKILL)
        self.assertEqual(await codes([fatal]), [Code.FAILED])
        replies = await asyncio.gather(*waiting)
        self.assertEqual([(reply.number, reply.pid) for reply in replies], [(n, survivor.pid) for n in range(10)])

    async def test_long_job_after_short_ones_is_alone_in_its_process(self):
        worker = self.start().spawn(self.props())
        await asyncio.gather(*await send(worker, numbers=range(2000)))
        fatal = await self.hold(worker, "crash")
        self.assertEqual(
            await codes([worker.ask(Job(), timeout=0.2)]), [Code.TIMEOUT]
        )  # the short ones are now long ago
        others = await send(worker, numbers=range(50))
        self.release()
        self.assertEqual(await codes([fatal, *others]), [Code.FAILED] + [Code.OK] * 50)

    async def test_jobs_behind_the_fatal_one_have_not_begun(self):
        await self.crash_with_jobs(3, {"process.max-in-flight": 3})

    async def test_process_gets_a_whole_batch(self):
        await self.crash_with_jobs(3, {"process.environment.BATCH": 3, "process.max-in-flight": 1})

    async def test_process_gets_two_batches_by_default(self):
        await self.crash_with_jobs(4, {"process.environment.BATCH": 2})

    async def crash_with_jobs(self, jobs, settings):
        worker = self.start().spawn(self.props({**settings, "mailbox.capacity": 3}))
        fatal = await self.hold(worker, "crash")
        others = []
        async with asyncio.timeout(PATIENCE):
            while len(others) < jobs + 2:  # the last ones fit only when the process has the first ones
                (task,) = await send(worker)
                await asyncio.wait([task], timeout=0.05)
                others += [] if task.done() and task.exception() else [task]
        self.release()
        self.assertEqual(await codes([fatal, *others]), [Code.FAILED] + [Code.NOT_BEGUN] * (jobs - 1) + [Code.OK] * 3)

    async def test_open_asks_fail_also_on_another_node(self):
        worker = self.start().spawn(self.props(), "model")
        remote = self.start().ref(worker.path)
        pid = (await ask(remote)).pid
        tasks = [
            await self.hold(worker, "keep", 1),
            await self.hold(remote, "keep", 2),
            await self.hold(remote, "hold", 3),
        ]
        os.kill(pid, signal.SIGKILL)
        self.assertEqual(await codes(tasks), [Code.FAILED] * 3)


class Health(Models):
    async def answer(self, worker):
        """On an overloaded machine, a healthy process can pass the short limit of a test too."""
        async with asyncio.timeout(PATIENCE):
            while True:
                try:
                    return await ask(worker)
                except motet.Error as error:
                    self.assertRegex(str(error), "within process.(heartbeat|handler)-timeout")

    async def test_frozen_process_is_replaced(self):
        worker = self.start().spawn(self.props({"process.heartbeat-timeout": "1s"}))
        pid = (await self.answer(worker)).pid
        os.kill(pid, signal.SIGSTOP)
        await self.logged(f"worker process {pid} .*no heartbeat within process.heartbeat-timeout")
        self.assertFalse(exists(pid))
        await self.answer(worker)

    async def test_process_whose_handler_hangs_is_replaced(self):
        worker = self.start().spawn(self.props({"process.handler-timeout": "2s"}))
        hung, (other,) = await self.hold(worker), await send(worker)
        with self.assertRaisesRegex(motet.Error, "has not returned within process.handler-timeout"):
            await hung
        await other

    async def test_process_whose_producer_hangs_is_replaced(self):
        worker = self.start().spawn(self.props({"process.handler-timeout": "2s"}))
        stream, _ = await open_stream(worker)
        with self.assertRaisesRegex(motet.Error, "has not returned within process.handler-timeout"):
            await anext(stream)

    async def test_process_that_a_producer_blocks_after_its_reader_has_left_is_replaced(self):
        worker = self.start().spawn(self.props({"process.handler-timeout": "2s"}))
        stream, first = await open_stream(worker, "block")
        await until((self.folder / "blocks").exists)
        await stream.aclose()
        worker.tell(Job("note"))
        await until(lambda: not exists(first.pid))
        await self.answer(worker)

    async def test_producer_that_waits_for_its_reader_does_not_hang(self):
        worker = self.start().spawn(self.props({"process.handler-timeout": "2s"}))
        self.release()
        await ask(worker)
        stream = worker.stream(Job("stream"), PATIENCE, window=1)
        await asyncio.sleep(4)  # twice the limit
        self.assertEqual(await count(stream), 2)

    async def test_worn_process_works_until_its_successor_runs(self):
        worker = self.start().spawn(self.props({"process.max-messages": 3}))
        pid = (await ask(worker)).pid
        (self.folder / "slow").touch()
        await asyncio.gather(*await send(worker, numbers=range(2)))
        await until(lambda: self.loads() == 2)
        self.assertEqual((await ask(worker)).pid, pid)
        self.release()
        await until(lambda: not exists(pid))
        self.assertNotEqual((await ask(worker)).pid, pid)
        self.assertEqual(self.log.problems(), [])

    async def test_large_process_is_recycled(self):
        worker = self.start().spawn(self.props({"process.max-memory": "150MiB"}))
        pid = (await ask(worker, "grow")).pid
        await until(lambda: not exists(pid))
        await self.logged("is recycled: it has .* process.max-memory")
        self.assertNotEqual((await ask(worker)).pid, pid)

    async def test_process_with_an_open_ask_is_not_idle(self):
        system = self.start()
        worker = system.spawn(self.props({"process.idle-timeout": "100ms"}))
        kept = await self.hold(worker, "keep")
        other = (await ask(system.spawn(self.props({"process.idle-timeout": "200ms"})))).pid
        await until(lambda: not exists(other))
        self.assertEqual((await ask(worker, "answer")).pid, (await kept).pid)

    async def test_node_is_not_ready_until_a_worker_runs(self):
        system = self.start()
        system.spawn(in_process("sleep 3600", {"process.affects-readiness": "off"}))
        self.assertEqual(problem(system), "")
        (self.folder / "missing").touch()
        system.spawn(motet.pool(self.props(), routing.Balancing(), 1), "models")
        self.assertIn("/user/models has no worker process that runs", problem(system))
        await until(lambda: "model.onnx" in problem(system))
        (self.folder / "missing").unlink()
        await until(lambda: not problem(system))

    async def test_process_whose_actor_restarts_gets_no_jobs_and_is_not_ready(self):
        system = self.start()
        pool, (first, second) = await self.pool(routing.Balancing(), 2, {"process.environment.RESTARTS": "1"}, system)
        one, other = await routees(pool)
        (self.folder / "slow").touch()
        await codes(await send(one, "fail"))
        await until(lambda: self.log.find("failed and is restarted"))
        self.assertEqual({(await ask(pool)).pid for _ in range(10)}, {second.pid})
        self.assertEqual(problem(system), "")
        await codes(await send(other, "fail"))
        await until(lambda: "has no worker process that runs" in problem(system))
        self.release()
        await until(lambda: not problem(system))
        again = await ask(one)
        self.assertEqual(again.pid, first.pid)
        self.assertNotEqual(again.instance, first.instance)

    async def test_process_whose_restart_hangs_is_replaced(self):
        worker = self.start().spawn(self.props({"process.environment.RESTARTS": "1", "process.start-timeout": "4s"}))
        pid = (await ask(worker)).pid
        (self.folder / "slow").touch()
        await codes(await send(worker, "fail"))
        await self.logged(f"worker process {pid} .*it has not restarted its actor within process.start-timeout")
        self.release()
        self.assertNotEqual((await ask(worker)).pid, pid)

    async def test_timeout_says_that_no_process_runs(self):
        worker = self.start().spawn(in_process("sleep 3600", {"process.stop-timeout": "100ms"}))
        with self.assertRaisesRegex(motet.Error, "which has no worker process that runs"):
            await worker.ask(Job(), timeout=1)

    async def test_progress_is_logged_before_its_line_ends(self):
        await ask(self.start().spawn(self.props()), "progress")
        await self.logged(r"\]: loading: 20%$")


class Sickness(Models):
    """Each routee has the device with its index."""

    async def devices(self, logic, size=4, system=None):
        return await self.pool(logic, size, {"process.environment.DEVICE": "{index}"}, system)

    async def failures(self, pool, action="", callers=8):
        """Returns how many of 1,000 requests fail."""
        numbers = iter(range(1000))

        async def stream(number):
            await count(pool.stream(Job(action, number), PATIENCE))

        async def call():
            requests = (stream(number) if action else ask(pool, "", number) for number in numbers)
            return [(await codes([request]))[0] for request in requests]

        return sum(code != Code.OK for each in await asyncio.gather(*(call() for _ in range(callers))) for code in each)


class Ejection(Sickness):
    async def test_only_a_broken_worker_is_replaced_and_named(self):
        pool, first = await self.devices(routing.Balancing(), system=self.start_with_console())
        self.assertEqual(set(await codes(await send(pool, "fail", range(40)))), {Code.FAILED})
        self.assertEqual(await self.failures(pool), 0)
        self.assertEqual(self.loads(), 4)
        (self.folder / "broken.2").touch()
        self.assertLess(await self.failures(pool), 50)
        (sick,) = await self.problems("sick")
        self.assertRegex(sick["text"], "with the index 2, was taken out: it has failed")
        await until(lambda: self.loads() == 5)
        self.assertEqual([exists(reply.pid) for reply in first], [True, True, False, True])


class Sicknesses(Sickness):
    async def test_broken_worker_fails_few_requests_with_each_logic(self):
        self.release()
        for logic, action, callers in (
            (routing.Balancing(), "stream", 16),
            (routing.RoundRobin(), "", 1000),
            (routing.ConsistentHashing("number"), "", 8),
            (routing.Affinity("number"), "", 8),
        ):
            with self.subTest(logic):
                system = self.start()
                pool, first = await self.devices(logic, system=system)
                (self.folder / "broken.1").touch()
                self.assertLess(await self.failures(pool, action, callers), 50)
                (self.folder / "broken.1").unlink()
                await system.close()

    async def test_broken_worker_that_takes_batches_fails_few_requests(self):
        self.release()
        props = self.batcher({"process.environment.DEVICE": "{index}"})
        pool = self.start().spawn(motet.pool(props, routing.Balancing(), 4))
        await asyncio.gather(*map(ask, await routees(pool)))
        (self.folder / "broken.1").touch()
        self.assertLess(await self.failures(pool, callers=1000), 40)

    async def test_process_whose_batch_calls_exit_is_replaced(self):
        props = in_process(COMMAND, None, motet.Props.of_type("test.Quitter", ""))
        pool, pids = self.start().spawn(motet.pool(props, routing.Balancing(), 1)), set()
        for _ in range(3):
            pids.add(pid := (await ask(pool)).pid)
            await codes([*await send(pool, "", range(4)), *await send(pool, "exit"), *await send(pool, "", range(4))])
            await until(lambda pid=pid: not exists(pid))
        self.assertEqual((len(pids), len(await routees(pool))), (3, 1))
        with self.assertRaisesRegex(motet.Error, "SystemExit|exited with code 1"):
            await count(pool.stream(Done("", 0, 0, ""), PATIENCE))

    async def test_broken_worker_that_is_ready_first_does_not_drain_the_queue(self):
        (self.folder / "broken.1").touch()
        for logic in routing.Balancing(), routing.RoundRobin():
            with self.subTest(logic):
                (self.folder / "slow").touch()
                (self.folder / "begun").unlink(missing_ok=True)
                system = self.start()
                pool = system.spawn(motet.pool(self.props({"process.environment.DEVICE": "{index}"}), logic, 4))
                failures = asyncio.create_task(self.failures(pool, callers=1000))
                await until(lambda: len(self.begun()) >= 12)  # that takes several pauses
                self.release()
                self.assertLess(await failures, 50)
                await system.close()

    async def test_one_bad_key_ejects_no_worker(self):
        pool, first = await self.devices(routing.ConsistentHashing("number"), 2)
        bad = await ask(pool, "", 0)
        good = [number for number in range(1, 100) if (await ask(pool, "", number)).pid != bad.pid]
        for number in good * 4:
            self.assertEqual(await codes([ask(pool, "fail", 0), ask(pool, "", number)]), [Code.FAILED, Code.OK])
        self.assertEqual((await ask(pool, "", 0)).pid, bad.pid)

    async def test_worker_that_reports_a_problem_gets_no_work_and_is_replaced(self):
        pool, first = await self.devices(routing.Balancing(), 2, self.start_with_console())
        routee = (await routees(pool))[0]
        await ask(routee, "report")
        (sick,) = await self.problems("sick")
        self.assertRegex(sick["text"], f"worker process {first[0].pid} .* it reports device: is not usable")
        self.assertNotIn(first[0].pid, {reply.pid for reply in await asyncio.gather(*await send(pool, "", range(20)))})
        successor = await ask(routee)
        self.assertEqual((successor.device, exists(first[0].pid)), ("0", False))

    async def test_worker_that_recovers_at_once_stays(self):
        system = self.start()
        worker = system.spawn(self.props())
        pid = (await ask(worker, "report")).pid
        await until(lambda: "it reports device: is not usable" in problem(system))
        self.release()
        self.assertEqual((await ask(worker)).pid, pid)

    async def test_start_lasts_while_the_worker_reports_a_problem(self):
        (self.folder / "warming").touch()
        worker = self.start_with_console().spawn(self.props())
        tasks = await send(worker)
        await self.problems("sick", lambda found: found and found[0]["age"] > 6)  # longer than the time to recover
        self.assertEqual(self.begun(), [])
        (self.folder / "warming").unlink()
        self.assertEqual((await codes(tasks), self.loads()), ([Code.OK], 1))


class Room(Models):
    async def test_keys_of_a_lost_process_go_to_another_one_and_return(self):
        for logic in routing.ConsistentHashing("number"), routing.Affinity("number"):
            with self.subTest(logic):
                pool, first = await self.pool(logic)
                owners = [(await ask(pool, "", number)).pid for number in range(40)]
                (self.folder / "release").unlink(missing_ok=True)
                key = 1000 + self.loads()
                lost = (await ask(pool, "", key)).pid
                (self.folder / "begun").unlink()
                fatal, waiting = await self.hold(pool, "hold", key), await send(pool, "", [key] * 3)
                (self.folder / "slow").touch()
                os.kill(lost, signal.SIGKILL)
                self.assertEqual(await codes([fatal, *waiting]), [Code.FAILED] + [Code.OK] * 3)
                self.assertEqual(set(await codes(await send(pool, "", range(40)))), {Code.OK})
                self.release()
                await asyncio.gather(*map(ask, await routees(pool)))
                now = [(await ask(pool, "", number)).pid for number in range(40)]
                self.assertEqual([pid not in owners for pid in now], [pid == lost for pid in owners])

    async def test_process_gets_no_more_than_its_mailbox_accepts(self):
        self.release()
        system = self.start()
        for limit in {"actor.mailbox-size": "256KiB"}, {"actor.mailbox-capacity": 3}:
            props = self.batcher({"process.environment.SETTINGS": json.dumps(limit)})
            pool = system.spawn(motet.pool(props, routing.Balancing(), 1))
            asks = [pool.ask(Job(padding=bytes(100_000)), PATIENCE) for _ in range(30)]
            self.assertEqual(set(await codes(asks)), {Code.OK})

    async def test_jobs_of_two_types_form_full_batches_in_a_process(self):
        self.release()
        system = self.start()
        for props in self.batcher(), motet.pool(self.batcher(), routing.Balancing(), 1):
            target = system.spawn(props)
            jobs = [Job(), Done("", 0, 0, "")] * 160
            sizes = [reply.number for reply in await asyncio.gather(*(target.ask(job, PATIENCE) for job in jobs))]
            self.assertGreater(sizes.count(8), 240)


if __name__ == "__main__":
    unittest.main()
