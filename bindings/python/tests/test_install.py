"""pip install bindings/python: builds the package against an installed libmotet, and works without any path set."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import motet

SOURCE = Path(__file__).resolve().parents[1]


def run(*command: object, **variables: object) -> subprocess.CompletedProcess[str]:
    environment = {key: value for key, value in os.environ.items() if key not in ("PYTHONPATH", "LD_LIBRARY_PATH")}
    environment.update({key: str(value) for key, value in variables.items()})
    return subprocess.run(list(map(str, command)), env=environment, capture_output=True, text=True)


def test_pip_install(tmp_path):
    prefix, site = tmp_path / "prefix", tmp_path / "site"
    done = run("cmake", "--install", os.environ["MOTET_TEST_BUILD"], "--prefix", prefix)
    assert done.returncode == 0, done.stderr
    pip = [sys.executable, "-m", "pip", "install", "--no-deps", "--target", site, SOURCE]
    missing = run(*pip, PKG_CONFIG_LIBDIR=tmp_path)
    assert (
        missing.returncode != 0
        and f"libmotet {motet.__version__} was not found by pkg-config" in missing.stdout + missing.stderr
    )
    done = run(*pip, PKG_CONFIG_PATH=next(prefix.rglob("motet.pc")).parent)
    assert done.returncode == 0, done.stdout + done.stderr

    program = sys.executable, "-c", "import motet; print(motet.__version__, motet.Code.TIMEOUT.name)"
    assert run(*program, PYTHONPATH=site).stdout == f"{motet.__version__} TIMEOUT\n"
    assert (site / "motet" / "py.typed").exists()
    shutil.rmtree(prefix)
    assert "; install libmotet, or set LD_LIBRARY_PATH" in run(*program, PYTHONPATH=site).stderr
