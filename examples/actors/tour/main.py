"""Starts the other four processes, orders from them, and kills one."""

import asyncio
import contextlib
import os
import pathlib
import signal
import subprocess

import motet

PROGRAMS = {  # the command and the roles
    "Go-1": ("./till", "till"),
    "Go-2": ("./till", "till"),
    "C++": ("./cook", "cook"),
    "Java": ("java --enable-native-access=ALL-UNNAMED Cook.java", "cook,printer"),
}


@motet.message("cafe.Order")
class Order:
    what: str


@motet.message("cafe.Dish")
class Dish:
    what: str
    cook: str
    till: int  # the id of its process


@motet.message("cafe.Receipt")
class Receipt:
    number: int


class Waiter(motet.Actor):
    """Has a child on another node, and restarts it when it fails."""

    def __init__(self, address):
        self.address = address

    def pre_start(self, context):
        printer = motet.Props.of_type("cafe.Printer").on_node(self.address)
        self.printer = context.spawn(printer.supervised(max_retries=3), "printer")

    @motet.handles(Dish)
    def serve(self, context, _):
        context.forward(self.printer)


def settings(name):
    pathlib.Path(f"{name}.jsonl").unlink(missing_ok=True)
    return {
        "cluster.min-members": "5",
        "log.level": "off",
        "trace.export": "file",
        "trace.file": f"{name}.jsonl",
    }


@contextlib.contextmanager
def running(name, seed):
    command, roles = PROGRAMS[name]
    variables = {
        "MOTET_" + key.upper().replace(".", "__").replace("-", "_"): value
        for key, value in (settings(name) | {"cluster.roles": roles}).items()
    }
    with subprocess.Popen([*command.split(), seed], env=os.environ | variables) as process:
        try:
            yield
        finally:
            process.terminate()


async def order(till, waiter, what):
    for attempts_left in reversed(range(20)):
        try:
            dish = await till.ask(Order(what), timeout=3)
            break
        except motet.Error:  # a crash can lose a message, so the sender repeats it
            if not attempts_left:
                raise
            await asyncio.sleep(1)
    try:
        receipt = f"receipt {(await waiter.ask(dish)).number}"
    except motet.FailedError as error:
        receipt = f"the printer has failed: {error}"
    print(f"{what}: sold by process {dish.till}, made in {dish.cook}, {receipt}")
    return dish


async def main():
    with contextlib.ExitStack() as processes:
        async with motet.System(settings("Python")) as system:
            system.cluster.join(system.address)  # founds the cluster, and is its seed node
            for name in PROGRAMS:
                processes.enter_context(running(name, system.address))
            await system.cluster.wait_up(120)
            members = system.cluster.state().members
            print(len(members), "members have met by gossip")

            till = system.spawn(motet.singleton(None, role="till"), "till")  # only sends
            [java] = (member for member in members if "printer" in member.roles)
            waiter = system.spawn(motet.Props(Waiter, java.address), "waiter")
            with system.span("breakfast") as span:
                trace = span.traceparent.split("-")[1]
                await order(till, waiter, "tea")
                dish = await order(till, waiter, "toast")
                print("killing process", dish.till)
                os.kill(dish.till, signal.SIGKILL)
                await order(till, waiter, "eggs")
                await order(till, waiter, "coffee")

    files = [file for file in pathlib.Path().glob("*.jsonl") if trace in file.read_text()]
    print("one trace has spans in", ", ".join(sorted({file.stem.split("-")[0] for file in files})))


asyncio.run(main())
