"""Messages of every size up to the limit arrive, in each language and by each path.

  sizes_test.py BUILD_FOLDER LANGUAGE

Each language has a program, `PROGRAM SIZE ...`, with an actor that returns its message, {key: 1, data: BYTES}. It asks
such an actor on each path with data of each size, and prints path and size if the reply is equal.

The paths: an actor of the same node, one of another node, and an entity on that node.
"""

import os
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
BUILD, LANGUAGE = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
PROGRAM = {
    "c": [f"{BUILD}/tests/polyglot/sizes_c"],
    "cpp": [f"{BUILD}/tests/polyglot/sizes_cpp"],
    "python": ["python3", "-B", f"{HERE}/python/sizes.py"],
    "java": [f"{BUILD}/java/bin/sizes"],
    "go": [f"{BUILD}/tests/polyglot/sizes_go"],
}[LANGUAGE]
PATHS = ["local", "remote", "entity"]
# With key and heads, this is the default of remote.max-message-size, and twice that of actor.mailbox-size. It comes
# first, so it waits for the start of the entity.
LARGEST = (128 << 20) - 16
SIZES = [LARGEST, 10_000_000, 70_000, 1_000]

environment = {**os.environ, "PYTHONPATH": f"{BUILD}/python", "PKG_CONFIG_PATH": f"{BUILD}/pkgconfig"}
environment["CGO_LDFLAGS"] = f"-g -O2 -Wl,-rpath,{BUILD}/lib"
if LANGUAGE == "go":
    subprocess.run(["go", "build", "-o", PROGRAM[0], "./sizes"], cwd=HERE / "go", env=environment, check=True)
done = subprocess.run([*PROGRAM, *map(str, SIZES)], env=environment, stdout=subprocess.PIPE, text=True)
assert done.returncode == 0 and done.stdout.splitlines() == [f"{path} {size}" for path in PATHS for size in SIZES], done
