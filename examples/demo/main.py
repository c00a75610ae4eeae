"""Runs the demo: one cluster of programs in C, C++, Python, Java and Go, which continues after the
loss of a member.

main.py [--build FOLDER | --installed [FOLDER]] [--text FILE] [--rate JOBS_A_SECOND] [--window JOBS]
[--kill BACKEND] [--logs FOLDER]
        [--picture FILE | --stay]
"""

import argparse
import pathlib
import shutil
import sys

import picture
from installation import install_build, install_packages
from process import Failed
from programs import ROOT, BuildFailed, check_tools, prepare
from scenario import Scenario, read_lines
from stay import Stay
from verdict import failures, report


def positive(text):
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number above 0")
    return int(text)


def text_file(text):
    try:
        lines = read_lines(text)
    except (OSError, UnicodeDecodeError) as error:
        raise argparse.ArgumentTypeError(f"{text!r}: {error}") from None
    if len(lines) < 100:
        raise argparse.ArgumentTypeError(
            f"{text!r} has {len(lines)} lines; 100 or more are needed to kill a node half-way"
        )
    return pathlib.Path(text)


def arguments():
    parser = argparse.ArgumentParser(prog="scripts/demo", description=__doc__.split("\n")[0])
    source = parser.add_mutually_exclusive_group()
    source.add_argument(
        "--build",
        type=pathlib.Path,
        metavar="FOLDER",
        default=ROOT / "build/demo",
        help="use the build in this folder (default: %(default)s)",
    )
    source.add_argument(
        "--installed",
        type=pathlib.Path,
        metavar="FOLDER",
        nargs="?",
        const=ROOT / "dist",
        help="use the packages in this folder (default: dist), which scripts/package makes",
    )
    parser.add_argument(
        "--text",
        type=text_file,
        default=ROOT / "examples/demo/data/new-testament-es-1909.txt",
        help="the text, a job for each line (default: %(default)s)",
    )
    parser.add_argument(
        "--rate",
        type=positive,
        default=500,
        help="jobs a second that come in (default: %(default)s)",
    )
    parser.add_argument(
        "--window",
        type=positive,
        default=32,
        help="most unfinished jobs of one backend (default: %(default)s)",
    )
    parser.add_argument(
        "--kill",
        choices=("cpp", "python", "java", "go"),
        default="go",
        help="which backend is killed half-way (default: %(default)s)",
    )
    parser.add_argument(
        "--logs",
        type=pathlib.Path,
        help=(
            "where logs, events, results and traces are written (default: demo/run in the "
            "build folder)"
        ),
    )
    ending = parser.add_mutually_exclusive_group()
    ending.add_argument("--picture", type=pathlib.Path, help="also draw the run, as SVG")
    ending.add_argument(
        "--stay",
        action="store_true",
        help="keep the cluster working until Ctrl-C, and print the address of its console",
    )
    return parser.parse_args()


def build_programs(chosen, folder):
    """Installs what the arguments name, and builds the programs with it."""
    check_tools()
    prefix = folder / "prefix"
    print(
        "Installing Motet and building the programs of the demo; this takes up to a minute.",
        flush=True,
    )
    if chosen.installed:
        install_packages(chosen.installed.resolve(), prefix)
    else:
        install_build(chosen.build.resolve(), prefix)
    programs = prepare(folder, prefix)
    if chosen.kill not in programs:
        raise Failed(f"there is no {chosen.kill} backend to kill; choose another with --kill")
    return programs


def main():
    chosen = arguments()
    made = (ROOT / "build/installed" if chosen.installed else chosen.build.resolve()) / "demo"
    folder = chosen.logs or made / "run"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    try:
        programs = build_programs(chosen, made)
        if chosen.stay:
            return Stay(programs, folder).run(
                chosen.text, chosen.rate, chosen.window, made / "prefix/bin/motet"
            )
        backends = [name for key, name in picture.NAMES.items() if key in programs]
        print(
            f"A seed and a frontend in C, backends in {', '.join(backends)}; the "
            f"{chosen.kill} backend is killed half-way."
        )
        print(f"Everything they write is in {folder}.\n", flush=True)
        outcome = Scenario(
            programs, chosen.text, chosen.rate, chosen.window, chosen.kill, folder
        ).run()
    except (Failed, BuildFailed) as error:
        sys.exit(f"FAILED: {error}")
    print("\n".join(report(outcome)))
    if chosen.picture:
        chosen.picture.write_text(picture.draw(outcome))
    wrong = failures(outcome)
    for text in wrong[:20]:
        print(f"FAILED: {text}")
    if wrong:
        sys.exit(f"{len(wrong)} things did not hold.")
    print(
        "All held: every line once and right, the death noticed and repaired, the trace "
        f"whole. {outcome.seconds:.1f} s."
    )


if __name__ == "__main__":
    main()
