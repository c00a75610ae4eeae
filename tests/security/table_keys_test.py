"""The keys in the table of cluster.url: table_keys_test.py sqlite|postgres [CASE...]

Each case has a cluster of its own. They run at the same time, because they mostly wait.
"""

import asyncio
import contextlib
import inspect
import json
import logging
import pathlib
import re
import shutil
import socket
import sqlite3
import sys
import tempfile
import time

import motet

ROOT = pathlib.Path(__file__).resolve().parents[2]
PATIENCE = 120  # seconds for each wait
RECIPES = re.findall(r"```sql\n(.*?)```", (ROOT / "docs/security.md").read_text(), re.DOTALL)
OPEN = {"remote.trusted-selection-paths": "/user/open,/system/receptionist"}


@motet.message("test.Call")
class Call:
    target: str = ""  # the path of an actor that the receiver must ask in turn


@motet.message("test.Answer")
class Answer:
    path: str


class Echo(motet.Actor):
    async def receive(self, context, call):
        if call.target:
            await context.system.ref(call.target).ask(Call(), PATIENCE)
        context.reply(Answer(context.self.path))


class Room(motet.Entity, name="rooms", partitions=1, open_to_clients=["test.Call", "Get_Size", "say"]):
    def receive(self, call):
        return Answer(self.context.key)

    async def get_size(self) -> None: ...

    async def say(self, text: str) -> None: ...

    async def close(self) -> None: ...


async def until(what, condition):
    deadline = time.monotonic() + PATIENCE
    while not (result := await condition() if inspect.iscoroutinefunction(condition) else condition()):
        assert time.monotonic() < deadline, f"waited {PATIENCE} s until {what}"
        await asyncio.sleep(0.05)
    return result


async def answers(system, path):
    try:
        return await system.ref(path).ask(Call(), 2)
    except motet.Error:
        return None


async def until_it_answers(system, path):
    async def condition():
        return await answers(system, path)

    return await until(f"{path} answers", condition)


class Lines(logging.Handler):
    def __init__(self):
        super().__init__()
        self.text = ""

    def emit(self, record):
        self.text += record.getMessage() + "\n"


class Cluster(contextlib.AsyncExitStack):
    def __init__(self, name, folder, database):
        super().__init__()
        self.name, self.folder, self.database = name, folder, database
        self.url = database.url if database else f"sqlite:{folder}/motet.db"
        self.settings = {"system.name": name, "log.level": "warning", "actor.threads": 1}
        self.lines, self.logger = Lines(), logging.Logger(name)
        self.logger.addHandler(self.lines)

    async def program(self, settings):
        return await self.enter_async_context(motet.System(self.settings | settings, log=self.logger))

    async def member(self, settings=None):
        system = await self.program({"cluster.url": self.url, **OPEN, **(settings or {})})
        system.spawn(Echo, "open")
        system.spawn(Echo, "closed")
        await system.cluster.wait_up(PATIENCE)
        return system

    async def client(self, settings=None):
        return await self.program({"cluster.url": self.url, "cluster.client.enabled": True, **(settings or {})})

    async def without_login(self, key, member, settings=None):
        """Starts a program with key files, which knows the public key of a member."""
        known = self.folder / f"{key.name}.list"
        known.write_text(self.sql(f"SELECT key FROM members WHERE address = '{member.address}'") + " *\n")
        known.chmod(0o600)
        keys = {"remote.curve.key-file": key, "remote.curve.authorized-keys-file": known}
        return await self.program(keys | (settings or {}))

    def make_key(self, name):
        motet.create_keys(self.folder / name)
        return self.folder / name, (self.folder / f"{name}.pub").read_text().strip()

    def sql(self, statement):
        if self.database:
            return self.database.sql(f"SET search_path = motet; {statement}")
        with contextlib.closing(sqlite3.connect(self.folder / "motet.db-members", timeout=PATIENCE)) as table, table:
            return "\n".join(str(value) for (value,) in table.execute(statement))

    def add_client(self, key, address):
        values = f"'{self.name}', '{key}', '{address}'"
        if self.database:
            columns = "cluster, key, address, login, since, expires"
            self.sql(f"INSERT INTO clients ({columns}) VALUES ({values}, session_user, now(), 'infinity')")
        else:
            self.sql(f"INSERT INTO clients VALUES ({values}, {2**62})")

    def add_login(self, name):
        """Follows docs/security.md, and returns the settings of a client with that login."""
        self.sql(RECIPES[0].replace("web", name))
        return {"cluster.url": re.sub("//.*@", f"//{name}:PASSWORD@", self.url)}

    async def logged(self, text):
        await until(f"the log has: {text}", lambda: text in self.lines.text)


async def stranger_gets_nothing_in(cluster):
    member, seen = await cluster.member(), []
    member.spawn(lambda context, message: seen.append(message), "trap")
    key, public = cluster.make_key("stranger")
    strangers = [await cluster.program({}), await cluster.without_login(key, member)]
    for stranger in strangers:
        stranger.ref(f"{member.address}/user/trap").tell(Call())
        assert not await answers(stranger, f"{member.address}/user/open")
    await cluster.logged(f"{public}, which is not in the table of members")
    assert not member.peers()
    (await cluster.member()).ref(f"{member.address}/user/trap").tell(Call("of a member"))
    assert await until("a member's message has arrived", lambda: seen) == [Call("of a member")]
    closes = await asyncio.gather(*(stranger.close() for stranger in strangers), return_exceptions=True)
    assert all(it is None or it.code == motet.Code.UNREACHABLE for it in closes), closes  # if its tell still waited


async def client_finds_the_members_and_has_only_its_rights(cluster):
    client = await cluster.client()  # before any member
    group = client.spawn(motet.group(motet.routing.RoundRobin(), ["/user/open"]).across_cluster())
    members = [await cluster.member(), await cluster.member()]

    async def has_both():
        return len((await group.ask(motet.router.GetRoutees(), PATIENCE)).routees) == 2

    await until("the client knows both members", has_both)
    paths = {(await group.ask(Call(), PATIENCE)).path.partition("#")[0] for _ in members}
    assert paths == {f"{member.address}/user/open" for member in members}, paths
    assert not await answers(client, f"{members[0].address}/user/closed")
    assert len(members[0].cluster.state().members) == 2
    # The first message of a new client needs no retry, although neither side knows the key of the other yet.
    await (await cluster.client()).ref(f"{members[0].address}/user/open").ask(Call(), PATIENCE)


async def client_learns_the_members_only_from_one_that_opens_entities(cluster):
    member = await cluster.member({"remote.trusted-selection-paths": "/user/open"})
    member.host("private", motet.entities(Echo, partitions=1))
    quick = {"cluster.client.heartbeat-interval": "200ms", "cluster.client.acceptable-pause": "3s"}
    client = await cluster.client({"log.level": "info", **quick})
    await cluster.logged(f"{member.address} does not list the members for a client")
    await client.ref(f"{member.address}/user/open").ask(Call(), PATIENCE)  # so it is not the connection that fails
    assert "provides the list of members" not in cluster.lines.text
    member.host("public", motet.entities(Echo, partitions=1, open_to_clients=["test.Call"]))
    await cluster.logged(f"{member.address} provides the list of members")


async def client_sends_to_an_entity_only_what_its_host_has_listed(cluster):
    member, client = await cluster.member(), await cluster.client()
    member.host(Room)
    room, senders = client.entity("rooms", "a"), asyncio.Queue()
    await room.ask(Call(), PATIENCE)
    await motet.call(motet.typed(Room, room).get_size(), timeout=PATIENCE)
    room.tell(Call(), sender=client.spawn(lambda context, _: senders.put_nowait(context.sender)))
    for ref in room, await senders.get(), client.ref(f"{member.address}/entities/rooms/a"):
        for send in motet.call, motet.post:
            try:
                await send(motet.typed(Room, ref).close(), timeout=PATIENCE)
                raise AssertionError(f"{ref} has accepted a method that is not open")
            except motet.Error as error:
                assert error.code is motet.Code.UNTRUSTED and "open_to_clients" in str(error), error


async def row_of_a_client_gives_no_right_to_join(cluster):
    first, second = await cluster.member(), await cluster.member()
    key, public = cluster.make_key("client")
    cluster.add_client(public, second.address)  # it claims the address of a member, and the key of another
    cluster.add_client(cluster.sql(f"SELECT key FROM members WHERE address = '{first.address}'"), "elsewhere")
    joiner = await cluster.without_login(key, first)
    await until_it_answers(joiner, f"{first.address}/user/open")
    joiner.cluster.join(first.address)
    await cluster.logged("its key is that of a client, which cannot join")
    assert len(first.cluster.state().members) == 2
    for caller, called in (first, second), (second, first):
        await caller.ref(f"{called.address}/user/closed").ask(Call(), PATIENCE)


async def restarted_node_is_reached_with_its_new_key(cluster):
    member, client, keys = await cluster.member(), await cluster.client(), set()
    with socket.socket() as reserved:
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        settings = {"cluster.url": cluster.url, "remote.port": reserved.getsockname()[1], "log.level": "off", **OPEN}
        for _ in range(2):
            command = sys.executable, "-B", __file__, "node", json.dumps(cluster.settings | settings)
            node = await asyncio.create_subprocess_exec(*command, stdout=asyncio.subprocess.PIPE)
            try:
                address = (await node.stdout.readline()).decode().strip()
                began = time.monotonic()
                for caller in member, client:
                    await until_it_answers(caller, f"{address}/user/open")
                    print(f"a new node answers after {time.monotonic() - began:.1f} s", flush=True)
                keys.add(
                    cluster.sql(f"SELECT key FROM members WHERE address = '{address}' ORDER BY since DESC LIMIT 1")
                )
            finally:
                node.kill()
                await node.wait()
    assert len(keys) == 2


async def removed_rows_lose_their_connections(cluster):
    """The programs here never read the table, so they do not end by themselves, as a member without a row does."""
    (of_member, removed), (of_client, public) = cluster.make_key("member"), cluster.make_key("client")
    member = await cluster.member()
    command = sys.executable, "-B", __file__, "node"
    settings = {"cluster.url": cluster.url, "remote.curve.key-file": str(of_member), "log.level": "off"}
    node = await asyncio.create_subprocess_exec(
        *command, json.dumps(cluster.settings | settings), stdout=asyncio.subprocess.PIPE
    )
    try:
        await node.stdout.readline()
        cluster.add_client(public, "anywhere")
        quick = {"remote.reconnect-backoff": "100ms"}
        programs = [await cluster.without_login(key, member, quick) for key in (of_member, of_client)]
        await until_it_answers(programs[0], f"{member.address}/user/closed")
        await until_it_answers(programs[1], f"{member.address}/user/open")
        cluster.sql(f"DELETE FROM members WHERE key = '{removed}'")
        cluster.sql(f"DELETE FROM clients WHERE key = '{public}'")
    finally:
        node.kill()
        await node.wait()

    async def both_are_refused():
        served = await asyncio.gather(*(answers(program, f"{member.address}/user/open") for program in programs))
        refusals = "its row was removed from the table of members", f"{public}, which is not in the table"
        return not any(served) and all(refusal in cluster.lines.text for refusal in refusals)

    await until("both are refused", both_are_refused)


async def key_files_serve_a_client_without_a_login(cluster):
    (fixed, _), (key, public) = cluster.make_key("node"), cluster.make_key("client")
    listed = cluster.folder / "listed"
    listed.write_text(f"{public} client\n")
    listed.chmod(0o600)
    member = await cluster.member({"remote.curve.key-file": fixed, "remote.curve.authorized-keys-file": listed})
    assert len((await cluster.member()).cluster.state().members) == 2
    client = await cluster.without_login(key, member)
    await client.ref(f"{member.address}/user/open").ask(Call(), PATIENCE)
    assert not await answers(client, f"{member.address}/user/closed")


async def later_host_replies_to_a_client_without_a_login(cluster):
    (shared, of_members), (key, public) = cluster.make_key("node"), cluster.make_key("client")
    listed = cluster.folder / "listed"
    listed.write_text(f"{of_members} *\n{public} client\n")
    listed.chmod(0o600)

    async def host():
        member = await cluster.member({"remote.curve.key-file": shared, "remote.curve.authorized-keys-file": listed})
        member.host("echoes", motet.entities(Echo, partitions=4, open_to_clients=["test.Call"]))
        return member

    async def ask_all():
        await asyncio.gather(*(client.entity("echoes", str(number)).ask(Call(), PATIENCE) for number in range(20)))

    async def later_one_has_replied():
        await ask_all()
        return re.search(r'(?m)^motet_actor_messages_total{group="/user/echoes"} [1-9]', later.metrics())

    first = await host()
    client = await cluster.without_login(key, first, {"cluster.client.initial-contacts": first.address})
    await ask_all()
    later = await host()
    await until("the later host has replied", later_one_has_replied)


async def shared_key_changes_without_a_failed_ask(cluster):
    (shared, old), (successor, new) = cluster.make_key("shared"), cluster.make_key("successor")
    (of_client, _), (next_of_client, client_key) = cluster.make_key("client"), cluster.make_key("next")
    members = [await cluster.member({"remote.curve.key-file": shared}) for _ in range(2)] + [await cluster.member()]
    client = await cluster.client({"remote.curve.key-file": of_client, "log.level": "info"})
    refs = [caller.ref(f"{member.address}/user/open") for caller in (*members, client) for member in members]

    # A thief has the old key, and follows the member that has none of these files.
    stolen = pathlib.Path(shutil.copy(shared, cluster.folder / "stolen"))
    thief = await cluster.without_login(stolen, members[2])
    await until_it_answers(thief, f"{members[2].address}/user/closed")

    async def is_locked_out():
        await asyncio.gather(*(ref.ask(Call(), PATIENCE) for ref in refs))
        keys = cluster.sql(f"SELECT key FROM members WHERE cluster = '{cluster.name}'")
        return old not in keys and keys.count(new) == 2 and not await answers(thief, f"{members[2].address}/user/open")

    successor.replace(shared)
    next_of_client.replace(of_client)
    await until("the old key is refused", is_locked_out)
    assert await is_locked_out()
    await cluster.logged(f"this node uses the key {client_key}")
    await members[0].ref("/user/open").ask(Call(f"{(await cluster.member()).address}/user/closed"), PATIENCE)


async def login_of_a_client_cannot_join(cluster):
    member = await cluster.member()
    login = cluster.add_login("web")
    await (await cluster.client(login)).ref(f"{member.address}/user/open").ask(Call(), PATIENCE)
    await cluster.program(login)
    await cluster.logged("permission denied for table clusters")
    assert cluster.sql(f"SELECT count(*) FROM members WHERE cluster = '{cluster.name}'") == "1"


async def restart_does_not_renew_the_quota_of_a_login(cluster):
    store = f"sqlite:{cluster.folder}/store.db"  # the cases share a server, whose store can belong to only one of them
    member = await cluster.member({"remote.clients.post-bytes-per-hour": "1KiB", "store.url": store})
    member.host(Room)

    async def accepted_posts(login):
        client = await cluster.client(login)
        for count in range(5):
            try:
                await motet.post(client.entity(Room, "a").say("x" * 100), timeout=PATIENCE)
            except motet.Error as error:
                assert error.code is motet.Code.QUEUE_FULL, error
                return count

    login = cluster.add_login("greedy") if cluster.database else {}
    assert [await accepted_posts(login) for _ in range(2)] == [2, 0]
    if cluster.database:
        assert await accepted_posts(cluster.add_login("modest")) == 2


async def disabled_login_is_locked_out_at_once(cluster):
    member = await cluster.member()
    thief, other = [await cluster.client(cluster.add_login(name)) for name in ("leaked", "honest")]
    path = f"{member.address}/user/open"
    await until_it_answers(thief, path)
    cluster.sql(RECIPES[1].replace("web", "leaked"))
    began = time.monotonic()

    async def is_refused():
        return not await answers(thief, path)

    await until("the client is refused", is_refused)
    print(f"an ask of a locked-out client has timed out after {time.monotonic() - began:.1f} s", flush=True)
    key = cluster.sql("SELECT key FROM clients WHERE login = 'leaked'")

    async def cannot_connect():
        assert not await answers(thief, path)
        return f"{key}, which is not in the table" in cluster.lines.text

    await until("its key is refused", cannot_connect)
    # Its session still renews its row, so no expiry has done this.
    assert cluster.sql("SELECT expires > now() FROM clients WHERE login = 'leaked'") == "t"
    await until_it_answers(other, path)


async def run_case(case, database):
    with tempfile.TemporaryDirectory() as folder:
        async with Cluster(case.__name__.replace("_", "-"), pathlib.Path(folder), database) as cluster:
            try:
                await case(cluster)
            except BaseException:
                print(f"{case.__name__} has failed:\n{cluster.lines.text}", flush=True)
                raise
    print(f"{case.__name__}: ok", flush=True)


async def run_cases(database, chosen):
    cases = [
        stranger_gets_nothing_in,
        client_finds_the_members_and_has_only_its_rights,
        client_learns_the_members_only_from_one_that_opens_entities,
        client_sends_to_an_entity_only_what_its_host_has_listed,
        row_of_a_client_gives_no_right_to_join,
        restarted_node_is_reached_with_its_new_key,
        removed_rows_lose_their_connections,
        key_files_serve_a_client_without_a_login,
        later_host_replies_to_a_client_without_a_login,
        shared_key_changes_without_a_failed_ask,
        restart_does_not_renew_the_quota_of_a_login,
        *([login_of_a_client_cannot_join, disabled_login_is_locked_out_at_once] if database else []),
    ]
    runs = [run_case(case, database) for case in cases if not chosen or case.__name__ in chosen]
    for failure in filter(None, await asyncio.gather(*runs, return_exceptions=True)):
        raise failure


async def serve(settings):
    async with motet.System(settings) as system:
        system.spawn(Echo, "open")
        await system.cluster.wait_up(PATIENCE)
        print(system.address, flush=True)
        with contextlib.suppress(motet.Error):  # a case removes its row
            await system.run_until_terminated()


def main(role, *arguments):
    if role == "node":
        asyncio.run(serve(json.loads(arguments[0])))
    elif role == "sqlite":
        asyncio.run(run_cases(None, arguments))
    else:
        sys.path.insert(1, str(ROOT / "tests/durable"))
        from postgres import Postgres

        with Postgres() as database:
            asyncio.run(run_cases(database, arguments))


main(*sys.argv[1:])
