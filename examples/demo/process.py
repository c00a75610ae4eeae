"""Runs one program, and keeps its output with the time of each line."""

import os
import signal
import subprocess
import threading
import time


class Failed(Exception):
    """An expected event did not happen. The text describes it."""


class Process:
    """A program of the cluster. Its standard output is kept. Standard error goes to
    <folder>/<name>.log."""

    def __init__(self, name, language, command, environment, folder):
        self.name, self.language = name, language
        self.lines = []
        self.log = folder / f"{name}.log"
        self.changed = threading.Condition()
        with open(self.log, "wb") as log:
            self.child = subprocess.Popen(
                command,
                env={**os.environ, **environment},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=log,
                start_new_session=True,
            )
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self):
        for line in self.child.stdout:
            with self.changed:
                self.lines.append((time.time(), line.decode(errors="replace").rstrip()))
                self.changed.notify_all()
        self.child.stdout.close()
        with self.changed:
            self.changed.notify_all()

    def find(self, prefix):
        """Returns the time and text of the first line that starts with prefix; None if there is
        none."""
        with self.changed:
            return next(
                ((when, line) for when, line in self.lines if line.startswith(prefix)), None
            )

    def wait(self, prefix, seconds):
        """Waits for a line that starts with prefix. Returns its time and the text after the
        prefix."""
        deadline = time.monotonic() + seconds
        while True:
            found = self.find(prefix)
            if found:
                return found[0], found[1][len(prefix) :].strip()
            with self.changed:
                left = deadline - time.monotonic()
                if left <= 0 or not self.reader.is_alive():
                    how = f"within {seconds} s" if left <= 0 else "and has ended"
                    raise Failed(f"{self.name} did not say '{prefix}' {how}; {self.tail()}")
                self.changed.wait(min(left, 0.2))

    def wait_end(self, seconds):
        """Waits until the program ends by itself. Returns its exit code."""
        try:
            return self.child.wait(seconds)
        except subprocess.TimeoutExpired:
            raise Failed(f"{self.name} did not end within {seconds} s; {self.tail()}") from None

    def freeze(self):
        """Sends SIGSTOP: the program is paused, but its connections stay."""
        os.killpg(self.child.pid, signal.SIGSTOP)

    def kill(self):
        """Sends SIGKILL to the program and its children. Returns the time."""
        when = time.time()
        os.killpg(self.child.pid, signal.SIGKILL)
        self.child.wait()
        return when

    def stop(self, seconds=10):
        """Sends SIGTERM, and SIGKILL after this number of seconds. Returns the exit code."""
        if self.child.poll() is None:
            self.child.terminate()
            try:
                self.child.wait(seconds)
            except subprocess.TimeoutExpired:
                self.kill()
        return self.child.returncode

    def tail(self):
        text = self.log.read_text(errors="replace").splitlines()[-5:]
        return (
            f"its log {self.log} ends with:\n  " + "\n  ".join(text)
            if text
            else f"its log {self.log} is empty"
        )
