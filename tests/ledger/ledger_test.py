"""Every message is handled or becomes a dead letter, while nodes join, close, restart and are killed.

  ledger_test.py BUILD simulated|processes FIRST_SEED COUNT

Runs one cluster for each seed. Its nodes send to actors, topics, a service, partitions, entities and a singleton, and
change a replicated map. Some of these messages are asks, and some are direct. Entities often stop themselves.
For each sender and target, these rules must hold:

  sum      each sent message was handled once or became a dead letter
  promise  each message was handled that was sent before its target's node or its sender's node began to close. For a
           service, a singleton or a partition, this holds for messages sent long enough before the last node began
           to close. For a sender outside of the cluster, it holds if the sender had closed before its target's
           node began to
  cancel   a close cancels the open asks of its node. So in place of the promise, such an ask fails with CLOSED, and
           is handled or becomes a dead letter with the cause CANCELED
  reply    each ask that got a reply got its own, and its message was handled
  topic    a message to all members reached each one once that was up when it was sent, and did not close soon after
  map      the last node has every change of the others, also those of their last handlers

After a kill, the rules hold for all messages except those from or to a killed process, or one that was declared down.
"""

import asyncio
import json
import os
import random
import signal
import subprocess
import sys
import time
from collections import Counter, defaultdict

BUILD = os.path.abspath(sys.argv[1])
PYTHON_PATH = os.path.join(BUILD, "python")
sys.path.insert(0, PYTHON_PATH)

from member import Member, Notes  # noqa: E402  needs the path

import motet  # noqa: E402
from motet.testkit import TestKit  # noqa: E402

SETTLED = 20.0  # simulated seconds after which a cluster has agreed
ON_ITS_WAY = 3.0  # seconds for which the first messages of a node to a topic can wait
MOST = 5  # the maximum number of nodes at a time
STRANGERS = 50  # groups of nodes without a cluster for each simulated one


def faults(notes: dict[int, Notes], killed: set[int]) -> list[str]:
    """Returns the errors in the sums."""
    handled: dict[str, Counter[int]] = defaultdict(Counter)
    dead: Counter[str] = Counter()
    for each in notes.values():
        dead.update(each.dead)
        for type, numbers in each.handled.items():
            handled[type].update(numbers)
    agreed = max((each.closing or 0 for each in notes.values()), default=0) - SETTLED
    found = []
    for sender, each in notes.items():
        for type, sent in each.sent.items():
            target = type.rpartition(".")[2]
            if killed and (sender in killed or not target.isdigit() or int(target) in killed):
                continue
            once = handled[type]
            if twice := [number for number, times in once.items() if times > 1]:
                found.append(f"sum: {type}: {len(twice)} messages were handled twice, such as {twice[:5]}")
            if len(sent) != len(once) + dead[type]:
                lost = sorted(set(sent) - set(once))
                found.append(
                    f"sum: {type}: {len(sent)} sent, {len(once)} handled, {dead[type]} dead letters; not "
                    f"handled: {lost[:8]}"
                )
            if wrong := [
                number for number, replied in each.receipts.get(type, ()) if replied != number or number not in once
            ]:
                found.append(f"reply: {type}: {len(wrong)} asks got a wrong reply, such as {wrong[:5]}")
            ends = [notes[int(target)].closing if target.isdigit() else agreed, each.closing]
            if each.left is not None and ends[0] is not None and each.left > ends[0]:
                continue  # a node cannot wait for a sender that it does not know yet
            until = min((end for end in ends if end is not None), default=float("inf"))
            refused = set(each.refused.get(type, ()))
            broken = [
                number for number, at in sent.items() if at < until and number not in once and number not in refused
            ]
            cut_off = set(broken).intersection(each.cut_off.get(type, ()))
            if len(cut_off) > (canceled := sum(node.causes.get(f"CANCELED {type}", 0) for node in notes.values())):
                found.append(
                    f"cancel: {type}: the close has ended the asks {sorted(cut_off)}, but only {canceled} were canceled"
                )
            if broken := [number for number in broken if number not in cut_off]:
                causes = [
                    f"{cause.split()[0]} on {number}"
                    for number, node in notes.items()
                    for cause in node.causes
                    if cause.endswith(" " + type)
                ]
                found.append(
                    f"promise: {type}: {len(broken)} messages were accepted before a close and not handled, such "
                    f"as {broken[:8]}; "
                    f"the first one {until - sent[broken[0]]:.3f} s before it; dead letters: {causes}"
                )
    return found


def topic_faults(notes: dict[int, Notes], killed: set[int]) -> list[str]:
    found = []
    members = {number: each for number, each in notes.items() if number not in killed and each.up is not None}
    for number, reader in members.items():
        read = Counter(reader.read)
        if twice := [text for text, times in read.items() if times > 1]:
            found.append(f"topic: node {number} has read {len(twice)} messages twice, such as {twice[:5]}")
        missed = [
            text
            for sender in members.values()
            for text, at in sender.published.items()
            if reader.up <= at and max(at, sender.up) + ON_ITS_WAY < reader.closing and text not in read
        ]
        if missed:
            found.append(f"topic: node {number} has missed {len(missed)} messages, such as {missed[:5]}")
    return found


def map_faults(notes: dict[int, Notes], killed: set[int]) -> list[str]:
    """A killed node can have held the only copy."""
    copies = [each.counters for each in notes.values() if each.counters is not None and not killed]
    return [
        f"map: node {number} has made {each.changes} changes, and {copy.get(str(number), 0)} have remained"
        for copy in copies
        for number, each in notes.items()
        if each.counters is None and copy.get(str(number), 0) != each.changes
    ]


async def simulated(kit: TestKit, seed: int) -> tuple[dict[int, Notes], set[int]]:
    """Runs a cluster in simulated time."""
    chance = random.Random(seed)
    loop = asyncio.get_running_loop()
    addresses = [f"motet.tcp://motet@10.0.0.{place}:2551" for place in range(1, MOST + 1)]
    settings = {"cluster.seed-nodes": ", ".join(addresses)}
    members: dict[int, Member] = {}
    open_: dict[int, str] = {}
    closes: list[asyncio.Task[None]] = []
    killed: set[int] = set()
    kills = seed % 3 == 0

    async def join() -> None:
        member = Member(len(members) + 1, settings, loop.time)
        members[member.number] = member
        if member.number == 1:  # most of its seed nodes do not run yet
            member.system.cluster.join(member.system.address)
        for _ in range(chance.randrange(20) if open_ else 0):
            member.send(open_, chance)
        try:
            await member.wait_up(120)
            open_[member.number] = member.system.address
        except motet.ClosedError:
            killed.add(member.number)

    def forget_the_downed() -> None:
        """After a kill, the others may declare a node down that was just joining or leaving. Such a node counts as
        killed."""
        for number in [number for number in open_ if members[number].system.closed]:
            del open_[number]
            killed.add(number)
        assert open_, f"no node is left: {sorted(killed)} were killed or declared down"

    async def traffic(messages: int) -> None:
        for _ in range(messages):
            forget_the_downed()
            member = members[chance.choice(sorted(open_))]
            member.send(open_, chance)
            if chance.random() < 0.02:
                await member.visit(open_, chance)
            if chance.random() < 0.2:
                await asyncio.sleep(chance.random() * 0.02)

    for _ in range(3):
        await join()
    await asyncio.sleep(chance.random() * SETTLED)
    for _ in range(8):
        await traffic(chance.randrange(200))
        what = chance.random()
        if what < 0.4 and len(open_) < MOST:
            await join()
        elif kills and what < 0.55 and len(open_) > 2:
            number = chance.choice(sorted(open_))
            kit.crash(int(open_.pop(number).split(".")[4].split(":")[0]))
            killed.add(number)
        elif len(open_) > 1:
            for number in chance.sample(sorted(open_), chance.randrange(1, len(open_))):
                del open_[number]
                closes.append(asyncio.create_task(members[number].close()))
        await traffic(chance.randrange(100))
        await asyncio.sleep(chance.choice([0, 0.5, SETTLED]) * chance.random())
    last = members[max(open_)] if seed % 2 == 0 and not killed else None
    closes += [asyncio.create_task(members[number].close()) for number in open_ if members[number] is not last]
    await asyncio.gather(*closes)
    if last:
        await last.read_map()
        await last.close()
    return {number: notes for member in members.values() for number, notes in member.all_notes().items()}, killed


async def strangers(seed: int) -> list[str]:
    """Returns the errors in the sums of three nodes without a cluster. All of them close, some at their first contact.

    Only the rule "sum" applies: without a cluster, a node does not learn that another one is about to close.
    """
    chance = random.Random(seed)
    clock = asyncio.get_running_loop().time
    members = [
        Member(number, {"cluster.enabled": "off", "remote.host": f"10.0.1.{number}", "remote.port": 2551}, clock)
        for number in (1, 2, 3)
    ]
    addresses = {member.number: member.system.address for member in members}
    for _ in range(chance.randrange(1, 30)):
        chance.choice(members).send(addresses, chance)
        await asyncio.sleep(chance.choice([0, 0, 0.001]) * chance.random())

    async def close(member: Member) -> None:
        await asyncio.sleep(chance.choice([0, 0.004]) * chance.random())
        await member.close()

    await asyncio.gather(*map(close, members))
    return [
        fault for fault in faults({member.number: member.notes for member in members}, set()) if fault.startswith("sum")
    ]


class Process:
    """A member in its own process."""

    def __init__(self, number: int, seed: int, seeds: str) -> None:
        settings = {"cluster.seed-nodes": seeds, "remote.host": "127.0.0.1", "actor.threads": 1}
        command = [
            sys.executable,
            os.path.join(os.path.dirname(os.path.abspath(__file__)), "member.py"),
            str(number),
            str(seed),
            json.dumps(settings),
        ]
        self._process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            env={**os.environ, "PYTHONPATH": PYTHON_PATH, "PYTHONDONTWRITEBYTECODE": "1"},
        )
        self.address = ""

    def wait_up(self) -> None:
        self.address = self._process.stdout.readline().strip()
        if not self.address:
            raise AssertionError("a member has ended before it was up")

    def tell(self, line: str) -> None:
        self._process.stdin.write(line + "\n")
        self._process.stdin.flush()

    def kill(self) -> None:
        self._process.send_signal(signal.SIGKILL)
        self._process.communicate()

    def notes(self) -> dict[int, Notes]:
        text, _ = self._process.communicate(timeout=120)
        if self._process.returncode != 0:
            raise AssertionError(f"a member has ended with {self._process.returncode}")
        return {int(number): Notes.of_json(notes) for number, notes in json.loads(text).items()}


def processes(seed: int) -> tuple[dict[int, Notes], set[int]]:
    """Runs a cluster of real processes."""
    chance = random.Random(seed)
    members: dict[int, Process] = {}
    open_: set[int] = set()
    killed: set[int] = set()
    kills = seed % 3 == 0

    def join(count: int) -> None:
        fresh = range(len(members) + 1, len(members) + 1 + count)
        for number in fresh:
            members[number] = Process(number, seed, ", ".join(members[each].address for each in sorted(open_)))
        for number in fresh:
            members[number].wait_up()
            open_.add(number)
        for number in open_:
            members[number].tell(json.dumps({each: members[each].address for each in open_}))

    join(1)
    join(2)
    for _ in range(5):
        time.sleep(chance.random())
        what = chance.random()
        if what < 0.4 and len(open_) < MOST:
            join(1)
        elif kills and what < 0.6 and len(open_) > 2:
            number = chance.choice(sorted(open_))
            open_.remove(number)
            killed.add(number)
            members[number].kill()
        elif len(open_) > 1:
            for number in chance.sample(sorted(open_), chance.randrange(1, len(open_))):
                open_.remove(number)
                members[number].tell("")
    last = {max(open_)} if seed % 2 == 0 else set()
    for number in open_ - last:
        members[number].tell("")
    notes = {number: Notes() for number in killed}
    for number in set(members) - killed - last:
        notes.update(members[number].notes())
    for number in last:
        members[number].tell("read")
        notes.update(members[number].notes())
    return notes, killed


def run(mode: str, seed: int) -> list[str]:
    print(f"seed {seed}", end=": ", flush=True)
    if mode == "simulated":
        kit = TestKit(seed, skip_idle=False)
        notes, killed = kit.run(simulated(kit, seed))
    else:
        notes, killed = processes(seed)
    sent = sum(len(numbers) for each in notes.values() for numbers in each.sent.values())
    dead = sum((Counter(each.dead) for each in notes.values()), Counter())
    direct = sum(each.direct for each in notes.values())
    replies = sum(len(receipts) for each in notes.values() for receipts in each.receipts.values())
    print(
        f"{len(notes)} nodes, {len(killed)} killed, {sent} messages, {direct} direct, {replies} replies, "
        f"{dead.total()} dead letters",
        flush=True,
    )
    found = faults(notes, killed) + topic_faults(notes, killed) + map_faults(notes, killed)
    if not killed and not (direct and replies):
        found.append("the run has no direct message, or no reply")
    for each in range(STRANGERS if mode == "simulated" else 0):
        found += TestKit(seed + each).run(strangers(seed + each))
    return found


def main() -> None:
    mode, first, count = sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
    for seed in range(first, first + count):
        if found := run(mode, seed):
            print("\n".join(found))
            sys.exit(f"again: {sys.executable} {' '.join(sys.argv[:3])} {seed} 1")


if __name__ == "__main__":
    main()
