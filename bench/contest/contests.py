"""Contests: figures for which a program of Motet and a yardstick run the same scenario, each in its own process.

Both programs stay alive and measure in turns. A program reads lines "SCENARIO SECONDS", prints one number for each, and ends
with its input. A scenario between two processes starts the program twice. With the argument "serve" it prints its address.
The second process gets that address as its argument.
"""

import contextlib
import dataclasses
import functools
import os
import statistics
import subprocess
from typing import Callable

from . import programs

WARM_UP_ROUNDS = 4  # enough for the compiler of the JVM

# Without these options, the resident memory of a JVM shows how far its heap once grew, and not what is in it.
SMALL_HEAP = "-Xms8m -XX:+UseG1GC -XX:MinHeapFreeRatio=0 -XX:MaxHeapFreeRatio=1"

UNITS = {"memory": "bytes", "ask": "us", "ask.64": "asks/s", "spawn": "actors/s"}


@dataclasses.dataclass(frozen=True)
class Contest:
    scenario: str
    target: str  # of CMake, which the program needs
    program: Callable
    yardstick_name: str
    yardstick: Callable

    @property
    def unit(self):
        return UNITS.get(self.scenario, "messages/s")


def all_contests():
    contests = {
        "cpp.spawn": Contest("spawn", "motet", programs.motet_cpp, "ractor", programs.ractor),
        "cpp.ask.64": Contest("ask.64", "motet", programs.motet_cpp, "pyzmq", programs.pyzmq),
    }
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


CONTESTS = all_contests()


@functools.cache
def command_of(program, build):
    return program(build)


class Process:
    """A running program. It is killed at the end, since closing 100,000 actors in order would only take time."""

    def __init__(self, command):
        self.name = " ".join(map(str, command))
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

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


def start(command, scenario, processes):
    if scenario.startswith("ask"):
        command = [*command, processes.enter_context(Process([*command, "serve"])).read()]
    if scenario == "memory" and command[0] == "java":
        command = ["java", *SMALL_HEAP.split(), *command[1:]]
    return processes.enter_context(Process(command))


def measure(scenario, commands, turns, seconds):
    """Returns the values of the programs for each turn."""
    warm_up, turns = (0, 1) if scenario == "memory" else (WARM_UP_ROUNDS, turns)
    with contextlib.ExitStack() as processes:
        sides = [start(command, scenario, processes) for command in commands]
        values = []
        for turn in range(warm_up + turns):
            order = sides[:: -1 if turn % 2 else 1]  # The second one may find a warmer machine.
            measured = {side: side.measure(scenario, seconds) for side in order}
            values.append([measured[side] for side in sides])
    return values[warm_up:]


def figure(name, build, turns, seconds, other=None):
    """Returns the line of a figure. other: the name and the Build of a commit, which then replaces the yardstick."""
    contest = CONTESTS[name]
    yardstick, program, its_build = (other[0], contest.program, other[1]) if other else (contest.yardstick_name, contest.yardstick, build)
    values = measure(contest.scenario, [command_of(contest.program, build), command_of(program, its_build)], turns, seconds)
    value = statistics.median(ours for ours, _ in values)
    ratio = statistics.median(ours / theirs for ours, theirs in values)
    return f"figure {name} {value:.{0 if value >= 100 else 1}f} {contest.unit} ratio {ratio:.2f} of {yardstick}"
