#!/usr/bin/python3
"""Builds and starts the search on this machine, and uploads the first paragraph of each page of
Motet's docs. Ctrl-C ends it."""

import argparse
import contextlib
import http.client
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import time
import urllib.parse
import zlib

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]


def build(motet):
    """Builds the programs with this build folder of Motet. Returns their commands."""
    out = motet / "search"
    out.mkdir(exist_ok=True)
    subprocess.run(
        [
            "make",
            "--silent",
            "-j2",
            "-C",
            out,
            "-f",
            HERE / "Makefile",
            f"ROOT={ROOT}",
            f"MOTET={motet}",
        ],
        check=True,
    )
    return {
        "customers": [
            "java",
            "--enable-native-access=ALL-UNNAMED",
            "-Xmx128m",
            "-cp",
            f"{motet}/java/lib/*:{out}",
            "Customers",
        ],
        "index": [out / "index"],
        "model": [
            "env",
            f"PYTHONPATH={motet}/python:{out}/python",
            sys.executable,
            HERE / "model.py",
        ],
        "web": [out / "web"],
    }


class Application:
    """The processes. The web page has the given port, the console the next one, and the nodes the
    six after that."""

    def __init__(self, commands, folder, store, port):
        for number in range(port, port + 8):
            socket.create_server(
                ("127.0.0.1", number)
            ).close()  # fails with the number of a port that is in use
        self.commands = commands | {"web": [*commands["web"], f"127.0.0.1:{port}"]}
        self.folder, self.store, self.port, self.processes = folder, store, port, {}
        names = ["web", "model", "customers-1", "index-1"] + (
            [] if store.startswith("sqlite:") else ["customers-2", "index-2"]
        )
        self.ports = {name: port + 2 + number for number, name in enumerate(names)}

    def start(self, name):
        kind = name.partition("-")[0]
        settings = {
            "MOTET_SYSTEM__NAME": "search",
            "MOTET_REMOTE__PORT": str(self.ports[name]),
            "MOTET_CLUSTER__ROLES": kind,
            "MOTET_CLUSTER__URL": self.store,
            "MOTET_TRACE__EXPORT": os.environ.get("MOTET_TRACE__EXPORT", "file"),
        }
        if kind == "web":
            settings |= {"MOTET_HTTP__ENABLED": "on", "MOTET_HTTP__PORT": str(self.port + 1)}
        with open(self.folder / f"{name}.log", "a") as log:
            self.processes[name] = subprocess.Popen(
                self.commands[kind],
                cwd=self.folder,
                env=os.environ | settings,
                stdout=log,
                stderr=log,
            )
        print(f"{name} is process {self.processes[name].pid}", flush=True)

    def start_missing(self):
        for name in self.ports:
            if name not in self.processes or self.processes[name].poll() is not None:
                self.start(name)

    def close(self):
        for process in self.processes.values():
            process.terminate()
        for process in self.processes.values():
            process.wait()

    def request(self, method, path, **fields):
        """Returns the status and the lines of the response. Repeats the request for up to five
        minutes while it fails."""
        deadline = time.monotonic() + 300
        while time.monotonic() < deadline:
            try:
                with contextlib.closing(
                    http.client.HTTPConnection("127.0.0.1", self.port, timeout=20)
                ) as connection:
                    connection.request(method, f"{path}?{urllib.parse.urlencode(fields)}")
                    response = connection.getresponse()
                    result = [json.loads(line) for line in response.read().splitlines()]
                if response.status // 100 == 4 or not any("Error" in line for line in result):
                    return response.status, result
            except (OSError, http.client.HTTPException) as error:
                result = error
            time.sleep(0.5)
        raise TimeoutError(f"{path} {fields}: {result}; the logs are in {self.folder}")


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter
    )
    parser.add_argument(
        "--store",
        default="sqlite:search.db",
        help="with postgresql://..., two nodes each run customers and indexes",
    )
    parser.add_argument(
        "--port", type=int, default=8080, help="of the web page; the next seven are used too"
    )
    parser.add_argument(
        "--folder",
        type=pathlib.Path,
        default=ROOT / "build/search",
        help="for logs, traces and the SQLite file",
    )
    parser.add_argument(
        "--build", type=pathlib.Path, help="a finished build of Motet, instead of that of the demo"
    )
    options = parser.parse_args()
    if not options.build:
        subprocess.run([ROOT / "scripts/lib/setup", "search"], check=True)
        subprocess.run(
            [ROOT / "scripts/lib/build", "demo", "motet", "motet_python", "motet_jar"], check=True
        )
    commands = build((options.build or ROOT / "build/demo").resolve())
    options.folder.mkdir(parents=True, exist_ok=True)
    print(f"The logs are in {options.folder}.")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.closing(
        Application(commands, options.folder, options.store, options.port)
    ) as application:
        application.start_missing()
        for page in sorted((ROOT / "docs").glob("*.md")):
            text = ". ".join(page.read_text().lstrip("# ").split("\n\n")[:2])[:2000]
            application.request(
                "POST",
                "/account",
                customer="motet",
                id=f"{page.name} {zlib.crc32(text.encode()):08x}",
                text=text,
            )
        query = "Can the state of an actor survive a reboot?"
        for hit in application.request("GET", "/search", customer="motet", text=query)[1]:
            print(f"{query}  {hit['Score']:.2f}  {hit['ID']}")
        print(
            f"Search at http://127.0.0.1:{options.port}, console at "
            f"http://127.0.0.1:{options.port + 1}",
            flush=True,
        )
        while True:
            time.sleep(1)
            application.start_missing()


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        pass
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(str(error))
