"""What the demo does with its cluster: one count with a kill, or counting without an end."""

import asyncio
import collections
import itertools
import os
import socket
import time

import waterfall
from members import HOSTS, running
from paragraphs import words_of
from programs import Failed

WINDOW = 100  # paragraphs that are being counted at the same time
COUNTS = "SELECT key, value->>'count' FROM rows_words ORDER BY 2 DESC"
FINISHED = "SELECT count(*) FROM rows_paragraphs WHERE value->>'pending' = 0"


def finished(cluster):
    """Returns how many paragraphs are counted. Their table may not exist before the first call."""
    has_table = cluster.query("SELECT 1 FROM sqlite_master WHERE name = 'rows_paragraphs'")
    return cluster.query(FINISHED)[0][0] if has_table else 0


async def finish(cluster, paragraphs, begin, end):
    """Counts a part of the text whose first window has been sent, and shows the progress."""
    done = begin

    async def progress():
        return finished(cluster) - done

    while done < end:
        more = await cluster.until("a paragraph to be counted", progress, pause=0.05)
        cluster.send(*paragraphs[:end][done + WINDOW :][:more])
        for tenths in range(10 * done // len(paragraphs), 10 * (done + more) // len(paragraphs)):
            print(f"  {'██' * (tenths + 1):·<20} {10 * (tenths + 1):3} %")
        done += more


async def wait_until_busy(cluster, counts, paragraphs):
    """Waits until these words have begun to count these paragraphs."""
    word = next((word for word in words_of("\n".join(paragraphs)) if word in counts), None)
    sql = "SELECT 1 FROM rows_words WHERE key = ? AND value->>'count' > ?"

    async def has_grown():
        return word is None or cluster.query(sql, word, counts[word])

    await cluster.until(f"the count of {word!r} to grow", has_grown, pause=0.005)


async def kill(cluster, language, lost):
    """Kills a host, and calls each of its words. Returns a sentence about their answers."""
    print(f"  kill -9 of the {language} program, which holds the counts of {len(lost):,} words")
    killed_at = time.monotonic()
    await cluster.kill(language)
    hosts = collections.Counter((await cluster.hosts(lost)).values())
    shares = " and ".join(f"{keys:,} in {host}" for host, keys in sorted(hosts.items()))
    seconds = time.monotonic() - killed_at
    return f"The {len(lost):,} lost keys answered again {seconds:.1f} s after the kill: {shares}."


def compare(counts, expected):
    wrong = [
        f"{word!r} was counted {counts[word]} times, but the text has it {expected[word]} times"
        for word in counts | expected
        if counts[word] != expected[word]
    ]
    if wrong:
        raise Failed("\n".join([f"{len(wrong)} counts are wrong:", *wrong[:10]]))


async def count(commands, folder, options):
    paragraphs, size = options.paragraphs, len(options.paragraphs)
    os.environ["MOTET_TRACE__EXPORT"] = "file"
    os.environ["MOTET_TRACE__SAMPLE_RATIO"] = f"{100 / size:f}"
    async with running(commands, folder, {"trace.file": os.devnull}) as cluster:
        print(f"\nCounting the {size:,} paragraphs of {options.text.name}:")
        half = (size + 1) // 2
        cluster.send(*paragraphs[:half][:WINDOW])
        await finish(cluster, paragraphs, 0, half)
        counts = dict(cluster.query(COUNTS))
        hosts = await cluster.hosts(counts)
        lost = {word: times for word, times in counts.items() if hosts[word] == options.kill}

        # The kill comes when the host is counting again, so that it interrupts real work.
        cluster.send(*paragraphs[half:][:WINDOW])
        await wait_until_busy(cluster, lost, paragraphs[half:][:WINDOW])
        recovered, _ = await asyncio.gather(
            kill(cluster, options.kill, lost), finish(cluster, paragraphs, half, size)
        )
        counts = collections.Counter(dict(cluster.query(COUNTS)))
        hosts = await cluster.hosts(list(counts)[:10])
        trace = await cluster.until(
            "a trace through all languages",
            lambda: asyncio.to_thread(waterfall.shortest_trace, folder, set(commands)),
        )

    expected = collections.Counter(words_of("\n".join(paragraphs)))
    print(f"\n{COUNTS}\n  {'key':20} {'count':>8}  plain count  host")
    for word, host in hosts.items():
        moved = f", taken over from {options.kill}" if word in lost else ""
        print(f"  {word:20} {counts[word]:8,} {expected[word]:12,}  {host}{moved}")
    print("\nThe trace of one paragraph", *waterfall.draw(trace), sep="\n  ")
    print(f"\n{recovered}")
    compare(counts, expected)
    print(f"All {len(counts):,} counts equal a plain count of the {expected.total():,} words.")


async def stay(commands, folder, paragraphs, command):
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    console = {"http.enabled": True, "http.port": port, "control.socket": f"{folder}/socket"}
    async with running(commands, folder, console) as cluster:

        async def restart(language):
            while True:
                await cluster.processes[language].wait()
                print(f"The {language} program has ended, and starts again in 5 s.")
                await asyncio.sleep(5)  # time to see its words move in the console
                await cluster.start(language)

        async def read():
            for paragraph in itertools.cycle(paragraphs):
                cluster.send(paragraph)
                await asyncio.sleep(0.2)
                if cluster.processes["C"].returncode is not None:
                    raise Failed("the C program has ended")

        print(f"\nThe console:     http://127.0.0.1:{port}/")
        print(f"In a terminal:   {command} top --socket {folder}/socket")
        print(f"To see a fault:  kill -9 {cluster.processes['Go'].pid}")
        print(f"The logs are in {folder}. Ctrl-C ends the cluster, and removes that folder.")
        await asyncio.gather(read(), *map(restart, HOSTS))
