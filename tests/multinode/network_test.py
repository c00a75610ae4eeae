"""Real processes, each in a network namespace, and networks that fail. The tests check which messages are lost, and the
order of the others.

  network_test.py <folder of the build> [<name of a scenario>]...

Requires root, ip and nft.
"""

import concurrent.futures
import contextlib
import json
import os
import signal
import subprocess
import sys
import time

from network import Network

PORT = 25521
SINK = f"motet.tcp://net@10.213.77.2:{PORT}/user/sink"
PATIENCE = 90  # seconds until a test gives up an expected event
FAULT = 2  # seconds of a fault that must have no effect


class Node:
    def __init__(self, network, program, side, *settings):
        self.command = network.within(side, program, network.hosts[side], str(PORT), *settings)
        self.start()

    def start(self):
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.process.stdout.readline() == "ready\n"

    def tell(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()
        return self.process.stdout.readline().strip()

    def stats(self):
        return json.loads(self.tell("stats"))

    def memory(self):
        with open(f"/proc/{self.process.pid}/status") as status:
            return next(int(line.split()[1]) for line in status if line.startswith("VmRSS")) * 1024

    def signal(self, number):
        self.process.send_signal(number)

    def end(self):
        with contextlib.suppress(BrokenPipeError):
            if self.process.poll() is None:
                self.process.stdin.write("quit\n")
                self.process.stdin.close()
        try:
            code = self.process.wait(20)
        except subprocess.TimeoutExpired:
            self.process.kill()
            raise AssertionError("a node did not end") from None
        assert code in (0, -signal.SIGKILL), f"a node has ended with {code}"


def wait(what, condition, patience=PATIENCE):
    deadline = time.monotonic() + patience
    while not (result := condition()):
        assert time.monotonic() < deadline, f"never happened: {what}"
        time.sleep(0.02)
    return result


def all_arrive(a, b, count):
    """Checks that all messages were accepted and arrive once and in order."""
    try:
        wait("everything is sent", lambda: a.stats()["sending"] == 0)
        wait("everything arrives", lambda: b.stats()["received"] >= count)
    except AssertionError as error:
        raise AssertionError(f"{error}; {a.stats()}, {b.stats()}") from None
    here, there = a.stats(), b.stats()
    assert (here["accepted"], here["refused"], here["dead"]) == (count, 0, 0), here
    assert (there["received"], there["disorder"], there["dead"]) == (count, 0, 0), there


def check_losses(here, there, count):
    """Checks that the sender has reported each lost message, and that only those without an acknowledgment can have
    arrived all the same."""
    assert here["accepted"] + here["refused"] == count, here
    assert 0 <= there["received"] + here["dead"] - count <= here["unsure"], (here, there)
    assert there["received"] + there["dead"] + here["dead"] - here["unsure"] <= count, (here, there)


def lossy(share, count, *sides, lasts=None):
    def scenario(network, a, b):
        a.tell(f"send {SINK} 1 0")
        all_arrive(a, b, 1)  # a node whose handshake takes too long is correctly gated
        network.drop(share, *sides)
        a.tell(f"send {SINK} {count - 1} 500")
        if lasts is not None:
            with contextlib.suppress(AssertionError):
                wait("everything arrives", lambda: b.stats()["received"] >= count, lasts)
            network.heal()
        all_arrive(a, b, count)

    return scenario


def partition(*sides, lasts=FAULT):
    def scenario(network, a, b):
        a.tell(f"send {SINK} 3000 1000")
        wait("messages flow", lambda: b.stats()["received"] > 100)
        network.drop(100, *sides)
        time.sleep(lasts)
        network.heal()
        all_arrive(a, b, 3000)

    return scenario


def reset(network, a, b):
    """When a connection breaks, its unacknowledged messages are sent again on the next one."""
    a.tell(f"watch {SINK}")
    a.tell(f"send {SINK} 3000 1000")
    wait("messages flow", lambda: b.stats()["received"] > 100)
    network.reset(1)
    all_arrive(a, b, 3000)
    assert a.stats()["terminated"] == 0


def stopped(seconds):
    """A process that is paused for less than the timeout continues and has missed nothing."""

    def scenario(network, a, b):
        a.tell(f"watch {SINK}")
        a.tell(f"send {SINK} 3000 1000")
        wait("messages flow", lambda: b.stats()["received"] > 100)
        b.signal(signal.SIGSTOP)
        time.sleep(seconds)
        b.signal(signal.SIGCONT)
        all_arrive(a, b, 3000)
        assert a.stats()["terminated"] == 0

    return scenario


def stopped_for_long(network, a, b):
    """A process that is paused for longer counts as lost. It learns that when it continues, and the two go on."""
    a.tell(f"watch {SINK}")
    a.tell(f"send {SINK} 1000 1000")
    wait("messages flow", lambda: b.stats()["received"] > 100)
    b.signal(signal.SIGSTOP)
    time.sleep(30)
    assert a.stats()["terminated"] == 1
    b.signal(signal.SIGCONT)
    wait("it is told so", lambda: b.stats()["quarantined"] == 1)
    wait("the two are associated again", lambda: a.stats()["state"] == "active")
    wait("everything is sent", lambda: a.stats()["sending"] == 0)
    wait("every message is accounted for", lambda: b.stats()["received"] + a.stats()["dead"] >= 1000)
    here, there = a.stats(), b.stats()
    assert here["terminated"] == 1 and there["disorder"] == 0, (here, there)
    check_losses(here, there, 1000)


def never_reads(network, a, b):
    """If a node does not read, its sender refuses messages beyond its memory limit. All accepted messages arrive when
    the node reads again."""
    a.tell(f"send {SINK} 1 0")
    all_arrive(a, b, 1)
    before = a.memory()
    b.signal(signal.SIGSTOP)
    sent = 1
    while a.stats()["refused"] == 0:
        a.tell(f"send {SINK} 100000 0")
        sent += 100000
        wait("everything is sent", lambda: a.stats()["sending"] == 0)
        assert a.memory() - before < 256 << 20, a.memory()
        assert sent < 20_000_000, "nothing is refused"
    b.signal(signal.SIGCONT)
    here = a.stats()
    assert here["accepted"] + here["refused"] == sent and here["dead"] == here["refused"], here
    wait("everything arrives", lambda: (lambda there: there["received"] + there["dead"] == here["accepted"])(b.stats()))
    assert b.stats()["disorder"] == 0


def lost_for_good(network, a, b):
    """A peer that is silent for too long counts as lost. It gets messages again after the outage, and all messages are
    accounted for."""
    a.tell(f"watch {SINK}")
    a.tell(f"send {SINK} 6000 1000")
    wait("messages flow", lambda: b.stats()["received"] > 100)
    network.drop(100, 0, 1)
    wait("it is told that the sink is gone", lambda: a.stats()["terminated"] == 1)
    wait("messages are refused", lambda: a.stats()["refused"] > 0)
    network.heal()
    wait("the two are associated again", lambda: a.stats()["state"] == "active")
    wait("everything is sent", lambda: a.stats()["sending"] == 0)
    wait("every message is accounted for", lambda: b.stats()["received"] + a.stats()["dead"] >= 6000)
    here, there = a.stats(), b.stats()
    assert there["disorder"] == 0, there
    check_losses(here, there, 6000)
    a.tell(f"send {SINK} 1 0")
    wait("messages arrive again", lambda: b.stats()["received"] > there["received"])


def killed(network, a, b):
    """A killed node that restarts at its port is a new instance. It gets the messages that are sent from then on."""
    a.tell(f"watch {SINK}")
    a.tell(f"send {SINK} 500 500")
    wait("messages flow", lambda: b.stats()["received"] > 50)
    b.signal(signal.SIGKILL)
    b.process.wait()
    b.start()
    wait("it is told that the sink is gone", lambda: a.stats()["terminated"] == 1)
    before = b.stats()["received"]

    def heard():
        a.tell(f"send {SINK} 1 0")
        return b.stats()["received"] > before

    wait("the new life is heard", heard)
    assert a.stats()["terminated"] == 1


def slow_reader(network, a, b):
    """A slow reader has a full mailbox. Every message is refused at once, or arrives."""
    b.tell("slow 2000")
    a.tell(f"send {SINK} 20000 0")
    wait("everything is sent", lambda: a.stats()["sending"] == 0)
    b.tell("slow 0")

    def counted():
        here, there = a.stats(), b.stats()
        return there["received"] + there["dead"] + here["dead"] == 20000 and (here, there)

    here, there = wait("every message is accounted for", counted)
    assert (there["received"], there["disorder"], there["dead"]) == (here["accepted"], 0, 0), (here, there)
    assert here["accepted"] > 500, here
    assert a.memory() < 400 << 20 and b.memory() < 400 << 20


def garbage(network, a, b):
    """Unknown peers that send random bytes, half a frame or nothing, and then disconnect, must have no effect."""
    script = f"""
import random, socket
random.seed(7)
greeting = bytes([0xff]) + bytes(8) + bytes([0x7f, 3, 0]) + b"NULL" + bytes(48)
for i in range(1000):
    with socket.create_connection(("{network.hosts[1]}", {PORT})) as stranger:
        rubbish = random.randbytes(random.randrange(200))
        stranger.sendall([b"", rubbish, greeting[:random.randrange(64)], greeting + rubbish][i % 4])"""
    a.tell(f"send {SINK} 2000 1000")
    before = int(b.tell("heap"))
    subprocess.run(network.within(0, sys.executable, "-c", script), check=True)
    all_arrive(a, b, 2000)
    # Not the resident memory: that keeps the peak of connections that were open at once, many times under a sanitizer.
    wait("the memory of the connections is freed", lambda: int(b.tell("heap")) - before < 1 << 20)  # measured: 0.2 MiB


def forged(network, a, b):
    """A peer that repeats frames, or sends incomplete ones or other versions, is accepted once. Others are not
    affected."""
    a.tell(f"send {SINK} 2000 500")
    script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "stranger.py")
    subprocess.run(network.within(0, sys.executable, script, *network.hosts, str(PORT)), check=True)
    wait("everything arrives", lambda: b.stats()["received"] >= 2000)
    here, there = a.stats(), b.stats()
    assert (there["received"], there["disorder"], there["dead"], here["dead"]) == (2000, 0, 1, 0), (here, there)


def vanished(network, a, b):
    """A machine that disappears is also noticed by a node that only sends, within about a minute."""
    a.tell(f"send {SINK} 1 0")
    all_arrive(a, b, 1)
    network.drop(100, 0, 1)
    a.tell(f"send {SINK} 1 0")
    wait("the connection is given up", lambda: a.stats()["state"] != "active")

    def lost():
        a.tell(f"send {SINK} 1 0")
        return a.stats()["dead"] > 0

    wait("what is told there is a dead letter", lost)


SCENARIOS = {
    "loss of 1 %": (lossy(1, 2000, 0, 1), ()),
    "loss of 5 %": (lossy(5, 1000, 0, 1), ()),
    # After each further loss, TCP waits twice as long, up to minutes. It recovers soon after the losses have ended.
    "loss of 30 %": (lossy(30, 100, 1, lasts=20), ()),
    "partition": (partition(0, 1), ()),
    "partition one way": (
        partition(
            1,
        ),
        (),
    ),
    "partition the other way": (
        partition(
            0,
        ),
        (),
    ),
    "outage": (partition(0, 1, lasts=15), ()),
    "reset": (reset, ()),
    "stopped for 2 s": (stopped(2), ()),
    "stopped for 6 s": (stopped(6), ()),
    "stopped for 30 s": (stopped_for_long, ()),
    "never reads": (never_reads, ("remote.queue-size", "1MiB", "actor.mailbox-capacity", "1000000000")),
    "lost for good": (
        lost_for_good,
        ("remote.watch.acceptable-pause", "1s", "remote.watch.heartbeat-interval", "200ms"),
    ),
    "killed and started again": (
        killed,
        (
            "remote.watch.acceptable-pause",
            "1s",
            "remote.watch.heartbeat-interval",
            "200ms",
            "remote.reconnect-backoff",
            "500ms",
        ),
    ),
    "slow reader": (slow_reader, ("actor.mailbox-capacity", "500")),
    "garbage": (garbage, ()),
    "forged": (forged, ()),
    "vanished": (vanished, ()),
}
BESIDE = ("vanished", "outage")  # run in parallel to the others, because they mostly wait


def play(program, name):
    """Runs a scenario. Returns whether it has passed."""
    scenario, settings = SCENARIOS[name]
    begun = time.monotonic()
    with Network(2) as network:
        a, b = Node(network, program, 0, *settings), Node(network, program, 1, *settings)
        try:
            scenario(network, a, b)
            network.heal()
            a.end()
            b.end()
            print(f"{name}: held, {time.monotonic() - begun:.1f} s", flush=True)
            return True
        except AssertionError as error:
            print(f"{name}: FAILED: {error}", flush=True)
            return False
        finally:
            for node in (a, b):
                node.process.kill()


def main():
    if missing := Network.missing():
        return missing
    program = os.path.join(sys.argv[1], "tests/multinode/multinode_node")
    chosen = sys.argv[2:] or list(SCENARIOS)
    with concurrent.futures.ThreadPoolExecutor(len(BESIDE)) as beside:
        long = [beside.submit(play, program, name) for name in chosen if name in BESIDE]
        held = [play(program, name) for name in chosen if name not in BESIDE]
        held += [one.result() for one in long]
    failed = held.count(False)
    print(f"{failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
