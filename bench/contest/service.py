"""An ordinary service: 20 classes on the node, and PostgreSQL 1 ms away. Its program is cpp/service_calls.cpp."""

import contextlib
import functools
import time

from . import contests, durable, programs

ROUND_TRIP = 0.001  # seconds
TASKS_PER_SECOND = 130  # as in both programs

twenty_classes = functools.partial(durable.motet_service, classes=20)
plain_sql = functools.partial(programs.sql_and_river, connections=64)  # With 16, its callers wait for a connection.


def far():
    return durable.far(ROUND_TRIP)


def beside_one_class(scenario):
    return contests.Contest(scenario, "motet", twenty_classes, "one-class", durable.motet_service)


def beside_sql(scenario, name="plain-SQL"):
    return contests.Contest(scenario, "motet", twenty_classes, name, plain_sql)


def task_on_server(*arguments):
    def meter(side, url, seconds):
        return durable.server_work(side, url, seconds)[0] / int(seconds * TASKS_PER_SECOND)

    yield f"figure service.task.server {durable.measure(beside_sql('wait', 'River'), far, *arguments, meter, 'us')[1]}"


def post_pages(build, turns, _seconds, other):
    """A turn is long, so that it has its share of the requests that a node makes only now and then."""

    def store():
        return durable.far(ROUND_TRIP, shared_preload_libraries="pg_stat_statements")

    def meter(side, url, seconds):
        durable.psql(url, "CREATE EXTENSION IF NOT EXISTS pg_stat_statements")
        side.measure(3)  # A node first reads all partitions that it has claimed.
        durable.psql(url, "SELECT pg_stat_statements_reset()")
        began = time.monotonic()
        side.measure(seconds)
        pages = durable.psql(
            url,
            "SELECT sum(shared_blks_hit + shared_blks_read) FROM pg_stat_statements JOIN pg_database d ON d.oid = dbid "
            "WHERE datname = current_database() AND query !~ 'pg_stat_statements'",
        )
        return int(pages) / (time.monotonic() - began)

    _, line = durable.measure(beside_one_class("few-posts"), store, build, turns or 1, 12, other, meter, "pages/s")
    yield f"figure service.post.pages {line}"


def round_trips(build):
    """Returns those for which the first and the tenth call of a key wait. All else takes less than one slow trip."""
    slow_trip = 0.04  # seconds
    with contextlib.ExitStack() as stack:
        proxy, urls = stack.enter_context(durable.behind_proxy(ROUND_TRIP))
        node = stack.enter_context(contests.Process([*contests.command_of(twenty_classes, build), urls[0]]))
        node.measure("restart", 0)
        proxy.measure("delay", slow_trip)
        return [int(node.measure(scenario, 0) / 1e6 / slow_trip) for scenario in ("next-call", "ninth-next-call")]


def restart(build, _turns, _seconds, other):
    least = (2, 1)  # a load and a commit; a commit
    yardstick, counts = (other[0], round_trips(other[1])) if other else ("the-least-possible", least)
    for suffix, ours, theirs in zip(("", ".tenth"), round_trips(build), counts, strict=True):
        yield f"figure service.restart{suffix} {ours} round-trips ratio {ours / theirs:.2f} of {yardstick}"


FIGURES = {
    name: (functools.partial(durable.figure, name, contest, [far]), {"motet"})
    for name, contest in [
        ("service.call.keyed", beside_one_class("one")),
        ("service.call.first", beside_one_class("first")),
        ("service.call.first.sql", beside_sql("first")),
        ("service.call.steady", beside_sql("steady")),
        ("service.rows.change", beside_sql("change")),
        ("service.rows.last", beside_sql("pages")),
    ]
} | {
    "service.restart": (restart, {"motet"}),
    "service.post.pages": (post_pages, {"motet"}),
    "service.task.server": (task_on_server, {"motet"}),
}
