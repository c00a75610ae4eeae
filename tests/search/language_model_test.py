"""Runs two servers and two models of examples/apps/language-model. An answer gets a second tab, and another one is
stopped. Then, under load, they meet a broken model, bad requests, and rolling restarts of the servers and of the
models. None of these may cut a good answer.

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
EXAMPLE = ROOT / "examples/apps/language-model"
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
        make = "make", "-s", "-C", OUT, "-f", ROOT / "examples/apps/search/Makefile"
        subprocess.run([*make, f"VPATH={EXAMPLE}", "python/requirements.txt"], check=True)
        sys.dont_write_bytecode = False  # the models start much faster when the libraries have been compiled
    os.environ["PYTHONPATH"] = ":".join(folders)
    os.environ["OMP_NUM_THREADS"] = "1"  # as in model.py, so that the expected answers have the same rounding
    sys.path[:0] = folders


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


def motet(*arguments):
    return subprocess.run([BUILD / "cli/motet", *arguments], capture_output=True, text=True, timeout=300)


class Node:
    def __init__(self, name):
        self.name, self.process = name, None

    def run(self, *arguments, **variables):
        environment = os.environ | variables | {"MOTET_CONTROL__SOCKET": f"{self.name}.sock"}
        with open(f"{self.name}.log", "a") as log:
            self.process = subprocess.Popen([sys.executable, "-B", *arguments], env=environment, stdout=log, stderr=log)

    def is_ready(self):
        assert self.process.poll() is None, f"{self.name} has ended"
        return motet("ready", "--socket", f"{self.name}.sock").returncode == 0

    def wait(self):
        """After its shutdown, uvicorn ends itself with the signal that it has received."""
        assert self.process.wait(300) in (0, -signal.SIGTERM), self.name

    def close(self):
        if self.process:
            self.process.kill()
            self.process.wait()


class Server(Node):
    def __init__(self, number):
        super().__init__(f"server-{number}")
        self.port = PORT + number

    def start(self):
        options = f"--app-dir={EXAMPLE}", f"--port={self.port}", "--timeout-graceful-shutdown=1"
        self.run("-m", "uvicorn", "server:app", *options)


class Model(Node):
    def start(self, version):
        self.run(ROOT / "tests/search/breakable_model.py", MODEL=version, TOKENS=str(TOKENS))


def partitions():
    """Returns how many partitions each member runs that has any."""
    nodes = json.loads(motet("top", "--json").stdout or "{}").get("nodes", [])
    return list(filter(None, (sum(len(group["here"]) for group in node.get("partitions", [])) for node in nodes)))


def notes(name):
    """Returns the process ids in a file of breakable_model.py."""
    return [int(line) for line in pathlib.Path(name).read_text().split()]


@contextlib.contextmanager
def pause():
    """Makes each answer wait after its second token."""
    pathlib.Path("paused").write_text("")
    pathlib.Path("pause").touch()
    yield
    os.remove("pause")


def events(response):
    """Yields the id or else the kind, and the value of each server-sent event."""
    fields = {}
    for text in response:
        name, _, value = text.decode().partition(": ")
        fields[name] = value
        if text == b"\n" and "data" in fields:
            name = int(fields["id"].partition(".")[0]) if "id" in fields else fields["event"].strip()
            yield name, json.loads(fields.pop("data"))


def first_words(answer):
    """Returns the first two words in the events of an answer."""
    assert next(answer) == ("begin", "")
    return take(answer, 2)


def take(stream, count):
    return list(itertools.islice(stream, count))


def line(role, text, status="whole"):
    return {"role": role, "content": text, "status": status}


@dataclasses.dataclass
class Turn:
    question: str
    answer: dict[str, str]  # its line
    versions: set[str]  # of the models that may have given the answer


class Scenario:
    def __init__(self, servers, models):
        self.servers, self.models, self.order = servers, models, itertools.count()
        self.versions = {"v1"}
        self.conversations = {}  # the turns of each
        self.answers = [0] * CLIENTS
        self.tasks = []

    @contextlib.contextmanager
    def request(self, method, path, chat, after=0, **fields):
        """Like a load balancer, it takes turns, and passes over a server that takes no requests."""
        first = next(self.order) % 2
        for server in self.servers[first], self.servers[1 - first]:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.port, timeout=300)) as connection:
                try:
                    target = f"/{chat}/{path}?{urllib.parse.urlencode(fields)}"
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
            with self.request("POST", path, chat, id=key, **fields) as response:
                return response.status == 200

        wait_until(is_accepted, f"{path} in {chat}")

    def lines(self, chat, after, count):
        """Resumes as a browser does, if the stream ends."""
        found = []

        def has_all():
            with self.request("GET", "lines", chat, after + len(found)) as response:
                with contextlib.suppress(ConnectionError, http.client.IncompleteRead):
                    found.extend(itertools.islice(events(response), count - len(found)))
            return len(found) == count

        wait_until(has_all, f"the lines of {chat}")
        assert [number for number, _ in found] == list(range(after + 1, after + count + 1)), (chat, found)
        return [value for _, value in found]

    def say(self, chat, question):
        versions = self.versions
        turns = self.conversations.setdefault(chat, [])
        self.post("say", chat, text=question)
        (answer,) = self.lines(chat, 2 * len(turns) + 1, 1)
        assert answer["status"] == "whole", (chat, answer)
        turns.append(Turn(question, answer, versions | self.versions))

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
        self.wait_until(lambda: all(map(int.__ge__, self.answers, goals, strict=True)), "the clients")

    def wait_for_cluster(self):
        for node in *self.servers, *self.models:
            self.wait_until(node.is_ready, node.name)
        self.wait_until(lambda: partitions() == [128, 128], "half of the partitions on each server")

    def second_tab(self):
        """Consecutive requests go to different servers."""
        with contextlib.ExitStack() as tabs:
            with pause():
                self.post("say", "tabs", text=QUESTIONS[0])
                first = events(tabs.enter_context(self.request("GET", "answer", "tabs")))
                beginning = first_words(first)
                second = events(tabs.enter_context(self.request("GET", "answer", "tabs")))
                assert first_words(second) == beginning
                assert self.lines("tabs", 0, 1) == [line("user", QUESTIONS[0])]
            answer = expected("v1", (), QUESTIONS[0])
            assert self.lines("tabs", 1, 1) == [line("assistant", answer)]
            for tab in first, second:  # the end of the progress can overtake its last words, which the line has
                words = beginning + list(itertools.takewhile(lambda event: event[0] != "end", tab))
                assert {kind for kind, _ in words} == {"item"}, words
                assert answer.startswith("".join(word for _, word in words)), (answer, words)

    def stop_button(self):
        with pause():
            self.post("say", "stop", text=QUESTIONS[0])
            with self.request("GET", "answer", "stop") as response:
                words = events(response)
                half = "".join(word for _, word in first_words(words))
                self.post("stop", "stop")
                assert next(words) == ("end", "")
            assert self.lines("stop", 1, 1) == [line("assistant", half, "cut")]
        self.post("stop", "stop")  # Neither this nor the end of the model may add a line.
        self.conversations["stop"] = [Turn(QUESTIONS[0], line("assistant", half, "cut"), {"v1"})]
        self.say("stop", QUESTIONS[1])

    def bad_requests(self):
        for number in range(20):
            self.post("say", f"bad-{number}", text="poison")
        for number in range(20):
            assert self.lines(f"bad-{number}", 1, 1) == [line("assistant", "", "cut")]
        self.progress()

    def broken_model(self):
        """The other model must take over the attempts that fail."""
        pid = self.models[0].process.pid
        count = notes("begun").count(pid)
        pathlib.Path(f"broken-{pid}").touch()
        self.wait_until(lambda: notes("begun").count(pid) >= count + 3, "the broken model to fail")
        self.progress()
        os.remove(f"broken-{pid}")

    def wait_for_paused_answer(self, model):
        self.wait_until(lambda: model.process.pid in notes("paused"), "an answer to pause")

    def restart_servers(self):
        for server in self.servers:
            with pause():  # The chats must move although their answers are under way.
                for model in self.models:
                    self.wait_for_paused_answer(model)
                server.process.terminate()
                server.wait()
                self.wait_until(lambda: partitions() == [256], "the move of all chats")
            server.start()
            self.wait_for_cluster()
            self.progress()

    def replace_models(self):
        self.versions = {"v1", "v2"}
        for model in self.models:
            with pause():
                self.wait_for_paused_answer(model)
                model.process.terminate()
                self.wait_until(lambda model=model: not model.is_ready(), "the model to begin its shutdown")
            model.wait()
            model.start("v2")
            self.wait_for_cluster()
        self.versions = {"v2"}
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
                text, wholes = (
                    turn.answer["content"],
                    [expected(each, history, turn.question) for each in turn.versions],
                )
                is_cut = turn.answer["status"] == "cut"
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
            server.start()
        for model in self.models:
            model.start("v1")
        self.wait_for_cluster()
        self.measure(self.second_tab, self.stop_button)
        with self.clients():
            self.measure(self.broken_model, self.bad_requests)
        begun, answers = len(notes("begun")), sum(self.answers)
        with self.clients():
            self.measure(self.restart_servers, self.replace_models)
        assert len(notes("begun")) - begun == sum(self.answers) - answers, "an answer has begun twice"
        self.check_histories()
        for node in *self.servers, *self.models:
            node.process.terminate()
            node.wait()
        self.check_answers()


def main():
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the nodes end with the test
    install_libraries()
    folder = OUT / "test"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    os.chdir(folder)
    print(f"The logs are in {folder}.", flush=True)
    if not HAS_STAND_IN:
        make_models()
    assert expected("v1", (), QUESTIONS[0]) != expected("v2", (), QUESTIONS[0])
    pathlib.Path("begun").touch()
    os.environ["MOTET_CLUSTER__URL"] = "sqlite:chat.db"
    servers, models = [Server(0), Server(1)], [Model("model-0"), Model("model-1")]
    try:
        Scenario(servers, models).run()
    finally:
        for node in *servers, *models:
            node.close()


if __name__ == "__main__":
    main()
