"""Shows that the judge of plain actors can fail, and that a plan for them repeats exactly."""

import copy
import os
import pathlib
import subprocess
import sys
import unittest
from collections.abc import Callable

from actors.generator import FEATURES, make_plan
from actors.history import DeadLetter, History
from actors.judge import judge
from actors.plan import Event, Job, Options, Plan, Role
from actors.trial import try_plan
from shrink import shrink

FOLDER = pathlib.Path(__file__).parent


class AlteredHistoryTest(unittest.TestCase):
    """An actor handles two jobs, and the second one stops its child. It gets Terminated, and then fails."""

    @classmethod
    def setUpClass(cls) -> None:
        jobs = [Job(1, "a"), Job(2, "a", stops="a1"), Job(3, "a", fails=True)]
        root = Event(0, "spawn", role=Role("a", [Role("a1")], watches_children=True))
        cls.plan = Plan(1, Options(), [root, *(Event(job.id, "send", job=job) for job in jobs)])
        cls.history, cls.verdict = try_plan(cls.plan)

    def expect(self, finding: str, alter: Callable[[History], object]) -> None:
        self.assertEqual(self.verdict.findings, {})
        alter(history := copy.deepcopy(self.history))
        self.assertIn(finding, judge(self.plan, history).findings)

    def test_a_job_that_runs_twice_is_found(self) -> None:
        self.expect("messages: a job arrives twice", lambda it: it.runs.insert(0, copy.copy(it.runs[0])))

    def test_jobs_in_the_wrong_order_are_found(self) -> None:
        self.expect("messages: a job passes an earlier one", lambda it: it.runs.insert(1, it.runs.pop(0)))

    def test_a_lost_job_is_found(self) -> None:
        self.expect("messages: a job vanishes", lambda it: it.runs.pop(0))

    def test_a_job_that_is_also_a_dead_letter_is_found(self) -> None:
        letter = DeadLetter(1, 1, "STOPPED")
        self.expect("messages: a job is both handled and a dead letter", lambda it: it.dead_letters.append(letter))

    def test_a_job_that_waits_for_an_idle_actor_is_found(self) -> None:
        self.expect("messages: a job waits for nothing", lambda it: setattr(it.sends[0], "at", -10))

    def test_a_second_terminated_is_found(self) -> None:
        self.expect("messages: Terminated arrives without a watch", lambda it: it.runs.insert(2, it.runs[2]))

    def test_a_lost_terminated_is_found(self) -> None:
        def lose(history: History) -> None:
            del history.runs[2], history.instances[2:], history.spawns[2:], history.watches[1:]
            history.instances[0].hook = ""

        self.expect("messages: Terminated never arrives", lose)

    def test_instances_that_overlap_are_found(self) -> None:
        finding = "lifecycle: an instance starts before the last one of its name has ended with its children"
        self.expect(finding, lambda it: setattr(it.instances[1], "end", 3.5))


class ToolsTest(unittest.TestCase):
    def test_a_seed_repeats_exactly_in_another_process_and_after_another_seed(self) -> None:
        def last_trace(seeds: str, hash_seed: str) -> str:
            command = [sys.executable, "-B", FOLDER, "--actors", seeds, "--trace", "--only", ",".join(FEATURES)]
            environment = os.environ | {"PYTHONHASHSEED": hash_seed}
            output = subprocess.run(command, env=environment, capture_output=True, text=True).stdout
            return output.partition("plan 4:")[2].partition("These plans have failed")[0]

        alone = last_trace("4", "1")
        self.assertGreater(alone.count("\n"), 100)
        self.assertEqual(alone, last_trace("3-4", "2"))

    def test_a_plan_survives_its_file(self) -> None:
        for plan in map(make_plan, range(20)):
            self.assertEqual(repr(Plan.from_json(plan.to_json())), repr(plan))

    def test_each_feature_changes_some_plan(self) -> None:
        for feature in FEATURES:
            every = set(FEATURES) - ({"short_splits"} if feature == "small_buffers" else set())  # no plan has both
            plans = ((make_plan(seed, only=every), make_plan(seed, only=every - {feature})) for seed in range(50))
            self.assertTrue(any(first.to_json() != second.to_json() for first, second in plans), feature)

    def test_shrinking_keeps_only_the_roles_and_fields_that_the_failure_needs(self) -> None:
        def fails(plan: Plan) -> bool:
            return any(len(role.name) == 2 and role.backoff for role in plan.roles.values())

        small = shrink(next(filter(fails, (make_plan(seed, only=FEATURES) for seed in range(20)))), fails)
        root, child = small.roles.values()
        self.assertEqual(len(small.events), 1)
        self.assertEqual(repr(root), repr(Role(root.name, [Role(child.name, backoff=child.backoff)])))


if __name__ == "__main__":
    unittest.main()
