"""Every message to a worker process is handled or becomes a dead letter, while the processes crash and are recycled.

  workers_test.py BUILD FIRST_SEED COUNT

For each seed, a node sends numbered messages to a single worker or to a pool, and closes while some still wait.
Handlers kill their process, and the node kills processes at any moment. These rules must hold:

  sum      no message began twice. Each one that did not begin is a dead letter, and no more than these say "not begun"
  reply    an ask got its own reply, FAILED or NOT_BEGUN. After NOT_BEGUN, its handler never began
  bound    a crash failed no more messages than its process could have been given
  order    a single worker began the messages in the order in which they were sent
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import pathlib
import random
import signal
import sys
import tempfile
from collections import Counter

sys.path.insert(0, os.path.join(os.path.abspath(sys.argv[1]), "python"))

import motet  # noqa: E402  needs the path
from motet import Code, routing  # noqa: E402

PATIENCE = 60
MESSAGES, CRASHES = 3000, 3
#: The logic of the pool, process.max-in-flight, and the most messages that a process then has.
KINDS = [(None, 0, 1000), (routing.Balancing(), 4, 4), (routing.RoundRobin(), 0, 1), (None, 50, 50)]


@motet.message("ledger.Job")
class Job:
    number: int
    is_fatal: bool = False


@motet.message("ledger.Done")
class Done:
    number: int
    process: int


async def work(path: str) -> None:
    def receive(context: motet.Context, job: Job) -> None:
        os.write(begun, b"%d\n" % job.number)
        if job.is_fatal:
            os.kill(os.getpid(), signal.SIGKILL)
        if context.sender is not None:
            context.reply(Done(job.number, os.getpid()))

    begun = os.open(path, os.O_WRONLY | os.O_APPEND)
    async with motet.System() as system:
        system.register_actor("ledger.Worker", receive)
        await system.run_until_terminated()


async def run(seed: int, path: pathlib.Path) -> list[str]:
    chance = random.Random(seed)
    logic, in_flight, most_given = KINDS[seed % len(KINDS)]
    system = motet.System({"cluster.enabled": "off", "log.level": "off"})
    dead: Counter[Code] = Counter()
    count = system.spawn(lambda context, letter: dead.update([letter.cause] if letter.type == "ledger.Job" else []))
    system.events.subscribe(count, motet.DeadLetter)
    props = motet.worker_process(
        motet.Props.of_type("ledger.Worker"), [sys.executable, "-B", __file__, sys.argv[1], str(path)]
    )
    for key, value in {
        "process.max-in-flight": in_flight,
        "process.max-messages": 700,
        "supervision.backoff.max": "100ms",
    }.items():
        props = props.with_setting(key, value)
    target = system.spawn(motet.pool(props, logic, 2) if logic else props)
    asks: dict[int, asyncio.Future[Done]] = {}

    async def send(number: int, is_fatal: bool = False) -> None:
        if chance.random() < 0.5:
            asks[number] = asyncio.ensure_future(target.ask(Job(number, is_fatal), PATIENCE))
            await asyncio.sleep(0)
        else:
            target.tell(Job(number, is_fatal))

    async def settle() -> int:
        """Returns the id of a process, when all workers have finished their messages and run."""
        for routee in (await target.ask(motet.router.GetRoutees(), PATIENCE)).routees if logic else [target]:
            while True:
                with contextlib.suppress(motet.Error):
                    process = (await routee.ask(Job(0), PATIENCE)).process
                    break
                probes.append(routee)
        return process

    probes: list[motet.ActorRef] = []  # one for each Job(0) that has failed
    process, crashes = await settle(), chance.sample(range(1, MESSAGES + 1), CRASHES)
    for number in range(1, MESSAGES + 1):
        await send(number, number in crashes[1:])
        if number == crashes[0]:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
    await asyncio.wait(asks.values())
    await settle()
    await settle()  # a failed ask comes before its dead letter
    for number in range(MESSAGES + 1, MESSAGES + 201):
        await send(number)
    await system.close(PATIENCE)

    begun = [number for number in map(int, path.read_text().split()) if number]
    once, lost = set(begun), MESSAGES + 200 - len(set(begun))
    print(f"seed {seed}: {len(begun)} messages have begun, {dead.total()} dead letters", flush=True)
    found = []
    if len(begun) != len(once) or dead.total() < lost or dead[Code.STOPPED] > lost + len(probes):
        found.append(f"sum: {len(begun) - len(once)} began twice, and {lost} never; dead letters: {dead}")
    for number, outcome in zip(asks, await asyncio.gather(*asks.values(), return_exceptions=True), strict=True):
        may_fail = [] if number > MESSAGES else [Code.FAILED] if number in once else [Code.FAILED, Code.NOT_BEGUN]
        if outcome.number != number if isinstance(outcome, Done) else outcome.code not in may_fail:
            found.append(f"reply: ask {number}, which has {'' if number in once else 'not '}begun: {outcome!r}")
    if not 0 < dead.total() <= CRASHES * most_given:
        found.append(f"bound: {dead.total()} dead letters after {CRASHES} crashes")
    if not logic and begun != sorted(begun):
        found.append("order: a message has overtaken another one")
    return found


def main() -> None:
    first, count = map(int, sys.argv[2:])
    for seed in range(first, first + count):
        with tempfile.NamedTemporaryFile(prefix="motet-ledger-") as begun:
            if found := asyncio.run(run(seed, pathlib.Path(begun.name))):
                print("\n".join(found))
                sys.exit(f"again: {sys.executable} {' '.join(sys.argv[:2])} {seed} 1")


if __name__ == "__main__":
    asyncio.run(work(sys.argv[2])) if len(sys.argv) == 3 else main()
