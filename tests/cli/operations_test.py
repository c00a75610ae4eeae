"""What an operator changes in running processes: the log level, the place of entities, and the keys.

operations_test.py BUILD_FOLDER [TEST...]
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import unittest

import nodes

HERE = pathlib.Path(__file__).resolve().parent
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
sys.motet = f"{BUILD}/cli/motet"


class Fixture(nodes.Scratch):
    def setUp(self):
        super().setUp()
        self.processes = {}
        self.seed_port = nodes.reserve_port(self)

    def start(self, name, command, settings):
        variables = {
            "MOTET_" + key.upper().replace(".", "__").replace("-", "_"): str(value)
            for key, value in {"control.socket": name, **settings}.items()
        }
        with (self.folder / f"{name}.log").open("w") as log:
            process = self.processes[name] = subprocess.Popen(
                command,
                cwd=self.folder,
                env={**os.environ, "PYTHONPATH": f"{BUILD}/python", **variables},
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        self.addCleanup(process.stdin.close)
        self.addCleanup(self.end, process)
        return process

    def start_member(self, name, settings=None, command=None):
        cluster = {
            "cluster.gossip-interval": "100ms",
            "cluster.leader-interval": "100ms",
            "cluster.join-retry": "500ms",
            "cluster.seed-nodes": f"motet.tcp://motet@127.0.0.1:{self.seed_port}",
            "remote.port": 0 if self.processes else self.seed_port,
            "store.url": "sqlite:store.db",
        }
        self.start(name, command or [sys.executable, "-B", HERE / "host.py", name], {**cluster, **(settings or {})})

    def order(self, name, command):
        print(command, file=self.processes[name].stdin, flush=True)
        line = self.processes[name].stdout.readline()
        self.assertTrue(line, self.logs())
        return json.loads(line)

    def close(self, name):
        process = self.processes.pop(name)
        process.stdin.close()
        self.assertEqual(process.wait(nodes.PATIENCE), 0, self.logs())

    def log(self, name):
        return (self.folder / f"{name}.log").read_text()

    def logs(self):
        return "".join(f"\n{path.name}:\n{path.read_text()[-4000:]}" for path in sorted(self.folder.glob("*.log")))

    def until(self, condition):
        deadline = time.monotonic() + nodes.PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), deadline, self.logs())
            time.sleep(0.05)

    def await_line(self, name, pattern, after=0):
        self.until(lambda: re.search(pattern, self.log(name)[after:]))

    def await_places(self, name, places, asker="a"):
        self.until(lambda: self.order(asker, f"where {name}") == list(places))

    def assert_no_failure(self):
        for name in self.processes:
            self.assertEqual(self.order(name, "check"), [], self.logs())


class LogLevel(Fixture):
    def test_the_command_sets_shows_and_resets_levels(self):
        self.start("a", [sys.motet, "node"], {"log.level": "error", "log.category.map": "off"}).stdout.readline()
        configured = self.ask("a", "log-level")
        self.assertEqual((configured["map"], configured["system"]), ("off", "error"))
        self.assertEqual(set(self.ask("a", "log-level", "warning").values()), {"warning"})
        self.assertEqual(self.ask("a", "log-level", "reset"), configured)
        for words, accepted in (["loud"], "debug, info"), (["debug", "disk"], "actor, client"):
            done = self.run_motet("log-level", *words, "--socket", "a")
            self.assertEqual(done.returncode, 1)
            self.assertIn(accepted, done.stderr)
        self.assertEqual(self.ask("a", "log-level", "debug", "system"), {**configured, "system": "debug"})
        self.processes["a"].terminate()
        self.processes["a"].wait(nodes.PATIENCE)
        self.assertIn("debug motet system: shutdown phase", self.log("a"))
        self.assertNotIn(" remote: ", self.log("a"))


class Languages(Fixture):
    def test_debug_lines_pass_the_default_logger_of_each_language(self):
        polyglot = HERE.parent / "polyglot"
        go = {**os.environ, "PKG_CONFIG_PATH": f"{BUILD}/pkgconfig", "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/lib"}
        build = ["go", "build", "-o", self.folder / "peer", polyglot / "methods/peer.go"]
        subprocess.run(build, cwd=polyglot / "go", env=go, check=True)
        programs = {
            "python": [sys.executable, "-B", polyglot / "methods/peer.py"],
            "java": [BUILD / "java/bin/methods-peer"],
            "go": [self.folder / "peer"],
        }
        for language, program in programs.items():
            with self.subTest(language):
                self.start(language, [*program, "host"], {"log.level": "off"}).stdout.readline()
                self.ask(language, "log-level", "debug")
                self.close(language)
                self.assertRegex(self.log(language), r"(?m)^\S+ debug \S+ system: shutdown phase")


class Drain(Fixture):
    def test_a_node_gives_up_all_that_others_can_run_and_takes_it_back(self):
        for name in "ab":
            self.start_member(name)
            self.order(name, "load")
        self.await_places("counters", "ab")
        self.await_places("till", "a")

        self.assertEqual(self.ask("a", "drain"), {"state": "drained", "remaining": 0})
        self.assertEqual([self.order("a", f"where {name}") for name in ("counters", "till")], [["b"], ["b"]])
        self.assertTrue(self.ask("a", "status")["drained"])
        self.assertIn(f":{self.seed_port}\tup,drained\t", self.run_motet("members", "--socket", "b").stdout)
        self.assertIn("up, drained", self.run_motet("top", "--once", "--socket", "b").stdout)

        self.order("a", "host late")
        self.await_places("late", "a")
        done = self.run_motet("drain", "--socket", "a")
        self.assertEqual(done.returncode, 1)
        self.assertIn("still runs /user/late, because no other member", done.stderr)
        self.order("b", "host late")
        self.await_places("late", "b")

        self.ask("a", "undrain")
        self.assertNotIn("drained", self.ask("a", "status"))
        for name, places in ("counters", "ab"), ("late", "ab"), ("till", "a"):
            self.await_places(name, places)

        self.ask("a", "drain")
        self.assert_no_failure()
        self.close("b")
        self.assertEqual([self.order("a", f"where {name}") for name in ("counters", "till")], [["a"], ["a"]])
        self.assert_no_failure()


class KeyFixture(Fixture):
    def setUp(self):
        super().setUp()
        self.public = {key: self.run_motet("keygen", key).stdout.strip() for key in ("old", "new")}

    def mount(self, name, key, listed):
        """Writes or updates a volume as the kubelet does for a Secret. Returns the settings for its files."""
        volume = self.folder / f"{name}.volume"
        volume.mkdir(exist_ok=True)
        version = pathlib.Path(tempfile.mkdtemp(prefix="..", dir=volume))
        files = {"key": (self.folder / key).read_text(), "list": "".join(f"{self.public[k]} *\n" for k in listed)}
        for file, text in files.items():
            (version / file).write_text(text)
            (version / file).chmod(0o440 if os.geteuid() == 0 else 0o400)
            if not (volume / file).is_symlink():
                (volume / file).symlink_to(f"..data/{file}")
        (volume / "..data_tmp").symlink_to(version.name)
        (volume / "..data_tmp").replace(volume / "..data")
        return {"remote.curve.key-file": volume / "key", "remote.curve.authorized-keys-file": volume / "list"}

    def update(self, names, key, listed, line="the keys were read again"):
        sizes = {name: len(self.log(name)) for name in names}
        for name in names:
            self.mount(name, key, listed)
        for name in names:
            self.await_line(name, line, sizes[name])


class Keys(KeyFixture):
    def start_with(self, name, key, listed):
        self.start_member(name, self.mount(name, key, listed), [sys.motet, "node"])
        self.processes[name].stdout.readline()

    def test_both_nodes_name_a_refused_key(self):
        self.start_with("a", "old", ["old"])
        self.start_with("b", "new", ["old", "new"])
        self.await_line("a", f"warning .*refused .*{self.public['new']}")
        self.await_line("b", f"warning .*does not accept .*{self.public['new']}")
        self.start_with("c", "new", ["new"])
        self.await_line("a", f"warning .*expects another key .*{self.public['old']}")
        self.await_line("c", f"may not have the key {self.public['new']}")

    def test_a_caller_finds_the_key_to_which_a_running_node_has_changed(self):
        self.start_with("a", "old", ["old", "new"])
        self.update("a", "new", ["old", "new"], f"uses the key {self.public['new']}")
        self.start_with("b", "new", ["old", "new"])
        self.wait_up("b", 2)


class Rotation(KeyFixture):
    def start_cluster(self, settings):
        for name in "abc":
            self.start_member(name, {**self.mount(name, "old", ["old"]), **settings})
            self.order(name, "load")
        self.await_places("counters", "abc")
        self.assert_no_failure()

    def rotate(self, groups, old, new):
        for key, listed in (old, [new, old]), (new, [old, new]), (new, [new]):
            for names in groups:
                self.update(names, key, listed)
                self.assert_no_failure()

    def test_no_ask_fails_while_a_shared_key_changes_on_one_node_after_another(self):
        self.start_cluster({"remote.unix-socket": "off"})
        self.rotate(["a", "b", "c"], "old", "new")
        self.start_member("d", self.mount("d", "new", ["new"]))
        self.await_places("counters", "abcd")
        self.assert_no_failure()

    def test_no_ask_fails_while_a_shared_key_changes_on_all_nodes_at_once(self):
        self.start_cluster({})
        self.rotate(["abc"], "old", "new")
        self.rotate(["abc"], "new", "old")

    def test_files_that_are_incomplete_or_come_too_early_change_nothing(self):
        self.start_cluster({})
        for file, size, line in ("list", 30, "is not a public key"), ("list", 0, "is empty"), ("key", 30, "no secret"):
            self.mount("a", "old", ["old"])
            (self.folder / "a.volume" / file).chmod(0o600)
            os.truncate(self.folder / "a.volume" / file, size)
            self.await_line("a", line)
            self.assert_no_failure()
        self.update("a", "new", ["old"], "keeps its key")
        self.assert_no_failure()


if __name__ == "__main__":
    unittest.main()
