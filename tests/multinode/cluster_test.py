"""Clusters of real processes, each in a network namespace, with the default settings. The tests check which nodes are
reported as unreachable, which nodes end, and that the others agree.

  cluster_test.py <folder of the build> [<name of a scenario>]...

Requires root, ip and nft. Scenarios with DNS also require dnsmasq.
All scenarios run at the same time, each in its own network, because they mostly wait.
"""

import concurrent.futures
import os
import signal
import sys
import time

from cluster import PORT, Cluster
from network import Network
from nodes import stop  # cluster.py has added its folder

PROGRAM = os.path.join(sys.argv[1], "tests/multinode/multinode_node")
BOARD = os.path.join(os.path.dirname(os.path.abspath(__file__)), "board.py")
os.environ["PYTHONPATH"] = os.path.abspath(os.path.join(sys.argv[1], "python"))  # for the program in board.py
DOWNED = 5  # exit code of a node that was declared down


def five(cluster):
    cluster.form(range(5))
    return range(5)


def bulk_start(cluster):
    cluster.form(range(10))
    assert not cluster.suspected, cluster.suspected


def found_by_dns(name):
    """A node without seed nodes finds the others through a DNS name."""

    def scenario(cluster):
        network = cluster.network
        services = [f"--srv-host=_nodes._tcp.test,node{number}.test,{PORT}" for number in range(3)]
        hosts = {network.hosts[number]: f"node{number}.test nodes.test" for number in range(3)}
        network.serve_names(4, *services, hosts=hosts)
        cluster.settings = {
            "cluster.seed-nodes": "",
            "cluster.discovery.method": "dns",
            "cluster.discovery.dns-name": name,
            "cluster.discovery.port": PORT,
            "cluster.discovery.required-contacts": 3,
        }
        cluster.form(range(3))
        cluster.start(3)  # the others could not find it
        cluster.wait("it has joined them", lambda: cluster.all_up(range(4)))

    return scenario


def crash(cluster):
    nodes = five(cluster)
    cluster.kill(3)
    rest = [number for number in nodes if number != 3]
    cluster.wait("it is found unreachable", lambda: cluster.all_miss([3], rest))
    cluster.wait("it is removed", lambda: cluster.all_up(rest))
    assert not cluster.others_suspected(3), cluster.suspected


def restart(cluster):
    nodes = five(cluster)
    for _ in range(3):
        cluster.restart(2)
        cluster.wait("the new life is up", lambda: cluster.all_up(nodes))
    assert not cluster.others_suspected(2), cluster.suspected


def rolling_restart(cluster):
    nodes = five(cluster)
    cluster.restart_in_turn(nodes)
    assert not cluster.suspected, cluster.suspected


def partition(cluster):
    five(cluster)
    cluster.network.split([0, 1], [2, 3, 4])
    cluster.wait("the smaller side ends", lambda: set(cluster.ended) == {0, 1})
    cluster.wait("the larger side goes on without it", lambda: cluster.all_up([2, 3, 4]))
    assert cluster.ended == {0: DOWNED, 1: DOWNED}, cluster.ended


def one_way(cluster):
    """The larger side hears the smaller one, but not vice versa. One side must continue, and not both."""
    five(cluster)
    cluster.network.drop(100, 0, 1, sent_by=[2, 3, 4])
    cluster.wait("the smaller side ends", lambda: set(cluster.ended) == {0, 1})
    cluster.wait("the larger side goes on without it", lambda: cluster.all_up([2, 3, 4]))
    assert cluster.ended == {0: DOWNED, 1: DOWNED}, cluster.ended


def deaf(cluster):
    """A node that hears no other node must end."""
    five(cluster)
    cluster.network.drop(100, 4)
    cluster.wait("it goes", lambda: 4 in cluster.ended)
    cluster.wait("the others go on", lambda: cluster.all_up(range(4)))
    assert cluster.ended == {4: DOWNED}, cluster.ended


def one_link(cluster):
    """One end of a connection that stays broken is removed, and no other member."""
    nodes = five(cluster)
    cluster.network.split([1], [3])
    cluster.wait("one end goes", lambda: cluster.ended)
    assert cluster.ended in ({1: DOWNED}, {3: DOWNED}), cluster.ended
    cluster.wait("the others go on", lambda: cluster.all_up([node for node in nodes if node not in cluster.ended]))


def outage(cluster):
    """The whole network is down. Each node is alone and no side wins, so all wait for each other."""
    nodes = five(cluster)
    cluster.network.drop(100, *nodes)
    cluster.run_for(20)
    cluster.network.heal()
    cluster.wait("all see all", lambda: cluster.all_up(nodes))
    assert not cluster.ended, cluster.ended


def lossy(share):
    """Only nodes that were declared down may end, at most one side may continue, and the rest must agree afterwards.
    With high loss, each node may be alone; then no node remains."""

    def scenario(cluster):
        nodes = five(cluster)
        cluster.network.drop(share, *nodes)
        cluster.run_for(20)
        cluster.network.heal()
        cluster.wait("those who are left agree", lambda: not cluster.nodes or cluster.all_up(list(cluster.nodes)))
        assert set(cluster.ended.values()) <= {DOWNED}, cluster.ended
        if share <= 5:
            assert not cluster.suspected and not cluster.ended, (cluster.suspected, cluster.ended)

    return scenario


def stopped(seconds):
    """The others report only the paused node as unreachable. If it continues in time, it has missed nothing. If it
    continues after its removal, it hears no other node and ends."""

    def scenario(cluster):
        nodes = five(cluster)
        cluster.stop_for(1, seconds)
        rest = [number for number in nodes if number != 1]
        if seconds < 10:
            cluster.wait("all see all", lambda: cluster.all_up(nodes))
            cluster.run_for(5)
            assert cluster.all_up(nodes) and not cluster.ended, cluster.picture()
        else:
            cluster.wait("the others go on without it", lambda: cluster.all_up(rest))
            cluster.wait("it ends", lambda: 1 in cluster.ended)
            assert cluster.ended == {1: DOWNED}, cluster.ended
        wrong = [suspicion for suspicion in cluster.others_suspected(1) if seconds < 10 or suspicion[1] != 1]
        assert not wrong, wrong
        if seconds < 3:
            assert not cluster.suspected, cluster.suspected

    return scenario


def singleton(cluster):
    """A singleton moves when its process is paused. When the process continues, it must not handle the messages that it
    has got meanwhile."""
    cluster.form(range(2))
    deployment = 'actor.deployment."/sink".'
    with cluster.programs(
        PROGRAM,
        (2, 3, 4),
        "cluster.roles",
        "sink",
        deployment + "singleton",
        "on",
        deployment + "singleton.role",
        "sink",
        "shutdown.when-downed",
        "off",
    ) as programs:

        def tell(number, count):
            programs[number].tell(f"send {cluster.addresses[number]}/user/sink {count} 1000")

        def received():
            return {number: program.stats()["received"] for number, program in programs.items()}

        for number in programs:
            tell(number, 100)
        cluster.wait("all is handled", lambda: sum(received().values()) == 300)
        [host] = [number for number, count in received().items() if count > 0]
        stopped = programs.pop(host)
        stop(stopped.process)
        try:
            tell(min(programs), 100_000)
            cluster.wait("another one has begun", lambda: sum(received().values()) > 0)
        finally:
            stopped.process.send_signal(signal.SIGCONT)
            programs[host] = stopped
        cluster.wait("it has given up what it was told", lambda: stopped.stats()["dead"] > 0)
        assert received()[host] == 300, received()


def client(cluster):
    """A node outside of the cluster reaches its actors. That also holds after its contact member is killed, and one of
    the members with such actors."""
    cluster.form(range(2))
    router = {
        "router": "round-robin-group",
        "router.cluster": "on",
        "router.paths": "/user/sink",
        "router.use-roles": "sink",
        "router.allow-local-routees": "off",
    }
    settings = [part for key, value in router.items() for part in (f'actor.deployment."/sink".{key}', value)]
    with cluster.programs(PROGRAM, (2, 3), "cluster.roles", "sink") as members:
        outside = cluster.begin(PROGRAM, 4, "cluster.client.initial-contacts", cluster.addresses[0], *settings)

        def reaches(*numbers):
            before = {number: members[number].stats()["received"] for number in numbers}
            outside.tell("send /user/sink 20 100")
            cluster.run_for(0.5)
            return all(members[number].stats()["received"] == before[number] + 20 / len(numbers) for number in numbers)

        try:
            assert outside.read() == "ready"
            cluster.wait("it reaches both", lambda: reaches(2, 3))
            cluster.kill(0)
            cluster.wait("the others go on without it", lambda: len(cluster.nodes[1].members) == 3)
            members[3].process.kill()
            cluster.wait("it reaches the one that is left", lambda: reaches(2))
        finally:
            outside.kill()


def replicated_map(cluster):
    """An entry outlives its node. After a split, both sides get the later of two entries. Entries that belong to a node
    are removed with it."""
    cluster.form(range(2))
    with cluster.programs(BOARD, (2, 3, 4)) as boards:
        cluster.wait("they know each other", lambda: all(board.tell("members up") == "5" for board in boards.values()))
        for number, board in boards.items():
            assert (got := board.tell(f"here node-{number} x")) == "x", got
        assert boards[2].tell("put a 1") == "1"
        boards.pop(2).kill()
        assert (got := [board.tell("get a") for board in boards.values()]) == ["1", "1"], got
        cluster.network.split([3], [0, 1, 4])
        for number, text in (3, "earlier"), (4, "later"):
            boards[number].tell(f"tell b {text}")
            assert (got := boards[number].tell("get b")) == text, got  # put has completed, in contrast to tell
        cluster.run_for(1)
        assert (got := boards[3].tell("get b")) == "earlier", got
        cluster.network.heal()
        cluster.wait("both agree", lambda: {board.tell("get b") for board in boards.values()} == {"later"})
        cluster.wait(
            "what was there with the dead one is gone",
            lambda: {board.tell("get node-2") for board in boards.values()} == {"-"},
        )
        assert (got := [board.tell("get node-3") for board in boards.values()]) == ["x", "x"], got


def flood(cluster):
    """Two members exchange large messages in both directions, besides heartbeats. No node may be reported as
    unreachable."""
    cluster.form(range(3))
    counts = cluster.exchange_large(PROGRAM, 3, 4, 15)
    assert all(count["received"] > 20 and count["disorder"] == 0 for count in counts), counts
    assert not cluster.suspected, cluster.suspected


SCENARIOS = {
    "bulk start": bulk_start,
    "found by the addresses of a name": found_by_dns("nodes.test"),
    "found by a service": found_by_dns("_nodes._tcp.test"),
    "crash": crash,
    "killed and started again": restart,
    "rolling restart": rolling_restart,
    "partition": partition,
    "partition one way": one_way,
    "one hears nobody": deaf,
    "one link is cut": one_link,
    "the whole network is away": outage,
    "loss of 5 %": lossy(5),
    "loss of 30 %": lossy(30),
    "stopped for 2 s": stopped(2),
    "stopped for 6 s": stopped(6),
    "stopped for 30 s": stopped(30),
    "a singleton whose node is stopped": singleton,
    "a client from outside": client,
    "a replicated map": replicated_map,
    "large messages": flood,
}


def run(name):
    began = time.monotonic()
    with (
        Network(10 if name == "bulk start" else 5) as network,
        Cluster(os.path.join(sys.argv[1], "cli/motet"), network) as cluster,
    ):
        try:
            SCENARIOS[name](cluster)
            return True, f"{name}: held, {time.monotonic() - began:.1f} s"
        except AssertionError as error:
            return False, f"{name}: FAILED: {error}"


def main():
    if missing := Network.missing():
        return missing
    names = [name for name in SCENARIOS if not sys.argv[2:] or name in sys.argv[2:]]
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        results = []
        for done in concurrent.futures.as_completed([pool.submit(run, name) for name in names]):
            results.append(done.result())
            print(results[-1][1], flush=True)
    return 0 if all(held for held, _ in results) else 1


if __name__ == "__main__":
    sys.exit(main())
