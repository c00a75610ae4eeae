"""Durable actors, beside programs that commit each save. Each program gets the URL of an empty store as its
argument."""

import contextlib
import functools
import os
import runpy
import tempfile

from . import console, contests, programs

LEAST_TURN = 1  # seconds, so that a turn has many commits
UNITS = {"saves": "saves/s", "scattered": "saves/s", "posts": "steps/s", "replies": "replies/s", "single": "us"}

motet_cpp = functools.partial(programs.motet_cpp, path="cpp/durable.cpp")
motet_java = functools.partial(programs.motet_java, path="java/DurableSaves.java")


@contextlib.contextmanager
def sqlite():
    """Yields the URLs of two stores."""
    with tempfile.TemporaryDirectory(prefix="motet-bench-") as folder:
        yield [f"sqlite:{folder}/{name}.db" for name in ("ours", "theirs")]


@contextlib.contextmanager
def postgres():
    """Yields the URLs of two databases in a new server."""
    try:
        with runpy.run_path(programs.SOURCES.parents[1] / "tests/durable/postgres.py")["Postgres"]() as server:
            for name in ("ours", "theirs"):
                server.sql(f"CREATE DATABASE {name}")
            yield [f"{server.url.rpartition('/')[0]}/{name}" for name in ("ours", "theirs")]
    except RuntimeError as error:
        raise programs.Failure(str(error)) from None


def measure(contest, store, build, turns, seconds, other):
    """Returns the ratio, and the line behind the name of the figure."""
    ours = (contests.command_of(contest.program, build), contest.scenario)
    if other:
        theirs = (contests.command_of(contest.program, other[1]), contest.scenario)
    else:
        theirs = (contests.command_of(contest.yardstick, build), contest.yardstick_scenario or contest.scenario)
    tempfile.tempdir = os.environ.get("TMPDIR", "/var/tmp")  # /tmp can be in memory, where a commit costs nothing.
    with store() as urls, contextlib.ExitStack() as processes:
        sides = [
            processes.enter_context(contextlib.closing(contests.Side([*command, url], scenario)))
            for (command, scenario), url in zip((ours, theirs), urls, strict=True)
        ]
        value, ratio = console.in_turns(
            *(functools.partial(side.measure, max(seconds, LEAST_TURN)) for side in sides), turns or 5
        )
    return (
        ratio,
        f"{value:.0f} {UNITS[contest.scenario]} ratio {ratio:.2f} of {other[0] if other else contest.yardstick_name}",
    )


def figure(name, contest, stores, *arguments):
    """With several stores, it yields a line for each, and then the one with the worst ratio."""
    results = []
    for store in stores:
        results.append(measure(contest, store, *arguments))
        if len(stores) > 1:
            yield f"figure {name}.{store.__name__} {results[-1][1]}"
    yield f"figure {name} {(max if contest.scenario == 'single' else min)(results)[1]}"


def beside_neighbor(scenario, store, build, *_):
    """Yields the lines of a scenario of python/neighbors.py. Without a store, it is simulated."""
    with store() if store else contextlib.nullcontext([]) as urls:
        command = programs.motet_python(build, "python/neighbors.py")
        yield from programs.execute(*command, scenario, *urls[:1]).splitlines()


def beside_commits(scenario):
    return contests.Contest(scenario, "motet", motet_cpp, "commit-each", programs.commits)


# Each has its function, and the targets of CMake that it needs.
FIGURES = {
    name: (functools.partial(figure, name, contest, stores), {contest.target})
    for name, contest, *stores in [
        ("durable.sqlite", beside_commits("saves"), sqlite),
        ("durable.postgres", beside_commits("saves"), postgres),
        ("durable.java", contests.Contest("saves", "motet_jar", motet_java, "Pekko", programs.pekko_durable), postgres),
        (
            "durable.post",
            contests.Contest("posts", "motet", motet_cpp, "no-post", motet_cpp, "saves"),
            sqlite,
            postgres,
        ),
        (
            "durable.reply",
            contests.Contest("replies", "motet", motet_cpp, "asks", motet_cpp, "saves"),
            sqlite,
            postgres,
        ),
        ("durable.latency", beside_commits("single"), sqlite, postgres),
        ("durable.sqlite.scattered", beside_commits("scattered"), sqlite),
        ("durable.postgres.scattered", beside_commits("scattered"), postgres),
    ]
} | {
    f"durable.beside.{scenario}": (functools.partial(beside_neighbor, scenario, store), {"motet_python"})
    for scenario, store in [
        ("backlog", postgres),
        ("slow", None),
        ("failing", None),
        ("broken", None),
        ("remembered", postgres),
    ]
}
