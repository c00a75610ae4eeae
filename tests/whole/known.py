"""The promises that Motet does not keep yet. Each name switches that feature or check off, if there is one.

Its plan in corpus/known shows the fault, and this program fails as soon as that plan passes. So after a mend, delete
the entry, move its plan up into corpus, and try some hundred seeds.
"""

import pathlib
import sys
from typing import NamedTuple

from plan import Plan
from trial import try_plan


class Fault(NamedTuple):
    what: str
    rule: str  # that its plan breaks


KNOWN = {
    "console_names_tasks_that_are_put_off": Fault(
        "a task that is put off again and again is no problem", "console: is silent about a task that has put off"
    ),
}


def main() -> int:
    mended = []
    for name, fault in KNOWN.items():
        plan = Plan.from_json((pathlib.Path(__file__).parent / f"corpus/known/{name}.json").read_text())
        findings = try_plan(plan, without=KNOWN.keys() - {name})[1].findings
        print(f"{name}: {fault.what}", *(f"  {rule}" for rule in findings), sep="\n", flush=True)
        if fault.rule not in findings:
            mended.append(name)
    if mended:
        print(f"These plans no longer show their faults: {', '.join(mended)}. If they are mended, switch them on.")
    return 1 if mended else 0


if __name__ == "__main__":
    sys.exit(main())
