"""Restarts each node of the pipeline while orders flow, and then checks the receipts."""

import asyncio
import collections
import pathlib
import tempfile

from motet.testkit import ProcessKit, await_until

PROGRAMS = {  # the command of each node, and its exit code after a close that has lost nothing
    1: ("./orders", 0),
    2: ("java --enable-native-access=ALL-UNNAMED Pricer", 143),  # as every JVM after SIGTERM
    3: ("java --enable-native-access=ALL-UNNAMED Pricer", 143),
    4: ("python3 customers.py", 0),
    5: ("python3 customers.py", 0),
    6: ("./printer", 0),
}
SOURCE, SINK = 1, 6
SETTINGS = [
    "MOTET_ACTOR__MAILBOX_CAPACITY=10",
    "MOTET_REMOTE__QUEUE_SIZE=64KiB",
    "MOTET_ACTOR__GRACE_PERIOD=100s",  # for the waiting orders of a pricer on a busy machine
    "MOTET_LOG__LEVEL=warning",  # leaves out the refused tells
]
PATIENCE = 120


class Pipeline:
    def __init__(self, kit, folder):
        self.kit = kit
        self.files = {node: pathlib.Path(folder, str(node)) for node in PROGRAMS}  # their output
        for file in self.files.values():
            file.touch()

    def lines(self, node):
        return self.files[node].read_bytes().count(b"\n")

    def output(self, node):
        return [line.split() for line in self.files[node].read_text().splitlines()]

    def placed(self):
        return sum(int(placed) for placed, *_ in self.output(SOURCE))

    def start(self, node):
        command = PROGRAMS[node][0] + (f" {self.placed()}" if node == SOURCE else "")
        self.kit.start(node, ["env", *SETTINGS, "sh", "-c", f"exec {command} >>{self.files[node]}"])

    async def stop(self, node):
        self.kit.terminate(node)
        await await_until(lambda: self.kit.exit_code(node) is not None, PATIENCE)
        assert self.kit.exit_code(node) == PROGRAMS[node][1], (node, self.kit.exit_code(node))

    async def wait_for_lines(self, node, count):
        await await_until(lambda: self.lines(node) >= count, PATIENCE)

    async def restart(self, node):
        await self.stop(node)
        lines = self.lines(node)
        self.start(node)
        if node != SOURCE:  # It must be ready before the other node of its stage stops.
            await self.wait_for_lines(node, lines + 1)
        await self.wait_for_lines(SINK, max(self.lines(SINK), self.placed()) + 200)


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
        refused = sum(int(words[2]) for words in pipeline.output(SOURCE))
        assert refused, "the source has never had to wait"
        print(f"{pipeline.placed()} orders were counted once, and {refused} tells were refused")


asyncio.run(main())
