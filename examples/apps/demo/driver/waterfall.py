"""Reads the spans that the programs have exported as OTLP in JSON, and draws one trace."""

import collections
import json
from urllib.parse import unquote

Span = collections.namedtuple("Span", "start end id parent language label")


def read_traces(folder):
    traces = collections.defaultdict(list)
    for file in folder.glob("*.spans"):
        for line in file.read_bytes().split(b"\n")[:-1]:  # a kill can cut the last line
            for resource in json.loads(line)["resourceSpans"]:
                for span in (each for scope in resource["scopeSpans"] for each in scope["spans"]):
                    traces[span["traceId"]].append(read_span(span, file.stem))
    return traces.values()


def read_span(span, language):
    attributes = {each["key"]: each["value"] for each in span.get("attributes", [])}
    actor = attributes.get("motet.entity", attributes.get("motet.actor", {})).get("stringValue", "")
    times = int(span["startTimeUnixNano"]), int(span["endTimeUnixNano"])
    label = f"{unquote(actor)} {span['name'].removeprefix('process ')}".strip()
    return Span(*times, span["spanId"], span.get("parentSpanId", ""), language, label)


def tree(spans, parent="", depth=0):
    """Yields the spans of the programs that descend from the root, each with its depth."""
    for span in sorted(span for span in spans if span.parent == parent):
        if (
            "motet." in span.label or " call " in span.label
        ):  # a hook, or the caller's side of an ask
            yield from tree(spans, span.id, depth)
        else:
            yield depth, span
            yield from tree(spans, span.id, depth + 1)


def shortest_trace(folder, languages):
    """Returns a trace that has all these languages and no gap, or None."""
    for spans in sorted(read_traces(folder), key=len):
        is_whole = {span.parent for span in spans} <= {"", *(span.id for span in spans)}
        if is_whole and {span.language for _, span in tree(spans)} == languages:
            return spans
    return None


def draw(spans, width=32):
    begin = min(span.start for span in spans)
    scale = width / (max(span.end for span in spans) - begin + 1)
    for depth, span in tree(spans):
        first, last = (int((time - begin) * scale) for time in (span.start, span.end))
        bar = " " * first + "█" * (last - first + 1)
        label, took = "  " * depth + span.label, (span.end - span.start) / 1e6
        yield f"{span.language:7}{label:40} |{bar:{width}}| {took:7.2f} ms"
