"""A system with the bridge to the real SDK of OpenTelemetry."""

import asyncio
import json
import math

import pytest
from conftest import LOCAL, PATIENCE, script
from opentelemetry import baggage, context, trace
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider, sampling

import motet
import motet.opentelemetry

RECORDED = TracerProvider().get_tracer("shop")
UNSAMPLED = TracerProvider(sampler=sampling.ALWAYS_OFF).get_tracer("shop")  # its messages are direct
CUSTOMER = "Ada L.+,;=%\u00e4"


@motet.message("otel.Order")
class Order:
    pass


def run(main, **settings):
    """Starts the system in a span with baggage, and runs the test outside of it."""

    async def whole():
        token = context.attach(baggage.set_baggage("phase", "start"))
        with RECORDED.start_as_current_span("start"):
            system = motet.System({**LOCAL, **settings}, trace_bridge=motet.opentelemetry.Bridge())
        context.detach(token)
        async with system:
            return await asyncio.wait_for(main(system), PATIENCE)

    return asyncio.run(whole())


def spans_in(file):
    lines = [json.loads(line) for line in file.read_text().splitlines()]
    return {span["name"]: span for line in lines for span in line["resourceSpans"][0]["scopeSpans"][0]["spans"]}


def attributes_of(owner):
    pairs = [(each["key"], each["value"]) for each in owner["attributes"]]
    assert len(dict(pairs)) == len(pairs)
    return dict(pairs)


def present():
    span = trace.get_current_span().get_span_context()
    return span.trace_id, span.span_id, span.trace_flags.sampled, dict(baggage.get_all())


def witness(system):
    """Returns an actor, and a queue with the context of each of its handlers."""
    seen = asyncio.Queue()

    def note(context, message):
        seen.put_nowait(present())
        context.reply(message)

    return system.spawn(note), seen


@pytest.mark.parametrize("tracer", [RECORDED, UNSAMPLED])
def test_span_and_baggage_reach_each_handler(tracer):
    async def main(system):
        last, seen = witness(system)

        async def pass_on(_, message):
            await asyncio.sleep(0)
            context.attach(baggage.set_baggage("step", "two"))
            with tracer.start_as_current_span("query"):
                inside.append(present())
                last.tell(message)

        inside, first = [], system.spawn(pass_on)
        system.events.subscribe(last, Order)
        token = context.attach(baggage.set_baggage("customer", CUSTOMER))
        with tracer.start_as_current_span("request"):
            await last.ask(Order(), PATIENCE)
            last.tell(Order())
            system.events.publish(Order())
            assert [await seen.get() for _ in range(3)] == [present()] * 3
            first.tell(Order())
            assert [await seen.get()] == inside
            assert inside[0][0] == present()[0] and inside[0][3] == {"customer": CUSTOMER, "step": "two"}
        context.detach(token)
        last.tell(Order())
        assert await seen.get() == (0, 0, False, {})

    run(main)


@pytest.mark.parametrize("flags", [0, 1])
def test_tracestate_travels_in_both_directions(flags):
    async def main(system):
        def report(context, _):
            context.reply(motet.Message("otel.State", trace.get_current_span().get_span_context().trace_state["shop"]))

        parent = trace.SpanContext(1, 2, True, trace.TraceFlags(flags), trace.TraceState([("shop", "a")]))
        with trace.use_span(trace.NonRecordingSpan(parent)):
            assert (await system.spawn(report).ask(Order(), PATIENCE)).value == "a"

    run(main)


def test_baggage_travels_without_a_span():
    async def main(system):
        actor, seen = witness(system)
        context.attach(baggage.set_baggage("large", "x" * 10_000, baggage.set_baggage("customer", CUSTOMER)))
        actor.tell(Order())
        assert await seen.get() == (0, 0, False, {"customer": CUSTOMER})
        with system.span("sell") as span:
            assert span.traceparent.endswith("-01") and system.baggage("customer") == CUSTOMER

    run(main)


def test_spans_of_both_are_parents_of_each_other(tmp_path):
    def query(context, message):
        with RECORDED.start_as_current_span("query") as span:
            context.reply(motet.Message("otel.Parent", [f"{span.parent.span_id:016x}", baggage.get_baggage("plan")]))

    async def main(system):
        actor = system.spawn(query)
        with RECORDED.start_as_current_span("request") as request:
            with system.span("sell") as sell:
                sell.set_baggage("plan", "gold")
                reply = await actor.ask(Order(), PATIENCE)
            assert trace.get_current_span() is request and not baggage.get_all()
        return f"{request.get_span_context().span_id:016x}", *reply.value

    file = tmp_path / "spans"
    request, parent_of_query, plan = run(main, **{"trace.export": "file", "trace.file": str(file)})
    spans = spans_in(file)
    assert spans["sell"]["parentSpanId"] == request
    assert spans["call otel.Order"]["parentSpanId"] == spans["sell"]["spanId"]
    assert spans["process otel.Order"]["parentSpanId"] == spans["call otel.Order"]["spanId"]
    assert (parent_of_query, plan) == (spans["process otel.Order"]["spanId"], "gold")


class Cashier(motet.Tasks, name="otel-cashiers"):
    async def charge(self) -> None:
        await asyncio.to_thread(lambda: trace.get_current_span().set_attribute("provider", "bank"))


class Cart(motet.Entity, name="otel-carts"):
    is_paid: bool = False

    async def place(self) -> None:
        self.context.start_task("charge", motet.task(Cashier).charge(), done=self.paid())
        span = trace.get_current_span()
        assert span.is_recording()
        span.set_attribute("tenant", "first")
        await asyncio.sleep(0)
        span.set_attributes({"tenant": "a\udc80", "n": -7, "huge": 2**63, "share": 0.5, "nan": math.nan, "gift": True})
        span.set_attributes({"sizes": (1, 2), "raw": b"ab", "map": {"a": None}, "odd": 1j, "motet.key": "hidden"})
        span.add_event("priced", {"cents": 5}, timestamp=123)
        span.record_exception(KeyError("coupon"), {"handled": True})
        span.add_link(trace.SpanContext(1, 2, True), {"why": "batch"})
        span.set_status(trace.StatusCode.ERROR, "no coupon")
        span.end()

    async def paid(self) -> None:
        self.is_paid = True
        trace.get_current_span().update_name("paid")
        trace.get_current_span().set_status(trace.Status(trace.StatusCode.OK))

    async def get_paid(self) -> bool:
        return self.is_paid

    async def flood(self) -> None:
        span = trace.get_current_span()
        for number in range(200):
            span.set_attribute(f"n{number}", number)
        for _ in range(10):
            span.add_event("large", {"text": "x" * 100_000})
        span.set_status(trace.StatusCode.OK)
        raise ZeroDivisionError("a bug")


def test_what_methods_and_tasks_put_on_their_spans_arrives(tmp_path, caplog):
    async def main(system):
        system.host(Cart)
        system.serve(Cashier, limit=1)
        cart = system.entity(Cart, "a")
        with RECORDED.start_as_current_span("request"):
            await cart.place()
            with system.span("own"):
                ended = trace.get_current_span()
                ended.set_attribute("inside", 1)
            ended.set_attribute("late", 1)
            assert not ended.is_recording()
            with pytest.raises(motet.FailedError):
                await cart.flood()
        while not await cart.get_paid():
            await asyncio.sleep(0.01)

    file = tmp_path / "spans"
    settings = {"trace.export": "file", "trace.file": str(file), "cluster.url": f"sqlite:{tmp_path}/db"}
    run(main, **settings, **{"log.level": "error", "remote.enabled": True, "cluster.enabled": True})
    spans = spans_in(file)
    place, flood = spans["process otel-carts.place"], spans["process otel-carts.flood"]
    expected = {
        "tenant": {"stringValue": "a\\udc80"},
        "n": {"intValue": "-7"},
        "huge": {"stringValue": str(2**63)},
        "share": {"doubleValue": 0.5},
        "nan": {"stringValue": "nan"},
        "gift": {"boolValue": True},
        "sizes": {"arrayValue": {"values": [{"intValue": "1"}, {"intValue": "2"}]}},
        "raw": {"bytesValue": "YWI="},
        "map": {"kvlistValue": {"values": [{"key": "a", "value": {}}]}},
        "odd": {"stringValue": "1j"},
        "motet.key": {"stringValue": "hidden"},
        "motet.outcome": {"stringValue": "ok"},
    }
    assert {key: attributes_of(place).get(key) for key in expected} == expected
    priced, recorded = place["events"]
    assert (priced["name"], priced["timeUnixNano"], attributes_of(priced)) == (
        "priced",
        "123",
        {"cents": {"intValue": "5"}},
    )
    assert place["startTimeUnixNano"] <= recorded["timeUnixNano"] and recorded["name"] == "exception"
    assert attributes_of(recorded)["exception.type"] == {"stringValue": "KeyError"}
    assert [(link["spanId"], *attributes_of(link)) for link in place["links"]] == [(f"{2:016x}", "why")]
    assert (place["status"], spans["paid"]["status"]) == ({"code": 2, "message": "no coupon"}, {"code": 1})
    assert "provider" in attributes_of(spans["process otel-cashiers.charge"])
    assert list(attributes_of(spans["own"])) == ["inside"]

    assert (flood["droppedAttributesCount"], len(flood["events"]), flood["droppedEventsCount"]) == (72, 3, 7)
    for span in flood, spans["call otel-carts.flood"]:
        assert (span["status"]["code"], attributes_of(span)["error.type"]) == (2, {"stringValue": "ZeroDivisionError"})
    assert any(record.exc_info and flood["traceId"] in record.getMessage() for record in caplog.records)


def test_a_system_that_exports_no_spans_says_that_attributes_are_lost(caplog):
    def note(context, message):
        assert not trace.get_current_span().is_recording()
        trace.get_current_span().set_attribute("tenant", "a")
        context.reply(message)

    async def main(system):
        with RECORDED.start_as_current_span("request"):
            for _ in range(3):
                await system.spawn(note).ask(Order(), PATIENCE)

    run(main, **{"log.level": "warning"})
    assert caplog.text.count("is lost, because Motet exports no spans") == 1


def test_two_variables_make_one_instance_of_the_sdk_and_motet(tmp_path, monkeypatch):
    async def main(system):
        with system.span("sell"):
            pass

    monkeypatch.setenv("OTEL_SERVICE_NAME", "shop")
    monkeypatch.setenv("OTEL_RESOURCE_ATTRIBUTES", "service.instance.id=pod-1")
    run(main, **{"trace.export": "file", "trace.file": str(tmp_path / "spans")})
    own = attributes_of(json.loads((tmp_path / "spans").read_text())["resourceSpans"][0]["resource"])
    for key in "service.name", "service.instance.id":
        assert own[key] == {"stringValue": Resource.create().attributes[key]}


def test_a_closed_system_refuses_a_traced_message_as_any_other():
    async def main(system):
        actor, _ = witness(system)
        await system.close()
        untraced = actor.tell(Order())
        with RECORDED.start_as_current_span("request"):
            assert actor.tell(Order()) == untraced != motet.Code.OK

    run(main)


def test_motet_itself_does_not_import_opentelemetry():
    assert script("print('opentelemetry' in sys.modules)").stdout == "False\n"
