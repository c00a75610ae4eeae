"""The actor of worker_pools_test.py. As a program, it is a worker process. Files in its folder control it."""

import asyncio
import json
import os
import pathlib
import signal
import sys
import time
import uuid
from collections.abc import AsyncIterator, Iterator

import motet


@motet.message("test.Job")
class Job:
    #: "hold" waits for the file "release". "crash" kills the process after that. "keep" replies at the next "answer".
    #: Streams: "stream" has an item before the file "release", and one after it. "block" then blocks the event loop.
    #: "long" has 300 items.
    #: "report" reports a problem of the process, and takes that back after the file "release".
    action: str = ""
    number: int = 0
    padding: bytes = b""


@motet.message("test.Done")
class Done:
    instance: str
    pid: int
    number: int
    device: str


async def until_exists(path: pathlib.Path, exists: bool = True) -> None:
    while path.exists() != exists:
        await asyncio.sleep(0.005)


class Model(motet.Actor):
    def __init__(self, folder: str) -> None:
        self.folder, self.instance = pathlib.Path(folder), uuid.uuid4().hex
        self.kept: list[motet.Ref] = []
        self.ballast = b""

    async def pre_start(self, context: motet.Context) -> None:
        if (self.folder / "missing").exists():
            raise FileNotFoundError("model.onnx")
        (self.folder / f"loads.{os.getpid()}").touch()
        if not (self.folder / f"broken.{os.environ.get('DEVICE')}").exists():
            await until_exists(self.folder / "slow", False)
        if (self.folder / "warming").exists():
            self.report(context.system, "warming", False)

    def report(self, system: motet.System, file: str, exists: bool) -> None:
        system.report_health("device", "is not usable")
        self.recovery = asyncio.create_task(until_exists(self.folder / file, exists))
        self.recovery.add_done_callback(lambda task: task.cancelled() or system.report_health("device", None))

    async def receive(self, context: motet.Context, job: Job) -> AsyncIterator[Done] | None:
        with open(self.folder / "begun", "a") as begun:
            print(job.number, file=begun)
        done = Done(self.instance, os.getpid(), job.number, os.environ.get("DEVICE", ""))
        if job.action == "report":
            self.report(context.system, "release", True)
        if (self.folder / f"broken.{done.device}").exists() and job.action != "stream":
            raise RuntimeError("the device is lost")
        if job.action in ("stream", "block", "long"):
            return self.produce(job, done)
        if job.action == "forward":
            context.forward(context.system.ref((self.folder / "next").read_text()), Job("stream"))
            return None
        if job.action in ("hold", "crash"):
            await until_exists(self.folder / "release")
        if job.action == "crash":
            os.kill(os.getpid(), signal.SIGKILL)
        elif job.action == "fail":
            raise ValueError("no such layer")
        elif job.action == "grow":
            self.ballast = b"x" * (200 << 20)
        elif job.action == "progress":
            print("\rloading: 10%\rloading: 20%", end="", file=sys.stderr, flush=True)
        elif job.action == "answer":
            self.kept.pop().tell(done)
        if job.action == "keep":
            self.kept.append(context.sender)
        elif job.action != "note":
            context.reply(done)
        return None

    async def produce(self, job: Job, done: Done) -> AsyncIterator[Done]:
        if (self.folder / f"broken.{done.device}").exists():
            raise RuntimeError("the device is lost")
        yield done
        if job.action == "long":
            for _ in range(299):
                yield done
            return
        if job.action == "block":
            (self.folder / "blocks").touch()
            time.sleep(3600)
        await until_exists(self.folder / "release")
        yield done


class Quitter(motet.Actor):
    def __init__(self, folder: str) -> None:
        pass

    @motet.handles(Job, batch=8)
    def jobs(self, context: motet.Context, jobs: list[Job]) -> list[Done]:
        if any(job.action == "exit" for job in jobs):
            sys.exit(1)
        return [Done("", os.getpid(), job.number, "") for job in jobs]

    @motet.handles(Done)
    def stream(self, context: motet.Context, done: Done) -> Iterator[Done]:
        yield done
        sys.exit(1)


class Batcher(motet.Actor):
    """Replies with the size of the batch, after the file "release"."""

    def __init__(self, folder: str) -> None:
        self.folder = pathlib.Path(folder)

    async def run(self, jobs: list[Job] | list[Done]) -> list[Job]:
        if (self.folder / f"broken.{os.environ.get('DEVICE')}").exists():
            raise RuntimeError("the device is lost")
        await until_exists(self.folder / "release")
        await asyncio.sleep(0.05)  # the next batch arrives meanwhile
        return [Job(number=len(jobs))] * len(jobs)

    @motet.handles(Job, batch=8)
    async def jobs(self, context: motet.Context, jobs: list[Job]) -> list[Job]:
        return await self.run(jobs)

    @motet.handles(Done, batch=8)
    async def others(self, context: motet.Context, jobs: list[Done]) -> list[Job]:
        return await self.run(jobs)


async def main() -> None:
    async with motet.System(json.loads(os.environ.get("SETTINGS", "{}"))) as system:
        system.register_actor("test.Quitter", Quitter)
        system.register_actor("test.Batcher", Batcher)
        props = motet.Props(Model).with_setting("batch-size", os.environ.get("BATCH", "1"))
        if "RESTARTS" in os.environ:
            props = props.supervised(directive=motet.Directive.RESTART)
        system.register_actor("test.Model", props)
        await system.run_until_terminated()


if __name__ == "__main__":
    asyncio.run(main())
