"""A system with the bridge to the real SDK of OpenTelemetry."""

import asyncio
import json

import pytest
from conftest import LOCAL, PATIENCE, script
from opentelemetry import baggage, context, trace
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


def test_tracestate_travels_in_both_directions():
    async def main(system):
        def report(context, _):
            context.reply(motet.Message("otel.State", trace.get_current_span().get_span_context().trace_state["shop"]))

        parent = trace.SpanContext(1, 2, True, trace.TraceFlags(1), trace.TraceState([("shop", "a")]))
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
    lines = [json.loads(line) for line in file.read_text().splitlines()]
    spans = {span["name"]: span for line in lines for span in line["resourceSpans"][0]["scopeSpans"][0]["spans"]}
    assert spans["sell"]["parentSpanId"] == request
    assert spans["call otel.Order"]["parentSpanId"] == spans["sell"]["spanId"]
    assert spans["process otel.Order"]["parentSpanId"] == spans["call otel.Order"]["spanId"]
    assert (parent_of_query, plan) == (spans["process otel.Order"]["spanId"], "gold")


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
