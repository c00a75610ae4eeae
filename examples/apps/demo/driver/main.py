"""Programs in five languages form a cluster from one SQLite file, and count the words of a book
in entities, exactly, although one of them is killed halfway."""

import argparse
import asyncio
import os
import pathlib
import shutil
import sys
import tempfile

import programs
from programs import DEMO, ROOT, Failed


def arguments():
    parser = argparse.ArgumentParser(prog="scripts/demo", description=__doc__)
    folder = {"type": lambda name: pathlib.Path(name).resolve(), "metavar": "FOLDER"}
    source = parser.add_mutually_exclusive_group()
    source.add_argument("--build", default=ROOT / "build/demo", help="use this build", **folder)
    source.add_argument(
        "--installed", nargs="?", const=ROOT / "dist", help="use packages (default: dist)", **folder
    )
    parser.add_argument(
        "--text",
        type=pathlib.Path,
        default=DEMO / "data/alice-in-wonderland.txt",
        help="count this file, which has a paragraph in each line",
    )
    parser.add_argument("--kill", choices=("C++", "Java", "Go"), default="Go", help="default: Go")
    parser.add_argument(
        "--stay",
        action="store_true",
        help="kill nothing, count until Ctrl-C, and serve the console",
    )
    options = parser.parse_args()
    try:
        lines = options.text.read_text(encoding="utf-8").splitlines()
    except (OSError, UnicodeDecodeError) as error:
        parser.error(f"{options.text}: {error}")
    # A paragraph without words would change no field, so it would get no row to wait for.
    options.paragraphs = [line for line in lines if any(map(str.isalnum, line))]
    if len(options.paragraphs) < 100:
        parser.error(f"{options.text} has {len(options.paragraphs)} paragraphs; 100 are needed")
    return options


def main():
    options = arguments()
    sys.stdout.reconfigure(line_buffering=True)
    programs.check_tools()
    print("Building the five programs in examples/apps/demo.")
    build = ROOT / "build/installed" if options.installed else options.build
    if options.installed:
        motet = programs.from_packages(options.installed, build / "prefix")
    else:
        motet = programs.from_build(build)
    commands = programs.build(motet, build / "demo")

    # This process joins the cluster too, to ask where a word is. Only now can it import Motet.
    os.environ["PYTHONPATH"] = str(motet.python)
    sys.path[:0] = str(motet.python), str(DEMO)
    import scenario

    folder = pathlib.Path(tempfile.mkdtemp(prefix="motet-demo-"))
    try:
        if options.stay:
            asyncio.run(scenario.stay(commands, folder, options.paragraphs, motet.command))
        else:
            print(f"\n{__doc__}\n")
            asyncio.run(scenario.count(commands, folder, options))
    except KeyboardInterrupt, asyncio.CancelledError:
        if not options.stay:
            raise Failed(f"interrupted; the logs are in {folder}") from None
    except Failed as error:
        raise Failed(f"{error}\nThe logs and the database are in {folder}.") from None
    shutil.rmtree(folder, ignore_errors=True)  # a node that the user has added can still write here


if __name__ == "__main__":
    try:
        main()
    except Failed as failure:
        sys.exit(f"FAILED: {failure}")
