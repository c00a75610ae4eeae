"""Restarts each node of the pipeline while orders flow, and then checks the receipts."""

import asyncio
import collections
import pathlib
import tempfile

from motet.testkit import ProcessKit, await_until

PROGRAMS = {  # the command of each node, and its exit code after a close that has lost nothing
    1: ("./orders", 0),
    2: ("java --enable-native-access=ALL-UNNAMED Pricer.java", 143),  # as every JVM after SIGTERM
    3: ("java --enable-native-access=ALL-UNNAMED Pricer.java", 143),
    4: ("python3 customers.py", 0),
    5: ("python3 customers.py", 0),
    6: ("./printer", 0),
}
SOURCE, SINK = 1, 6
SETTINGS = "MOTET_ACTOR__MAILBOX_CAPACITY=10 MOTET_LOG__LEVEL=warning"
PATIENCE = 120


class Pipeline:
    def __init__(self, kit, folder):
        self.kit, self.folder = kit, pathlib.Path(folder)

    def output(self, node):
        """Returns the words of each whole line that the processes of this node have printed."""
        file = self.folder / str(node)
        file.touch()
        return [line.split() for line in file.read_text().split("\n")[:-1]]

    def placed(self):
        return sum(int(placed) for placed, *_ in self.output(SOURCE))

    def start(self, node):
        command = PROGRAMS[node][0] + (f" {self.placed()}" if node == SOURCE else "")
        self.kit.start(node, f"env {SETTINGS} sh -c 'exec {command} >>{self.folder}/{node}'")

    async def stop(self, node):
        self.kit.terminate(node)
        await await_until(lambda: self.kit.exit_code(node) is not None, PATIENCE)
        assert self.kit.exit_code(node) == PROGRAMS[node][1], (node, self.kit.exit_code(node))

    async def wait_for_lines(self, node, count):
        await await_until(lambda: len(self.output(node)) >= count, PATIENCE)

    async def restart(self, node):
        await self.stop(node)
        lines = len(self.output(node))
        self.start(node)
        if node != SOURCE:  # It must be ready before the other node of its stage stops.
            await self.wait_for_lines(node, lines + 1)
        await self.wait_for_lines(SINK, max(len(self.output(SINK)), self.placed()) + 200)


def check(receipts, placed):
    assert sorted(int(number) for number, *_ in receipts) == list(range(placed))
    orders, totals = collections.Counter(), collections.Counter()
    for number, customer, count, total in sorted(receipts, key=lambda receipt: int(receipt[2])):
        orders[customer] += 1
        totals[customer] += 100 + int(number) % 900
        assert (int(count), int(total)) == (orders[customer], totals[customer]), customer


async def main():
    with tempfile.TemporaryDirectory() as folder, ProcessKit(len(PROGRAMS)) as kit:
        pipeline = Pipeline(kit, folder)
        for node in PROGRAMS:
            pipeline.start(node)
        for node in PROGRAMS.keys() - {SOURCE}:
            await pipeline.wait_for_lines(node, 1)

        for node, (command, _) in PROGRAMS.items():
            await pipeline.restart(node)
            print(f"restarted node {node}: {command.split()[-1]}", flush=True)

        for node in PROGRAMS:  # from the source to the sink, so that the pipeline runs empty
            await pipeline.stop(node)
        check(pipeline.output(SINK), pipeline.placed())
        refused = [int(words[2]) for words in pipeline.output(SOURCE)]
        assert all(refused), "the source has never had to wait"
        print(
            f"{pipeline.placed()} orders were counted once, and {sum(refused)} tells were refused"
        )


asyncio.run(main())
