"""Puts the parts of Motet in one folder, from a build or from packages. The programs of the demo
see no difference:

include/, lib/   headers and library for C and C++
python/          the Python package
java/            the jar
go/              the Go module
"""

import platform
import shutil
import sys
import zipfile

from process import Failed
from programs import ROOT, run


def install_build(build, prefix):
    """Installs a build tree. What cmake does not install is linked."""
    run("cmake", "--install", build, "--prefix", prefix)
    for name, part in (
        ("python", build / "python"),
        ("java", build / "java/lib"),
        ("go", ROOT / "bindings/go"),
    ):
        (prefix / name).unlink(missing_ok=True)
        (prefix / name).symlink_to(part)


def find_package(dist, pattern):
    found = sorted(dist.glob(pattern))
    if not found:
        raise Failed(
            f"there is no package {dist / pattern}; make the packages with scripts/package"
        )
    return found[-1]


def install_packages(dist, prefix):
    """Installs the packages in a folder, as docs and READMEs say, but outside the system."""
    machine = platform.machine()
    archive = find_package(dist, f"motet-*-linux-{machine}.tar.gz")
    wheel = find_package(dist, f"motet-*_{machine}.whl")
    jar = find_package(dist, "maven/dev/motet/motet/*/motet-*[0-9].jar")
    module = find_package(dist, "go/motet.dev/motet/@v/*.zip")

    shutil.rmtree(prefix, ignore_errors=True)
    (prefix / "java").mkdir(parents=True)
    run("tar", "-x", "-m", "-f", archive, "-C", prefix, "--strip-components", "1")
    run(sys.executable, "-m", "pip", "install", "--target", prefix / "python", wheel)
    shutil.copy(jar, prefix / "java")
    with zipfile.ZipFile(module) as files:
        files.extractall(prefix / "modules")
    (prefix / "go").symlink_to(prefix / "modules/motet.dev" / f"motet@{module.stem}")
