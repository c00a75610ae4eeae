"""Measures clusters of real processes, each on its own host with the default settings. Prints a Markdown table that
also has the figures of the simulator for clusters of the same size.

  measure_cluster.py <folder of the build> [<size>]... [--light <nodes>]

--light: measures instead the cost of each of this many nodes without other work.

Times are those of the events that the nodes report. Requires root, ip and nft. Compare only figures of one run, because
they depend on the machine.
"""

import os
import re
import signal
import subprocess
import sys
import time

from cluster import Cluster
from network import Network

QUIET = 10  # seconds during which traffic and processor time are counted


def cost(cluster):
    """Measures nodes without other work for a while. Returns the mean of all nodes: bytes per second on their network,
    percent of a processor, and memory in MiB. Memory is the proportional share (PSS) and the resident size (RSS)."""
    ticks = os.sysconf("SC_CLK_TCK")

    def used(node):
        fields = open(f"/proc/{node.process.pid}/stat").read().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / ticks

    def memory(node, kind):
        text = open(f"/proc/{node.process.pid}/smaps_rollup").read()
        return int(re.search(rf"^{kind}: +(\d+)", text, re.MULTILINE)[1]) / 1024

    nodes = list(cluster.nodes.values())
    began, bytes_before = time.monotonic(), sum(cluster.network.bytes(node.number) for node in nodes)
    used_before = sum(map(used, nodes))
    cluster.run_for(QUIET)
    sent = sum(cluster.network.bytes(node.number) for node in nodes) - bytes_before
    took, processor = time.monotonic() - began, sum(map(used, nodes)) - used_before
    pss, rss = (sum(memory(node, kind) for node in nodes) / len(nodes) for kind in ("Pss", "Rss"))
    return sent / took / len(nodes), 100 * processor / took / len(nodes), pss, rss


# Measures one cluster. Yields (name, value) with the names of the simulator.


def life(cluster, size):
    everybody = list(range(size))
    yield "start of all at once, until all see all up, s", cluster.form(everybody)
    cluster.run_for(5)
    traffic, processor, pss, rss = cost(cluster)
    yield "idle traffic of a node, in and out, B/s", traffic
    yield "idle processor time of a node, % of one", processor
    yield "memory of a node, PSS, MiB", pss
    yield "memory of a node, RSS, MiB", rss
    began = cluster.start(size)
    everybody.append(size)
    yield "one join, until all see it Up, s", cluster.wait("it is up", lambda: cluster.all_up(everybody)) - began
    began = cluster.leave(size)
    everybody.pop()
    left = cluster.wait("it is removed", lambda: cluster.all_up(everybody))
    yield "one leaves, until all have removed it, s", left - began
    cluster.wait("it has ended", lambda: size in cluster.ended)
    began = cluster.restart(1)
    back = cluster.wait("the new life is up", lambda: cluster.all_up(everybody))
    yield "killed and started again at once, until all see it up, s", back - began
    yield "rolling restart, each, s", cluster.restart_in_turn(range(3)) / 3
    cluster.run_for(5)
    began = cluster.kill(size - 1)
    everybody.pop()
    agreed = cluster.wait("all know", lambda: cluster.all_miss([size - 1], everybody))
    yield "crash to agreed unreachable, s", agreed - began
    removed = cluster.wait("it is removed", lambda: cluster.all_up(everybody))
    yield "crash to removed everywhere, from there, s", removed - agreed


def stops(cluster, size):
    everybody = range(size)
    cluster.form(everybody)
    for seconds in (2, 6, 30):
        cluster.run_for(5)
        cluster.suspected.clear()
        cluster.stop_for(1, seconds)
        cluster.wait("all see all, or it has ended", lambda: cluster.all_up(everybody) or 1 in cluster.ended)
        cluster.run_for(5)
        wrong = [suspicion for suspicion in cluster.others_suspected(1) if suspicion[1] != 1]
        yield f"one stopped for {seconds} s: others found unreachable", len(wrong)


def loss(share):
    def lossy(cluster, size):
        cluster.form(range(size))
        cluster.run_for(5)
        cluster.network.drop(share, *range(size))
        cluster.run_for(30)
        yield f"{share} % of all packets lost for 30 s: found unreachable", len(cluster.suspected)
        yield f"{share} % of all packets lost for 30 s: nodes lost", len(cluster.ended)

    return lossy


def outage(cluster, size):
    everybody = range(size)
    cluster.form(everybody)
    cluster.run_for(5)
    cluster.network.drop(100, *everybody)
    cluster.run_for(30)
    began = time.time()
    cluster.network.heal()
    whole = cluster.wait("all see all", lambda: cluster.all_up(everybody))
    yield "the whole network away for 30 s: until all see all again, s", whole - began
    yield "the whole network away for 30 s: nodes lost", len(cluster.ended)


def partition(name, both_ways):
    """Two fifths of the nodes no longer hear the others; if both_ways, the others do not hear them either. The losing
    side ends at once, so that the time of its decision is visible."""

    def parted(cluster, size):
        cluster.settings = {"cluster.downing.grace-period": "0s"}
        cluster.form(range(size))
        cluster.run_for(5)
        few = max(1, 2 * size // 5)
        small, large = range(few), range(few, size)
        began = time.time()
        cluster.network.drop(100, *small, sent_by=large)
        if both_ways:
            cluster.network.drop(100, *large, sent_by=small)
        decided = cluster.wait(
            "both sides decide", lambda: cluster.any_decided(small, size) and cluster.any_decided(large, size)
        )
        yield f"{name} to decision on both sides, s", decided - began
        gone = cluster.wait("the smaller side ends", lambda: set(cluster.ended) >= set(small))
        alone = cluster.wait("the larger side goes on", lambda: cluster.all_up(large))
        yield f"{name} until only one side is left, s", max(gone, alone) - began
        yield f"{name}: nodes of the larger side that were lost", len(set(cluster.ended) & set(large))

    return parted


def flood(cluster, size):
    cluster.form(range(size))
    program = os.path.join(sys.argv[1], "tests/multinode/multinode_node")
    counts = cluster.exchange_large(program, size, size + 1, 15)
    yield "two exchange messages of 4 MB, MB/s", sum(count["received"] for count in counts) * 4 / 15
    yield "meanwhile found unreachable", len(cluster.suspected)


MEASURED = [
    life,
    stops,
    loss(5),
    loss(30),
    outage,
    partition("partition", True),
    partition("partition one way", False),
    flood,
]


def measure(motet, size):
    with Network(size + 2) as network:
        for measured in MEASURED:
            with Cluster(motet, network) as cluster:
                yield from measured(cluster, size)
            network.heal()


def simulated(build, sizes):
    """Returns the figures of the simulator, by name and size."""
    command = [
        os.path.join(build, "tests/motet_sim"),
        "--measures",
        "--hours",
        "0",
        "--sizes",
        ",".join(map(str, sizes)),
    ]
    lines = subprocess.run(command, stdout=subprocess.PIPE, text=True).stdout.splitlines()
    found = (re.match(r"(.+?),? at (\d+) +([\d.]+) +(\S*) +goal", line) for line in lines)
    return {(match[1] + (match[4] and f", {match[4]}"), int(match[2])): float(match[3]) for match in found if match}


def table(rows, sizes, model):
    def text(value):
        return "" if value is None else f"{value:,.0f}" if value == int(value) or value >= 100 else f"{value:.2f}"

    yield "| | " + " | ".join(f"{size} | simulated" for size in sizes) + " |"
    yield "|---|" + "---|---|" * len(sizes)
    for name, values in rows.items():
        cells = (f"{text(values.get(size))} | {text(model.get((name, size)))}" for size in sizes)
        yield f"| {name} | {' | '.join(cells)} |"


def light(motet, count):
    with Network(count) as network, Cluster(motet, network) as cluster:
        took = cluster.form(range(count))
        print(f"{count} nodes see all up after {took:.1f} s", flush=True)
        cluster.run_for(10)
        traffic, processor, pss, rss = cost(cluster)
        print(
            f"each: {pss:.1f} MiB (PSS; RSS {rss:.1f}), {processor:.2f} % of a processor, "
            f"{traffic:.0f} bytes a second in and out"
        )
        print(f"found unreachable meanwhile: {len(cluster.suspected)}")


def main():
    if missing := Network.missing():
        print(missing)
        return 2
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that no namespace remains
    build, *rest = sys.argv[1:]
    motet = os.path.join(build, "cli/motet")
    if rest[:1] == ["--light"]:
        light(motet, int(rest[1]))
        return 0
    sizes = [int(size) for size in rest] or [3, 10, 50]
    rows = {}
    for size in sizes:
        for name, value in measure(motet, size):
            print(f"{size} nodes: {name}: {value:.2f}", file=sys.stderr, flush=True)
            rows.setdefault(name, {})[size] = value
    print("\n".join(table(rows, sizes, simulated(build, sizes))))
    return 0


if __name__ == "__main__":
    sys.exit(main())
