"""The logics and properties of routers in motet/router.h and docs/routers.md. The other text of these files is written
by hand."""

from tables import routing
from tables.text import ROOT, replaced, table


def c_list(choices, properties):
    logics = table([(choice.name, choice.meaning.rstrip(".")) for choice in choices if not choice.is_resizer], " *   ")
    parts = [f" *\n{logics}\n *\n * Properties, with their defaults in parentheses:"]
    for owner, routers in routing.OWNERS.items():
        rows = [
            (f"{known.key} ({known.default})" if known.default else known.key, known.meaning)
            for known in properties.values()
            if known.owner == owner
        ]
        parts.append(f" * For {routers}:\n *\n{table(rows, ' *   ')}")
    return "\n *\n".join(parts) + "\n *"


def page_logics(choices):
    rows = "\n".join(
        f"| `{choice.class_name}` | {choice.meaning.rstrip('.')} |" for choice in choices if not choice.is_resizer
    )
    return f"|---|---|\n{rows}\n"


def page_properties(properties):
    rows = "\n".join(
        f"| `{known.key}` | {f'`{known.default}`' if known.default else ''} | {routing.OWNERS[known.owner]} | "
        f"{known.meaning} |"
        for known in properties.values()
    )
    return f"\n| property | default | for | meaning |\n|---|---|---|---|\n{rows}\n"


def outputs():
    choices, properties = routing.read()
    header = replaced(
        (ROOT / "capi/include/motet/router.h").read_text(),
        ' * their paths. The property "router" is one of these logics, followed by "-pool" or "-group":',
        " * Configuration: settings such as",
        c_list(choices, properties),
    )
    page = replaced(
        (ROOT / "docs/routers.md").read_text(),
        "| logic | which routee gets a message |",
        "The [properties]",
        page_logics(choices),
    )
    page = replaced(page, "withRampupRate(0.5)`.", "## Routers by configuration", page_properties(properties))
    return {"capi/include/motet/router.h": header, "docs/routers.md": page}
