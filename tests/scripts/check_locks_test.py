"""scripts/check/locks with sources made for the test: it must report forbidden calls under a lock, and
data that is used without its lock, and accept the rest."""

import pathlib
import re
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SOURCE = """
#include "core/local/actor/system.h"
std::mutex mutex;
void send(motet::ActorRef &ref, motet::Envelope *message, const std::function<void()> &call) {
    {
        std::lock_guard lock(mutex);
        ref.deliver(message);
        ref.system().log().info("");
        call();
    }
    ref.deliver(message);
    call();
}"""
DATA = """
#include "core/base/lock_check.h"
struct Counter {
    std::mutex mutex;
    int count MOTET_GUARDED_BY(mutex) = 0;
    void add() MOTET_REQUIRES(mutex) { ++count; }
    void right() {
        std::lock_guard lock(mutex);
        add();
    }
    void wrong() {
        ++count;
        add();
    }
};"""


class CheckLocks(unittest.TestCase):
    def errors(self, text):
        with tempfile.NamedTemporaryFile("w", suffix=".cpp") as source:
            source.write(text)
            source.flush()
            run = subprocess.run([ROOT / "scripts/check/locks", source.name], capture_output=True, text=True)
        self.assertNotEqual(run.returncode, 0)
        return list(dict.fromkeys(re.findall(r":(\d+):\d+: error: (?:cannot )?(\w+ \w+ '[^']+')", run.stderr)))

    def test_names_what_is_called_under_a_lock(self):
        found = [("7", "call function 'deliver'"), ("8", "call function 'info'"), ("9", "call function 'operator()'")]
        self.assertEqual(self.errors(SOURCE), found)

    def test_names_data_that_is_used_without_its_lock(self):
        self.assertEqual(self.errors(DATA), [("12", "writing variable 'count'"), ("13", "calling function 'add'")])


if __name__ == "__main__":
    unittest.main()
