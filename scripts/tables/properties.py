"""The properties of actors in motet/actor.h and docs/: the rows of core/<module>/properties.def."""
import re

from tables.text import ROOT, replaced, table
from tables.types import arguments

GROUPS = {
    "execution": "Execution:",
    "supervision": "Supervision determines what happens when the actor fails:",
    "placement": "Placement:",
    "process": "A worker process:",
    "kind": "Kinds:",
}


def read():
    """Returns the columns of each row."""
    tables = "".join(path.read_text() for path in sorted(ROOT.glob("core/**/properties.def"), reverse=True))
    return [arguments(text) for text in re.findall(r"^MOTET_PROPERTY\((.*)\)$", tables, re.MULTILINE)]


def c_list(rows):
    parts = []
    for group, heading in GROUPS.items():
        listed = [(f"{key} ({default})" if default else key, f"{meaning}. Accepted: {accepted}" if accepted else meaning) for of, key, accepted, default, meaning in rows if of == group]
        parts.append(f" * {heading}\n *\n{table(listed, ' *   ')}\n *")
    return " *\n" + "\n".join(parts)


def page_table(rows, group):
    lines = [f"| `{key}` | {accepted} | {f'`{default}`' if default else ''} | {meaning} |" for of, key, accepted, default, meaning in rows if of == group]
    return "|---|---|---|---|\n" + "\n".join(lines) + "\n"


def outputs():
    rows = read()
    header = (ROOT / "capi/include/motet/actor.h").read_text()
    page = (ROOT / "docs/actors.md").read_text()
    workers = (ROOT / "docs/worker-processes.md").read_text()
    end = " * Since 0.1.\n */\nMOTET_API MOTET_OWNED MOTET_NULLABLE motet_error_t *motet_props_set"
    return {
        "capi/include/motet/actor.h": replaced(header, " * The properties, with their defaults in parentheses:", end, c_list(rows)),
        "docs/actors.md": replaced(page, "| property | values | default | meaning |", "Durations have a unit:", page_table(rows, "supervision")),
        "docs/worker-processes.md": replaced(workers, "| property | values | default | meaning |", "No shell runs", page_table(rows, "process")),
    }
