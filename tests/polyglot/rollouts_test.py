"""Planned changes of worker processes cut no request: a rollout, a close, and a signal to all processes.

rollouts_test.py BUILD_FOLDER [CLASS]
"""

import asyncio
import contextlib
import json
import os
import pathlib
import shlex
import signal
import subprocess
import unittest

from worker_pools_test import COMMAND, Models, ask, count, open_stream, routees, send
from workers_test import BUILD, HERE, PATIENCE, exists, until

# isort: split
# The imports above have put these modules on the path.
from model import Done, Job

import motet
from motet import Code, routing
from motet.router import ReplaceWorkers, WorkersReplaced

OLD = {"process.environment.DEVICE": "old {index}"}
NEW = {"DEVICE": "new {index}"}


def failing_at(index):
    """Returns a command whose process cannot start if it has this index."""
    return ("sh", "-c", f'[ "$DEVICE" != "new {index}" ] && exec /usr/bin/python3 {HERE}/python/model.py')


async def devices(pool):
    return sorted([(await ask(routee)).device for routee in await routees(pool)])


class Planned(Models):
    @contextlib.asynccontextmanager
    async def load(self, target):
        """Gives the replies to the asks of four callers. None may fail."""
        replies, has_ended = [], False

        async def call():
            while not has_ended:
                replies.append(await ask(target))
                await asyncio.sleep(0.02)

        async with asyncio.TaskGroup() as callers:
            for _ in range(4):
                callers.create_task(call())
            try:
                yield replies
            finally:
                has_ended = True

    def replace(self, target, **changes):
        return asyncio.create_task(target.ask(ReplaceWorkers(**changes), PATIENCE))


class Replacing(Planned):
    async def test_old_processes_work_until_all_new_ones_run_and_then_finish_their_streams(self):
        pool, first = await self.pool(routing.Balancing(), settings=OLD)
        stream, _ = await open_stream(pool)
        (self.folder / "slow").touch()
        async with self.load(pool) as replies:
            replaced = self.replace(pool, environment=NEW)
            await until(lambda: self.loads() == 4)
            self.assertIn("old", (await ask(pool)).device)
            with self.assertRaisesRegex(motet.Error, "are being replaced already"):
                await self.replace(pool)
            (self.folder / "slow").unlink()
            await until(lambda: "new" in replies[-1].device and sum(exists(reply.pid) for reply in first) == 1)
            self.assertFalse(replaced.done())
            self.release()
            self.assertEqual((await count(stream), await replaced), (1, WorkersReplaced(2)))
        self.assertFalse(any(exists(reply.pid) for reply in first))
        pool.tell(motet.router.AdjustPoolSize(1))
        self.assertEqual(await devices(pool), ["new 0", "new 1", "new 2"])
        self.assertEqual(self.log.problems(), [])

    async def test_one_at_a_time_a_process_exits_before_its_successor_starts(self):
        pool, first = await self.pool(routing.RoundRobin(), settings=OLD)
        (self.folder / "slow").touch()
        async with self.load(pool) as replies:
            replaced = self.replace(pool, environment=NEW, one_at_a_time=True)
            await until(lambda: self.loads() == 3)
            self.assertEqual({reply.device for reply in first if exists(reply.pid)}, {"old 1"})
            await asyncio.gather(*(ask(pool) for _ in range(4)))
            self.assertFalse(any("new" in reply.device for reply in replies))
            self.release()
            self.assertEqual(await replaced, WorkersReplaced(2))
        self.assertEqual(await devices(pool), ["new 0", "new 1"])
        self.assertEqual(self.log.problems(), [])

    async def test_old_processes_stay_if_one_new_one_cannot_start(self):
        pool, first = await self.pool(routing.Balancing(), settings=OLD)
        async with self.load(pool) as replies:
            with self.assertRaisesRegex(motet.Error, "with the index 1 cannot start: .* exited with code 1"):
                await self.replace(pool, command=failing_at(1), environment=NEW)
        self.assertLessEqual({reply.pid for reply in replies}, {reply.pid for reply in first})
        self.assertEqual([await ask(routee) for routee in await routees(pool)], first)

    async def test_the_command_replaces_a_single_worker_and_reports_a_failure(self):
        worker = self.start_with_console().spawn(self.props(OLD), "model")
        await ask(worker)

        async def run(*arguments):
            command = [BUILD / "cli/motet", "replace", "--json", "--socket", self.folder / "socket", *arguments]
            ended = await asyncio.to_thread(subprocess.run, command, stdout=subprocess.PIPE)
            return ended.returncode, json.loads(ended.stdout)

        done = {"state": "done", "replaced": 1, "workers": 1}
        self.assertEqual(await run("/user/model", "--one-at-a-time", "--env", "DEVICE=new {index}"), (0, done))
        for arguments, text in (
            (["/user/model", "--", *failing_at(0)], "exited with code 1"),
            (["/user/model", "--", "no-such-program"], "was not found in PATH"),
            (["/user/other"], "no actor at"),
        ):
            code, reply = await run(*arguments)
            self.assertEqual(code, 1)
            self.assertIn(text, reply["error"]["message"])
        self.assertEqual((await ask(worker)).device, "new 0")

    async def test_another_node_cannot_choose_the_command(self):
        pool, first = await self.pool(routing.RoundRobin(), 1)
        far = self.start().ref(pool.path)
        for message in ReplaceWorkers(("false",)), motet.router.Broadcast(ReplaceWorkers(("false",))):
            with self.assertRaises(motet.Error) as refused:
                await far.ask(message, PATIENCE)
            self.assertEqual(refused.exception.code, Code.MALFORMED)
        self.assertEqual([await ask(far)], first)


class Trying(Planned):
    async def fail_a_rollout(self, **order):
        pool, first = await self.pool(routing.Balancing(), settings=OLD)
        for index in range(2):
            (self.folder / f"broken.new {index}").touch()
        replaced, failures = self.replace(pool, environment=NEW, **order), 0
        while not replaced.done():
            failures += isinstance((await asyncio.gather(ask(pool), return_exceptions=True))[0], motet.Error)
            await asyncio.sleep(0.01)
        with self.assertRaisesRegex(motet.Error, "were not replaced, because the new one with the index . has failed"):
            await replaced
        self.assertLess(failures, 40)
        self.assertEqual(await devices(pool), ["old 0", "old 1"])
        return pool

    async def test_a_model_that_fails_its_jobs_gives_way_to_the_old_processes(self):
        await self.fail_a_rollout()
        self.assertEqual(self.loads(), 4)  # these have kept running

    async def test_a_model_that_never_answers_gives_way_too(self):
        pool, (first,) = await self.pool(routing.RoundRobin(), 1, OLD)
        (self.folder / "mute.new 0").touch()
        replaced = self.replace(pool, environment=NEW)
        while not replaced.done():
            await asyncio.gather(pool.ask(Job("", 0), 0.5), return_exceptions=True)
        with self.assertRaisesRegex(motet.Error, "has failed too many jobs"):
            await replaced
        self.assertEqual((await ask(pool)).pid, first.pid)

    async def test_one_at_a_time_it_gets_no_further_than_the_first_worker(self):
        await self.fail_a_rollout(one_at_a_time=True)

    async def test_a_pool_with_little_traffic_gives_it_to_the_new_model(self):
        pool, _ = await self.pool(routing.Balancing(), 3, OLD)
        replaced = self.replace(pool, environment=NEW, one_at_a_time=True)
        await until(lambda: self.loads() == 4)
        stream, _ = await open_stream((await routees(pool))[0])
        await ask(pool)  # goes to another worker, and the pool prefers the one that it has chosen last
        self.release()
        await count(stream)
        for index in range(3):
            (self.folder / f"broken.new {index}").touch()
        while not replaced.done():
            await asyncio.gather(ask(pool), return_exceptions=True)
            await asyncio.sleep(0.05)  # paces the traffic; a pool that is kept busy uses all its workers anyway
        with self.assertRaisesRegex(motet.Error, "with the index 0 has failed"):
            await replaced

    async def test_the_successor_of_a_process_without_jobs_is_compared_with_the_rest_of_the_pool(self):
        pool = self.start().spawn(motet.pool(self.props(OLD), routing.RoundRobin(), 2))
        unused, used = await routees(pool)
        self.assertEqual((await ask(used)).device, "old 1")
        await until(lambda: self.loads() == 2)
        (self.folder / "broken.new 0").touch()
        replaced = self.replace(pool, environment=NEW, one_at_a_time=True)
        await until(lambda: self.loads() == 3)
        while not replaced.done():
            await asyncio.gather(ask(unused), return_exceptions=True)
        with self.assertRaisesRegex(motet.Error, "with the index 0 has failed"):
            await replaced
        self.assertEqual(await devices(pool), ["old 0", "old 1"])


class BehindAMappedPort(Models):
    async def test_the_parent_and_other_nodes_get_replies_and_streams(self):
        """Only the mapped port of the parent leads into its container, and nothing from the inside leads there."""
        connections = []

        async def copy(reader, writer):
            with contextlib.suppress(OSError), contextlib.closing(writer):
                while data := await reader.read(65536):
                    writer.write(data)

        async def forward(reader, writer):
            connections.append(writer)
            with contextlib.suppress(OSError, asyncio.CancelledError):
                answers, requests = await asyncio.open_connection("127.0.0.3", port)
                await asyncio.gather(copy(reader, requests), copy(answers, writer))

        mapping = await asyncio.start_server(forward, "127.0.0.2", 0)
        self.addCleanup(mapping.close)
        port = mapping.sockets[0].getsockname()[1]
        outside = {"remote.host": "127.0.0.2", "remote.port": port, "remote.unix-socket": "off"}
        parent = self.start({**outside, "remote.bind-host": "127.0.0.3"})
        worker = await ask(parent.spawn(self.props(), "model"))
        self.assertEqual(connections, [])

        caller = self.start({"remote.unix-socket": "off"})
        model = caller.ref(f"{parent.address}/user/model")
        self.assertEqual((await ask(model)).pid, worker.pid)
        stream, _ = await open_stream(model, "long", window=2)
        self.assertEqual(await count(stream), 299)
        with self.assertRaisesRegex(motet.Error, "no such layer"):
            await ask(model, "fail")
        self.assertEqual([peer.address for peer in caller.peers() if peer.state == "active"], [parent.address])


class Recovering(Planned):
    async def test_one_at_a_time_a_failure_takes_the_replaced_workers_back(self):
        pool, _ = await self.pool(routing.RoundRobin(), settings=OLD)
        async with self.load(pool) as replies:
            with self.assertRaisesRegex(motet.Error, "with the index 1 cannot start"):
                await self.replace(pool, command=failing_at(1), environment=NEW, one_at_a_time=True)
        self.assertIn("new 0", {reply.device for reply in replies})
        pool.tell(motet.router.AdjustPoolSize(1))
        self.assertEqual(await devices(pool), ["old 0", "old 1", "old 2"])

    async def test_a_worker_that_cannot_start_is_mended_by_a_new_command(self):
        broken = self.props(OLD).with_setting("process.command", "false")
        worker = self.start().spawn(broken)
        await self.logged("exited with code 1")
        command = ("/usr/bin/python3", f"{HERE}/python/model.py")
        self.assertEqual(await self.replace(worker, command=command), WorkersReplaced(1))
        self.assertEqual((await ask(worker)).device, "old 0")

    async def test_an_old_process_that_crashes_meanwhile_is_replaced_too(self):
        pool, (first,) = await self.pool(routing.RoundRobin(), 1, OLD)
        (self.folder / "slow").touch()
        replaced = self.replace(pool, environment=NEW)
        await until(lambda: self.loads() == 2)
        os.kill(first.pid, signal.SIGKILL)
        await self.logged("signal 9")
        self.release()
        self.assertEqual(await replaced, WorkersReplaced(1))
        self.assertEqual(await devices(pool), ["new 0"])

    async def test_a_crash_of_the_new_process_cuts_no_stream_of_the_old_one(self):
        pool, (first,) = await self.pool(routing.RoundRobin(), 1, OLD)
        stream, _ = await open_stream(pool)
        replaced = self.replace(pool, environment=NEW)
        while (reply := await ask(pool)).pid == first.pid:
            await asyncio.sleep(0.02)
        for _ in range(60):  # it passes its trial with the first 20
            await ask(pool)
            await asyncio.sleep(0.02)
        os.kill(reply.pid, signal.SIGKILL)
        await self.logged("signal 9")
        tasks = await send(pool)  # it starts the next instance of the proxy
        self.release()
        self.assertEqual((await count(stream), await replaced), (1, WorkersReplaced(1)))
        self.assertEqual((await tasks[0]).device, "new 0")

    async def test_a_worker_outlives_the_script_that_has_started_it(self):
        system = self.start()
        script = shlex.join(["sh", "-c", f"{COMMAND}; echo done"])
        worker = system.spawn(self.props().with_setting("process.command", script))
        stream, first = await open_stream(worker)
        shell = os.getpgid(first.pid)
        os.killpg(shell, signal.SIGTERM)
        await until(lambda: ") Z " in pathlib.Path(f"/proc/{shell}/stat").read_text())
        self.assertEqual((await ask(worker)).pid, first.pid)
        self.release()
        self.assertEqual(await count(stream), 1)
        await system.close()
        await until(lambda: not exists(first.pid))

    async def test_a_node_takes_no_keys_until_its_model_is_loaded(self):
        async def where(context, job):
            context.reply(Done(context.system.address, 0, 0, ""))

        async def hosts():
            return {(await ask(first.entity("chats", key))).instance for key in range(20)}

        cluster = {"cluster.enabled": "on", "cluster.url": f"sqlite:{self.folder}/cluster.db"}
        first, second = self.start(cluster), self.start(cluster)
        first.host("chats", where, partitions=4)
        (self.folder / "slow").touch()
        second.spawn(self.props())
        second.host("chats", where, partitions=4)
        await second.cluster.wait_up(PATIENCE)
        await until(lambda: self.loads() == 1)
        for _ in range(50):
            self.assertEqual(await hosts(), {first.address})
        self.release()
        async with asyncio.timeout(PATIENCE):
            while await hosts() != {first.address, second.address}:
                await asyncio.sleep(0.1)

    async def test_a_close_ends_a_rollout_and_all_its_processes(self):
        system = self.start()
        pool, _ = await self.pool(routing.RoundRobin(), 1, {"process.stop-timeout": "200ms"}, system)
        (self.folder / "slow").touch()
        replaced = self.replace(pool)
        await until(lambda: self.loads() == 2)
        await system.close()
        with self.assertRaises(motet.Error):
            await replaced
        self.assertFalse(any(exists(path.suffix[1:]) for path in self.folder.glob("loads.*")))


class Closing(Planned):
    async def test_signals_to_a_worker_and_the_close_of_its_parent_cut_no_stream(self):
        system = self.start()
        pool, (first,) = await self.pool(routing.Balancing(), 1, system=system)
        streams = [(await open_stream(target))[0] for target in (pool, self.start().ref(pool.path))]
        for number in signal.SIGTERM, signal.SIGINT, signal.SIGHUP:
            os.kill(first.pid, number)
        self.assertEqual(await ask(pool), first)
        counts = asyncio.gather(*map(count, streams))
        system.shutdown.add("calls-done", "release", lambda: asyncio.get_running_loop().call_later(0.2, self.release))
        await system.close()
        self.assertEqual(await counts, [1, 1])
        self.assertEqual(self.log.problems(), [])


if __name__ == "__main__":
    unittest.main()
