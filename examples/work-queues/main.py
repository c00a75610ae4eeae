import asyncio

import motet


@motet.message("mail.Send")
class Send:
    to: str


@motet.message("mail.Sent")
class Sent:
    to: str


async def main():
    settings = {"log.level": "error"}
    async with motet.System(settings) as system:
        await system.spawn(motet.work_queue("mailers"), "mails").post(Send("Ada"), id="welcome-ada")
        print("the job is stored")

    done = asyncio.Queue()

    def mail(context, job):
        context.reply(Sent(job.to))  # ends the job
        done.put_nowait(job.to)

    async with motet.System(settings) as system:
        system.spawn(motet.work_queue("mailers"), "mails")
        await system.service("mailers").add(system.spawn(mail))
        print("sent to", await asyncio.wait_for(done.get(), 60))


asyncio.run(main())
