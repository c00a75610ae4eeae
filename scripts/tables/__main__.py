"""Writes the tables of every language from the .def files of the engine. scripts/generate runs this."""

import sys

from tables import (
    codes,
    core,
    cpp,
    documents,
    go,
    java,
    option_cpp,
    option_go,
    option_java,
    option_python,
    properties,
    python,
    routing_documents,
    routing_languages,
)
from tables.text import ROOT


def main():
    outputs = {}
    for module in (codes, core, documents, cpp, python, java, go, properties, routing_documents, routing_languages):
        outputs |= module.outputs()
    for module in (option_cpp, option_python, option_java, option_go):
        outputs |= module.outputs()
    stale = []
    for name, text in outputs.items():
        path = ROOT / name
        if path.exists() and path.read_text() == text:
            continue
        stale.append(name)
        if "--check" not in sys.argv:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
    if "--check" in sys.argv and stale:
        sys.exit("out of date, run scripts/generate: " + ", ".join(stale))


if __name__ == "__main__":
    main()
