"""Frees the failed instance of an actor before the next one is made, because two models may not fit in memory.

Knows the garbage collector. Must never know the turn of an actor.
"""

import gc
import time
import weakref
from collections.abc import Callable
from typing import Any

#: Collections take at most this share of the time, after a first second. Otherwise thousands of small actors that
#: restart together, or one whose instances the program keeps, would stall the event loop.
_SHARE = 0.1
_BURST = 1.0

#: The time by which the past collections are within their share.
_paid_at = float("-inf")


def collect(instance: weakref.ref[Any], release_records: Callable[[], None]) -> None:
    """Frees an instance that its cell has dropped, if only the traceback in the log or cycles still refer to it."""
    global _paid_at
    begun = time.monotonic()
    if instance() is None or _paid_at > begun:
        return
    release_records()
    for generation in range(3):  # a young instance is found without a look at all objects
        if instance() is not None:
            gc.collect(generation)
    _paid_at = max(_paid_at, begun - _BURST / _SHARE) + (time.monotonic() - begun) / _SHARE
