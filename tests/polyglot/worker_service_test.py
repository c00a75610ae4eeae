"""Worker processes in a deployed service: behind a mapped port, while they start or are recycled, and at its end.

worker_service_test.py BUILD_FOLDER [CLASS]
"""

import asyncio
import contextlib
import os
import pathlib
import shlex
import signal
import unittest

from worker_pools_test import COMMAND, Models, ask, count, open_stream, send
from workers_test import PATIENCE, exists, until

# isort: split
# The imports above have put these modules on the path.
from model import Done

import motet
from motet import routing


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


class Lifetimes(Models):
    async def test_a_crash_of_a_successor_cuts_no_stream_of_the_recycled_process(self):
        worker = self.start().spawn(self.props({"process.max-memory": "150MiB"}))
        stream, first = await open_stream(worker)
        await ask(worker, "grow")
        async with asyncio.timeout(PATIENCE):
            while (reply := await ask(worker)).pid == first.pid:
                await asyncio.sleep(0.02)
        os.kill(reply.pid, signal.SIGKILL)
        await self.logged("signal 9")
        (task,) = await send(worker)  # it starts the next instance of the proxy
        self.release()
        self.assertEqual(await count(stream), 1)
        self.assertNotIn((await task).pid, (first.pid, reply.pid))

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

    async def test_a_close_also_ends_a_successor_that_still_starts(self):
        system = self.start()
        worker = system.spawn(self.props({"process.max-memory": "150MiB", "process.stop-timeout": "200ms"}))
        await ask(worker)
        (self.folder / "slow").touch()
        await ask(worker, "grow")
        await until(lambda: self.loads() == 2)
        await system.close()
        self.assertFalse(any(exists(path.suffix[1:]) for path in self.folder.glob("loads.*")))


class Closing(Models):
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
