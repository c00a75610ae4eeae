"""The generated files of examples/apps/search have the types of its Signatures.java: types_test.py BUILD"""

import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXAMPLE = ROOT / "examples/apps/search"

with tempfile.TemporaryDirectory() as folder:
    variables = f"ROOT={ROOT}", f"MOTET={pathlib.Path(sys.argv[1]).resolve()}", "TYPES=."
    subprocess.run(["make", "--silent", "-f", EXAMPLE / "Makefile", *variables, "types"], cwd=folder, check=True)
    for name in "signatures.go", "signatures.hpp", "signatures.py":
        if subprocess.run(["diff", "-u", EXAMPLE / name, name], cwd=folder).returncode != 0:
            sys.exit(f"{name} is not current: examples/apps/search/README.md says how to write it again")
