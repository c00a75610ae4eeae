"""Shows that the plans for plain actors can fail: they must find a bug against each rule of docs/actors.md, and
against each promise that the floods check.

    source scripts/activate
    python3 tests/whole/planted_actors.py [NAME ...]

A bug is a small patch of a source. All of them go into one second library, in which the variable WHOLE_BUG switches
one on. Only the units with a patch are compiled, with the build's own commands but without optimization, and the rest
comes from the build. As in planted.py, a bug names no seed, but the features that it needs.
"""

import concurrent.futures
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
from dataclasses import dataclass

from planted import Failure, find, try_each
from worlds.languages import BUILD

ROOT = pathlib.Path(__file__).resolve().parents[2]


@dataclass
class Bug:
    name: str
    breaks: str
    source: str
    right: str  # occurs once in it
    wrong: str  # does the same unless PLANTED is true. `...` stands for the right text
    features: str
    finding: str  # a regular expression for the rule that must fire


# fmt: off
BUGS = [
    Bug("old_watches", "rule 1: a restart keeps the watches of the old children",
        "core/local/actor/lifecycle/lifecycle_driver.cpp",
        "effects.unwatch_descendants", "... && !PLANTED",
        "watches,failures,reactions", "messages: a new instance gets Terminated for a child of the old one"),
    Bug("fatal_stash", "rule 2: a full stash fails its actor",
        "core/local/actor/stash.cpp",
        "bool is_stash_overflow(Cell &cell, Code code) {", "... if (PLANTED) return false;",
        "stashes,small_stashes,slow", "lifecycle: an actor is restarted without a failure of its own"),
    Bug("early_terminated", "rule 3: Terminated passes the large messages of its actor",
        "core/remote/lane/barriers.cpp",
        "if (latest == 0", "... || PLANTED",
        "last_words,mutual_watches", "contact: a message of an actor follows its Terminated"),
    Bug("endless_quarantine", "rule 4: a node that has lost contact refuses its peer for good",
        "core/remote/peer/peer.cpp",
        "association.lose_contact(now, reason)", "PLANTED ? association.quarantine(association.uid(), reason) : ...",
        "mutual_watches,splits", "contact: a node does not answer another after the recovery"),
    Bug("early_proxy_end", "rule 5: the reference to a remote child ends before the child",
        "core/remote/peer/remote_child.cpp",
        "if (stops && is_silent_) {", "if (stops && PLANTED) end(proxy, {}); ...",
        "remote_children,watches,reactions,stops,failures,slow_hooks", "children: a successor starts beside .*"),
    Bug("no_rebalancing", "rule 6: a pool never moves a routee",
        "core/features/router/spread.cpp",
        "while (may_move", "... && !PLANTED",
        "pools_on_members,restarts", "pools: a pool does not return to its spread"),
    Bug("ready_client", "rule 7: a client stays ready without its cluster",
        "core/features/client/client_contact.cpp",
        "bool ClientContact::is_up() const {", "... if (PLANTED) return answered_at_.has_value();",
        "clients,splits", "health: a client is ready without its cluster"),
    Bug("dropped_tells", "a full mailbox drops a tell that another node has accepted",
        "core/local/actor/cell.cpp",
        "if (!is_accepted(*envelope)", "... || PLANTED",
        "floods,remote_children", "floods: an accepted item is lost"),
    Bug("hasty_close", "a close gives waiting messages only its last phase",
        "core/local/actor/lifecycle/drain.cpp",
        "if (system.guardians().has_failed()", "... || PLANTED",
        "floods,rolling_restarts,failing_floods", "floods: a close loses an item.*"),
    Bug("fields_left_behind", "an entity in memory starts without the fields that have moved",
        "core/local/actor/spawn/spawner.cpp",
        "if (!fields.empty()", "... && !PLANTED",
        "floods,rolling_restarts,remote_children", "fields: a field is reset by a (close|join)"),
]
# fmt: on


def patched(source: pathlib.Path, bugs: list[Bug]) -> str:
    text = source.read_text()
    for bug in bugs:
        if (count := text.count(bug.right)) != 1:
            raise Failure(f"{bug.source} has `{bug.right}` {count} times instead of once; adapt the bug {bug.name}")
        switch = f'(std::string_view(std::getenv("WHOLE_BUG")) == "{bug.name}")'
        text = text.replace(bug.right, bug.wrong.replace("...", bug.right).replace("PLANTED", switch))
    return f"#include <cstdlib>\n#include <string_view>\n{text}"


def without(words: list[str], *options: str) -> list[str]:
    """Removes these options with their values."""
    return [word for before, word in zip(["", *words], words, strict=False) if not {before, word} & set(options)]


def build(bugs: list[Bug], folder: pathlib.Path) -> None:
    """Leaves libmotet.so.0 in the folder."""
    copies = {}
    for source in {ROOT / bug.source for bug in bugs}:
        copies[source] = folder / source.name
        copies[source].write_text(patched(source, [bug for bug in bugs if ROOT / bug.source == source]))
    lines = subprocess.check_output(["ninja", "-t", "commands", "motet"], cwd=BUILD, text=True).splitlines()
    commands, objects, left = [], [], set(copies)
    for words in (shlex.split(line) for line in lines if "motet_core.dir" in line and " -c " in line):
        file = (BUILD / words[-1]).resolve()
        parts = re.findall(r'^#include "(.*\.cpp)"', file.read_text(), re.MULTILINE)  # of a unit
        sources = [(file.parent / part).resolve() for part in parts] or [file]
        if left & set(sources):
            left -= set(sources)
            unit = folder / f"unit_{file.name}"
            unit.write_text("".join(f'#include "{copies.get(each, each)}"\n' for each in sources))
            objects.append(f"{unit}.o")
            options = [word for word in without(words, "-o", "-c", "-MT", "-MF") if word != "-MD"]
            commands.append([*options, "-O0", "-g0", "-w", "-o", objects[-1], "-c", unit])
    if left:
        raise Failure(f"the library is not built from {', '.join(map(str, left))}")
    environment = os.environ | {"CCACHE_DISABLE": "1"}  # the folder has a new name each time
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        if any(pool.map(lambda command: subprocess.call(command, cwd=BUILD, env=environment), commands)):
            raise Failure("a patched source does not compile")

    # The linker takes no member of the archive whose symbols it has already.
    link = shlex.split(next(line for line in lines if " -shared " in line).removeprefix(": && ").split(" && ")[0])
    link = [word for word in without(link, "-o") if "--dependency-file" not in word]
    archive = link.index("core/libmotet_core.a")
    subprocess.run([*link[:archive], *objects, *link[archive:], "-o", folder / "libmotet.so.0"], cwd=BUILD, check=True)


def main(names: list[str]) -> int:
    with tempfile.TemporaryDirectory() as folder:
        try:
            build([bug for bug in BUGS if bug.name in names or not names], pathlib.Path(folder))
        except Failure as failure:
            sys.exit(f"FAILED: {failure}")
        return try_each(
            BUGS, names, folder, lambda bug: find(bug, "--actors", LD_LIBRARY_PATH=folder, WHOLE_BUG=bug.name)
        )


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
