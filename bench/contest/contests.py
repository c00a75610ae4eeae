"""Contests: figures for which a program of Motet and a yardstick run the same scenario, each in its own process.

Both programs stay alive and measure in turns. A program reads lines "SCENARIO SECONDS", prints one number for each, and
ends with its input. A scenario between two processes starts the program twice. With the argument "serve" it prints its
address. The second process gets that address as its argument.
"""

import contextlib
import dataclasses
import functools
import os
import statistics
import subprocess
from collections.abc import Callable

from . import programs

# The seconds for which a program runs its scenario before it is measured. The compiler of the JVM needs more, above all
# for the long path through Pekko's remoting.
WARM_UP = 0.6
WARM_UP_OF_JVM = {
    "local.ask": 3,
    "entities": 12,
    "entities.new": 12,
    "entities.remote": 20,
    "spawn": 3,
    "saves": 30,
    None: 1.5,
}

# Without these options, the resident memory of a JVM shows how far its heap once grew, and not what is in it.
SMALL_HEAP = "-Xms8m -XX:+UseG1GC -XX:MinHeapFreeRatio=0 -XX:MaxHeapFreeRatio=1"

ORDERS = ("local.ask", "entities", "entities.new", "entities.remote")
PATHS = ("direct", "span", "map", "routee", "singleton", "entity", "large")
ARRAYS = ("array.600k", "array.25m", "array.25m.tcp")
BETWEEN_PROCESSES = ("ask", "ask.64", "entities.remote")
GROWING = ("memory", "entities.new")  # They leave their actors behind, so each figure needs new processes.
UNITS = {"memory": "bytes", "ask": "us", "spawn": "actors/s"} | dict.fromkeys(("ask.64", "overload", *ORDERS), "asks/s")
UNITS |= dict.fromkeys(ARRAYS, "us")


@dataclasses.dataclass(frozen=True)
class Contest:
    """Without a yardstick, the figure is the time of one message."""

    scenario: str
    target: str  # of CMake, which the program needs
    program: Callable
    yardstick_name: str | None = None
    yardstick: Callable | None = None
    yardstick_scenario: str | None = None  # if it is another one

    @property
    def unit(self):
        return UNITS.get(self.scenario, "messages/s") if self.yardstick else "ns"


def everyday_contests():
    """Figures with the same yardstick follow each other, so that it starts and warms up once."""
    languages = {
        "java": ("motet_java_programs", functools.partial(programs.motet_java, path="java/Everyday.java")),
        "go": ("motet", functools.partial(programs.motet_go, path="go/everyday.go")),
        "python": ("motet_python", functools.partial(programs.motet_python, path="python/everyday.py")),
        "cpp": ("motet", functools.partial(programs.motet_cpp, path="cpp/everyday.cpp")),
    }
    contests = {}
    for scenario in ORDERS:
        for language, ours in languages.items():
            contests[f"{language}.{scenario}"] = Contest(scenario, *ours, "Pekko", programs.pekko_sharding)
    contests["java.spawn"] = Contest("spawn", *languages["java"], "Pekko", programs.pekko)
    contests["python.spawn"] = Contest("spawn", *languages["python"], "Pekko", programs.pekko)
    contests["go.spawn"] = Contest("spawn", *languages["go"], "Proto.Actor", programs.proto_actor)
    contests["cpp.spawn"] = Contest("spawn", "motet", programs.motet_cpp, "ractor", programs.ractor)
    for language, (target, program) in languages.items():
        contests[f"{language}.span"] = Contest("path.span", target, program, "no-span", program, "path.direct")
        for path in PATHS:
            contests[f"{language}.path.{path}"] = Contest(f"path.{path}", target, program)
    return contests


def peer_contests():
    contests = {"cpp.ask.64": Contest("ask.64", "motet", programs.motet_cpp, "pyzmq", programs.pyzmq)}
    for language, target, program, *yardstick in [
        ("java", "motet_java_programs", programs.motet_java, "Pekko", programs.pekko),
        ("go", "motet", programs.motet_go, "Proto.Actor", programs.proto_actor),
        ("python", "motet_python", programs.motet_python, "asyncio.Queue", programs.queues),
    ]:
        for scenario in ("pingpong", "tell", "tell.4to1", "memory"):
            contests[f"{language}.{scenario}"] = Contest(scenario, target, program, *yardstick)
        contests[f"{language}.ask"] = Contest("ask", target, program, "C++", programs.motet_cpp)
    contests["python.ask.64"] = Contest("ask.64", "motet_python", programs.motet_python, "pyzmq", programs.pyzmq)
    return contests


PEERS = peer_contests()
EVERYDAY = everyday_contests()
CALLS = {
    f"calls.{name}": Contest(name, "motet_python", programs.motet_arrays, "pyzmq", programs.pyzmq_arrays)
    for name in ARRAYS
}
CALLS["calls.overload"] = Contest(
    "overload", "motet_python", programs.motet_overload, "capacity", programs.motet_overload, "capacity"
)
CALLS["calls.stream"] = Contest("stream", "motet_python", programs.motet_stream, "grpcio", programs.grpc_stream)
CONTESTS = PEERS | EVERYDAY | CALLS


@functools.cache
def command_of(program, build):
    return tuple(program(build))


class Process:
    """A running program. It is killed at the end, since closing 100,000 actors in order would only take time."""

    def __init__(self, command, variables=None):
        self.name = " ".join(map(str, command))
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=os.environ | (variables or {})
        )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def read(self):
        if line := self.process.stdout.readline():
            return line.strip()
        raise programs.Failure(f"{self.name} ended with exit code {self.process.wait()} before it answered")

    def measure(self, scenario, seconds):
        with contextlib.suppress(BrokenPipeError):  # read() reports the exit code
            os.write(self.process.stdin.fileno(), f"{scenario} {seconds}\n".encode())
        return float(self.read())


class Side:
    """The processes of one program that run a scenario, warmed up. variables: for the environment of the one that
    measures."""

    def __init__(self, command, scenario, variables=None):
        self.scenario = scenario
        on_jvm = command[0] == "java"
        with contextlib.ExitStack() as processes:
            if scenario in BETWEEN_PROCESSES:
                command = [*command, processes.enter_context(Process([*command, "serve"])).read()]
            if scenario == "memory" and on_jvm:
                command = ["java", *SMALL_HEAP.split(), *command[1:]]
            self.process = processes.enter_context(Process(command, variables))
            if scenario != "memory":
                seconds = WARM_UP_OF_JVM.get(scenario, WARM_UP_OF_JVM[None]) if on_jvm else WARM_UP
                for _ in range(4):  # The compiler must also see how a round ends.
                    self.measure(seconds / 4)
            self.close = processes.pop_all().close

    def measure(self, seconds):
        return self.process.measure(self.scenario, seconds)


class Arena:
    """Measures figures one after the other. A side stays alive if the next figure needs it too."""

    def __init__(self):
        self.sides = {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.keep_only([])

    def keep_only(self, entries):
        for entry in self.sides.keys() - entries:
            self.sides.pop(entry).close()

    def measure(self, entries, turns, seconds):
        """entries: pairs of a command and its scenario. Returns their values for each turn."""
        self.keep_only([(command, scenario) for command, scenario in entries if scenario not in GROWING])
        for entry in entries:
            if entry not in self.sides:
                self.sides[entry] = Side(*entry)
        values = []
        for turn in range(turns):
            order = entries[:: -1 if turn % 2 else 1]  # The second one may find a warmer machine.
            measured = {entry: self.sides[entry].measure(seconds) for entry in order}
            values.append([measured[entry] for entry in entries])
        return values

    def figure(self, name, build, turns, seconds, other=None):
        """Returns the line of a figure. other: the name and the Build of a commit, which then replaces the
        yardstick."""
        contest = CONTESTS[name]
        entries = [(command_of(contest.program, build), contest.scenario)]
        if other:
            entries.append((command_of(contest.program, other[1]), contest.scenario))
        elif contest.yardstick:
            entries.append((command_of(contest.yardstick, build), contest.yardstick_scenario or contest.scenario))
        values = self.measure(
            entries, 1 if contest.scenario == "memory" else turns or (9 if contest.yardstick else 5), seconds
        )
        if contest.unit == "ns":
            values = [[1e9 / rate for rate in rates] for rates in values]
        value = statistics.median(turn[0] for turn in values)
        line = f"figure {name} {value:.{0 if value >= 100 else 1}f} {contest.unit}"
        if len(entries) == 1:
            return line
        ratio = statistics.median(ours / theirs for ours, theirs in values)
        return f"{line} ratio {ratio:.{2 if ratio >= 0.1 else 3}f} of {other[0] if other else contest.yardstick_name}"
