"""The judge: a pure function from a plan and its history to findings.

It knows the promises of docs/promises.md, and nothing of the engine. `Facts` answers questions about the history, and
each of the other modules checks one kind of promise. A finding can be the judge's own fault, so read the shrunk plan
before you change the engine. But never mend a finding with a new excuse, unless that page gets it too.
"""

from dataclasses import dataclass

from history import History
from plan import Plan

from judge import console, cost, errors, progress, releases, safety
from judge.facts import Facts

CHECKS = [*safety.CHECKS, *releases.CHECKS, *errors.CHECKS, *progress.CHECKS, *cost.CHECKS, *console.CHECKS]


@dataclass
class Verdict:
    findings: dict[str, str]  # each rule that was broken, with its first example
    seen: set[str]  # the states of interest that have occurred


def judge(plan: Plan, history: History, without=()) -> Verdict:
    """without: the names of checks to leave out."""
    return run_checks(CHECKS, Facts(plan, history), without)


def run_checks(checks, facts, without) -> Verdict:
    findings = {}
    for check in checks:
        if check.__name__ not in without:
            for rule, example in check(facts):
                findings.setdefault(f"{check.__module__.rpartition('.')[2]}: {rule}", str(example)[:500])
    return Verdict(findings, facts.seen)
