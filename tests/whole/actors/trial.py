"""Carries one plan for plain actors out, and judges it."""

import faulthandler
from collections.abc import Collection

from judge import Verdict

from actors.driver import Driver
from actors.history import History
from actors.judge import judge
from actors.plan import Plan

#: The real seconds after which a run counts as hung.
PATIENCE = 120


def try_plan(plan: Plan, without: Collection[str] = ()) -> tuple[History, Verdict]:
    """without: the checks to leave out. If the run hangs, this prints the stacks and ends the process."""
    faulthandler.dump_traceback_later(PATIENCE, exit=True)
    try:
        history = Driver(plan).run()
    finally:
        faulthandler.cancel_dump_traceback_later()
    return history, judge(plan, history, without)
