"""Reads pages in Markdown: their links, anchors and examples. The site, scripts/check/pages and tests share it."""

import collections
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]

# The programs in examples/FEATURE: the title of the tab, the language of the code block, and a pattern for the file.
PROGRAMS = [
    ("C++", "cpp", "main.cpp"),
    ("Python", "python", "main.py"),
    ("Java", "java", "Main.java"),
    ("Go", "go", "main*.go"),
]

# A Git host cannot include files. So a page has links to the programs, and a copy of one. The site replaces both with
# tabs.
EXAMPLE = re.compile(
    r"^Source: \[C\+\+\]\(\.\./(?P<folder>examples/[\w-]+)/.*?\n\n```python\n(?P<copy>.*?)^```\n"
    r"(?=\nIt prints\n\n```text\n(?P<output>.*?)^```|)",
    re.DOTALL | re.MULTILINE,
)

FENCE = re.compile(r"^ *```.*?^ *```$", re.DOTALL | re.MULTILINE)
LINK = re.compile(
    rf"{FENCE.pattern}|`[^`]*`|(?:\]\(|^\[[^\]\n]+\]: +|<img src=\")(?P<target>[^\s)\"]+)", re.DOTALL | re.MULTILINE
)


def links(text):
    """Returns a match with the group `target` for each link that is outside of code and stays in the repository."""
    return [link for link in LINK.finditer(text) if link["target"] and not re.match(r"[a-z]+:", link["target"])]


def anchors(text):
    """Returns the anchors that a Git host gives to the headings."""
    headings = re.findall(r"^#+ (.*)", FENCE.sub("", text), re.MULTILINE)
    names = collections.Counter(
        re.sub(r"\]\(.*?\)|[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings
    )
    return {f"{name}-{number}" if number else name for name, count in names.items() for number in range(count)}
