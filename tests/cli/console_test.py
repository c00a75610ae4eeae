"""The commands `motet top` and `motet stuck`: with real nodes, and with one whose snapshots a test makes up.

console_test.py MOTET
"""

import json
import os
import pty
import select
import signal
import socketserver
import subprocess
import sys
import termios
import threading
import unittest

from nodes import PATIENCE, Scratch, reserve_port, stop
from snapshots import HOSTILE, SNAPSHOT, with_each_value

SCREEN = """\
bank   2 problems   3 nodes   400 msg/s   2.0 failures/s   1.5 lost/s   01:00:00

PROBLEM      NODE
unreachable  10.0.0.3:2552 +1  it does not answer
stuck        10.0.0.1:2552     accounts/c17 has handled bank.Pay for 252 s

KEY  GROUP           PARTITION  NODE
c17  /user/accounts          3  10.0.0.1:2552

NODE           LANGUAGE  MOTET    STATUS       UPTIME  ACTORS  MSG/S   CPU  MEMORY  PAUSED  PARTITIONS
10.0.0.3:2552            unknown  unreachable
10.0.0.1:2552  go        0.2.0    up, leader      3 d    1000    200   12%   39 MB       -           2
10.0.0.2:2552  java      0.3.1    up             50 s    1000    200  150%  200 MB     3 s           1

CLASS     RELEASE  KEYS  HOSTS
accounts        1   75%  10.0.0.1:2552 10.0.0.2:2552
accounts        2   25%  10.0.0.3:2552

GROUP           ACTORS  MSG/S  WAITING  HANDLER P99  OLDEST  FAILURES/S
/user/accounts    2000    400     8412        30 ms   4 min         2.0

ACTOR         NODE           MSG/S  BUSY  WAITING  HANDLER
accounts/c17  10.0.0.1:2552      0  100%     8412  bank.Pay for 4 min

EARLIER  FROM      UNTIL
asks     00:10:00  00:15:00  9 of 9 asks to /user/accounts fail with TIMEOUT: accounts/a%2Fb: no answer

LOST FOR     NODE           TYPE        CAUSE         COUNT  LAST
/user/audit  10.0.0.1:2552  bank.Entry  MAILBOX_FULL      9  00:00:02

EVENT     NODE
00:00:02  10.0.0.2:2552  the second
00:00:01  10.0.0.1:2552  the first
"""
PROBLEMS = """\
unreachable: it does not answer
  node   motet.tcp://bank@10.0.0.3:2552
  node   motet.tcp://bank@10.0.0.4:2552

stuck: accounts/c17 has handled bank.Pay for 252 s
  node   motet.tcp://bank@10.0.0.1:2552
  actor  accounts/c17
  trace  4bf92f35
    main.pay
     bank.go:41
"""


class MadeUp(Scratch):
    def setUp(self):
        super().setUp()
        self.code, self.snapshot, self.commands = 0, SNAPSHOT, []

        def answer(connection, *_):
            self.commands.append(connection.recv(5000).decode())
            text = json.dumps(self.snapshot).encode()
            connection.sendall(b"%d %d\n%s" % (self.code, len(text), text))

        self.server = self.enterContext(socketserver.UnixStreamServer(str(self.folder / "node"), answer))
        threading.Thread(target=self.server.serve_forever, args=(0.01,)).start()
        self.addCleanup(self.server.shutdown)

    def run_command(self, *command):
        done = self.run_motet(*command, "--socket", "node", TZ="UTC")
        return done.returncode, done.stdout

    def test_top_adds_up_the_nodes(self):
        self.assertEqual(self.run_command("top", "--once", "c17"), (0, SCREEN))
        self.assertEqual(self.run_command("top"), (0, SCREEN))  # a pipe is not a terminal
        self.assertEqual(self.commands, ["snapshot c17\n", "snapshot\n"])
        self.assertEqual(self.ask("node", "top"), SNAPSHOT)

    def test_stuck_fails_while_there_are_problems(self):
        self.assertEqual(self.run_command("stuck"), (1, PROBLEMS))
        code, text = self.run_command("stuck", "--json")
        self.assertEqual((code, json.loads(text)), (1, {"problems": SNAPSHOT["problems"]}))
        self.snapshot = {**SNAPSHOT, "problems": []}
        self.assertEqual(self.run_command("stuck"), (0, "no problems\n"))
        self.assertEqual(self.ask("node", "stuck"), {"problems": []})

    def test_effects_are_listed_under_their_cause(self):
        effects = [{"kind": "backlog", "text": f"chats/{number} waits"} for number in range(7)]
        cause = {"kind": "store", "text": "it fails", "node": "one", "nodes": ["one"], "effects": effects}
        self.snapshot = {**SNAPSHOT, "problems": [cause]}
        listed = "".join(f"  effect backlog: chats/{number} waits\n" for number in range(5))
        self.assertEqual(
            self.run_command("stuck"),
            (1, f"store: it fails\n  node   one\n{listed}         and 2 more, which --json lists\n"),
        )
        self.assertRegex(self.run_command("top")[1], r"1 problem .*\n\n.*\nstore +one +it fails \(and 7 effects\)\n")

    def test_another_answer_does_not_count_as_healthy(self):
        for self.snapshot in [], {}, {"problems": None}:
            self.assertEqual(self.run_command("stuck"), (1, ""))
        self.assertEqual(self.run_motet("stuck", "--socket", "nowhere").returncode, 3)

    def test_texts_cannot_control_the_terminal(self):
        self.snapshot = with_each_value(SNAPSHOT, str, HOSTILE + "\n")
        for command in ["top"], ["stuck"], ["top", "--json"], ["stuck", "--json"]:
            text = self.run_command(*command)[1]
            self.assertTrue(text.replace("\n", "").isprintable(), text)
            self.assertIn("\\u009b2J\\u007f\\u202e" if "--json" in command else "\\x9b2J\\x7f\\u202e", text)
        self.assertEqual(self.ask("node", "top"), self.snapshot)

    def test_values_of_wrong_types_count_as_empty(self):
        for kind, value in (
            (str, {"a": []}),
            (str, None),
            (float, "text"),
            (float, 1e308),
            (float, -1),
            (list, 7),
            (list, [7, None]),
        ):
            self.snapshot = with_each_value(SNAPSHOT, kind, value)
            code, text = self.run_command("top")
            self.assertEqual((code, text.count("2 problems   3 nodes")), (0, 1), (kind, value))

    def watch(self):
        """Starts `motet top` in a terminal of 30 lines."""
        self.outside, self.inside = pty.openpty()
        self.addCleanup(os.close, self.outside)
        self.addCleanup(os.close, self.inside)
        termios.tcsetwinsize(self.inside, (30, 120))
        self.modes = termios.tcgetattr(self.inside)
        top = self.enterContext(
            subprocess.Popen(
                [sys.motet, "top", "--socket", self.folder / "node"],
                stdin=self.inside,
                stdout=self.inside,
                env={**os.environ, "TERM": "xterm"},
            )
        )
        self.addCleanup(top.kill)
        return top

    def read_until(self, text):
        output = b""
        while text.encode() not in output:
            self.assertTrue(select.select([self.outside], [], [], PATIENCE)[0], output)
            output += os.read(self.outside, 1 << 16)
        return output.decode(errors="replace")

    def check_restored(self, top):
        self.read_until("\033[?25h\033[?1049l")
        self.assertEqual((top.wait(PATIENCE), termios.tcgetattr(self.inside)), (0, self.modes))

    def test_top_follows_the_cluster_until_q(self):
        self.snapshot = {**SNAPSHOT, "nodes": SNAPSHOT["nodes"][1:2] * 100}
        top = self.watch()
        self.assertIn("the second", self.read_until("\033[30H"))  # long tables leave space for the last one
        self.snapshot = {**SNAPSHOT, "problems": []}
        self.read_until("no problems")
        (self.folder / "node").unlink()
        self.assertIn(
            "/user/accounts",
            self.read_until("not current: ").partition("not current: ")[2] + self.read_until("\033[30H"),
        )
        os.write(self.outside, b"q")
        self.check_restored(top)

    def test_top_shows_the_end_of_a_long_problem(self):
        self.snapshot = {**SNAPSHOT, "problems": [{"kind": "asks", "text": "word " * 40 + "cause"}]}
        self.watch()
        self.assertIn("cause", self.read_until("\033[30H"))

    def test_a_signal_restores_the_terminal(self):
        top = self.watch()
        self.read_until("2 problems")
        top.send_signal(signal.SIGINT)
        self.check_restored(top)


class Real(Scratch):
    def test_an_operator_sees_a_member_that_hangs(self):
        self.run_motet("keygen", "--authorized-keys", "nodes", "node=*")
        self.run_motet(
            "keygen", "--authorized-keys", "operators", "bob=*", "--client", "alice"
        )  # a key that only reads
        settings = {"remote.curve.key-file": "node.key", "remote.curve.authorized-keys-file": "nodes"}
        port = reserve_port(self)
        _, first = self.start_node("one", **settings, **{"control.operators-file": "operators", "control.port": port})
        self.ask("one", "join", first)
        two, second = self.start_node("two", **settings, **{"cluster.seed-nodes": first})
        self.wait_up("one", 2)
        remote = ["--node", f"127.0.0.1:{port}", "--key", "alice.key", "--node-key", "node.key.pub"]
        screen = self.run_motet("top", "--once", *remote).stdout
        for address in first, second:
            self.assertRegex(screen, rf"(?m)^{address.partition('@')[2]} +c +[0-9.]+ +up")
        stop(two)
        self.wait_for("one", lambda snapshot: second in [problem["node"] for problem in snapshot["problems"]], "top")
        done = self.run_motet("stuck", *remote)
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"  node   {second}\n", done.stdout)


if __name__ == "__main__":
    sys.motet = os.path.abspath(sys.argv.pop(1))
    unittest.main()
