#!/usr/bin/env python3
"""Writes the tests of a GoogleTest program as a file for CTest: list_tests.py PROGRAM OUTPUT [PROPERTY VALUE ...]

The name of a test begins with the path of its source in tests/, as in unit/sharding/placement/share/Share.Weights. So
the name of a feature selects its tests in all programs. They run in the root of the repository.
"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[1]
# These look for races, so their threads need the processors for themselves.
SERIAL = re.compile(r"stress/(load/|stress/Stress\.Threads)")

program, output, *properties = sys.argv[1:]
properties += ["WORKING_DIRECTORY", ROOT, "SKIP_REGULAR_EXPRESSION", r"\[  SKIPPED \]"]

with tempfile.NamedTemporaryFile(suffix=".json") as listing:
    subprocess.run(
        [program, "--gtest_list_tests", f"--gtest_output=json:{listing.name}"], stdout=subprocess.DEVNULL, check=True
    )
    suites = json.load(listing)["testsuites"]

with open(output, "w") as file:
    for suite in suites:
        for test in suite["testsuite"]:
            case = f"{suite['name']}.{test['name']}"
            name = test["file"].rpartition("tests/")[2].removesuffix("_test.cpp") + "/" + case
            own = properties + (["RUN_SERIAL", "ON"] if SERIAL.match(name) else [])
            print(f"add_test([=[{name}]=] [=[{program}]=] [=[--gtest_filter={case}]=])", file=file)
            print(f"set_tests_properties([=[{name}]=] PROPERTIES", *(f"[=[{word}]=]" for word in own), ")", file=file)
