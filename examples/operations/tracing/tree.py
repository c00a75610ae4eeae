"""Exports the spans of a request to a file, and prints them as a tree.

It prints

    sell
        call shop.Order user/clerk
            process shop.Order user/clerk
                process shop.Order user/shelf
"""

import asyncio
import json
import pathlib

import motet


@motet.message("shop.Order")
class Order:
    item: str


async def main():
    settings = {"log.level": "error", "trace.export": "file", "trace.file": "trace.jsonl"}
    async with motet.System(settings) as shop, motet.System(settings) as stock:
        shelf = stock.spawn(lambda context, message: context.reply(message), "shelf")
        remote = shop.ref(shelf.path)
        clerk = shop.spawn(lambda context, message: context.forward(remote), "clerk")
        with shop.span("sell"):
            await clerk.ask(Order("bread"))


def show(spans, parent=None, depth=0):
    for span in spans:
        if span.get("parentSpanId") == parent:
            where = [
                a["value"]["stringValue"].split("/", 3)[3]
                for a in span["attributes"]
                if a["key"] == "motet.actor"
            ]
            print("    " * depth + span["name"], *where)
            show(spans, span["spanId"], depth + 1)


asyncio.run(main())
lines = [json.loads(line) for line in pathlib.Path("trace.jsonl").read_text().splitlines()]
show([span for line in lines for span in line["resourceSpans"][0]["scopeSpans"][0]["spans"]])
