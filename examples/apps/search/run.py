#!/usr/bin/env python3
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
    make = ["make", "--silent", "-j2", "-C", out, "-f", HERE / "Makefile"]
    subprocess.run([*make, f"ROOT={ROOT}", f"MOTET={motet}"], check=True)
    java = ["java", "--enable-native-access=ALL-UNNAMED", "-Xmx128m"]
    python = ["env", f"PYTHONPATH={motet}/python:{out}/python", sys.executable]
    return {
        "customers": [*java, "-cp", f"{motet}/java/lib/*:{out}", "Customers"],
        "index": [out / "index"],
        "model": [*python, HERE / "model.py"],
        "web": [out / "web"],
    }


class Application:
    """The processes. The web page has the given port, and the console the next one."""

    def __init__(self, commands, folder, store, port):
        for number in port, port + 1:
            socket.create_server(("127.0.0.1", number)).close()  # fails if the port is in use
        self.commands = commands | {"web": [*commands["web"], f"127.0.0.1:{port}"]}
        self.folder, self.store, self.port, self.processes = folder, store, port, {}
        copies = [1] if store.startswith("sqlite:") else [1, 2]
        self.names = ["web", *(f"{kind}-{n}" for kind in commands if kind != "web" for n in copies)]

    def start(self, name):
        kind = name.partition("-")[0]
        settings = {
            "MOTET_SYSTEM__NAME": "search",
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
        for name in self.names:
            if name not in self.processes or self.processes[name].poll() is not None:
                self.start(name)

    def close(self):
        for process in self.processes.values():
            process.terminate()
        for process in self.processes.values():
            process.wait()

    def request(self, method, path, **fields):
        """Returns the status and the JSON. Repeats a request that fails, for up to five minutes."""
        deadline = time.monotonic() + 300
        while time.monotonic() < deadline:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=20)
            try:
                with contextlib.closing(connection):
                    connection.request(method, f"{path}?{urllib.parse.urlencode(fields)}")
                    response = connection.getresponse()
                    result = json.load(response)
                if response.status != 503:
                    return response.status, result
            except (OSError, http.client.HTTPException) as error:
                result = error
            time.sleep(0.5)
        raise TimeoutError(f"{path} {fields}: {result}; the logs are in {self.folder}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--store", default="sqlite:search.db", help="with postgresql://..., each node runs twice")
    add("--port", type=int, default=8080, help="of the web page; the console has the next one")
    add("--folder", type=pathlib.Path, default=ROOT / "build/search", help="for logs and data")
    add("--build", type=pathlib.Path, help="a finished build of Motet, instead of that of the demo")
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
            name = f"{page.name} {zlib.crc32(text.encode()):08x}"
            application.request("POST", "/account", customer="motet", id=name, text=text)
        while True:
            bill = application.request("GET", "/account", customer="motet")[1]
            if bill["Searchable"] == bill["Documents"]:
                break
            time.sleep(0.5)
            application.start_missing()
        query = "Where is the state of an entity saved?"
        for hit in application.request("GET", "/search", customer="motet", text=query)[1]:
            print(f"{query}  {hit['Score']:.2f}  {hit['ID']}")
        host, port = "http://127.0.0.1", options.port
        print(f"Search at {host}:{port}, console at {host}:{port + 1}", flush=True)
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
