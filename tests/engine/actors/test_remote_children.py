"""A child behaves the same on any node, so most stories here run with a local and with a remote one."""

import asyncio
import contextlib

import pytest

import motet
from motet import Code
from motet.testkit import Probe, TestKit, await_until

QUIET = {"log.level": "off"}
#: Longer than a story may take, so a story fails if it waits for this.
ENDLESS = 12 * 3600

anywhere = pytest.mark.parametrize("place", ["local", "remote"])


@motet.message("children.Do")
class Do:
    what: str
    takes: float = 0.0
    actor: motet.ActorRef | None = None


class World:
    """Two nodes, and the notes of the actors on both."""

    def __init__(self, kit, place):
        self.kit, self.place, self.notes, self.times = kit, place, [], {}
        self.failing_starts, self.stop_takes, self.says_goodbye = 0, 0, False
        self.here, self.there = motet.System(QUIET), motet.System(QUIET)
        for system in self.here, self.there:
            system.register_actor("children.Child", motet.Props(Child, self))

    def note(self, text):
        self.notes.append(text)
        self.times[text] = asyncio.get_running_loop().time()

    def props(self):
        props = motet.Props.of_type("children.Child")
        return props.on_node(self.there.address) if self.place == "remote" else props

    async def family(self, props=None, **supervision):
        """Returns a parent and its child."""
        parent = self.here.spawn(motet.Props(Parent, self, props or self.props()).supervised(**supervision), "parent")
        return parent, (await parent.ask(Do("child"))).actor

    async def noted(self, text):
        await await_until(lambda: text in self.notes, 120)


class Child(motet.Actor):
    def __init__(self, world):
        self.world = world

    def pre_start(self, context):
        if self.world.failing_starts:
            self.world.failing_starts -= 1
            self.world.note("no start")
            raise ConnectionError("not yet")
        self.world.note("start")

    async def post_stop(self, context):
        if self.world.says_goodbye:
            began = asyncio.get_running_loop().time()
            with pytest.raises(motet.Error, match="waits for the end of that actor") as raised:
                await context.parent.ask(Do("goodbye"), ENDLESS)
            self.world.note(f"{raised.value.code.name} after {asyncio.get_running_loop().time() - began:.1f}")
        await asyncio.sleep(self.world.stop_takes)
        self.world.note("end")

    async def receive(self, context, message):
        await asyncio.sleep(message.takes)
        match message.what:
            case "fail":
                raise RuntimeError("as told")
            case "parent":
                context.reply(Do("parent", actor=context.parent))
            case "is it you":
                context.reply(Do(str(message.actor == context.self)))
            case "introduce":
                context.parent.tell(Do("introduced", actor=context.self))
                context.stop()
            case "watch":
                context.watch(context.parent)
                context.reply(message)
            case "delegate":
                helper = context.child("helper") or context.spawn(motet.Props(Child, self.world), "helper")
                helper.tell(Do("job", 1))
            case "report":
                context.parent.tell(Do("reported"))
            case _:
                self.world.note(message.what)


class Parent(motet.Actor):
    def __init__(self, world, props):
        self.world, self.props = world, props

    def pre_start(self, context):
        self.child = context.watch(context.spawn(self.props, "child"))

    def post_stop(self, context):
        self.world.note("parent's end")

    async def receive(self, context, message):
        if isinstance(message, motet.Terminated):
            self.world.note("lost" if message.address_terminated else "terminated")
        elif message.what == "child":
            context.reply(Do("child", actor=self.child))
        elif message.what == "fail":
            raise RuntimeError("as told")
        elif message.what == "introduced":
            await asyncio.sleep(1)
            self.world.note(f"same: {context.sender == self.child == message.actor}")
        else:
            await asyncio.sleep(message.takes)
            self.world.note(message.what)


def run(place, story):
    async def main():
        world = World(kit, place)
        await story(world)
        for system in world.here, world.there:
            with contextlib.suppress(motet.Error):  # it can have crashed
                await system.close()

    kit = TestKit()
    kit.run(main())


@anywhere
def test_child_has_its_parent(place):
    async def story(world):
        parent, child = await world.family()
        assert (await child.ask(Do("parent"))).actor == parent
        await child.ask(Do("watch"))

    run(place, story)


@anywhere
def test_child_has_one_reference_also_after_its_end(place):
    async def story(world):
        parent, child = await world.family()
        assert await child.ask(Do("is it you", actor=child)) == Do("True")
        parent.tell(Do("busy", 5))
        child.tell(Do("introduce"))
        await world.noted("terminated")
        assert "same: True" in world.notes

    run(place, story)


@anywhere
def test_restart_ends_the_instance_before_the_pause(place):
    async def story(world):
        world.stop_takes = 3
        _, child = await world.family(world.props().with_backoff(10))
        child.tell(Do("fail"))
        child.tell(Do("job"))
        await world.noted("job")
        assert world.notes == ["start", "end", "start", "job"]
        assert world.times["start"] - world.times["end"] == pytest.approx(10, abs=0.1)

    run(place, story)


@anywhere
def test_failed_start_is_repeated_with_a_backoff(place):
    async def story(world):
        world.failing_starts = 2
        _, child = await world.family(world.props().with_backoff(1))
        child.tell(Do("job"))
        await world.noted("job")
        assert [each for each in world.notes if each != "end"] == ["no start", "no start", "start", "job"]

    run(place, story)


@anywhere
def test_failed_start_after_a_restart_stops_the_child_without_a_backoff(place):
    async def story(world):
        _, child = await world.family()
        await world.noted("start")
        world.failing_starts = 1
        child.tell(Do("fail"))
        with pytest.raises(motet.Error, match="not yet"):
            await child.ask(Do("parent"))
        await world.noted("terminated")
        assert world.notes.count("start") == 1

    run(place, story)


@anywhere
def test_siblings_that_fail_together_restart_once(place):
    async def story(world):
        props = world.props().supervised(strategy=motet.SupervisionStrategy.ALL_FOR_ONE)
        children = []

        def parent(context, message):
            children.extend(context.spawn(props) for _ in range(2))

        world.here.spawn(parent).tell(Do("begin"))
        await await_until(lambda: world.notes.count("start") == 2)
        for child in children:
            child.tell(Do("fail", 1))
        await asyncio.sleep(60)
        assert world.notes.count("start") == 4

    run(place, story)


@anywhere
def test_escalated_failure_is_resumed_with_the_parent(place):
    async def story(world):
        props = world.props().supervised(directive=motet.Directive.ESCALATE)
        _, child = await world.family(props, directive=motet.Directive.RESUME)
        child.tell(Do("fail"))
        child.tell(Do("job"))
        await world.noted("job")
        assert world.notes == ["start", "job"]

    run(place, story)


@anywhere
def test_kill_follows_earlier_messages(place):
    async def story(world):
        _, child = await world.family()
        for message in Do("first", 1), Do("second", 1), motet.Kill():
            child.tell(message)
        await world.noted("terminated")
        assert world.notes == ["start", "first", "second", "end", "terminated"]

    run(place, story)


@anywhere
def test_successor_starts_after_the_end_of_the_child(place):
    async def story(world):
        world.stop_takes = 20
        parent, child = await world.family()
        await world.noted("start")
        parent.tell(Do("fail"))
        await await_until(lambda: world.notes.count("start") == 2, 120)
        assert [each for each in world.notes if each != "parent's end"] == ["start", "end", "start"]
        assert child.tell(Do("job")) is Code.STOPPED
        world.stop_takes = 0

    run(place, story)


@anywhere
def test_no_message_passes_a_stop(place):
    async def story(world):
        _, child = await world.family()
        await world.noted("start")
        child.stop()
        with pytest.raises(motet.Error) as raised:
            await child.ask(Do("job"))
        assert raised.value.code is Code.STOPPED
        await world.noted("terminated")
        assert world.notes == ["start", "end", "terminated"]

    run(place, story)


@anywhere
@pytest.mark.parametrize("ending", ["fail", "stop"])
def test_ask_of_a_last_hook_to_the_waiting_parent_fails_at_once(place, ending):
    async def story(world):
        parent, _ = await world.family()
        await world.noted("start")
        world.says_goodbye = True
        parent.tell(Do("fail")) if ending == "fail" else parent.stop()
        await world.noted("end")
        world.says_goodbye = False
        assert "INVALID_STATE after 0.0" in world.notes
        assert "goodbye" not in world.notes

    run(place, story)


@anywhere
def test_close_drains_the_child_and_its_descendants_and_hears_their_reports(place):
    async def story(world):
        _, child = await world.family()
        for message in Do("long", 5), Do("delegate"), Do("delegate"), Do("report"):
            child.tell(message)
        await world.here.close()
        assert (world.notes.count("job"), world.notes.count("reported")) == (2, 1)
        assert world.notes[-3:] == ["end", "end", "parent's end"]

    run(place, story)


@anywhere
def test_close_waits_for_no_pause(place):
    async def story(world):
        _, child = await world.family(world.props().with_backoff(ENDLESS))
        child.tell(Do("fail"))
        child.tell(Do("job"))
        await world.noted("end")
        began = asyncio.get_running_loop().time()
        # The job behind the pause is a dead letter on the node of the child.
        with (
            pytest.raises(motet.TimeoutError, match="lost 1 message") if place == "local" else contextlib.nullcontext()
        ):
            await world.here.close()
        assert world.times["parent's end"] - began < 1

    run(place, story)


@pytest.mark.parametrize("state", ["running", "stopping", "restarting"])
def test_close_gives_up_a_silent_host(state):
    async def story(world):
        parent, _ = await world.family()
        await world.noted("start")
        world.kit.partition([1])
        if state == "stopping":
            parent.stop()
        elif state == "restarting":
            parent.tell(Do("fail"))
        await world.here.close()
        assert "parent's end" in world.notes

    run("remote", story)


def test_stop_follows_a_creation_to_the_restarted_host():
    async def story(world):
        await world.family()
        await world.noted("start")
        address = world.there.address
        await world.there.close()
        await world.noted("terminated")
        child = world.here.spawn(world.props())
        await asyncio.sleep(1)
        ended = asyncio.ensure_future(child.graceful_stop(ENDLESS))
        child.stop()
        world.there = motet.System(QUIET)
        assert world.there.address == address
        world.there.register_actor("children.Child", motet.Props(Child, world))
        await ended
        await await_until(lambda: world.notes.count("start") == world.notes.count("end"), 5)

    run("remote", story)


def test_child_of_a_lost_host_is_reported_as_lost():
    async def story(world):
        _, child = await world.family()
        await world.noted("start")
        world.kit.partition([1])
        child.stop()
        await world.noted("lost")
        await world.noted("end")

    run("remote", story)


def test_closing_host_gives_a_backlog_the_grace_period():
    async def story(world):
        _, child = await world.family()
        for _ in range(5):
            child.tell(Do("job", 5))
        await world.noted("job")
        await world.there.close()
        await world.noted("terminated")
        assert world.notes.count("job") == 5

    run("remote", story)


def test_close_fails_if_the_backlog_of_a_child_on_another_node_outlasts_it():
    async def story(world):
        _, child = await world.family()
        for _ in range(300):
            child.tell(Do("job", 0.3))
        with pytest.raises(motet.TimeoutError):
            await world.here.close()

    run("remote", story)


def test_refused_creation_is_final_despite_a_backoff():
    async def story(world):
        props = motet.Props.of_type("children.Unknown").with_backoff(1).on_node(world.there.address)
        probe = Probe(world.here)
        child = world.here.spawn(props)
        probe.watch(child)
        with pytest.raises(motet.Error, match="no actor type"):
            await child.ask(Do("job"))
        await probe.expect(motet.Terminated)

    run("remote", story)
