import asyncio

import numpy

import motet


@motet.message("model.Image")
class Image:
    pixels: numpy.ndarray


@motet.message("model.Dark")
class Dark:
    count: int


def count(context, image):
    context.reply(Dark(int((image.pixels == 0).sum())))  # a read-only view of the message


async def main():
    settings = {"log.level": "error"}
    async with motet.System(settings) as server, motet.System(settings) as camera:
        server.spawn(count, "model")
        model = camera.ref(f"{server.address}/user/model")
        image = Image(numpy.zeros((1000, 1000), numpy.float32))
        print((await model.ask(image)).count, "dark pixels")


asyncio.run(main())
