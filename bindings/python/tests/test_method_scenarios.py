"""The scenarios of tests/vectors/methods.tsv, which describes the classes and the commands."""

import asyncio
import dataclasses
import pathlib
from collections.abc import AsyncIterator

import pytest

import motet
from motet import OUTCOME
from motet.testkit import TestKit

FILE = pathlib.Path(__file__).parents[3] / "tests/vectors/methods.tsv"
SCENARIOS = {name: lines for name, *lines in map(str.splitlines, FILE.read_text().split("\n\n")[1:])}
log = []


class NoFunds(motet.Refusal): ...


@dataclasses.dataclass
class Dish:
    name: str


class Cook(motet.Tasks, name="cooks"):
    async def cook(self) -> Dish:
        return Dish("soup")

    async def recite(self) -> AsyncIterator[Dish]:
        yield Dish("soup")
        yield Dish("tea")


class Ledger(motet.Entity, name="ledgers"):
    lines: motet.RowList[int]

    async def append(self) -> None:
        self.lines.append(1)


class Subject(motet.Entity, name="subjects"):
    total: int = 0

    def pre_start(self):
        log.append("start")

    def receive(self, message):
        log.append("receive")

    async def run(self, words: str, padding: str = "") -> None:
        for word in words.split():
            self._act(word, self.context)

    def _act(self, word, context):
        match word:
            case "add":
                self.total += 1
            case "total":
                log.append(f"total {self.total}")
            case "delete":
                context.delete_state()
            case "refuse":
                raise NoFunds()
            case "post-plus":
                context.post(self.plus(5), done=self.got(OUTCOME), failed=self.lost(OUTCOME))
            case "post-run" | "post-refusal":
                call = self.run("" if word == "post-run" else "refuse")
                context.post(call, done=self.ended(OUTCOME), failed=self.lost(OUTCOME))
            case "post-unfit":
                context.post(self.plus(5), done=self.listed(OUTCOME))
            case "post-unfit-failed":
                context.post(self.plus(5), failed=self.got(OUTCOME))
            case "post-callback":
                context.post(self.got(1))
            case "cook":
                context.start("meal", motet.task(Cook).cook(), done=self.served(OUTCOME))
            case "recite":
                context.start("meal", motet.task(Cook).recite(), done=self.listed(OUTCOME))
            case _:
                raise RuntimeError(word)

    async def plus(self, amount: int) -> int:
        self.total += amount
        return self.total

    async def count(self) -> AsyncIterator[int]:
        log.append("count")
        yield 1

    async def got(self, outcome: int) -> None:
        log.append(f"got {outcome}")

    async def ended(self, outcome: None) -> None:
        log.append("ended")

    async def served(self, outcome: Dish) -> None:
        log.append(f"served {outcome.name}")

    async def listed(self, outcome: list[Dish]) -> None:
        log.append("listed " + ",".join(dish.name for dish in outcome))

    async def lost(self, outcome: motet.Failure) -> None:
        log.append(f"lost {'NoFunds' if outcome.is_refusal(NoFunds) else outcome}")


async def start(is_durable):
    system = motet.System({"cluster.url": "sqlite:kit.db", "log.level": "off"})
    system.host(Subject, durable=is_durable, partitions=1)
    system.host(Ledger, partitions=1)
    await asyncio.sleep(60)
    return system


async def send(system, command, words, padding):
    ada, message = system.entity(Subject, "ada"), motet.Message(words, {"outcome": 1})
    match command:
        case "call" | "keyed":
            await motet.call(ada.run(words, padding), idempotency_key="k" if command == "keyed" else None)
        case "post":
            await motet.post(ada.run(words, padding))
        case "ask":
            await motet.untyped(ada).ask(message)
        case "store":
            await motet.untyped(ada).post(message)
        case "append":
            await system.entity(Ledger, "ada").append()
        case "listed":
            return "yes" if (await system.stored_keys(words)).keys else "no"
    return "ok"


@pytest.mark.parametrize(
    ("name", "is_durable", "size"),
    [(name, True, 0) for name in SCENARIOS]
    + [(name, False, size) for name in SCENARIOS for size in (0, 100_000) if not name.startswith("durable:")],
)
def test_a_scenario_has_its_log(name, is_durable, size):
    async def story():
        system = await start(is_durable)
        for line in SCENARIOS[name]:
            command, words, expected, *_ = f"{line}\t\t".split("\t")
            log.clear()
            result = None
            if command == "crash":
                kit.crash(1)
                system = await start(is_durable)
            elif command == "serve":
                system.serve(Cook, limit=1)
            elif command == "tell":
                motet.tell(system.entity(Subject, "ada").run(words, "x" * size))
            else:
                try:
                    result = await send(system, command, words, "x" * size)
                except motet.Error as error:
                    result = error.name if isinstance(error, motet.Refusal) else error.code.name
            await asyncio.sleep(5)
            assert " | ".join([*log, f"= {result}"] if result else log) == expected, line
        await system.close()

    kit = TestKit(1)
    kit.run(story())
