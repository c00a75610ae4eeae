"""Runs two servers of examples/language-model. An answer gets a second tab, and another one is stopped. Then, under
load, the servers meet a sick worker, bad requests, a new model and a rolling restart. Only the sick worker may cut a
good answer.

Usage: language_model_test.py BUILD [--stand-in]. The stand-in replaces PyTorch and the model, and needs no download.
"""

import contextlib
import dataclasses
import functools
import http.client
import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import time
import urllib.parse
from multiprocessing.pool import ThreadPool

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/durable"))
from postgres import state_and_parent  # noqa: E402

EXAMPLE = ROOT / "examples/language-model"
BUILD = pathlib.Path(sys.argv[1]).resolve()
OUT = BUILD / "language-model"
HAS_STAND_IN = "--stand-in" in sys.argv
PORT = 21090
CLIENTS = 4
QUESTIONS = "Tell me a story.", "What is the capital of France?", "And of Italy?"
TOKENS = 4  # of each answer


def wait_until(condition, what):
    deadline = time.monotonic() + 300
    while not (result := condition()):
        assert time.monotonic() < deadline, f"timeout while waiting for {what}"
        time.sleep(0.2)
    return result


def install_libraries():
    """Installs the requirements of the example, for this process and its children."""
    OUT.mkdir(exist_ok=True)
    folders = [f"{BUILD}/python", f"{ROOT}/tests/search/stand_in" if HAS_STAND_IN else f"{OUT}/python"]
    if not HAS_STAND_IN:
        make = "make", "-s", "-C", OUT, "-f", ROOT / "examples/search/Makefile"
        subprocess.run([*make, f"VPATH={EXAMPLE}", "python/requirements.txt"], check=True)
        sys.dont_write_bytecode = False  # the workers start much faster when the libraries have been compiled
    os.environ["PYTHONPATH"] = ":".join(folders)
    os.environ["OMP_NUM_THREADS"] = "1"  # as in the workers, so that the expected answers have the same rounding
    sys.path[:0] = folders


def build():
    install_libraries()
    (OUT / "go.work").write_text(f"go 1.19\n\nuse {ROOT}/bindings/go\n")
    os.environ |= {
        "PATH": f"/usr/bin:{os.environ['PATH']}",
        "GOWORK": f"{OUT}/go.work",
        "PKG_CONFIG_PATH": f"{BUILD}/pkgconfig",
        "CGO_LDFLAGS": f"-g -O2 -Wl,-rpath,{BUILD}/capi",
    }
    subprocess.run(["go", "build", "-o", OUT / "server", EXAMPLE / "server.go"], check=True)


def make_models():
    """Makes the folders v1 and v2. They have the same weights, but v2 reads positions differently."""
    from huggingface_hub import snapshot_download

    source = snapshot_download("HuggingFaceTB/SmolLM2-135M-Instruct", allow_patterns=["*.json", "*.safetensors"])
    for name, changes in ("v1", {}), ("v2", {"rope_theta": 1000}):
        shutil.copytree(source, name, copy_function=os.symlink)
        config = pathlib.Path(name, "config.json")
        values = json.loads(config.read_text())
        config.unlink()
        config.write_text(json.dumps(values | changes))


@functools.cache
def load(name):
    from transformers import AutoModelForCausalLM, AutoTokenizer

    return AutoModelForCausalLM.from_pretrained(name, dtype="float32"), AutoTokenizer.from_pretrained(name)


@functools.cache
def expected(name, history, question):
    """Greedy decoding is repeatable, so any other answer was cut or mixed up. The history has questions and answers."""
    model, tokenizer = load(name)
    roles = itertools.chain(["system"], itertools.cycle(["user", "assistant"]))
    chat = [{"role": next(roles), "content": text} for text in ("Be brief.", *history, question)]
    if HAS_STAND_IN:
        ids = tokenizer.apply_chat_template(chat, add_generation_prompt=True)["input_ids"]
        for _ in range(TOKENS):
            ids.append(model.next_token(ids))
        return tokenizer.decode(ids[-TOKENS:])
    prompt = tokenizer.apply_chat_template(chat, add_generation_prompt=True, return_tensors="pt")
    (ids,) = model.generate(**prompt, do_sample=False, max_new_tokens=TOKENS)
    return tokenizer.decode(ids[prompt["input_ids"].shape[1] :], skip_special_tokens=True)


class Server:
    def __init__(self, number):
        self.name, self.port, self.process = f"server-{number}", PORT + number, None

    def start(self, model):
        settings = {
            "MOTET_CLUSTER__URL": "sqlite:chat.db",
            "MOTET_CONTROL__SOCKET": f"{self.name}.sock",
            # The test holds loads back, and the import of PyTorch alone can take a minute on a busy machine.
            'MOTET_ACTOR__DEPLOYMENT__"/MODELS"__PROCESS__START_TIMEOUT': "5m",
        }
        with open(f"{self.name}.log", "a") as log:
            self.process = subprocess.Popen(
                [OUT / "server", f"127.0.0.1:{self.port}"],
                env=os.environ | settings | {"MODEL": model, "TOKENS": str(TOKENS)},
                stdout=log,
                stderr=log,
                process_group=0,
            )

    def stop(self):
        workers = self.workers()
        self.terminate()
        self.wait(workers)

    def terminate(self):
        """Signals the process group. Also signals the workers, which may have their own, as systemd does."""
        workers = self.workers()
        os.killpg(self.process.pid, signal.SIGTERM)
        for worker in workers:
            with contextlib.suppress(ProcessLookupError):
                os.kill(worker, signal.SIGTERM)

    def wait(self, workers):
        assert self.process.wait(300) == 0, self.name
        wait_until(lambda: all(state_and_parent(worker)[0] == "Z" for worker in workers), "the end of the workers")

    def close(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def workers(self):
        processes = filter(str.isdigit, os.listdir("/proc"))
        return {int(name) for name in processes if state_and_parent(name)[1] == self.process.pid}

    def motet(self, command, *arguments):
        line = [BUILD / "cli/motet", command, "--socket", f"{self.name}.sock", *arguments]
        return subprocess.run(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)

    def is_ready(self):
        assert self.process.poll() is None, f"{self.name} has ended"
        return self.motet("ready").returncode == 0 and len(self.workers() & set(loads())) == 2

    def partitions(self):
        """Returns how many partitions each member runs."""
        nodes = json.loads(self.motet("top", "--json").stdout)["nodes"]
        return [sum(len(group["here"]) for group in node.get("partitions", [])) for node in nodes]


def notes(name):
    """Returns the process ids in a file of breakable_model.py."""
    return [int(line) for line in pathlib.Path(name).read_text().split()]


def loads():
    return notes("loads")


@contextlib.contextmanager
def pause():
    """Makes each answer wait after its second token."""
    pathlib.Path("paused").write_text("")
    pathlib.Path("pause").touch()
    yield
    os.remove("pause")


def events(response):
    """Yields the id and the value of each server-sent event."""
    while (line := response.readline()).startswith(b"id: "):
        yield int(line[4:]), json.loads(response.readline().removeprefix(b"data: "))
        response.readline()


def take(stream, count):
    return list(itertools.islice(stream, count))


def line(role, text, status="whole"):
    return {"Role": role, "Text": text, "Status": status}


@dataclasses.dataclass
class Turn:
    question: str
    answer: dict[str, str]  # its line
    models: set[str]  # those that may have given the answer


class Scenario:
    def __init__(self, servers):
        self.servers, self.order = servers, itertools.count()
        self.models = {"v1"}
        self.conversations = {}  # the turns of each
        self.answers = [0] * CLIENTS
        self.has_sick_worker = False
        self.tasks = []

    @contextlib.contextmanager
    def request(self, method, path, after=0, **fields):
        """Like a load balancer, it takes turns, and passes over a server that takes no requests."""
        first = next(self.order) % 2
        for server in self.servers[first], self.servers[1 - first]:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.port, timeout=300)) as connection:
                try:
                    target = f"/{path}?{urllib.parse.urlencode(fields)}"
                    connection.request(method, target, headers={"Last-Event-ID": after})
                    response = connection.getresponse()
                except ConnectionError:
                    continue
                yield response
                return
        raise AssertionError("no server takes requests")

    def post(self, path, chat, **fields):
        """Repeats the request with the same id, because a server that closes can fail it."""
        key = next(self.order)

        def is_accepted():
            with self.request("POST", path, chat=chat, id=key, **fields) as response:
                return response.status == 200

        wait_until(is_accepted, f"{path} in {chat}")

    def lines(self, chat, after, count):
        """Resumes as a browser does, if the stream ends."""
        found = []

        def has_all():
            with self.request("GET", "lines", after + len(found), chat=chat) as response:
                with contextlib.suppress(ConnectionError, http.client.IncompleteRead):
                    found.extend(itertools.islice(events(response), count - len(found)))
            return len(found) == count

        wait_until(has_all, f"the lines of {chat}")
        assert [number for number, _ in found] == list(range(after + 1, after + count + 1)), (chat, found)
        return [value for _, value in found]

    def say(self, chat, question):
        had_sick_worker, models = self.has_sick_worker, self.models
        turns = self.conversations.setdefault(chat, [])
        self.post("say", chat, text=question)
        (answer,) = self.lines(chat, 2 * len(turns) + 1, 1)
        assert answer["Status"] == "whole" or had_sick_worker or self.has_sick_worker, (chat, answer)
        turns.append(Turn(question, answer, models | self.models))

    def talk(self, client, ending):
        while True:
            chat = f"client-{client}-{next(self.order)}"
            for question in QUESTIONS:
                if ending.is_set():
                    return
                self.say(chat, question)
                self.answers[client] += 1

    @contextlib.contextmanager
    def clients(self):
        """At its end, each question has its answer."""
        ending, pool = threading.Event(), ThreadPool(CLIENTS)  # its threads do not delay the exit after a failure
        self.tasks = [pool.apply_async(self.talk, [client, ending]) for client in range(CLIENTS)]
        try:
            self.progress()
            yield
        finally:
            ending.set()
        while self.tasks:
            self.tasks.pop().get()

    def wait_until(self, condition, what):
        def check():
            for task in self.tasks:
                assert not task.ready(), task.get()
            return condition()

        return wait_until(check, what)

    def progress(self):
        """Waits until each client has begun and finished a turn."""
        goals = [count + 2 for count in self.answers]
        self.wait_until(lambda: all(map(int.__ge__, self.answers, goals)), "the clients")

    def wait_for_cluster(self):
        for server in self.servers:
            self.wait_until(server.is_ready, server.name)
        self.wait_until(lambda: self.servers[0].partitions() == [128, 128], "half of the partitions on each server")

    @contextlib.contextmanager
    def same_workers(self):
        def workers():
            return [server.workers() for server in self.servers], loads()

        before = workers()
        yield
        self.progress()
        assert workers() == before, (before, workers())

    def second_tab(self):
        """Consecutive requests go to different servers."""
        with contextlib.ExitStack() as tabs:
            with pause():
                self.post("say", "tabs", text=QUESTIONS[0])
                first = events(tabs.enter_context(self.request("GET", "answer", chat="tabs")))
                beginning = take(filter(any, first), 2)
                second = events(tabs.enter_context(self.request("GET", "answer", chat="tabs")))
                assert take(second, 2) == beginning
                assert self.lines("tabs", 0, 1) == [line("user", QUESTIONS[0])]
            answer = expected("v1", (), QUESTIONS[0])
            assert self.lines("tabs", 1, 1) == [line("assistant", answer)]
            for tab in first, second:  # the end of the progress can overtake its last words, which the line has
                words = beginning + list(itertools.takewhile(any, tab))
                assert [position for position, _ in words] == list(range(1, len(words) + 1)), words
                assert answer.startswith("".join(word for _, word in words)), (answer, words)

    def stop_button(self):
        with pause():
            self.post("say", "stop", text=QUESTIONS[0])
            with self.request("GET", "answer", chat="stop") as response:
                words = events(response)
                half = "".join(word for _, word in take(filter(any, words), 2))
                self.post("stop", "stop")
                assert next(words) == (0, "")
            assert self.lines("stop", 1, 1) == [line("assistant", half, "cut")]
        self.post("stop", "stop")  # Neither this nor the end of the model may add a line.
        self.conversations["stop"] = [Turn(QUESTIONS[0], line("assistant", half, "cut"), {"v1"})]
        self.say("stop", QUESTIONS[1])

    def bad_requests(self):
        with self.same_workers():
            for number in range(20):
                self.post("say", f"bad-{number}", text="poison")
            for number in range(20):
                assert self.lines(f"bad-{number}", 1, 1) == [line("assistant", "", "cut")]

    def sick_worker(self):
        server, other = self.servers
        before, count = server.workers(), len(loads())
        sick = min(before)
        self.has_sick_worker = True
        pathlib.Path(f"broken-{sick}").touch()

        def find_problem():
            problems = json.loads(other.motet("stuck", "--json").stdout)["problems"]
            return [each["text"] for each in problems if each["kind"] == "sick"]

        (problem,) = self.wait_until(find_problem, "the console to name the sick worker")
        assert str(sick) in problem, problem
        self.wait_until(lambda: sick not in server.workers() and server.is_ready(), "its successor")
        self.has_sick_worker = False
        self.progress()
        assert server.workers() & before == before - {sick} and len(loads()) == count + 1, loads()

    def model_that_cannot_start(self):
        """Its libraries are missing."""
        with self.same_workers():
            result = self.servers[0].motet("replace", "/user/models", "--env", "PYTHONPATH=.")
            assert result.returncode == 1 and "cannot start" in result.stdout, result

    def new_model(self):
        server, before = self.servers[0], self.servers[0].workers()
        self.models = {"v1", "v2"}
        result = server.motet("replace", "/user/models", "--env", "MODEL=v2")
        assert result.returncode == 0, result
        assert len(server.workers()) == 2 and not server.workers() & before, (before, server.workers())

    def rolling_restart(self):
        """Begins with the server that has the old model, so that all later answers must come from the new one."""
        for server, other in self.servers[::-1], self.servers:
            workers = server.workers()
            with pause():  # The server must end its answers although its chats have moved.
                self.wait_until(lambda workers=workers: workers & set(notes("paused")), "an answer to pause")
                server.terminate()
                self.wait_until(lambda other=other: 256 in other.partitions(), "the move of all chats")
                assert server.process.poll() is None, "the server has not waited for its answer"
            server.wait(workers)
            self.models = {"v2"}
            pathlib.Path("hold").touch()
            server.start("v2")
            self.wait_until(lambda other=other: other.motet("members").stdout.split().count("up") == 2, "the join")
            self.progress()
            assert sorted(other.partitions()) == [0, 256], "a server without a model has taken conversations"
            os.remove("hold")
            self.wait_for_cluster()
            self.progress()

    def check_histories(self):
        """Both servers have restarted since most of these turns, so the histories come from the store."""
        for chat, turns in self.conversations.items():
            told = [each for turn in turns for each in (line("user", turn.question), turn.answer)]
            assert self.lines(chat, 0, len(told)) == told, chat

    def check_answers(self):
        for chat, turns in self.conversations.items():
            history = ()
            for turn in turns:
                text, wholes = turn.answer["Text"], [expected(each, history, turn.question) for each in turn.models]
                is_cut = turn.answer["Status"] == "cut"
                assert any(whole.startswith(text) if is_cut else whole == text for whole in wholes), (chat, turn)
                history += turn.question, text
        print(f"All {sum(self.answers)} answers of {len(self.conversations)} conversations are right, and stored.")

    def measure(self, *steps):
        for step in steps:
            start, answers = time.monotonic(), sum(self.answers)
            step()
            print(
                f"{step.__name__}: {sum(self.answers) - answers} answers in {time.monotonic() - start:.0f} s",
                flush=True,
            )

    def run(self):
        for server in self.servers:
            server.start("v1")
        self.wait_for_cluster()
        self.measure(self.second_tab, self.stop_button)
        with self.clients():
            self.measure(self.sick_worker, self.bad_requests, self.model_that_cannot_start, self.new_model)
        begun, answers = len(notes("begun")), sum(self.answers)
        with self.clients():
            self.measure(self.rolling_restart)
        assert len(notes("begun")) - begun == sum(self.answers) - answers, "an answer has begun twice"
        self.check_histories()
        for server in self.servers:
            server.stop()
        self.check_answers()


def main():
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers end with the test
    build()
    folder = OUT / "test"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    os.chdir(folder)
    print(f"The logs are in {folder}.", flush=True)
    if not HAS_STAND_IN:
        make_models()
    assert expected("v1", (), QUESTIONS[0]) != expected("v2", (), QUESTIONS[0])
    for name in "loads", "begun":
        pathlib.Path(name).touch()
    pathlib.Path("model.py").symlink_to(ROOT / "tests/search/breakable_model.py")
    with contextlib.closing(Server(0)) as first, contextlib.closing(Server(1)) as second:
        Scenario([first, second]).run()


if __name__ == "__main__":
    main()
