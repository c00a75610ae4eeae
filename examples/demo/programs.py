"""Builds the programs of the demo, as a user would."""

import collections
import concurrent.futures
import importlib.util
import os
import pathlib
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
# language: the name in the demo.Register of the program.
Program = collections.namedtuple("Program", "role language command environment")


class BuildFailed(Exception):
    """A command failed. The text is its output."""


def run(*command, folder=ROOT, environment=None):
    command = [str(part) for part in command]
    done = subprocess.run(
        command,
        cwd=folder,
        env={**os.environ, **(environment or {})},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
    )
    if done.returncode != 0:
        raise BuildFailed(f"{' '.join(command)}\n{done.stdout}{done.stderr}")
    return done.stdout


def check_tools():
    """Raises BuildFailed if the machine lacks a tool of the languages."""
    tools = {"cc": "a C compiler", "javac": "JDK 17 or later", "go": "Go 1.19 or later"}
    missing = [name for tool, name in tools.items() if not shutil.which(tool)]
    if sys.version_info < (3, 11):  # noqa: UP036 - an older Python gets a clear message
        missing.append("Python 3.11 or later")
    if not importlib.util.find_spec("pip"):
        missing.append("pip for Python")
    if missing:
        raise BuildFailed(
            f"install what the demo needs and this machine lacks: {', '.join(missing)}"
        )


def compile_program(compiler, sources, output, prefix, libraries=()):
    """Compiles a program in C or C++ with the installed Motet, unless that is done."""
    newest = max(
        path.stat().st_mtime
        for path in [*sources, *sources[0].parent.glob("*.h"), *prefix.glob("include/motet/*")]
    )
    if not output.exists() or output.stat().st_mtime < newest:
        folder = library_folder(prefix)
        flags = [
            f"-I{prefix}/include",
            f"-L{folder}",
            f"-Wl,-rpath,{folder}",
            "-lmotet",
            *libraries,
        ]
        run(*compiler, "-Wall", "-Wextra", "-Werror", *sources, "-o", output, *flags)
    return output


def library_folder(prefix):
    return next(prefix.rglob("libmotet.so")).parent


def build_c(folder, prefix):
    c = ROOT / "examples/demo/c"
    shared = [c / f"{name}.c" for name in ("program", "payload", "membership")]
    frontend = [c / f"{name}.c" for name in ("frontend", "frontend_actor", "pool", "journal")]
    for name, sources in (("seed", [c / "seed.c"]), ("frontend", frontend)):
        command = [compile_program(["cc", "-std=c99"], [*sources, *shared], folder / name, prefix)]
        yield name, Program(name, "c", command, {})


def build_cpp(folder, prefix):
    """The C++ backend needs one library more. It takes no part where that is not installed."""
    headers = "#include <unicase.h>\n"
    if (
        not shutil.which("c++")
        or subprocess.run(
            ["c++", "-std=c++20", "-E", "-xc++", "-"],
            input=headers,
            text=True,
            capture_output=True,
        ).returncode
    ):
        print(
            "There is no backend in C++, as c++ or libunistring is not installed.",
            flush=True,
        )
        return
    source = ROOT / "examples/demo/cpp/backend.cpp"
    command = [
        compile_program(
            ["c++", "-std=c++20"], [source], folder / "backend-cpp", prefix, ["-lunistring"]
        )
    ]
    yield "cpp", Program("backend", "cpp", command, {})


def build_python(_, prefix):
    environment = {"PYTHONPATH": str(prefix / "python"), "PYTHONDONTWRITEBYTECODE": "1"}
    yield (
        "python",
        Program(
            "backend",
            "python",
            [sys.executable, ROOT / "examples/demo/python/backend.py"],
            environment,
        ),
    )


def build_java(folder, prefix):
    run(
        "javac",
        "-encoding",
        "UTF-8",
        "-cp",
        f"{prefix}/java/*",
        "-d",
        folder / "java",
        ROOT / "examples/demo/java/Backend.java",
    )
    command = [
        "java",
        "--enable-native-access=ALL-UNNAMED",
        "-cp",
        f"{prefix}/java/*:{folder}/java",
        "Backend",
    ]
    yield "java", Program("backend", "java", command, {})


def build_go(folder, prefix):
    example, work, library = ROOT / "examples/demo/go", folder / "go.work", library_folder(prefix)
    work.write_text(
        f"go 1.19\n\nuse {example}\n\nreplace motet.dev/motet => {(prefix / 'go').resolve()}\n"
    )
    # Where the module contains no library, pkg-config finds the installed one. Go's cache notices
    # another one only by CGO_LDFLAGS.
    environment = {
        "GOWORK": str(work),
        "PKG_CONFIG_PATH": f"{library}/pkgconfig",
        "CGO_LDFLAGS": f"-g -O2 -L{library}",
    }
    run("go", "build", "-o", folder / "backend-go", ".", folder=example, environment=environment)
    yield "go", Program("backend", "go", [folder / "backend-go"], {})


def prepare(folder, prefix):
    """Builds the programs with the Motet that is installed in prefix. Returns {name: Program}."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        built = pool.map(
            lambda build: dict(build(folder, prefix)),
            (build_c, build_cpp, build_python, build_java, build_go),
        )
        return {name: program for programs in built for name, program in programs.items()}
