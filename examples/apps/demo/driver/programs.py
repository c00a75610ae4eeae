"""Builds the five programs of the demo, with a build of Motet or with its packages."""

import collections
import concurrent.futures
import importlib.util
import os
import pathlib
import platform
import shutil
import subprocess
import sys
import zipfile

DEMO = pathlib.Path(__file__).resolve().parents[1]
ROOT = DEMO.parents[2]

# Where the parts of Motet are.
Motet = collections.namedtuple("Motet", "includes library pkgconfig python jars go command")


class Failed(Exception):
    """The demo cannot go on. The text says why."""


def run(*command, **variables):
    done = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failed(f"{' '.join(map(str, command))}\n{done.stdout}{done.stderr}")


def check_tools():
    tools = {
        "cc": "a C compiler",
        "c++": "a C++ compiler",
        "javac": "JDK 25 or later",
        "go": "Go 1.27 or later",
    }
    missing = [name for tool, name in tools.items() if not shutil.which(tool)]
    if not importlib.util.find_spec("pip"):
        missing.append("pip for Python")
    if missing:
        raise Failed(f"install what the demo needs and this machine lacks: {', '.join(missing)}")


def from_build(build):
    return Motet(
        includes=[ROOT / "capi/include", ROOT / "bindings/cpp/include"],
        library=build / "lib",
        pkgconfig=build / "pkgconfig",
        python=build / "python",
        jars=build / "java/lib/*",
        go=ROOT / "bindings/go",
        command=build / "cli/motet",
    )


def from_packages(dist, prefix):
    """Unpacks the packages in prefix, so that the system stays as it is."""

    def find(pattern):
        if found := sorted(dist.glob(pattern)):
            return found[-1]
        raise Failed(
            f"there is no package {dist / pattern}; make the packages with scripts/package"
        )

    archive = find(f"motet-*-linux-{platform.machine()}.tar.gz")
    wheel = find(f"motet-*_{platform.machine()}.whl")
    module = find("go/motet.dev/motet/@v/*.zip")
    shutil.rmtree(prefix, ignore_errors=True)
    prefix.mkdir(parents=True)
    run("tar", "-x", "-m", "-f", archive, "-C", prefix, "--strip-components", "1")
    run(sys.executable, "-m", "pip", "install", "--target", prefix / "python", wheel)
    with zipfile.ZipFile(module) as files:
        files.extractall(prefix)
    return Motet(
        includes=[prefix / "include"],
        library=prefix / "lib",
        pkgconfig=prefix / "lib/pkgconfig",
        python=prefix / "python",
        jars=find("maven/dev/motet/motet/*/motet-*[0-9].jar"),
        go=prefix / f"motet.dev/motet@{module.stem}",
        command=prefix / "bin/motet",
    )


def build(motet, folder):
    """Builds the programs in a folder. Returns the command of each language."""
    folder.mkdir(parents=True, exist_ok=True)
    rpath = f"-Wl,-rpath,{motet.library}"

    def native(compiler, standard, source, program):
        inputs = [source, *(file for each in motet.includes for file in each.rglob("*"))]
        if not program.exists() or os.path.getmtime(program) < max(map(os.path.getmtime, inputs)):
            flags = [*(f"-I{each}" for each in motet.includes), f"-L{motet.library}", rpath]
            run(compiler, standard, source, "-o", program, *flags, "-lmotet")
        return [program]

    def java():
        run("javac", "-parameters", "-cp", motet.jars, "-d", folder, DEMO / "Words.java")
        # The demo ends before the optimizing compiler of the JVM would pay off.
        options = ["-XX:TieredStopAtLevel=1", "--enable-native-access=ALL-UNNAMED"]
        return ["java", *options, "-cp", f"{motet.jars}:{folder}", "Words"]

    def go():
        (folder / "go.work").write_text(f'go 1.27\n\nuse "{motet.go}"\n')
        # With the same flags as scripts/activate and the tests, Go compiles Motet once for all.
        variables = {"PKG_CONFIG_PATH": motet.pkgconfig, "CGO_LDFLAGS": f"-g -O2 {rpath}"}
        program = folder / "words-go"
        run("go", "build", "-o", program, DEMO / "words.go", GOWORK=folder / "go.work", **variables)
        return [program]

    builds = {
        "C": lambda: native("cc", "-std=c23", DEMO / "reader.c", folder / "reader"),
        "Python": lambda: [sys.executable, DEMO / "paragraphs.py"],
        "C++": lambda: native("c++", "-std=c++23", DEMO / "words.cpp", folder / "words-cpp"),
        "Java": java,
        "Go": go,
    }
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return dict(zip(builds, pool.map(lambda each: each(), builds.values()), strict=True))
