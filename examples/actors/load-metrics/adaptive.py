"""Sends most jobs to the member with the idle GPU.

It prints

    [0, 80]
    share of the idle member: 0.9
"""

import asyncio

import motet
from motet import routing


@motet.message("shop.Job")
class Job:
    done_by: str = ""


async def main():
    settings = {
        "cluster.url": "sqlite:cluster.db",
        "log.level": "error",
        "cluster.load.interval": "100ms",
    }
    async with motet.System(settings) as first, motet.System(settings) as second:
        await first.cluster.wait_up()
        await second.cluster.wait_up()
        for system, name, gpu in (first, "idle", 0), (second, "busy", 80):
            system.spawn(lambda context, job, name=name: context.reply(Job(name)), "worker")
            system.ref("/system/load").tell(motet.load.SetLoad("gpu", gpu))
        load = first.ref("/system/load")
        while len(values := (await load.ask(motet.load.GetLoads("gpu"))).values) < 2:
            await asyncio.sleep(0.01)
        print(sorted(values.values()))

        adaptive = motet.group(routing.Adaptive(metrics="gpu"), ["/user/worker"])
        workers = first.spawn(adaptive.across_cluster())
        done_by = [(await workers.ask(Job())).done_by for _ in range(500)]
        print("share of the idle member:", round(done_by.count("idle") / 500, 1))


asyncio.run(main())
