import asyncio
from pathlib import Path

import motet


async def main():
    if not Path("node.key").exists():
        motet.create_keys("node.key")
        key = Path("node.key.pub").read_text().strip()
        Path("authorized-keys").write_text(f"{key} 127.0.0.1\n")
        Path("authorized-keys").chmod(0o600)

    settings = {
        "log.level": "error",
        "remote.curve.key-file": "node.key",
        "remote.curve.authorized-keys-file": "authorized-keys",
    }
    async with motet.System(settings) as first:
        first.cluster.join(first.address)
        await first.cluster.wait_up()
        async with motet.System({**settings, "cluster.seed-nodes": first.address}) as second:
            await second.cluster.wait_up()
            print(len(second.cluster.state().members), "members")


asyncio.run(main())
