"""Posts from SQL, beside posts from a program. INBOX_KEYS sets the size of the backfill."""

import functools
import json
import os

from . import durable, programs

#: The unit and the yardstick of each result of python/inbox.py.
RESULTS = {
    "rate": ("keys/s", "posts"),
    "p99": ("ms", "before"),
    "p99.posts": ("ms", "beside-posts"),
    "delay": ("ms", "a-post"),
    "delay.longest": ("ms", "a-post"),
}


def figures(store, build, *_):
    with store() as urls:
        command = programs.python(build.source("python/inbox.py"), build.folder / "python")
        output = programs.execute(*command, urls[0], os.environ.get("INBOX_KEYS", "100000"))
    for name, (ours, theirs) in json.loads(output.splitlines()[-1]).items():
        unit, yardstick = RESULTS[name]
        yield f"figure inbox.{store.__name__}.{name} {ours:.1f} {unit} ratio {ours / theirs:.2f} of {yardstick}"


FIGURES = {
    f"inbox.{store.__name__}": (functools.partial(figures, store), {"motet_python"})
    for store in (durable.postgres, durable.sqlite)
}
