"""The scenarios of tests/vectors/durable-steps.tsv, which describes the commands and actions."""

import asyncio
import contextvars
import pathlib
import re
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from conftest import LOCAL

import motet
from motet import Code
from motet.testkit import TestKit

FILE = pathlib.Path(__file__).parents[3] / "tests/vectors/durable-steps.tsv"
SCENARIOS = {name: lines for name, *lines in map(str.splitlines, FILE.read_text().split("\n\n")[1:])}
SCHEDULES = {
    "remind": {"after": timedelta(seconds=30)},
    "remind-past": {"at": datetime(1971, 1, 1, tzinfo=UTC)},
    "remind-future": {"at": datetime(2200, 1, 1, tzinfo=UTC)},
    "remind-every": {"every": 40},
    "remind-cron": {"cron": "* * * * *", "zone": ZoneInfo("Europe/Berlin")},
    "remind-start": {"on_start": True},
}


@motet.message("steps.Actions")
class Actions:
    words: str
    padding: str


@motet.message("steps.Note")
class Note:
    text: str
    padding: str


@motet.message("steps.Total")
class Total:
    amount: int


class Subject(motet.Actor):
    def __init__(self, scenario):
        self.scenario = scenario
        scenario.log.append("start")

    def receive(self, context, message):
        return self.scenario.handle(context, message.words)


def describe(error):
    return f"{error.code.name}: {error}" if isinstance(error, motet.Error) else str(error)


async def without_reply(waiting):
    await waiting


def total(context):
    return (context.state_as(Total) or Total(0)).amount


class Scenario:
    def __init__(self, kit, padding):
        self.kit, self.padding, self.log = kit, padding, []

    def start_node(self):
        self.system = motet.System(LOCAL)
        self.subject = self.system.spawn(motet.durable(motet.Props(Subject, self)), "counter")
        self.recorder = self.system.spawn(self.record, "recorder")
        self.system.events.subscribe(self.recorder, Note)

    def record(self, context, message):
        self.log.append(getattr(message, "text", "forward"))
        if self.log[-1] in ("ask", "stream"):
            context.reply(message)
        elif self.log[-1] == "stop":
            context.stop()

    def handle(self, context, words):
        for word in words.split():
            if word == "fail" or (word == "retry" and context.attempt < 3):
                raise RuntimeError("broken")
            if word == "unhandled":
                return motet.UNHANDLED
            if word == "ask":
                return without_reply(self.recorder.ask(Note(word, self.padding), 60))
            if word == "stream":
                return without_reply(anext(self.recorder.stream(Note(word, self.padding), 60)))
            if word == "stop":
                return self.recorder.graceful_stop(60, Note(word, self.padding))
            if word.startswith("late:"):
                self.handle_late(word.removeprefix("late:"))
            elif word == "keep":
                self.kept = contextvars.copy_context(), context
            elif word != "retry":
                self.act(context, word)
        return None

    def handle_late(self, words):
        """Acts as a task or thread of the kept handler does."""
        variables, context = self.kept
        variables.run(self.handle, context, words)

    def act(self, context, word):
        note, add = Note(word, self.padding), Actions("add", self.padding)
        action = {
            "add": lambda: context.save(Total(total(context) + 1)),
            "total": lambda: self.log.append(f"total {total(context)}"),
            "save-note": lambda: context.save(note),
            "delete": context.delete_state,
            "post": lambda: context.post(self.subject, add),
            "cancel": lambda: context.cancel_reminder("reminder"),
            "tell": lambda: self.recorder.tell(note),
            "publish": lambda: self.system.events.publish(note),
            "forward": lambda: context.forward(self.recorder),
            "reply": lambda: context.reply(note),
            "bad-post": lambda: context.post(self.recorder, add),
            "bad-save": lambda: context.save(Note(1, 2)),
            "bad-reply": lambda: context.reply(Note(1, 2)),
            "attempt": lambda: self.log.append(f"attempt {context.attempt} of message [{context.message_id or ''}]"),
        }.get(word, lambda: context.remind("reminder", add, **SCHEDULES[word]))
        try:
            if isinstance(code := action(), Code) and code != Code.OK:
                self.log.append(f"{word}: {code.name}")
        except (motet.Error, ValueError) as error:
            self.log.append(f"{word}: {describe(error)}")

    async def run(self, command, words):
        """Returns the log of a command."""
        self.log.clear()
        actions, outcome = Actions(words, self.padding), []
        match command:
            case "ask":
                try:
                    outcome.append("= " + (await self.subject.ask(actions, 60)).text)
                except motet.Error as error:
                    outcome.append("= " + describe(error))
            case "tell":
                self.subject.tell(actions, sender=self.recorder)
            case "post":
                await self.subject.post(actions)
            case "late":
                self.handle_late(words)
            case "away" | "back":
                self.kit.store_away(command == "away")
            case "crash":
                self.kit.crash(1)
                await self.system.wait_closed()
                self.start_node()
            case "wait":
                await asyncio.sleep(60)
        await asyncio.sleep(5)
        return " | ".join(self.log + outcome)


@pytest.mark.parametrize("size", [0, 100_000])
@pytest.mark.parametrize("name", SCENARIOS)
def test_scenario(name, size):
    scenario = Scenario(TestKit(1), "x" * size)

    async def story():
        scenario.start_node()
        await scenario.run("wait", "")
        for line in SCENARIOS[name]:
            command, words, expected, *_ = (line + "\t\t").split("\t")
            log = await scenario.run(command, words)
            assert re.fullmatch(re.escape(expected).replace(r"\*", "[^|]*"), log), f"{line}: the log is {log}"

    scenario.kit.run(story())
