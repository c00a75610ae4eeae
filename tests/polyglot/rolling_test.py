"""A rolling update of programs in Python, Java and Go over three releases, under load: rolling_test.py BUILD_FOLDER

Each program answers a shop.Order with a receipt: its language and release, and the account, color and total that it has
read. After a line on its standard input, it sends orders without a pause, four at a time, until the input ends. It
prints each new receipt, and at last the number of its asks. It exits with an error if one fails. This driver is the
seed node. It knows no types, and its router passes the orders on.

  release 1  account id, color (red, or the fallback), cents
  release 2  adds the color blue and a quantity with a default; also reads the name "amount cents"
  release 3  renames cents to amount cents
  release 4  makes the account id a number, which is incompatible
"""

import asyncio
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.dont_write_bytecode = True
sys.path.insert(0, str(BUILD / "python"))
os.environ.update(PYTHONPATH=str(BUILD / "python"), PYTHONDONTWRITEBYTECODE="1")

import motet  # noqa: E402
from motet import routing  # noqa: E402

PATIENCE = 60
SETTINGS = {
    "messages.contracts": "refuse",
    "cluster.gossip-interval": "50ms",
    "cluster.leader-interval": "50ms",
    "cluster.failure-detector.acceptable-pause": "60s",
    "cluster.downing.stable-after": "60s",
}
PROGRAMS = {
    "python": ["python3", HERE / "python/shop.py"],
    "java": [BUILD / "java/bin/shop"],
    "go": [BUILD / "tests/polyglot/shop_go"],
}


class Shop:
    def __init__(self, language, release, seed, folder):
        self.language, self.release = language, release
        self.socket, self.out, self.log = (folder / f"{language}-{release}.{end}" for end in ("socket", "out", "log"))
        settings = {**SETTINGS, "cluster.roles": "shop", "control.socket": str(self.socket), "log.level": "warning"}
        variables = {
            "MOTET_" + key.upper().replace(".", "__").replace("-", "_"): value for key, value in settings.items()
        }
        with open(self.out, "w") as out, open(self.log, "w") as log:
            self.process = subprocess.Popen(
                [*PROGRAMS[language], str(release), seed],
                env={**os.environ, **variables},
                stdin=subprocess.PIPE,
                stdout=out,
                stderr=log,
            )

    def printed(self, word):
        lines = self.out.read_text().split("\n")[:-1]
        return {line.removeprefix(word + " ") for line in lines if line.startswith(word)}

    def receipt_for(self, buyer):
        color = "red" if buyer.release == 1 else "other" if self.release == 1 else "blue"
        return f"{self.language} {self.release} a1 {color} {1000 if buyer.release == 3 else 500}"

    async def end(self):
        self.process.stdin.close()
        return await asyncio.to_thread(self.process.wait, PATIENCE)

    def kill(self):
        self.process.kill()
        self.process.stdin.close()
        self.process.wait()


class RollingUpdate(unittest.IsolatedAsyncioTestCase):
    @classmethod
    def setUpClass(cls):
        environment = {
            **os.environ,
            "PKG_CONFIG_PATH": f"{BUILD}/pkgconfig",
            "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib",
        }
        subprocess.run(["go", "build", "-o", PROGRAMS["go"][0], "./shop"], cwd=HERE / "go", env=environment, check=True)

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="motet-rolling-")))
        self.seed = await self.enterAsyncContext(motet.System({**SETTINGS, "log.level": "error"}))
        self.seed.cluster.join(self.seed.address)
        await self.seed.cluster.wait_up(PATIENCE)
        self.router = self.seed.spawn(
            motet.group(routing.RoundRobin(), ["/user/shop"]).across_cluster(use_roles=["shop"]), "shops"
        )
        self.shops = {}
        self.expected = {}  # the receipts that each program may get

    def start(self, language, release):
        shop = Shop(language, release, self.seed.address, self.folder)
        self.addCleanup(shop.kill)
        return shop

    async def serve(self, release, *languages):
        """Starts programs, and waits until each running one has got a receipt from each."""
        self.shops.update({language: self.start(language, release) for language in languages})
        for buyer in self.shops.values():
            self.expected.setdefault(buyer, set()).update(seller.receipt_for(buyer) for seller in self.shops.values())
        async with asyncio.timeout(PATIENCE):
            while await self.routees() < len(self.shops):
                await self.check_shops()
            for language in languages:
                os.write(self.shops[language].process.stdin.fileno(), b"\n")
            while not all(shop.printed("receipt") == self.expected[shop] for shop in self.shops.values()):
                await self.check_shops()

    async def check_shops(self):
        for shop in self.shops.values():
            self.assertIsNone(shop.process.poll(), shop.log.read_text())
            self.assertLessEqual(shop.printed("receipt"), self.expected[shop], shop.out.name)
        await asyncio.sleep(0.02)

    async def routees(self):
        return len((await self.router.ask(motet.router.GetRoutees(), timeout=PATIENCE)).routees)

    async def stop(self, language):
        shop = self.shops.pop(language)
        self.assertEqual(await shop.end(), 0, shop.log.read_text())
        self.assertEqual(shop.printed("receipt"), self.expected[shop])
        self.assertGreater(int(shop.printed("asks").pop()), 0)
        self.assertNotIn("a message type is suspect", shop.log.read_text())

    def types(self, *arguments):
        return subprocess.run(
            [BUILD / "cli/motet", "types", *arguments],
            cwd=self.folder,
            capture_output=True,
            text=True,
            timeout=PATIENCE,
        )

    def export(self, shop):
        exported = self.types("--json", "--socket", shop.socket).stdout
        self.assertEqual([schema["name"] for schema in json.loads(exported)["types"]], ["shop.Order", "shop.Receipt"])
        (self.folder / f"{shop.release}.json").write_text(exported)

    async def test_no_ask_fails_and_a_bad_release_is_refused(self):
        await self.serve(1, *PROGRAMS)
        self.export(self.shops["go"])
        for release, exporter in (2, "java"), (3, "python"):
            for language in PROGRAMS:
                await self.stop(language)
                await self.serve(release, language)
            self.export(self.shops[exporter])

        for bad in [self.start(language, 4) for language in PROGRAMS]:
            self.assertNotEqual(await bad.end(), 0)
            self.assertRegex(
                bad.log.read_text(),
                rf"(?i)refused this node: a message type is incompatible: shop.Order.account_?id: "
                rf"the writer has \w+, and the reader has text \(writer: the new node, in {bad.language};",
            )
            self.assertEqual(bad.out.read_text(), "")
        self.assertEqual(await self.routees(), len(PROGRAMS))
        for language in PROGRAMS:
            await self.stop(language)

        checks = [
            self.types("--strict", "--check", f"{old}.json", f"{new}.json") for old, new in ((1, 2), (2, 3), (1, 3))
        ]
        self.assertEqual([check.returncode for check in checks], [0, 0, 1], checks)


if __name__ == "__main__":
    unittest.main()
