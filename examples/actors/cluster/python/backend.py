"""The backend of the cluster example in Python. It registers at every frontend, and converts text
to upper case.

python3 backend.py [--key=value ...]     settings also come from MOTET_* of the environment
"""

import asyncio
import sys

import motet


@motet.message("text.Register")
class Register:
    language: str


@motet.message("text.Job")
class Job:
    id: int
    text: str


@motet.message("text.Result")
class Result:
    id: int
    text: str
    language: str


class Backend(motet.Actor):
    def pre_start(self, context: motet.Context) -> None:
        context.subscribe("cluster")

    @motet.handles(motet.cluster.ClusterState)
    def state(self, context: motet.Context, state: motet.cluster.ClusterState) -> None:
        for member in state.members:
            if member.status == "up":
                self.register(context, member)

    @motet.handles(motet.cluster.MemberUp)
    def up(self, context: motet.Context, event: motet.cluster.MemberUp) -> None:
        self.register(context, event.member)

    @motet.handles(
        motet.cluster.MemberUnreachable, motet.cluster.MemberDowned, motet.cluster.MemberRemoved
    )
    def change(self, context: motet.Context, event: motet.cluster.MemberEvent) -> None:
        print(
            f"cluster {type(event).__name__.removeprefix('Member').lower()} {event.member.address}",
            flush=True,
        )

    def register(self, context: motet.Context, member: motet.cluster.Member) -> None:
        if member.has_role("frontend"):
            context.system.ref(f"{member.address}/user/frontend").tell(Register("python"))

    @motet.handles(Job)
    def job(self, context: motet.Context, job: Job) -> None:
        text = job.text.upper()  # the default full case conversion of Unicode, in every locale
        context.reply(Result(job.id, text, "python"))


async def main(arguments: list[str]) -> None:
    async with motet.System(motet.parse_arguments(arguments)) as system:
        system.spawn(Backend, "backend")
        ready = f"ready {system.address}\n"  # in one piece, so that no line of the log splits it
        system.cluster.on_up(lambda: print(ready, end="", flush=True))
        await system.run_until_terminated()


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1:]))
