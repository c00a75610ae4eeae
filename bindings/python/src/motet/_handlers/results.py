"""The results of a handler that are not replies, but instructions for its cell."""

import enum


class _Unhandled(enum.Enum):
    UNHANDLED = "unhandled"


#: A handler returns this for a message that it does not handle. The message becomes a dead letter with this cause.
UNHANDLED = _Unhandled.UNHANDLED


def is_stream(result: object) -> bool:
    """Whether a handler has returned the items of a stream: a generator or another iterator, plain or async."""
    return hasattr(result, "__anext__") or hasattr(result, "__next__")
