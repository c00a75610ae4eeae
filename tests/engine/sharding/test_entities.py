"""The references of entities, on hosts, on members that only send, and on clients. All in simulated time."""

import asyncio
import functools

import pytest
from conftest import with_options

import motet
from motet import Code
from motet._binding import Post
from motet.testkit import Probe, TestKit, await_until

QUIET = {"log.level": "off"}
FIRST = "motet.tcp://motet@10.0.0.1:2551"
MEMBER = {**QUIET, "cluster.seed-nodes": FIRST}
CLIENT = {**QUIET, "cluster.client.initial-contacts": FIRST}
SENDERS = pytest.mark.parametrize("settings", [MEMBER, CLIENT], ids=["member", "client"])


@motet.message("entities.Note")
class Note:
    number: int = 0
    ref: motet.ActorRef | None = None


def echo(context, note):
    context.reply(Note(note.number, context.self))


class Keeper(motet.Entity, name="keepers", partitions=4):
    number: int = 0
    other: motet.ActorRef | None = None

    async def keep(self, number: int, other: motet.ActorRef | None = None) -> None:
        self.number, self.other = number, other

    async def forget(self) -> None:
        self.context.delete_state()

    async def look(self) -> Note:
        return Note(self.number, self.other)


def simulate(story, seed=1):
    kit = TestKit(seed)
    kit.run(story(kit))


async def failure(call):
    with pytest.raises(motet.Error) as error:
        await call
    return error.value


def test_a_single_node_needs_no_setting():
    async def story(kit):
        system = motet.System(QUIET)
        room = system.entity("rooms", "a b")
        assert "has not joined a cluster; start a host" in str(await failure(room.ask(Note(), 1)))
        keyed = str(await failure(motet.call(system.entity(Keeper, "a").forget(), idempotency_key="once", timeout=1)))
        assert "keepers/a" in keyed and "repeat it with the same idempotency key" in keyed
        early = asyncio.ensure_future(room.ask(Note(1), 60))
        await asyncio.sleep(1)
        system.host("rooms", echo)
        assert await early == Note(1, room)
        assert (room.path, room.name, system.ref("rooms/a%20b")) == ("rooms/a%20b", "a b", room)
        assert system.entity("rooms", 7) == system.entity("rooms", b"7") != system.entity("halls", 7)
        system.cluster.join(system.address)
        with pytest.raises(motet.Error, match="join before you host"):
            system.cluster.join("motet.tcp://motet@10.0.0.9:2551")

    simulate(story)


def test_what_an_entity_cannot_do_is_refused():
    async def story(kit):
        system = motet.System(QUIET)
        system.host("rooms", lambda context, note: context.watch(note.ref))
        room = system.entity("rooms", "a")
        assert "rooms/a is an entity" in str(await failure(room.ask(Note(0, room))))
        assert (await failure(room.ask(motet.PoisonPill()))).code is Code.INVALID
        assert "is an entity" in str(await failure(room.graceful_stop(5)))
        for text, call in {
            "the key is empty": lambda: system.entity("rooms", ""),
            "has 513 bytes, but at most 512": lambda: system.entity("rooms", "字" * 171),
            "the name of a method": lambda: system.host("halls", motet.entities(echo, open_to_clients=["on"])),
            "name of a guardian": lambda: system.host("user", echo),
            "need a class or an actor": lambda: system.host("halls", None),
            "cannot also be": lambda: system.host("halls", motet.singleton(echo)),
            "in this form: a%20b": lambda: system.ref("rooms/a b"),
        }.items():
            with pytest.raises(motet.Error, match=text):
                call()
        alone = motet.System({**QUIET, "cluster.enabled": False})
        assert "entities need a cluster" in str(await failure(alone.entity("rooms", "a").ask(Note())))

    simulate(story)


@SENDERS
def test_an_ask_waits_for_a_host_and_then_names_the_entities(settings):
    async def story(kit):
        host, sender = motet.System(MEMBER), motet.System(settings)
        host.host("rooms", motet.entities(echo, open_to_clients=["entities.Note"]))
        host.host("vaults", echo)
        error = await failure(sender.entity("room", "a").ask(Note(), 20))
        assert error.code is Code.TIMEOUT and "to room/a: " in str(error)
        assert str(error).endswith("are: rooms" if settings is CLIENT else "are: rooms, vaults")
        if settings is CLIENT:
            closed = motet.Message("rooms.close", {})
            for message in closed, Post("", closed):
                assert (await failure(sender.entity("rooms", "a").ask(message))).code is Code.UNTRUSTED
            assert '"vaults" and opens it' in str(await failure(sender.entity("vaults", "a").ask(Note(), 5)))
        asks = [asyncio.ensure_future(sender.entity("room", key).ask(Note(key), 20)) for key in range(20)]
        await asyncio.sleep(5)
        host.host(
            "room",
            motet.entities(
                echo, open_to_clients=["entities.Note"], partitions=7, strategy=motet.AllocationStrategy.STABLE
            ),
        )
        assert await asyncio.gather(*asks) == [Note(key, sender.entity("room", key)) for key in range(20)]

    simulate(story)


def test_the_longest_key_has_a_state_and_posts_on_any_node():
    key = "字" * 170 + "ab"

    class Counter(motet.Entity, name="n" * 240):  # the types of its methods need the rest of 255 bytes
        total: int = 0

        async def add(self, times: int) -> None:
            self.total += 1
            if times > 1:
                self.context.post(self.add(times - 1))

        async def look(self) -> Note:
            return Note(self.total, self.context.actor.self)

    async def has_counted(counter, expected):
        return await motet.call(counter.look(), timeout=60) == Note(expected, motet.untyped(counter))

    async def story(kit):
        sender = motet.System(MEMBER)
        counter = sender.entity(Counter, key)
        for expected in 3, 6:
            async with motet.System(MEMBER) as host:
                host.host(Counter)
                await motet.post(counter.add(3), idempotency_key=str(expected), timeout=60)
                await await_until(functools.partial(has_counted, counter, expected), 60)
                assert (await sender.stored_keys(Counter)).keys == (key,)

    simulate(story)


def test_the_first_post_to_entities_without_a_store_fails_its_step():
    class Poster(motet.Entity, name="posters"):
        async def send(self) -> None:
            self.context.post(self.context.entity(Keeper, "a").forget())

    async def story(kit):
        sender, host = motet.System(MEMBER), motet.System(MEMBER)
        sender.host(Poster)
        host.host(with_options(Keeper, durable=False))
        await asyncio.sleep(30)  # for the gossip; a call would find the route, which this post must not have yet
        error = await failure(motet.call(sender.entity(Poster, "a").send(), timeout=60))
        assert "keepers/a" in str(error) and "durable" in str(error)

    simulate(story)


def test_a_node_refuses_a_client_for_a_name_that_it_has_not_opened():
    async def story(kit):
        host = motet.System({**QUIET, "remote.untrusted-mode": True})
        with pytest.raises(motet.Error, match="untrusted-mode"):
            host.host("rooms", echo)
        stranger = motet.System(QUIET)
        assert (await failure(stranger.ref(f"{host.address}/entities/rooms/a").ask(Note(), 5))).code is Code.UNTRUSTED

    simulate(story)


@SENDERS
@pytest.mark.parametrize("crashes", [False, True])
def test_asks_wait_while_the_only_host_restarts(settings, crashes):
    async def story(kit):
        table = {**QUIET, "cluster.url": "sqlite:members.db"}
        host = motet.System(table)
        host.host("rooms", motet.entities(echo, open_to_clients=["entities.Note"], partitions=4))
        sender = motet.System({**table, "cluster.client.enabled": settings is CLIENT})
        room = sender.entity("rooms", "a")
        await room.ask(Note(), 60)
        if crashes:
            kit.crash(1)
            await host.wait_closed()
        else:
            await host.close()
        await asyncio.sleep(0.3)  # so that no ask is under way
        asks = []
        for number in range(40):
            if number == 10:  # with other settings, which the sender must learn again
                motet.System(table).host("rooms", motet.entities(echo, open_to_clients=["entities.Note"], partitions=9))
            asks.append(asyncio.ensure_future(room.ask(Note(number), 90)))
            await asyncio.sleep(0.2)
        assert [reply.number for reply in await asyncio.gather(*asks)] == list(range(40))

    simulate(story)


@pytest.mark.parametrize("seed", [1, 2])
def test_a_sender_that_becomes_a_host_keeps_the_order(seed):
    async def story(kit):
        seen, nodes = {}, set()

        def record(context, note):
            seen.setdefault(context.self.name, []).append(note.number)
            nodes.add(context.system.address)

        first, second = motet.System(MEMBER), motet.System(MEMBER)
        first.host("rooms", motet.entities(record, partitions=8))
        for number in range(200):
            if number == 100:
                second.host("rooms", motet.entities(record, partitions=8))
            for key in range(10):
                second.entity("rooms", key).tell(Note(number))
            await asyncio.sleep(0.1)
        await asyncio.sleep(10)
        assert seen == {str(key): list(range(200)) for key in range(10)} and len(nodes) == 2

    simulate(story, seed)


def test_a_message_leaves_although_its_node_closes_at_once():
    async def story(kit):
        host = motet.System(MEMBER)
        probe = Probe(host)
        host.host(
            "rooms", motet.entities(lambda context, note: context.forward(probe.ref), open_to_clients=["entities.Note"])
        )
        await host.cluster.wait_up(60)
        for number, settings in enumerate((MEMBER, CLIENT)):
            async with motet.System(settings) as sender:
                if settings is MEMBER:
                    await sender.cluster.wait_up(60)
                sender.entity("rooms", "a").tell(Note(number))
            await probe.expect(Note(number))

    simulate(story)


@pytest.mark.parametrize("settings", [None, MEMBER, QUIET], ids=["local", "member", "stranger"])
def test_a_late_reply_reaches_the_next_instance(settings):
    async def story(kit):
        events = []

        class Room(motet.Actor):
            def receive(self, context, note):
                events.append(note.number)
                if note.ref:
                    note.ref.tell(Note())

            def post_stop(self, context):
                events.append("stop")

        async def slow(context, note):
            await asyncio.sleep(10)
            context.reply(Note(2))

        host = motet.System(MEMBER)
        host.host("rooms", Room, passivate_after=1)
        other = motet.System(settings) if settings else host
        await asyncio.sleep(20)
        host.entity("rooms", "a").tell(Note(1, host.ref(other.spawn(slow).path)))
        await asyncio.sleep(20)
        assert events == [1, "stop", 2, "stop"]

    simulate(story)


def test_an_entity_subscribes_itself_and_forwards_to_its_neighbor():
    async def story(kit):
        system = motet.System(QUIET)

        async def room(context, note):
            if note.number == 1:
                await context.system.topic("news").subscribe(context.self)
                context.reply(note)
            elif context.self.name == "a":
                context.forward(context.system.entity("rooms", "b"))
            else:
                echo(context, note)

        system.host("rooms", motet.entities(room, partitions=1))
        await system.entity("rooms", "a").ask(Note(1), 60)
        assert await system.topic("news").ref.ask(Note(2)) == Note(2, system.entity("rooms", "b"))

    simulate(story)


def test_a_stored_reference_outlives_all_processes():
    class Other(Keeper, name="others", partitions=5): ...

    class Sender(Keeper, name="senders"):
        async def send(self, number: int) -> None:
            self.context.post(motet.typed(Other, self.other).keep(number, self.context.actor.self))

    async def story(kit):
        async with motet.System(QUIET) as system:
            system.host(Sender)
            sender = system.entity(Sender, "a")
            await motet.call(sender.keep(0, system.entity("others", "b")), timeout=60)
            assert "store the reference of an entity" in str(await failure(sender.keep(0, system.ref("/user/senders"))))
        async with motet.System(QUIET) as system:
            system.host(Sender)
            sender, other = system.entity(Sender, "a"), system.entity(Other, "b")
            await motet.call(sender.send(7), timeout=60)  # it posts before there is a host
            motet.System({**QUIET, "cluster.seed-nodes": system.address}).host(Other)
            await asyncio.sleep(30)
            assert await motet.call(other.look(), timeout=60) == Note(7, motet.untyped(sender))
            await sender.send(8)
            await asyncio.sleep(5)
            assert (await other.look()).number == 8

    simulate(story)


def test_stored_keys_come_in_pages():
    async def story(kit):
        host = motet.System(QUIET)
        host.host(Keeper)
        host.host("halls", motet.entities(echo, partitions=4))
        member = motet.System(MEMBER)
        for key in "b", "a/3", "a/1", b"a/\xff", "a/ü", "a/2", "a":
            await motet.call(member.entity(Keeper, key).keep(1), timeout=60)
        await member.entity(Keeper, "a/2").forget()
        first = await member.stored_keys(Keeper, "a/", limit=3)
        last = await member.stored_keys(Keeper, "a/", first.next_page_token, 3)
        assert (first.keys, last.keys, last.next_page_token) == (("a/1", "a/3", "a/ü"), ("a%2F%FF",), "")
        assert len((await host.stored_keys(Keeper)).keys) == 6
        assert (await member.stored_keys("halls", timeout=60)).keys == ()
        await member.entity("halls", "east").ask(Note(1))
        assert (await member.stored_keys("halls")).keys == ("east",)
        assert "0 to 1000" in str(await failure(member.stored_keys(Keeper, limit=1001)))

    simulate(story)


def test_an_entity_that_stops_itself_loses_no_message():
    seen = []

    def count(context, note):
        seen.append(note.number)
        if note.number % 500 == 0:
            context.stop()
        elif context.sender:
            context.reply(note)

    async def story(kit):
        system = motet.System(QUIET)
        system.host("rooms", count)
        room = system.entity("rooms", "a")
        await room.ask(Note(1), 60)
        for number in range(2, 2001):  # more than a partition usually holds back
            room.tell(Note(number))
        await room.ask(Note(2001), 60)
        assert seen == list(range(1, 2002))

    simulate(story)


@pytest.mark.parametrize("moves", [False, True])
def test_an_entity_that_stops_after_each_message_handles_a_long_backlog(moves):
    """Each instance returns the messages that it has not handled, so giving it all of them would take minutes."""
    seen = []

    async def once(context, note):
        seen.append(note.number)
        if note.number == 0:
            await asyncio.sleep(10)
        if context.sender:
            context.reply(note)
        context.stop()

    async def story(kit):
        first = motet.System(QUIET)
        first.host("rooms", once)
        second = motet.System({**QUIET, "cluster.seed-nodes": first.address})
        await second.cluster.wait_up(60)
        room = second.entity("rooms", "a")
        for number in range(3000):
            (room if number else first.entity("rooms", "a")).tell(Note(number))
            if number % 100 == 0:
                await asyncio.sleep(0.1)
        if moves:
            second.host("rooms", once)
            await first.close(60)
        await room.ask(Note(3000), 600)
        assert seen == list(range(3001))

    simulate(story)


@pytest.mark.parametrize("durable", [False, True])
def test_a_close_lets_entities_handle_what_was_sent_before_they_could_start(durable):
    seen = set()

    class Hall(motet.Entity, name="halls", durable=durable):
        async def enter(self) -> None:
            seen.add(int(self.context.key))

    async def story(kit):
        async with motet.System(QUIET) as system:
            system.host(Hall)
            for number in range(20):
                motet.tell(system.entity(Hall, number).enter())

    simulate(story)
    assert seen == set(range(20))


def test_a_misspelled_hook_and_the_stop_of_an_entity_name_their_cures():
    with pytest.raises(TypeError, match="name it post_stop"):
        type("Room", (motet.Actor,), {"postStop": lambda self, context: None})

    async def story(kit):
        with pytest.raises(motet.Error, match="let an entity stop itself"):
            motet.System(QUIET).entity("rooms", "a").stop()

    simulate(story)


def test_a_name_without_a_host_does_not_block_the_others():
    async def story(kit):
        host = motet.System(QUIET)
        host.host("rooms", echo)
        sender = motet.System({**QUIET, "cluster.seed-nodes": host.address, "actor.mailbox-size": "1MiB"})
        await sender.cluster.wait_up(60)
        for number in range(5000):
            sender.entity("rums", "a").tell(Note(number))
        assert (await sender.entity("rooms", "a").ask(Note(1), 60)).number == 1

    simulate(story)


def test_errors_name_the_child_of_an_entity_without_the_proxies(caplog):
    def fail(context, note):
        raise ValueError("no stock")

    def room(context, note):
        if not isinstance(note, Note):
            return motet.UNHANDLED
        cart = context.spawn(fail, "cart")
        context.watch(cart)
        cart.tell(note)
        cart.tell(motet.PoisonPill())

    async def story(kit):
        system = motet.System()
        system.host("rooms", room)
        system.entity("rooms", "a").tell(Note())
        await await_until(lambda: "is not handled" in caplog.text, 60)

    simulate(story)
    assert "rooms/a/cart failed: ValueError" in caplog.text
    assert "Terminated of rooms/a/cart#" in caplog.text and "$proxy" not in caplog.text
