"""The test of the whole system, which docs/internals/whole-system-test.md explains.

source scripts/activate
python3 tests/whole 1-20 tests/whole/corpus/*.json    runs seeds and stored plans in the test kit
python3 tests/whole 17 --shrink                       makes a plan that fails short, and saves it
python3 tests/whole found-17.json --trace             prints all that happens
python3 tests/whole --actors 1-100                    does the same with plans for plain actors
"""

import argparse
import functools
import itertools
import pathlib
import re
import sys
import time
from collections.abc import Iterable

from history import lines_of
from kinds import ACTORS, ENTITIES, AnyPlan, Kind
from plan import expect
from shrink import shrink

SHRINKING = 120  # seconds of processor time


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "tests/whole", description=__doc__, formatter_class=argparse.RawTextHelpFormatter, allow_abbrev=False
    )
    add = parser.add_argument
    names = {"action": "extend", "type": lambda text: text.split(","), "default": [], "metavar": "NAME,..."}
    add("plans", nargs="+", metavar="PLAN", help="a seed, a range of seeds such as 1-20, or a JSON file")
    add("--actors", action="store_true", help="tests plain actors instead of entities and tasks")
    add("--without", **names, help="switches features or checks off")
    add("--only", **names, help="uses exactly these features, instead of a random part of all")
    add("--real", action="store_true", help="runs processes in Python, Java and Go")
    add("--trace", action="store_true", help="prints the plan and its history")
    add("--shrink", action="store_true", help="stops at the first plan that fails, and shrinks it")
    add("--reach", action="store_true", help="fails unless each state of reach.py occurs in some plan")
    arguments = parser.parse_args()
    if arguments.real and arguments.shrink:
        parser.error("--shrink needs the test kit, since a plan does not repeat exactly with --real")
    kind = arguments.kind = ACTORS if arguments.actors else ENTITIES
    try:
        without = expect(set(arguments.without), kind.features + [check.__name__ for check in kind.checks])
        if both := without & expect(set(arguments.only), kind.features):
            raise ValueError(f"{', '.join(both)} is in both --only and --without")
        arguments.without = without
        arguments.plans = [plans(name, arguments) for name in arguments.plans]
    except (OSError, ValueError) as error:
        parser.error(str(error))
    return arguments


def plans(name: str, arguments: argparse.Namespace) -> Iterable[tuple[str, AnyPlan]]:
    if name.endswith(".json"):
        return [(name, arguments.kind.from_json(pathlib.Path(name).read_text()))]
    ends = re.fullmatch(r"(\d+)(?:-(\d+))?", name)
    if not ends or not (seeds := range(int(ends[1]), int(ends[2] or ends[1]) + 1)):
        raise ValueError(f"{name} is no plan; use a seed, a range such as 1-20, or a JSON file")
    return ((str(seed), arguments.kind.make_plan(seed, arguments.without, arguments.only)) for seed in seeds)


def save_shrunk(kind: Kind, plan: AnyPlan, rule: str, without: set[str]) -> None:
    end = time.process_time() + SHRINKING
    small = shrink(plan, lambda less: time.process_time() < end and rule in kind.try_plan(less, without)[1].findings)
    file = pathlib.Path(f"found-{plan.seed}.json")
    file.write_text(small.to_json())
    print(f"{len(small.events)} of {len(plan.events)} events remain in {file}:", small.to_json(), sep="\n")


def main() -> int:
    arguments, failed, seen = parse_arguments(), [], set()
    kind = arguments.kind
    try_plan = functools.partial(kind.try_plan, world=kind.real_world) if arguments.real else kind.try_plan
    for name, plan in itertools.chain(*arguments.plans):
        print(f"plan {name}:", end=" ", flush=True)  # first, in case it hangs or crashes
        history, verdict = try_plan(plan, arguments.without)
        print(f"{history.summary()} in {history.end:.0f} s", flush=True)
        if arguments.trace:
            print(plan.to_json(), *lines_of(history), sep="\n")
        for rule, example in verdict.findings.items():
            print(f"  {rule}: {example}", flush=True)
        seen |= verdict.seen
        if verdict.findings:
            failed.append(name)
            if arguments.shrink:
                save_shrunk(kind, plan, next(iter(verdict.findings)), arguments.without)
                break
    if failed:
        print(f"These plans have failed: {' '.join(failed)}.")
        print("Repeat one with the same options and --shrink, and its result with the same options and --trace.")
    if missed := [each for each in kind.must_occur if each not in seen] if arguments.reach else []:
        print("No plan has reached these states:", *missed, sep="\n  ")
    return 1 if failed or missed else 0


if __name__ == "__main__":
    sys.exit(main())
