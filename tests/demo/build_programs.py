"""Builds the programs of the demo where it looks for them, so that it finds little left to do.

build_programs.py BUILD_FOLDER
"""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "examples/apps/demo/driver"))

import programs

build = pathlib.Path(sys.argv[1]).resolve()
programs.build(programs.from_build(build), build / "demo")
