"""The cluster as Python sees it: its state, events, lease and callbacks. tests/capi/cluster_test.c has the rules."""

import asyncio

import pytest
from conftest import until

import motet
from motet.testkit import Probe, TestKit

REMOTE = {"log.level": "off", "remote.host": "127.0.0.1", "cluster.seed-contact-timeout": "200ms"}


@motet.message("test.Said")
class Said:
    text: str
    who: motet.ActorRef | None = None


async def test_events_and_the_lease_end_with_their_system():
    async with motet.System({**REMOTE, "cluster.roles": ["first", "front"]}) as first:
        first.cluster.join(first.address)
        await first.cluster.wait_up()
        lease, events = first.cluster.quorum_lease(), first.cluster.events()
        assert lease and lease.epoch > 0
        state = await anext(events)
        assert [(m.uid, m.roles) for m in state.members] == [(first.uid, ("first", "front"))]
        assert state.unreachable == ()
        async with motet.System({**REMOTE, "cluster.seed-nodes": first.address}) as second:
            await second.cluster.wait_up()
        async for event in events:
            if isinstance(event, motet.cluster.MemberRemoved):
                break
        assert 0 <= lease.takeover_wait(event.member.uid) < 7
        with pytest.raises(motet.Error) as refused:
            lease.takeover_wait(first.uid)
        assert refused.value.code is motet.Code.INVALID_STATE
        rest = asyncio.create_task(_drain(events))
    await asyncio.wait_for(rest, 60)
    assert not lease


async def _drain(events):
    async for _ in events:
        pass


async def test_joins_that_cannot_be():
    async with motet.System(REMOTE) as system:
        with pytest.raises(motet.InvalidError, match="nonsense"):
            system.cluster.join("nonsense")
        with pytest.raises(motet.TimeoutError):
            await system.cluster.wait_up(timeout=0.3)


def test_a_node_that_has_ended_still_says_why_it_was_refused():
    async def story():
        async with motet.System({"log.level": "off", "cluster.compatibility.value.schema": "1"}) as first:
            first.cluster.join(first.address)
            settings = {
                "log.level": "off",
                "cluster.compatibility.value.schema": "2",
                "cluster.seed-nodes": first.address,
            }
            other = motet.System(settings)
            with pytest.raises(motet.TimeoutError, match="has not closed within 1 s"):
                await first.wait_closed(1)
            with pytest.raises(motet.Error, match="schema"):
                await other.wait_closed()
            with pytest.raises(motet.Error, match="schema"):
                await other.cluster.wait_up()

    TestKit().run(story())


async def test_the_state_can_come_as_events_and_as_a_whole():
    async with motet.System({**REMOTE, "cluster.roles": ["first"], "cluster.version": "1.2.3"}) as first:
        with pytest.raises(motet.Error, match="expected at least one"):
            first.cluster.join_seeds([])
        first.cluster.join_seeds([first.address])
        await first.cluster.wait_up()
        state = first.cluster.state()
        assert state.role_leaders == {"first": first.address}
        assert (state.members[0].version, state.members[0].up_number) == ("1.2.3", 1)
        assert state.members[0].motet_version == motet.__version__
        assert first.cluster.suspicions() == ()
        assert first.cluster.snapshot()["members"][0]["address"] == first.address
        told = []
        async for event in first.cluster.events(initial_state_as_events=True):
            told.append(type(event))
            if isinstance(event, motet.cluster.RoleLeaderChanged):
                assert (event.role, event.leader) == ("first", first.address)
                first.cluster.prepare_for_full_shutdown()
            if isinstance(event, motet.cluster.MemberReadyForShutdown):
                break
        assert told[:3] == [motet.cluster.MemberUp, motet.cluster.LeaderChanged, motet.cluster.RoleLeaderChanged]
        assert told[3:] == [motet.cluster.MemberPreparingForShutdown, motet.cluster.MemberReadyForShutdown]


async def test_members_share_data():
    async with motet.System(REMOTE) as first:
        first.cluster.set_data("port", b"8080")
        first.cluster.set_data("raw", b"\0\xff")
        first.cluster.join(first.address)
        await first.cluster.wait_up()
        assert first.cluster.data() == {first.address: {"port": b"8080", "raw": b"\0\xff"}}
        first.cluster.remove_data("raw")
        assert first.cluster.data() == {first.address: {"port": b"8080"}}


async def test_peers_and_writable():
    async with motet.System(REMOTE) as first, motet.System({**REMOTE, "remote.max-message-size": "1MiB"}) as second:
        assert second.peers() == ()
        echo = first.spawn(lambda context, message: context.reply(message), "echo")
        far = second.ref(echo.path)
        assert (await far.ask(Said("there?"))).text == "there?"
        (peer,) = second.peers()
        assert (peer.address, peer.state, peer.uid) == (first.address, "active", first.uid)
        assert peer.phi == 0.0 and peer.queued >= 0

        assert await far.wait_writable(Said("small")) is motet.Code.OK
        assert await far.wait_writable(Said("x" * 2_000_000)) is motet.Code.TOO_LARGE
        probe = Probe(second)
        far.notify_writable(Said("small"), probe.ref)
        notice = await probe.expect(motet.Writable)
        assert (notice.ref, notice.code) == (far, motet.Code.OK)
        far.notify_writable(Said("x" * 2_000_000), probe.ref)
        notice = await probe.expect(motet.Writable)
        assert (notice.ref, notice.code) == (far, motet.Code.TOO_LARGE)
        assert far.path.partition("#")[0] in notice.error


async def test_calls_when_this_node_is_up_and_when_it_is_removed():
    told = []
    system = motet.System(REMOTE)
    system.cluster.on_up(lambda: told.append("up"))
    system.cluster.on_up(lambda: 1 / 0)  # the exception is logged
    system.cluster.on_removed(lambda: told.append("removed"))
    system.cluster.join(system.address)
    await until(lambda: told == ["up"], "up")
    system.cluster.on_up(lambda: told.append("up already"))
    await until(lambda: told == ["up", "up already"], "up already")
    system.cluster.leave()
    await until(lambda: told[2:] == ["removed"], "removed")
    await system.close()
    system.cluster.on_removed(lambda: told.append("removed already"))
    assert told[3:] == ["removed already"]
    with pytest.raises(motet.ClosedError):
        system.cluster.on_up(lambda: None)

    never = motet.System(REMOTE)
    never.cluster.on_removed(lambda: told.append("ended"))
    await never.close()
    await until(lambda: told[4:] == ["ended"], "the end of a system that was not a member")


class Greeter(motet.Actor):
    def __init__(self, greeting="hello", *, mark="!"):
        self.greeting, self.mark = greeting, mark

    def receive(self, context, message):
        context.reply(Said(f"{self.greeting} {message.text}{self.mark}", context.self))


async def test_actors_made_by_the_name_of_their_type_here_and_there():
    async with motet.System(REMOTE) as here, motet.System(REMOTE) as there:
        for node in (here, there):
            node.register_actor("test.Greeter", Greeter)
        unary = motet.Props(lambda context, message: context.reply(message))
        here.register_actor("test.Unary", unary)
        for behavior, name in ((Greeter, "test.Greeter"), (unary, "test.Unary")):
            with pytest.raises(motet.Error, match="registered already"):
                here.register_actor(name, behavior)
        assert (await here.spawn(motet.Props.of_type("test.Unary")).ask(Said("you"))).text == "you"
        near = here.spawn(motet.Props.of_type("test.Greeter", "hi"), "near")
        said = await near.ask(Said("there"))
        assert said.text == "hi there!" and said.who == near
        again = here.spawn(motet.Props.of_type("test.Greeter"), "again")
        assert (await again.ask(Said("you"))).text == "hello you!"
        marked = motet.Props.of_type("test.Greeter", mark="?")
        far = here.spawn(marked.on_node(there.address), "far")
        said = await far.ask(Said("you"))
        assert said.text == "hello you?" and said.who == far
        with pytest.raises(TypeError, match="not with both"):
            motet.Props.of_type("test.Greeter", 1, mark=2)
        for props in (motet.Props.of_type("test.Greeter", 1, 2, 3), motet.Props.of_type("test.Unary", 1)):
            with pytest.raises(motet.Error):
                await here.spawn(props).ask(Said("x"), timeout=1)


async def test_keys_are_created_and_reloaded(tmp_path):
    motet.create_keys(tmp_path / "node.key")
    with pytest.raises(motet.Error, match="node.key.* exists already"):
        motet.create_keys(tmp_path / "node.key")
    async with motet.System(REMOTE) as system:
        with pytest.raises(motet.Error, match=r"remote\.curve\.enabled"):
            system.reload_keys()
