"""Loads the native module, or raises an ImportError that names the cause and the cure."""

import sysconfig
from os.path import dirname

OTHER_BUILD = "take the folder of the other libmotet out of LD_LIBRARY_PATH, or install Motet again"
#: What a part of the loader's message calls for.
CURES = {
    "subinterpreters": "use Motet in the main interpreter, or in another process",
    "undefined symbol": OTHER_BUILD,
    "libmotet.so.0: cannot open": "install libmotet, or set LD_LIBRARY_PATH to its folder",
    "": "install Motet for this system with pip",
}

try:
    import motet._native as native
except ModuleNotFoundError, SystemError:  # free-threaded Python tries a module of the stable ABI
    raise ImportError(
        f"{dirname(__file__)} has no native module for this Python, {sysconfig.get_config_var('SOABI')}; "
        "install Motet with pip, or set PYTHONPATH to the folder `python` of a build"
    ) from None
except ImportError as error:
    cure = next(cure for cause, cure in CURES.items() if cause in str(error))
    raise ImportError(f"the native module of Motet cannot be loaded: {error}; {cure}") from None

# The interface for bindings can change in any release, so the ABI version alone says too little.
if native.version_abi() != native.ABI_VERSION or native.version_string() != native.VERSION_STRING:
    raise ImportError(
        f"Motet was built for ABI {native.ABI_VERSION} ({native.VERSION_STRING}), "
        f"but libmotet has ABI {native.version_abi()} ({native.version_string()}); {OTHER_BUILD}"
    )
