"""Each language calls the methods of entities that another one hosts, and a third one takes over their stored states.

  methods_test.py BUILD_FOLDER ring     each language hosts once and calls once
  methods_test.py BUILD_FOLDER pairs    each language calls each

The folder methods has the same program in each language, with the entity class Wallet:

  PROGRAM host           hosts the wallets and their tasks, prints `ready`, and closes at the end of its input
  PROGRAM call PREFIX    makes each kind of call to the wallets PREFIX-a and PREFIX-b, and prints EXPECTED

The hosts run one after the other, on one database. This driver is a member too, and sends plain messages.
"""

import asyncio
import contextlib
import json
import os
import pathlib
import sqlite3
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
BUILD, MODE = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
sys.path.insert(0, str(BUILD / "python"))

import motet  # noqa: E402

PATIENCE = 120
NOTES = ["pulled 20, 97 left", "not pulled 900: NoFunds: only 97 left"]
EXPECTED = [
    "deposit 100",
    "refused only 100 left",
    "once 110 110",  # two deposits with one idempotency key
    "bug FAILED 110",
    "reused 111",  # the key of the call that has failed
    "stream 1 2 3 111",
    "stream 1 2 refused 111",
    "posted 117",
    *NOTES,  # the outcomes of two posted calls
    "reminded 27",
    "recorded 1",
    "followed 1:5 2:8",  # the second row is the outcome of a task
]


def build_programs(folder):
    source = HERE / "methods"
    go = {"PKG_CONFIG_PATH": f"{BUILD}/pkgconfig", "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib"}
    build = ["go", "build", "-o", folder / "peer", source / "peer.go"]
    subprocess.run(build, cwd=HERE / "go", env=os.environ | go, check=True)
    return {
        "c": [BUILD / "tests/polyglot/methods_c"],
        "go": [folder / "peer"],
        "python": ["python3", "-B", source / "peer.py"],
        "java": [BUILD / "java/bin/methods-peer"],
        "cpp": [BUILD / "tests/polyglot/methods_cpp"],
    }


class Cluster:
    def __init__(self, folder, system):
        self.folder, self.system, self.programs = folder, system, build_programs(folder)
        self.fingerprints, self.schema_files = None, []

    @contextlib.contextmanager
    def run(self, language, *arguments, **variables):
        environment = os.environ | {"PYTHONPATH": f"{BUILD}/python"} | variables
        command, pipe = [*self.programs[language], *arguments], subprocess.PIPE
        with subprocess.Popen(command, env=environment, stdin=pipe, stdout=pipe, text=True) as process:
            try:
                yield process
                process.stdin.close()
                assert process.wait(PATIENCE) == 0, f"{language} {arguments} has ended with {process.returncode}"
            finally:
                process.kill()

    @contextlib.contextmanager
    def host(self, language):
        socket = self.folder / "host"
        with self.run(language, "host", MOTET_CONTROL__SOCKET=str(socket)) as process:
            assert process.stdout.readline() == "ready\n", f"the host in {language} has not started"
            self.check_types(language, socket)
            yield

    def check_types(self, language, socket):
        """Calls and replies are equal in all languages. States only have to fit, since their defaults differ."""
        types = [BUILD / "cli/motet", "types"]
        table = subprocess.check_output([*types, "--socket", socket], text=True)
        found = {tuple(line.split("\t")[:2]) for line in table.splitlines() if line.startswith(("wallets.", "rates."))}
        self.fingerprints = self.fingerprints or found
        assert found and found == self.fingerprints, f"{language} differs in {found ^ self.fingerprints}"
        self.schema_files.append(self.folder / f"{language}.json")
        self.schema_files[-1].write_bytes(subprocess.check_output([*types, "--json", "--socket", socket]))
        subprocess.run([*types, "--strict", "--check", *self.schema_files, self.schema_files[-1]], check=True)

    def call(self, language, prefix):
        with self.run(language, "call", prefix) as process:
            lines = process.stdout.read().splitlines()
            assert lines == EXPECTED, f"{prefix}: {lines}"

    def check_tables(self, prefix):
        """SQL sees the same JSON, whichever language has written it."""
        with contextlib.closing(sqlite3.connect(self.folder / "wallets.db", timeout=PATIENCE)) as database:
            query = "SELECT id, value FROM rows_wallets_history WHERE key = ? ORDER BY id"
            rows = [(id, json.loads(value)) for id, value in database.execute(query, [f"{prefix}-a"])]
            (state,) = database.execute("SELECT value FROM rows_wallets WHERE key = ?", [f"{prefix}-b"]).fetchone()
        made = {"made_at": "2026-01-02T03:04:05.000000Z"}
        assert rows == [(1, {"amount_paid": 5} | made), (2, {"amount_paid": 8} | made)], f"{prefix}: {rows}"
        assert json.loads(state) == {"balance": 27, "notes": NOTES}, f"{prefix}: {state}"

    def ask(self, key, method, **parameters):
        call = motet.Message(f"wallets.{method}", parameters)
        reply = asyncio.run(self.system.entity("wallets", key).ask(call, timeout=PATIENCE))
        return {name.lower(): value for name, value in reply.value.items()}["value"]

    def check_stored_states(self, host, prefix):
        """The deposit shows that the host can also save over the state of another language."""
        found = [self.ask(f"{prefix}-{key}", "deposit", amount=1) for key in "ab"], self.ask(f"{prefix}-b", "getnotes")
        assert found == ([98, 28], NOTES), f"{prefix}, now hosted in {host}: {found}"


def check_all(cluster):
    languages, stored = list(cluster.programs), []
    for index, host in enumerate([*languages, languages[0]]):  # the first host returns for the states of the last one
        with cluster.host(host):
            while stored:
                cluster.check_stored_states(host, stored.pop())
            callers = languages if MODE == "pairs" else [languages[(index + 2) % len(languages)]]
            for caller in callers if index < len(languages) else []:
                stored.append(f"{caller}-calls-{host}")
                cluster.call(caller, stored[-1])
                cluster.check_tables(stored[-1])


with tempfile.TemporaryDirectory(prefix="motet-") as scratch:
    os.environ |= {"MOTET_CLUSTER__URL": f"sqlite:{scratch}/wallets.db", "MOTET_LOG__LEVEL": "error"}
    with motet.System(environment=True) as member:
        check_all(Cluster(pathlib.Path(scratch), member))
