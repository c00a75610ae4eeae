"""An installation that does not fit is reported in one sentence with its cause and cure."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import motet
from motet import _native


def error_of(program: str, **variables: object) -> str:
    environment = os.environ | {key: str(value) for key, value in variables.items()}
    done = subprocess.run([sys.executable, "-c", program], env=environment, capture_output=True, text=True)
    assert done.returncode == 1, done.stderr
    return done.stderr.splitlines()[-1]


def test_a_package_without_its_native_module_is_refused(tmp_path):
    shutil.copytree(Path(motet.__file__).parent, tmp_path / "motet", ignore=shutil.ignore_patterns("_native*.so"))
    error = error_of("import motet", PYTHONPATH=tmp_path)
    assert f"{tmp_path}/motet has no native module for this Python" in error and "install Motet with pip" in error


@pytest.mark.parametrize(
    ("missing", "problem"),
    [("motet_system_start", "undefined symbol: motet_system_start"), ("", "but libmotet has ABI 7 (9.9.9)")],
    ids=["function", "ABI"],
)
def test_a_libmotet_of_another_build_is_refused(tmp_path, missing, problem):
    listing = subprocess.check_output(["nm", "--dynamic", "--undefined-only", _native.__file__], text=True)
    names = {word.partition("@")[0] for word in listing.split() if word.startswith("motet_")}
    others = names - {"motet_version_abi", "motet_version_string", missing}
    source = 'int motet_version_abi(void) { return 7; }\nconst char *motet_version_string(void) { return "9.9.9"; }\n'
    (tmp_path / "other.c").write_text(source + "".join(f"void {name}(void) {{}}\n" for name in sorted(others)))
    (tmp_path / "other.map").write_text("MOTET_0 { motet_*; };\n")
    options = ["-shared", "-fPIC", "-Wl,-soname,libmotet.so.0,--version-script=other.map", "-o", "libmotet.so.0"]
    subprocess.run(["cc", *options, "other.c"], cwd=tmp_path, check=True)
    error = error_of("import motet", LD_LIBRARY_PATH=tmp_path)
    assert problem in error and "out of LD_LIBRARY_PATH" in error
