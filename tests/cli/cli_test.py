"""The program motet with real nodes: processes that form a cluster, and commands that are sent to them.

cli_test.py MOTET
"""

import json
import os
import pathlib
import signal
import subprocess
import sys
import time
import unittest

from nodes import PATIENCE, Scratch, stop

DOCUMENT = pathlib.Path(__file__).resolve().parent.parent.parent / "docs/command-line.md"


class Usage(Scratch):
    def test_says_how_it_is_used(self):
        done = self.run_motet("--help")
        self.assertEqual(done.returncode, 0)
        self.assertIn("usage: motet [OPTIONS] [COMMAND]", done.stdout)
        self.assertIn("usage: motet node", self.run_motet("node", "--help").stdout)
        self.assertRegex(self.run_motet("--version").stdout, r"\A\d+\.\d+\.\d+\n\Z")
        for wrong, named in (
            ([], "a command is missing"),
            (["dance", "--socket", "s"], 'unknown command "dance"'),
            (["keygen", "[k]"], "cannot be in brackets"),
            (["keygen", "--authorized-keys=", "a=h", "b=h"], "the value is empty"),
            (["status", "--socket=", "--json"], "--socket=: the value is empty"),
            (["status", "--socket"], "--socket"),
            (["status", "--socket", "s", "x", "y"], 'unexpected argument "x"'),
            (["join", "--socket", "s"], "ADDRESS is required"),
            (["status", "--timeout", "soon"], "soon"),
            (["status", "--timeout", "0"], "3600"),
            (["status", "--socket", ""], "--socket: the value is empty"),
            (["status", "--node", "h:1", "--key", "k"], "--key requires --node-key"),
            (["status", "--socket", "s", "--key", "k"], "--key requires --node"),
            (["status", "--socket", "s", "--cluster", "u"], "excludes"),
            (["state", "purge", "orders/"], "expected an entity such as orders/4711"),
            (["state", "purge", "orders/4711"], "all keys of a name"),
            (["ask", "orders", "pay"], "expected an entity such as orders/4711"),
            (["node", "--set", "nonsense"], "KEY=VALUE"),
            (["status", "--events"], "--events"),
            (["types", "--generate", "rust", "f"], "c, cpp, go, java or python"),
            (["types", "f"], "--generate"),
            (["ask", "rooms/a"], "METHOD is required"),
        ):
            done = self.run_motet(*wrong)
            self.assertEqual((done.returncode, done.stdout), (2, ""), wrong)
            self.assertIn(named, done.stderr.splitlines()[0])
            self.assertIn("usage:", done.stderr)

    def test_types_of_releases_are_checked(self):
        for name, fields in {
            "1": [{"default": 1}],
            "2": [{"default": 2}],
            "3": [{"type": "text", "default": ""}],
            "4": [],
        }.items():
            records = {"Order": [{"name": "count", "type": "i32", **field} for field in fields]}
            schema = {"name": "shop.Order", "type": {"record": "Order"}, "records": records}
            (self.folder / name).write_text(json.dumps({"types": [schema]}))
        for arguments, code, verdicts in (
            (["1", "1"], 0, []),
            (["1", "2"], 0, ["suspect"] * 2),
            (["1", "2", "--strict"], 1, ["suspect"] * 2),
            (["4", "3"], 0, []),
            (["1", "4", "3"], 1, ["incompatible"] * 2 + ["suspect"] * 2),
        ):
            done = self.run_motet("types", "--check", *arguments)
            self.assertEqual(
                (done.returncode, [line.split("\t")[1] for line in done.stdout.splitlines()]), (code, verdicts)
            )
        self.assertEqual(
            json.loads(self.run_motet("types", "--json", "--check", "1", "3").stdout)[0],
            {
                "old": "1",
                "verdict": "incompatible",
                "description": (
                    "shop.Order.count: the writer has i32, and the reader has text (writer: old; reader: new)"
                ),
            },
        )
        (self.folder / "empty").write_text("")
        for arguments, code, named in (
            (["1", "empty"], 1, "newer file: it is not JSON"),
            (["none", "1"], 1, '"none"'),
            (["1"], 2, "--check"),
        ):
            done = self.run_motet("types", "--check", *arguments)
            self.assertEqual((done.returncode, done.stdout), (code, ""))
            self.assertIn(named, done.stderr)

    def test_a_stored_class_may_vanish_only_if_the_check_is_told(self):
        for file, classes in {"1": "abc", "2": "bc", "3": "c"}.items():
            hosts = [
                {"name": f"{name}.host.options", "type": "opaque", "host": {"stored": True, "version": 0}}
                for name in classes
            ] + [{"name": "m.host.options", "type": "opaque", "host": {"version": 0}}] * (file == "2")
            (self.folder / file).write_text(json.dumps({"types": hosts}))
        for removed, code, found in (
            ("", 1, ["1 incompatible a", "1 incompatible b", "2 incompatible b", "2 note m"]),
            ("b", 1, ["1 incompatible a", "2 note m"]),
            ("ab", 0, ["2 note m"]),
            ("abc", 2, []),  # the new release still has it
            ("abx", 2, []),
        ):
            options = [f"--removed={name}" for name in removed]
            done = self.run_motet("types", "--strict", *options, "--check", "1", "2", "3")
            lines = [line.split(":")[0].replace("\t", " ") for line in done.stdout.splitlines()]
            self.assertEqual((done.returncode, lines), (code, found), done)
            if code == 2:
                self.assertIn(f'and not "{removed[-1]}"; the files have a, b', done.stderr)

    def test_classes_are_generated_only_from_schemas_that_agree(self):
        for name, types in {
            "a": {"t.A+utf8": "text", "t.B+mine": "opaque"},
            "b": {"t.A+utf8": "bytes"},
            "c": {"t.C": "?"},
        }.items():
            (self.folder / name).write_text(json.dumps({"types": [{"name": n, "type": t} for n, t in types.items()]}))
        (self.folder / "empty").write_text("")
        done = self.run_motet("types", "--generate", "go", "a")
        self.assertEqual((done.returncode, "type A string" in done.stdout), (0, True))
        self.assertIn("t.B+mine has no class", done.stderr)
        for files, named in (["a", "b"], "another schema"), (["c"], "c: the schema of t.C"), (["empty"], "empty: "):
            done = self.run_motet("types", "--generate", "go", *files)
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertIn(named, done.stderr)

    def test_schemas_that_are_too_large_or_too_deep_are_refused(self):
        (self.folder / "good").write_text('{"types": []}')
        (self.folder / "deep").write_text('{"types": ' + "[" * 300_000 + "]" * 300_000 + "}")
        with open(self.folder / "large", "wb") as large:
            large.truncate(1 << 28)
        for file, why in ("deep", "is nested too deeply"), ("large", "is too large"):
            for command in (
                ["types", "--generate", "python", file],
                ["types", "--check", file, "good"],
                ["types", "--check", "good", file],
                ["migrate", "--store", "sqlite:shop.db", file],
            ):
                done = self.run_motet(*command)
                self.assertEqual((done.returncode, done.stdout), (1, ""), command)
                self.assertIn(f'"{file}" {why}', done.stderr)

    def test_without_a_node_it_says_so(self):
        done = self.run_motet("status", "--socket", "nowhere")
        self.assertEqual((done.returncode, done.stdout), (3, ""))
        self.assertIn('"nowhere"', done.stderr)
        done = self.run_motet("status", "--json", "--socket", "nowhere")
        self.assertEqual((done.returncode, done.stderr), (3, ""))
        self.assertEqual(json.loads(done.stdout)["error"]["name"], "NOT_FOUND")

    def test_a_node_that_cannot_start_says_why(self):
        for settings, named in (
            (["--set", "cluster.downing.stable-after=1s"], "stable-after"),
            (["--set", "no.such=1"], "no.such"),
            (["--config", "missing.toml"], "missing.toml"),
        ):
            done = self.run_motet("node", *settings)
            self.assertEqual((done.returncode, done.stdout), (1, ""), settings)
            self.assertIn(named, done.stderr)
        done = self.run_motet("node", "--json", "--set", 'no."such"=1')
        self.assertEqual(done.returncode, 1)
        self.assertEqual(json.loads(done.stdout)["error"]["name"], "UNKNOWN_SETTING")


class Nodes(Scratch):
    def test_a_cluster_is_founded_seen_and_left(self):
        one, first = self.start_node("one", **{"cluster.roles": "seed"})
        self.assertEqual(self.ask("one", "members"), [])
        self.assertEqual(self.ask("one", "leader"), {"leader": None})
        self.assertEqual(self.ask("one", "status")["status"], "removed")
        self.assertEqual(self.ask("one", "join", first), {"ok": True})
        self.wait_up("one", 1)
        two, second = self.start_node("two", **{"cluster.seed-nodes": first, "cluster.version": "2.1.0"})
        members = self.wait_up("one", 2)
        self.assertEqual({member["address"] for member in members}, {first, second})
        versions = {member["address"]: member["version"] for member in members}
        self.assertEqual(versions, {first: "0.0.0", second: "2.1.0"})
        self.assertEqual(self.ask("two", "leader")["leader"], min(first, second, key=lambda a: int(a.split(":")[-1])))
        state = self.wait_for("two", lambda answer: answer["converged"], "status")
        self.assertEqual((state["self"], state["status"], state["unreachable"]), (second, "up", []))
        self.assertEqual(state["role_leaders"], {"seed": first})
        text = self.run_motet("status", MOTET_CONTROL__SOCKET="one")
        self.assertEqual(text.returncode, 0)
        self.assertIn(f"address\t{first}\n", text.stdout)
        self.assertIn("members\t2\n", text.stdout)
        lines = self.run_motet("members", "--socket", "one").stdout.splitlines()
        self.assertEqual(
            sorted(line.split("\t")[:3] for line in lines),
            sorted([[first, "up", "reachable"], [second, "up", "reachable"]]),
        )
        releases = self.run_motet("--version").stdout.split() * 2
        self.assertEqual([line.split("\t")[6] for line in lines], releases)
        for listed in members, self.ask("one", "top", "--once")["nodes"]:
            self.assertEqual([member["motet_version"] for member in listed], releases)
        self.assertEqual(self.run_motet("unreachable", "--socket", "one").stdout, "")
        self.assertIn('\nmotet_cluster_members{status="up"} 2\n', self.run_motet("metrics", "--socket", "one").stdout)
        refused = self.run_motet("metrics", "--json", "--socket", "one")
        self.assertEqual((refused.returncode, json.loads(refused.stdout)["error"]["name"]), (1, "INVALID"))
        self.assertEqual(self.ask("one", "leave", second), {"ok": True})  # from any node, for any other node
        self.assertEqual(two.wait(PATIENCE), 0)
        self.wait_up("one", 1)
        self.assertFalse((self.folder / "two").exists())
        one.send_signal(signal.SIGTERM)
        self.assertEqual(one.wait(PATIENCE), 0)

    def test_a_node_prints_the_events_of_its_cluster(self):
        node, address = self.start_node("one", "--events")
        self.ask("one", "join", address)
        self.wait_up("one", 1)
        node.terminate()
        lines = [json.loads(line) for line in node.stdout]
        self.assertEqual(node.wait(PATIENCE), 0)
        self.assertEqual(lines[0]["event"], "motet.cluster.State")
        told = {line["event"]: line["body"] for line in lines}
        self.assertEqual(
            (told["motet.cluster.MemberUp"]["address"], told["motet.cluster.MemberUp"]["status"]), (address, "up")
        )
        self.assertEqual(lines, sorted(lines, key=lambda line: line["time"]))
        done = self.run_motet(
            "node",
            "--events",
            "--set",
            "cluster.seed-nodes=motet.tcp://motet@127.0.0.1:9",
            "--set",
            "cluster.join-timeout=300ms",
        )
        self.assertRegex(done.stdout.splitlines()[1], r'^[0-9]+\.[0-9]{6} motet\.cluster\.State \{"members":\[\]')

    def test_a_downed_node_ends_with_its_own_code(self):
        one, first = self.start_node("one")
        self.ask("one", "join", first)
        self.wait_up("one", 1)
        two, second = self.start_node("two", **{"cluster.seed-nodes": first})
        self.wait_up("one", 2)
        self.assertEqual(self.ask("one", "down", second), {"ok": True})
        self.assertEqual(two.wait(PATIENCE), 5)
        self.wait_up("one", 1)

    def test_a_silent_member_is_named_until_it_is_gone(self):
        manual = {"cluster.downing.strategy": "manual", "cluster.failure-detector.kind": "deadline"}
        _, first = self.start_node("one", **manual)
        self.ask("one", "join", first)
        self.wait_up("one", 1)
        two, second = self.start_node("two", **{"cluster.seed-nodes": first}, **manual)
        self.wait_up("one", 2)
        stop(two)
        lost = self.wait_for("one", lambda answer: answer != [], "unreachable")
        self.assertEqual([member["address"] for member in lost], [second])
        state = self.ask("one", "status")
        self.assertEqual([(s["monitor"], s["subject"]) for s in state["suspicions"]], [(first, second)])
        self.assertGreater(state["suspicions"][0]["silence_ms"], 0)
        self.assertIn(second, self.run_motet("unreachable", "--socket", "one").stdout)
        self.ask("one", "down", second)
        self.wait_up("one", 1)

    def start_pair(self):
        """Starts two members. Their resolver decides nothing during a test. Returns both, by address."""
        patient = {"cluster.downing.stable-after": "5m"}
        one, first = self.start_node("one", **patient)
        self.ask("one", "join", first)
        two, second = self.start_node("two", **{"cluster.seed-nodes": first}, **patient)
        for name in ("one", "two"):
            self.wait_up(name, 2)
            self.wait_until_ready(name)
        return sorted([(first, "one", one), (second, "two", two)])

    def wait_until_ready(self, name):
        deadline = time.monotonic() + PATIENCE
        while self.run_motet("ready", "--socket", name).returncode != 0:
            self.assertLess(time.monotonic(), deadline, f"{name} is not ready")

    def test_the_kernel_reports_a_killed_member(self):
        """The member with the lower address is killed, so the other one would lose a vote."""
        (_, _, process), (_, survivor, _) = self.start_pair()
        process.kill()
        self.wait_up(survivor, 1)
        self.wait_until_ready(survivor)

    def test_a_supervisor_reports_a_dead_member(self):
        (address, name, process), (_, survivor, _) = self.start_pair()
        self.assertEqual(self.ask(survivor, "is-singleton"), {"singleton": False})
        uid = int(self.ask(name, "status")["uid"])
        stop(process)  # so that the kernel proves nothing
        for wrong, named in ((f"{address}#{uid ^ 1}", "is not a member"), (f"{address}#x", "decimal number")):
            done = self.run_motet("dead", wrong, "--socket", survivor)
            self.assertEqual(done.returncode, 1)
            self.assertIn(named, done.stderr)
        self.assertEqual(self.ask(survivor, "dead", f"{address}#{uid}"), {"ok": True})
        self.wait_up(survivor, 1)
        self.wait_until_ready(survivor)
        self.assertEqual(self.run_motet("is-singleton", "--socket", survivor).stdout, "true\n")

    def test_each_category_of_the_log_has_its_level(self):
        def log(*settings):
            arguments = ["cluster.seed-nodes=motet.tcp://motet@127.0.0.1:1", "cluster.join-timeout=100ms", *settings]
            return self.run_motet("node", *(word for setting in arguments for word in ("--set", setting))).stderr

        quiet = log("log.category.cluster=off")
        self.assertIn("info motet remote: listening", quiet)
        self.assertNotIn("motet cluster:", quiet)
        only = log("log.level=off", "log.category.cluster=debug")
        self.assertIn("error motet cluster: no cluster has admitted", only)
        self.assertNotIn("motet remote:", only)
        self.assertIn("expected one of actor, client, cluster", log("log.category.gossip=off"))

    def test_a_node_that_does_not_answer_is_not_waited_for(self):
        node, _ = self.start_node("one")
        stop(node)
        done = self.run_motet("status", "--socket", "one", "--timeout", "1")
        self.assertEqual((done.returncode, done.stdout), (4, ""))
        self.assertIn("no answer within 1000 ms", done.stderr)

    @unittest.skipUnless(os.geteuid() == 0, "only root can be somebody else")
    def test_other_users_are_turned_away(self):
        self.start_node("one")
        self.folder.chmod(0o755)
        socket = self.folder / "one"
        # The other user may not be able to read this Python, so the program gives up its rights after its imports.
        script = "import os, socket; os.setuid(65534); s = socket.socket(socket.AF_UNIX); "
        script += f"s.connect('{socket}'); print(s.recv(100))"

        def stranger():
            return subprocess.run([sys.executable, "-c", script], capture_output=True, text=True)

        self.assertIn("PermissionError", stranger().stderr)
        socket.chmod(0o777)  # as if by mistake
        self.assertEqual(stranger().stdout, "b''\n")

    def test_what_the_node_refuses_has_a_reason(self):
        _, first = self.start_node("one")
        for command, name, named in (
            (["join", "nonsense"], "BAD_ADDRESS", "nonsense"),
            (["join", "motet.tcp://Other@127.0.0.1:1"], "BAD_ADDRESS", "Other"),
            (["down", first], "INVALID_STATE", "not a member"),
            (["prepare-for-full-shutdown"], "INVALID_STATE", "not a member"),
        ):
            done = self.run_motet(*command, "--socket", "one")
            self.assertEqual((done.returncode, done.stdout), (1, ""), command)
            self.assertIn(named, done.stderr)
            done = self.run_motet(*command, "--json", "--socket", "one")
            self.assertEqual((done.returncode, done.stderr), (1, ""), command)
            self.assertEqual(json.loads(done.stdout)["error"]["name"], name)

    def test_a_node_without_a_cluster_gives_up_with_its_own_code(self):
        node, _ = self.start_node(
            "one", **{"cluster.seed-nodes": "motet.tcp://motet@127.0.0.1:9", "cluster.join-timeout": "300ms"}
        )
        self.assertEqual(node.wait(PATIENCE), 6)

    def test_an_incompatible_node_is_refused_with_the_same_code(self):
        _, first = self.start_node("one", **{"cluster.compatibility.value.schema": "1"})
        self.ask("one", "join", first)
        self.wait_up("one", 1)
        node, _ = self.start_node("two", **{"cluster.compatibility.value.schema": "2", "cluster.seed-nodes": first})
        self.assertEqual(node.wait(PATIENCE), 6)

    def test_the_document_names_every_command_and_code(self):
        text = DOCUMENT.read_text()
        usage = "".join(self.run_motet(*command, "--help").stdout for command in ([], ["node"], ["status"]))
        for word in (
            "top",
            "stuck",
            "status",
            "members",
            "leader",
            "unreachable",
            "metrics",
            "join",
            "leave",
            "down",
            "dead",
            "is-singleton",
            "types",
            "log-level",
            "drain",
            "undrain",
            "prepare-for-full-shutdown",
            "--json",
            "--socket",
            "--config",
            "--set",
            "--events",
            "--timeout",
        ):
            self.assertIn(f"`{word}", text)
            self.assertIn(word, usage)
        for code in range(7):
            self.assertRegex(text, rf"(?m)^\| {code} \|")


if __name__ == "__main__":
    sys.motet = sys.argv.pop()
    unittest.main()
