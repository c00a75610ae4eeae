"""A large cluster on one machine: large_test.py BUILD_FOLDER

100 processes with 1,000 partitions form a cluster from a SQLite file, lose the oldest 30, and go on. This process is
one of them, and asks the partitions. The test prints the times and the costs.
"""

import asyncio
import os
import pathlib
import subprocess
import sys
import tempfile
import time

sys.path.insert(1, str(pathlib.Path(sys.argv[1]).resolve() / "python"))

import motet  # noqa: E402

MEMBERS = 100
LOST = 30
GROUP = 10  # processes that start together
PARTITIONS = 1000
KEYS = 3000
PATIENCE = 600  # seconds for each wait

# With 50 nodes for each processor, a node can stand still for longer than the defaults allow.
SETTINGS = {
    "cluster.quorum-lease.duration": "15s",
    "cluster.failure-detector.acceptable-pause": "20s",
    "actor.threads": 1,
    "log.level": "error",
}


@motet.message("large.Where")
class Where:
    key: int
    process: int = 0


def spawn_partitions(system):
    def answer(context, where):
        context.reply(Where(where.key, os.getpid()))

    return system.spawn(motet.partitions(answer, PARTITIONS, key="key"), "places")


async def member(url):
    async with motet.System(SETTINGS | {"cluster.url": url}) as system:
        spawn_partitions(system)
        await system.run_until_terminated()


def processor_time(process):
    fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


async def until_all_serve(system, places, others, began):
    """Waits until just this process and the others are members, and each of them has some of the keys."""
    wanted = {os.getpid(), *(process.pid for process in others)}
    deadline = time.monotonic() + PATIENCE
    while True:
        assert all(process.poll() is None for process in others), "a healthy member has ended"
        if [str(member.status) for member in system.cluster.state().members] == ["up"] * len(wanted):
            answers = await asyncio.gather(*(places.ask(Where(key), timeout=PATIENCE) for key in range(KEYS)))
            if {answer.process for answer in answers} == wanted:
                break
        assert time.monotonic() < deadline, f"waited {PATIENCE} s until {len(wanted)} members have partitions"
        await asyncio.sleep(0.5)
    used = sum(map(processor_time, others)) / len(others)
    print(f"{len(wanted)} serve after {time.monotonic() - began:.0f} s; each has used {used:.1f} s", flush=True)


async def run(url, processes):
    def start(count):
        command = [sys.executable, "-B", __file__, sys.argv[1], url]
        processes.extend(subprocess.Popen(command) for _ in range(count))

    began = time.monotonic()
    start(GROUP - 1)
    async with motet.System(SETTINGS | {"cluster.url": url}) as system:
        places = spawn_partitions(system)
        await until_all_serve(system, places, processes, began)
        while len(processes) < MEMBERS - 1:
            start(GROUP)
            await until_all_serve(system, places, processes, began)
        for process in processes[:LOST]:
            process.kill()
        await until_all_serve(system, places, processes[LOST:], time.monotonic())
        for process in processes[LOST:-1]:
            process.kill()
        await until_all_serve(system, places, processes[-1:], time.monotonic())


def main():
    processes = []
    with tempfile.TemporaryDirectory() as folder:
        try:
            asyncio.run(run(f"sqlite:{folder}/motet.db", processes))
        finally:
            for process in processes:
                process.kill()
                process.wait()


if len(sys.argv) > 2:
    asyncio.run(member(sys.argv[2]))
else:
    main()
