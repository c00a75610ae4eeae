"""The spans and log lines of methods, posts, tasks and reminders. The engine makes them for all languages."""

import asyncio
import json
import logging

import pytest
from conftest import script

import motet
from motet.testkit import TestKit, await_until

INTERNAL, SERVER, CLIENT, PRODUCER, CONSUMER = range(1, 6)
PARENT = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"


class SoldOut(motet.Refusal): ...


class Courier(motet.Tasks, name="couriers"):
    async def carry(self, failures: int) -> None:
        if motet.attempt().number <= failures:
            raise OSError("no van")


class Parcel(motet.Entity, name="parcels"):
    notes: int = 0

    async def pack(self, seconds: float = 0) -> None:
        self.notes += 1
        await asyncio.sleep(seconds)

    async def refuse(self) -> None:
        self.context.post(self.pack())
        raise SoldOut("today")

    async def stumble(self) -> None:
        if self.context.attempt == 1:
            raise OSError("no tape")
        self.notes += 1

    async def post_stumble(self) -> None:
        self.context.post(self.stumble(), done=self.pack())

    async def ship(self, failures: int, delay: float = 0, attempts: int = 9) -> None:
        carry = motet.task(Courier).carry(failures)
        self.context.start_task("ship", carry, done=self.pack(), failed=self.pack(), delay=delay, attempts=attempts)

    async def plan(self) -> None:
        self.context.remind("later", self.pack(), after=3 * 86400)

    async def count(self) -> int:
        return self.notes

    async def label(self, filler: str) -> tuple[str, str]:
        return self.context.system.baggage_header(), self.context.system.tracestate()


class Story:
    def __init__(self, folder):
        self.kit, self.file = TestKit(), folder / "spans"
        self.settings = {"cluster.url": "sqlite:kit.db", "trace.export": "file", "trace.file": self.file}

    def start(self, **settings):
        system = motet.System({**self.settings, "log.level": "warning", **settings})
        self.system = system
        system.host(Parcel)
        system.serve(Courier, limit=1)
        return system, system.entity(Parcel, "a b")

    def run(self, act, notes, **settings):
        """Calls act(parcel) in a trace, waits for that many notes, and returns the spans as they have ended."""

        async def whole():
            system, parcel = self.start(**settings)
            await system.entity(Parcel, "other").count()
            with system.span("request", PARENT, "ot=th:fd70a,shop=1"):
                await act(parcel)
            while await parcel.count() < notes:
                await asyncio.sleep(30)
            await system.close()

        self.kit.run(whole())
        return self.spans()

    def spans(self):
        lines = [json.loads(line)["resourceSpans"][0] for line in self.file.read_text().splitlines()]
        spans = [span for line in lines for span in line["scopeSpans"][0]["spans"]]
        for span in spans:
            for each in span["attributes"]:
                ((kind, value),) = each["value"].items()
                span[each["key"]] = int(value) if kind == "intValue" else value
        return spans


@pytest.fixture
def story(tmp_path):
    return Story(tmp_path)


def named(spans, name):
    return [span for span in spans if span["name"] == name]


def tree(spans, parent="00f067aa0ba902b7"):
    children = [span for span in spans if span.get("parentSpanId") == parent]
    return [(span["name"], span["kind"], *tree(spans, span["spanId"])) for span in children]


@pytest.mark.parametrize("key", [None, "once"])
def test_the_first_call_of_a_key_is_one_span_that_shows_its_time(story, key):
    async def act(parcel):
        story.kit.store_away()
        call = asyncio.ensure_future(motet.call(parcel.pack(3), idempotency_key=key, timeout=100))
        await asyncio.sleep(1)
        story.kit.store_away(False)
        await call

    spans = story.run(act, 1)
    assert tree(spans) == [("request", INTERNAL, ("call parcels.pack", CLIENT, ("process parcels.pack", SERVER)))]
    assert len(spans) == 3 and {span["traceState"] for span in spans} == {"ot=th:fd70a,shop=1"}
    (run,) = named(spans, "process parcels.pack")
    assert (run["motet.key"], run["motet.outcome"], run["motet.attempt"]) == ("a b", "ok", 1)
    assert (run["rpc.system.name"], run["rpc.method"]) == ("motet", "parcels.pack")
    assert run["motet.loading_us"] > 900_000 and run["motet.running_us"] >= 3_000_000  # in simulated time


def test_the_span_of_a_call_lasts_until_its_commit(story):
    async def act(parcel):
        call = asyncio.ensure_future(motet.call(parcel.pack(1), timeout=100))
        await asyncio.sleep(0.5)
        story.kit.store_away()
        await asyncio.sleep(2)
        story.kit.store_away(False)
        await call

    (run,) = named(story.run(act, 1), "process parcels.pack")
    assert run["motet.committing_us"] > 1_000_000
    assert int(run["endTimeUnixNano"]) - int(run["startTimeUnixNano"]) >= 2_500_000_000


def test_a_refusal_is_not_an_error_and_has_sent_nothing(story):
    async def act(parcel):
        with pytest.raises(SoldOut):
            await parcel.refuse()

    spans = story.run(act, 0)
    assert [(span.get("motet.outcome"), span["status"]) for span in spans] == [("refused", {})] * 2 + [(None, {})]


def test_each_attempt_of_a_post_has_a_span_and_one_line(story, caplog):
    spans = story.run(lambda parcel: parcel.post_stumble(), 2)
    (send,) = named(spans, "send parcels.stumble")
    first, second = ("process parcels.stumble", CONSUMER), ("process parcels.pack", INTERNAL)
    assert send["kind"] == PRODUCER and tree(spans, send["spanId"]) == [first, (*first, second)]
    runs = named(spans, first[0])
    assert [(run["motet.attempt"], run.get("error.type")) for run in runs] == [(1, "OSError"), (2, None)]
    assert [run["links"][0]["spanId"] for run in runs] == [send["spanId"]] * 2
    (line,) = caplog.messages
    assert "parcels.stumble of parcels/a%20b has failed in attempt 1, and will run again: OSError: no tape" in line


def test_an_attempt_of_a_task_logs_one_line_and_the_last_one_its_stack(story, caplog):
    spans = story.run(lambda parcel: parcel.ship(2, attempts=2), 1)
    attempt, outcome = ("process couriers.carry", CONSUMER), ("process parcels.pack", INTERNAL)
    assert tree(spans, named(spans, "send couriers.carry")[0]["spanId"]) == [attempt, (*attempt, outcome)]
    assert [record.levelno for record in caplog.records] == [logging.WARNING, logging.ERROR, logging.ERROR]
    assert all('the task "ship" of parcels/a%20b' in line and "/user/" not in line for line in caplog.messages)
    last = named(spans, attempt[0])[-1]
    assert "Traceback" in caplog.text and f"in trace {last['traceId']} failed" in caplog.messages[1]
    assert last["error.type"] == "OSError"


def test_a_delayed_task_starts_a_trace_with_a_link(story):
    spans = story.run(lambda parcel: parcel.ship(0, delay=60), 1)
    (send,), (run,) = named(spans, "send couriers.carry"), named(spans, "process couriers.carry")
    assert run["links"] == [{"traceId": send["traceId"], "spanId": send["spanId"]}] and "parentSpanId" not in run
    assert run["traceId"] != send["traceId"] and run["traceId"][-14:] >= "fd70a"
    assert tree(spans, run["spanId"]) == [("process parcels.pack", INTERNAL)]


def test_a_task_that_its_server_lacks_logs_one_line_without_a_path(story, caplog):
    class NewCourier(motet.Tasks, name="couriers"):
        async def fly(self) -> None: ...

    class Drone(motet.Entity, name="drones"):
        async def launch(self) -> None:
            self.context.start_task("flight", motet.task(NewCourier).fly(), timeout=1)

    async def whole():
        system, _ = story.start(**{"log.category.actor": "info"})
        system.host(Drone)
        await system.entity(Drone, 7).launch()
        await asyncio.sleep(5)
        await system.close()

    with caplog.at_level(logging.INFO):
        story.kit.run(whole())
    assert 'the task "flight" of drones/7 waits, because it needs a host of another release' in caplog.text
    assert ": call to couriers: " in caplog.text
    assert "/user/couriers" not in caplog.text


@pytest.mark.parametrize("has_cause", [True, False])
def test_a_reminder_links_to_its_cause_after_days_and_a_restart(story, has_cause):
    async def whole():
        system, parcel = story.start()
        if has_cause:
            with system.span("request", PARENT, "shop=1"):
                await parcel.plan()
        else:
            await parcel.plan()
        await system.close()
        system, parcel = story.start(**{"trace.sample-ratio": 0 if has_cause else 1})
        await asyncio.sleep(3 * 86400)
        await await_until(parcel.count)
        await system.close()

    story.kit.run(whole(), within=4 * 86400)
    spans = story.spans()
    (run,) = named(spans, "process parcels.pack")
    causes = [{"traceId": each["traceId"], "spanId": each["spanId"]} for each in named(spans, "process parcels.plan")]
    assert run.get("links", []) == causes and len(causes) == has_cause and "parentSpanId" not in run
    assert (run["motet.reminder"], run.get("traceState")) == ("later", "shop=1" if has_cause else None)


@pytest.mark.parametrize("size", [0, 20_000])  # a large call is stored first
def test_a_call_with_an_idempotency_key_keeps_its_baggage(story, size):
    async def act(parcel):
        with story.system.span("order") as span:
            span.set_baggage("plan", "gold")
            header, state = await motet.call(parcel.label("x" * size), idempotency_key="once")
        assert (header, state) == ("plan=gold", "ot=th:fd70a,shop=1")

    story.run(act, 0)


class Relay(motet.Entity, name="relays"):
    seen: list[str] = []

    async def note(self, posts: int) -> None:
        self.seen.append(self.context.system.tracestate())
        if posts:
            self.context.post(self.note(posts - 1))

    async def notes(self) -> list[str]:
        return self.seen


def test_an_unsampled_trace_keeps_its_tracestate_in_calls_and_posts(story):
    async def whole():
        async with motet.System(story.settings) as host, motet.System(story.settings) as caller:
            host.host(Relay)
            relay = caller.entity(Relay, 1)
            with caller.span("request", PARENT[:-2] + "02", "shop=1") as span:
                assert span.traceparent.startswith(PARENT[:36]) and span.traceparent.endswith("-02")
                assert PARENT[36:52] not in span.traceparent
                await relay.note(1)
            while len(seen := await relay.notes()) < 2:
                await asyncio.sleep(1)
            return seen

    assert story.kit.run(whole()) == ["shop=1", "shop=1"]


def test_a_sampled_trace_says_its_share_but_not_as_baggage(story):
    async def whole():
        system, _ = story.start(**{"trace.sample-ratio": 0.5})
        seen = set()
        for _ in range(40):
            with system.span("request") as span:
                seen.add((span.traceparent[-2:], system.tracestate(), system.baggage_header()))
        await system.close()
        return seen

    assert story.kit.run(whole()) == {("01", "ot=th:8", ""), ("00", "", "")}


def test_the_resource_obeys_the_variables_and_then_the_setting(tmp_path, monkeypatch):
    monkeypatch.setenv("OTEL_SERVICE_NAME", "tills")
    monkeypatch.setenv("OTEL_RESOURCE_ATTRIBUTES", "service.name=other, team = a%2Cb,service.version=1,nonsense")
    settings = {"trace.export": "file", "trace.file": str(tmp_path / "spans"), "otlp.resource": "service.version=2"}
    script(f"with motet.System({settings} | {{'remote.enabled': False}}) as system, system.span('work'): pass")
    attributes = json.loads((tmp_path / "spans").read_text())["resourceSpans"][0]["resource"]["attributes"]
    resource = {each["key"]: each["value"].get("stringValue") for each in attributes}
    assert [resource[key] for key in ("service.name", "team", "service.version")] == ["tills", "a,b", "2"]
    assert len(resource) == len(attributes) and resource["host.name"]
