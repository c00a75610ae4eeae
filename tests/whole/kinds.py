"""The two kinds of plans, as the command line and the shrinker see them."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import actors.generator
import actors.judge
import actors.plan
import actors.reach
import actors.trial
import actors.worlds.real
import generator
import judge
import plan
import reach
import trial
import worlds.real

type AnyPlan = plan.Plan | actors.plan.Plan


@dataclass
class Kind:
    features: list[str]
    make_plan: Callable[..., AnyPlan]
    from_json: Callable[[str], AnyPlan]
    try_plan: Callable[..., tuple[Any, judge.Verdict]]
    checks: list[Callable[..., Any]]
    must_occur: list[str]
    real_world: type


ENTITIES = Kind(
    generator.FEATURES,
    generator.make_plan,
    plan.Plan.from_json,
    trial.try_plan,
    judge.CHECKS,
    reach.MUST_OCCUR,
    worlds.real.Real,
)
ACTORS = Kind(
    actors.generator.FEATURES,
    actors.generator.make_plan,
    actors.plan.Plan.from_json,
    actors.trial.try_plan,
    actors.judge.CHECKS,
    actors.reach.MUST_OCCUR,
    actors.worlds.real.Real,
)
