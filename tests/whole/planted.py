"""Shows that the test of the whole system can fail: it must find each bug of the table below.

    source scripts/activate
    python3 tests/whole/planted.py [NAME ...]

The library holds the SQL of its SQLite store as plain text, so a bug is planted by overwriting one statement in a copy
of that file. This needs no build, and no hook in the engine.

Each change of the generator or the engine shifts what a seed does. So a bug names no seed, but the features that it
needs, and the seeds are tried from 1 on. Choose features with which most plans find it, and a bug that does not
make the engine repeat a request without end, since such a plan takes minutes.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass

import motet  # noqa: F401 - loads the library, so that this process knows its file

HERE = pathlib.Path(__file__).resolve().parent
SQL = HERE.parents[1] / "core/store/sqlite/sql"
SEEDS = 300
PATIENCE = 120  # real seconds for one plan, which needs about one


@dataclass
class Bug:
    name: str
    breaks: str
    statement: str  # its name in the folder SQL
    right: str  # occurs once in that statement
    wrong: str  # must still use the last parameter, since the engine binds it
    features: str
    finding: str  # a regular expression for the rule that must fire


# fmt: off
BUGS = [
    Bug("reversed_posts", "posts are read in reverse", "messages_between",
        "ORDER BY due, id", "ORDER BY due, -id",
        "posts,bursts,slow_commits", "safety: a .* has overtaken .*"),
    Bug("ignored_claims", "a host that has lost its claim can still commit", "is_held",
        "owner = :owner AND NOT is_suspended", ":owner <> 0",
        "posts,operator,bursts,slow", "console: says that the store has gone back, .*"),
    Bug("late_commits", "a commit can still arrive after its host has taken it for lost", "rename_writer",
        "number = :number", "number < :number",
        "posts,store_faults", "safety: .*"),
    Bug("forgotten_keys", "idempotency keys are purged before their time", "purge_receipts",
        "expires < :now", "expires > :now",
        "crash,restart", "safety: a (keyed call|post from outside) has taken effect twice"),
    Bug("stale_fields", "only the first fields of a key are saved", "save_state",
        "data = :data", "data = data",
        "restart,crash", "safety: .*"),
    Bug("stale_rows", "a row is never replaced", "put_row",
        "data = :data", "data = data",
        "tags,restart", "safety: a (method has read other rows|read has seen) .*"),
    Bug("orphaned_posts", "a post takes effect although the store has lost it", "has_message",
        "FROM messages WHERE id = :id AND nonce = :nonce AND due = :due", "WHERE :due NOTNULL",
        "posts,restore,slow", "safety: a post has taken effect (twice|without its cause)"),
    Bug("blind_cursors", "the store claims to have every commit that a cursor names", "reached_by",
        "SELECT number FROM commits", "SELECT 1<<40 FROM commits",
        "posts,restore,followers,bursts", "safety: a follower has other rows than the journal"),
    Bug("missed_cancel", "the reminders of a deleted state stay", "all_named",
        "LIMIT :most", "LIMIT 0*:most",
        "reminders,wipes", "safety: a reminder has taken effect after its cancel"),
    Bug("early_tasks", "the delay of a task is ignored", "insert_task",
        "max(:due, :now)", "min(:due, :now)",
        "tasks", "safety: a task is early"),
    Bug("no_cluster_limit", "each node takes the limit of the cluster for itself", "task_queue",
        "- sum(places)", "- 0",
        "tasks,quota,slow,bursts", "safety: more tasks run than the limit of the cluster"),
    Bug("no_group_limit", "the limit of a group is ignored", "task_queue",
        "nullif(group_limit, 0)", "nullif(0, 0)",
        "tasks,quota,slow,bursts", "safety: more tasks run than the limit of their group"),
    Bug("unfair_places", "groups take turns, however many places they have", "running_groups",
        "kind = :kind", "kind > :kind",
        "tasks,slow,bursts", "progress: a place goes to a group that has more than another"),
    Bug("passed_failures", "a post passes a failing one of its sender", "insert_message",
        "nullif(:line, 0)", "nullif(0*:line,0)",
        "posts,failing_posts", "safety: a .* has overtaken .*"),
    Bug("reversed_inbox", "the newest rows of the inbox become posts first", "inbox_rows",
        "ORDER BY id", "ORDER BY -id",
        "inbox,restart", "safety: a .*row .*has overtaken another"),
    Bug("no_pause", "a pause has no effect", "pause_kind",
        "= :is_paused", "= 0*:is_paused",
        "tasks,operator", "safety: a task begins in a pause"),
    Bug("early_timeouts", "a task times out a second early", "insert_task",
        "nullif(:deadline, 0)", "nullif(:deadline, 0) - 999",
        "tasks,timeouts,slow", "errors: a task times out early"),
    Bug("no_timeouts", "a task never times out", "insert_task",
        "nullif(:deadline, 0)", "nullif(0 * :deadline, 0)",
        "tasks,timeouts,slow", "safety: a task begins or goes on after its timeout"),
    Bug("late_timeouts", "a task times out half a minute late", "insert_task",
        "nullif(:deadline, 0)", "nullif(:deadline, 0) + 30000",
        "tasks,timeouts,slow", "progress: a `failed` waits"),
    Bug("late_tasks", "each task begins half a minute late", "due_tasks",
        "alarm <= :now", "alarm <= :now-3e4",
        "tasks", "progress: a task waits"),
    Bug("sleeping_work", "an update does not wake the work that has waited for it", "wake_backlogs",
        "SET due = 1", "SET due = due",
        "releases,reminders,new_calls,new_reminders,restart", "progress: .*"),
    Bug("unordered_releases", "all releases get the same number", "record_release",
        "max(number) + 1", "max(number) + 0",
        "releases,restart", "releases: a key has gone back .*"),
    Bug("endless_attempts", "the failed attempts of a task are not counted", "keep_task",
        "attempts + :attempts", "0 * :attempts",
        "tasks,failing_tasks", "cost: a task has had too many attempts"),
    Bug("false_alarm", "the console always shows a parked post", "count_parked",
        "count(*)", "count(*)+1",
        "posts", "console: shows parked when all is well"),
    Bug("silent_console", "the console never shows a task that waits", "survey_tasks",
        "WHERE waiting + delayed + running + parked > 0 OR has_host OR is_paused", "WHERE 0",
        "tasks,releases,new_tasks,operator", "console: is silent about a task that waits for .*"),
]
# fmt: on


class Failure(Exception): ...


def statements(bug: Bug) -> tuple[bytes, bytes]:
    """Returns the statement as cmake/sql.cmake has put it into the library, and the wrong one, of the same length."""
    sources = "".join(file.read_text() for file in SQL.glob("*.sql"))
    found = re.search(rf"^-- name: {bug.statement}\((.*)\)\n(?:--.*\n)*([^;]*)", sources, re.MULTILINE)
    if not found or found[2].count(bug.right) != 1:
        raise Failure(f"no statement {bug.statement} has `{bug.right}` exactly once; adapt the bug to the new SQL")
    parameters = found[1].split(", ")
    right, wrong = (
        re.sub(r":([a-z_]+)", lambda name: f"?{parameters.index(name[1]) + 1}", text)
        for text in (found[2], found[2].replace(bug.right, bug.wrong))
    )
    wrong = re.sub(r"\s*([,=<>()])\s*", r"\1", wrong)  # which makes room for a longer piece
    if len(wrong) > len(right):
        raise Failure(f"`{bug.wrong}` is {len(wrong) - len(right)} characters too long")
    return right.encode(), wrong.ljust(len(right)).encode()


def plant(bug: Bug, library: bytes) -> bytes:
    right, wrong = statements(bug)
    if (count := library.count(right + b"\0")) != 1:
        raise Failure(f"the library has {bug.statement} {count} times instead of once; build it again")
    return library.replace(right + b"\0", wrong + b"\0")


def findings(seed: int, features: str, *options: str, **environment: str) -> list[str]:
    """Runs one plan in a new process, and returns the rules that it breaks. A crash or a hang is not a finding."""
    command = [sys.executable, str(HERE), str(seed), "--only", features, *options]
    try:
        run = subprocess.run(command, env=os.environ | environment, capture_output=True, text=True, timeout=PATIENCE)
    except subprocess.TimeoutExpired:
        raise Failure(f"seed {seed} hangs") from None
    rules = re.findall(r"^  (\w+: .*?): ", run.stdout, re.MULTILINE)
    if run.returncode != bool(rules):
        raise Failure(f"seed {seed} has ended with {run.returncode} and without a verdict:\n{run.stderr}")
    return rules


def find(bug: Bug, *options: str, **environment: str) -> str:
    """environment: switches the bug on."""
    others = set()
    for seed in range(1, SEEDS + 1):
        rules = findings(seed, bug.features, *options, **environment)
        if fitting := [rule for rule in rules if re.fullmatch(bug.finding, rule)]:
            if anyway := findings(seed, bug.features, *options):
                command = " ".join(["tests/whole", *options, str(seed), "--only", bug.features])
                raise Failure(f"`{command}` fails even without the bug: {anyway}")
            return f"seed {seed} finds it: {fitting[0]}"
        others.update(rules)
    raise Failure(f"{bug.breaks}, but none of {SEEDS} seeds finds `{bug.finding}`. Other findings: {sorted(others)}")


def try_each(bugs: list[Bug], names: list[str], folder: str, search: Callable[[Bug], str]) -> int:
    """Searches for the bugs with these names, or for all, and returns the status of the test."""
    by_name, has_failed = {bug.name: bug for bug in bugs}, False
    if unknown := set(names) - by_name.keys():
        sys.exit(f"{', '.join(unknown)} is unknown; use {', '.join(by_name)}")
    # Otherwise each process would compile all its modules again, or leave its caches among the sources.
    os.environ.update(PYTHONPYCACHEPREFIX=folder, PYTHONDONTWRITEBYTECODE="")
    for name in names or by_name:
        try:
            begin, found = time.monotonic(), search(by_name[name])
            print(f"{name}: {found} ({time.monotonic() - begin:.0f} s)", flush=True)
        except Failure as failure:
            print(f"{name}: FAILED: {failure}", flush=True)
            has_failed = True
    return int(has_failed)


def main(names: list[str]) -> int:
    file = re.search(r"/.*/libmotet\.so.*", pathlib.Path("/proc/self/maps").read_text())[0]
    library = pathlib.Path(file).read_bytes()

    def search(bug: Bug) -> str:
        pathlib.Path(folder, "libmotet.so.0").write_bytes(plant(bug, library))
        return find(bug, LD_LIBRARY_PATH=folder)

    with tempfile.TemporaryDirectory() as folder:
        return try_each(BUGS, names, folder, search)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
