"""Calls every function of the C interface with only NULL and 0. No call may crash or block."""

import ctypes
import ctypes.util
import os
import signal
import sys

from coverage_test import declared

ARGUMENTS = 12  # more than any function has
PATIENCE = 60  # seconds


def call(library, name):
    """Returns how the call ends: 0, or the number of the signal that ended the process."""
    child = os.fork()
    if child == 0:
        signal.alarm(PATIENCE)
        getattr(ctypes.CDLL(library), name)(*[ctypes.c_void_p(None)] * ARGUMENTS)
        os._exit(0)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def main():
    names = sorted(declared())
    # Each child loads libmotet anew. Most of that time would go into libcurl and its many libraries.
    ctypes.CDLL(ctypes.util.find_library("curl"))
    ended = {name: status for name in names if (status := call(sys.argv[1], name)) != 0}
    if ended:
        sys.exit(
            "ended by a signal: "
            + ", ".join(f"{name} ({signal.Signals(-status).name})" for name, status in ended.items())
        )


if __name__ == "__main__":
    main()
