"""Carries one plan for plain actors out, and judges it."""

import faulthandler
from collections.abc import Collection

from judge import Verdict

from actors.driver import Driver
from actors.history import History
from actors.judge import judge
from actors.plan import Plan
from actors.worlds.simulated import Simulated
from actors.worlds.world import World


def try_plan(plan: Plan, without: Collection[str] = (), world: type[World] = Simulated) -> tuple[History, Verdict]:
    """without: the checks to leave out. If the run hangs, this prints the stacks and ends the process."""
    faulthandler.dump_traceback_later(world.PATIENCE, exit=True)
    try:
        with world(plan) as opened:
            history = Driver(plan, opened).run()
    finally:
        faulthandler.cancel_dump_traceback_later()
    return history, judge(plan, history, without)
