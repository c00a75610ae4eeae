"""Runs the five programs, queries their database, and is a sixth member of their cluster."""

import asyncio
import contextlib
import logging
import os
import signal
import sqlite3
import time

from paragraphs import Word
from programs import Failed

import motet

HOSTS = ("C++", "Java", "Go")  # of the words
ROLES = {
    "C": "reads the text",
    "Python": "an entity for each paragraph, which posts to its words",
    **dict.fromkeys(HOSTS, "an entity for each word; hosts a third of them"),
}
HOST_IS_LOST = (
    motet.Code.UNREACHABLE,
    motet.Code.GATED,
    motet.Code.QUARANTINED,
    motet.Code.TRANSPORT,
)
PATIENCE = 120  # seconds. Only a failure makes a wait take this long


class Cluster:
    def __init__(self, commands, folder, system):
        self.commands, self.folder, self.system = commands, folder, system
        self.processes = {}

    async def start(self, language):
        with open(self.folder / f"{language}.log", "ab") as log:
            process = self.processes[language] = await asyncio.create_subprocess_exec(
                *self.commands[language],
                env=os.environ | {"MOTET_TRACE__FILE": self.folder / f"{language}.spans"},
                stdin=asyncio.subprocess.PIPE,
                stdout=log,
                stderr=log,
                start_new_session=True,  # Ctrl-C is for this process, which then ends the others
            )
        print(f"  {language:7} process {process.pid:<8} {ROLES[language]}")

    async def kill(self, language):
        process = self.processes.pop(language)
        with contextlib.suppress(ProcessLookupError):
            process.kill()
        await process.wait()

    async def until(self, what, condition, pause=0.1):
        """Returns the first true result of an asynchronous function."""
        deadline = time.monotonic() + PATIENCE
        while not (result := await condition()):
            for language, process in self.processes.items():
                if process.returncode is not None:
                    raise Failed(f"the {language} program has ended with code {process.returncode}")
            if time.monotonic() > deadline:
                raise Failed(f"waited {PATIENCE} s for {what}")
            await asyncio.sleep(pause)
        return result

    def send(self, *paragraphs):
        self.processes["C"].stdin.writelines(f"{each}\n".encode() for each in paragraphs)

    def query(self, sql, *parameters):
        url = f"{(self.folder / 'words.db').as_uri()}?mode=ro"
        with contextlib.closing(sqlite3.connect(url, timeout=PATIENCE, uri=True)) as database:
            return database.execute(sql, parameters).fetchall()

    async def host(self, word):
        """A call fails if it was sent to a host that has died. Reading is safe to repeat."""
        deadline = time.monotonic() + PATIENCE
        while True:
            try:
                return await motet.call(self.system.entity(Word, word).language(), timeout=PATIENCE)
            except motet.Error as error:
                if error.code not in HOST_IS_LOST or time.monotonic() > deadline:
                    raise
                await asyncio.sleep(0.05)

    async def hosts(self, words):
        return dict(zip(words, await asyncio.gather(*map(self.host, words)), strict=True))

    async def all_host(self):
        hosts = await self.hosts([str(number) for number in range(60)])
        return set(hosts.values()) == set(HOSTS)


@contextlib.asynccontextmanager
async def running(commands, folder, own_settings):
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        asyncio.get_running_loop().add_signal_handler(number, asyncio.current_task().cancel)
    logging.basicConfig(filename=folder / "driver.log", level=logging.INFO)
    # This is the only setting that the programs need to find each other, and to store their state.
    url = os.environ["MOTET_CLUSTER__URL"] = f"sqlite:{folder}/words.db"
    print(f"  cluster.url = {url}")
    async with motet.System(own_settings) as system:
        cluster = Cluster(commands, folder, system)
        try:
            for language in commands:
                await cluster.start(language)
            await cluster.until("all hosts of words", cluster.all_host)
            yield cluster
        except motet.Error as error:
            raise Failed(error) from None
        finally:
            for language in list(cluster.processes):
                await cluster.kill(language)
