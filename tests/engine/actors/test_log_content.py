"""What the log says about an incident: the true cause, once, and not longer than it lasts."""

import asyncio
import logging
import re
from datetime import UTC, datetime, timedelta

import pytest
from conftest import script, until

import motet
from motet.testkit import TestKit as Kit

SEEDS = {"cluster.seed-nodes": "motet.tcp://motet@10.0.0.1:2551"}


class Lines(logging.Handler):
    """A logger and its lines. They are complete when the system has closed."""

    def __init__(self):
        super().__init__()
        self.all = []
        self.logger = logging.Logger("engine")
        self.logger.addHandler(self)

    def emit(self, record):
        self.all.append(record.getMessage())

    def having(self, part):
        return [line for line in self.all if part in line]


async def member(**options):
    system = motet.System({**SEEDS, "log.level": options.pop("level", "off")}, **options)
    await system.cluster.wait_up(60)
    return system


def test_time_is_utc_in_every_zone(monkeypatch):
    monkeypatch.setenv("TZ", "JST-9")
    time = datetime.fromisoformat(script("with motet.System(): pass").stderr.split()[0])
    assert abs(datetime.now(UTC) - time) < timedelta(hours=1)


def test_harmless_dead_letters_hide_no_others_and_all_are_counted():
    lines = Lines()

    async def story():
        system = motet.System({"actor.mailbox-capacity": 10}, log=lines.logger)
        polite = system.spawn(lambda context, message: context.reply(message), "polite")
        for number in range(30):
            polite.tell(motet.Message("test.Note", number))
            await asyncio.sleep(0.1)
        orders = system.spawn(lambda context, message: None, "orders")
        lost = sum(orders.tell(motet.Message("test.Order", number)) == motet.Code.MAILBOX_FULL for number in range(100))
        await asyncio.sleep(310)
        polite.tell(motet.Message("test.Last", 0))
        await asyncio.sleep(1)
        await system.close()
        return lost

    lost = Kit(1, skip_idle=False).run(story())
    assert len(lines.having("dead letter, cause MAILBOX_FULL")) == 10
    [summary] = lines.having(f"{lost - 10} more dead letters with cause MAILBOX_FULL")
    assert summary.endswith("/user/orders")
    assert lines.all.index(summary) < lines.all.index(lines.having("test.Last")[0]), "it does not wait for the close"


def test_the_count_comes_without_a_further_line():
    lines = Lines()

    async def main():
        settings = {"remote.enabled": False, "dead-letters.log-count": 1, "dead-letters.log-pause": "500ms"}
        async with motet.System(settings, log=lines.logger) as system:
            for number in range(100):
                system.ref("/user/gone").tell(motet.Message("test.Note", number))
            await until(lambda: lines.having("more dead letters with cause"), "they are counted")

    asyncio.run(main())


def test_only_a_message_to_a_node_that_has_left_causes_a_warning():
    lines = Lines()

    async def story():
        nodes = [await member(level="warning", log=lines.logger) for _ in range(3)]
        gone = nodes[2].address
        await nodes[2].close()
        await asyncio.sleep(120)
        nodes[0].ref("motet.tcp://motet@10.0.0.99:2551/user/a").tell(motet.Message("test.Note", 1))
        await asyncio.sleep(30)
        for node in nodes[:2]:
            await node.close()
        return gone

    assert not lines.having(Kit(1, skip_idle=False).run(story()))
    assert lines.having("cannot associate with motet.tcp://motet@10.0.0.99")


def test_moves_of_partitions_are_logged_with_their_cause():
    lines = Lines()

    async def story():
        nodes = []
        for options in {"level": "info", "log": lines.logger}, {}:
            nodes.append(await member(**options))
            nodes[-1].spawn(motet.partitions(lambda context, message: None, 30, key="key"), "accounts")
            await asyncio.sleep(10)
        other = nodes[1].address
        for node in reversed(nodes):
            await node.close()
        return other

    other = re.escape(Kit(1).run(story()))
    first, given, back, *_ = lines.having("/user/accounts: this node")
    assert first.endswith(
        "gets 30 partitions (0, 1, 2, 3, 4, 5, 6, 7, ...), because it takes part; its part is 30 of 30"
    )
    moved = re.search(rf"gives up (\d+ partitions .*) to {other}, because {other} takes part", given)
    assert moved, given
    assert re.search(
        rf"gets {re.escape(moved[1])} from {other}, because {other} no longer takes part; its part is 30 of 30", back
    )


def test_a_node_without_files_does_not_blame_its_seed():
    ended = script("""
import resource
with motet.System() as node:
    resource.setrlimit(resource.RLIMIT_NOFILE, (200, 200))
    files = []
    try:
        while True:
            files.append(os.dup(0))
    except OSError:
        node.cluster.join("motet.tcp://motet@127.0.0.1:9")
    while not node.cluster.snapshot()["joining"].endswith(")"):
        time.sleep(0.01)
    print(node.cluster.snapshot()["joining"])
    for file in files:
        os.close(file)""")
    assert "open files" in ended.stdout and "ulimit -n" in ended.stdout, ended


@motet.message("private.Payment")
class Payment:
    card: motet.Int32
    fees: dict[str, int]


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"card": "4111 1111", "fees": {}}, "private.Payment.card: an integer from"),
        ({"card": 4111_1111_1111_1111, "fees": {}}, "is expected, not the given integer"),
        ({"card": 1, "fees": {"4111@example.com": None}}, "private.Payment.fees[...]: an integer is expected, not nil"),
    ],
)
def test_message_that_does_not_fit_is_logged_with_its_field_but_without_its_value(fields, reason):
    lines = Lines()

    async def story():
        async with await member(log=lines.logger, level="info") as host, await member() as other:
            till = other.ref(host.spawn(lambda context, payment: None).path)
            with pytest.raises(motet.Error, match=re.escape(reason)):
                await till.ask(motet.Message("private.Payment", fields))

    Kit(1).run(story())
    assert lines.having(reason)
    assert not [line for line in lines.having("private.Payment") if re.search(r"4111[ @]|41111111", line)]


def test_state_that_cannot_be_stored_is_logged_without_its_value():
    class Wallet(motet.Entity, name="private-wallets"):
        cards: dict[str, int] = {}

        async def add(self) -> None:
            self.cards["ada@example.com"] = "card of Ada"

    lines = Lines()

    async def story():
        async with await member(log=lines.logger, level="info") as host:
            host.host(Wallet)
            with pytest.raises(motet.Error, match="an integer is expected, not the given text"):
                await host.entity(Wallet, "a").add()

    Kit(1).run(story())
    assert lines.having("cards[...]: an integer is expected")
    assert not lines.having("example.com") + lines.having("card of Ada")
