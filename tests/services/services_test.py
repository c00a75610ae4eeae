"""Motet in net/http, Spring Boot and FastAPI, with the SDKs of OpenTelemetry: services_test.py BUILD

Each service gets its HTTP port and the path of the next service's clerk as arguments, and settings from MOTET_*.

  GET /order   starts the span "LANGUAGE request", adds the baggage "customer", and asks the clerk of the service
  GET /slow    prints "under way", waits for a line on standard input, and continues as /order

The clerk annotates its current span, starts the span "LANGUAGE query", and asks the next clerk. The last one replies
with the baggage. A service prints "clerk PATH" at its start, "span TRACE ID PARENT NAME" for each span of its
SDK, and its log.
"""

import concurrent.futures
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.parse
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
TOOLS = HERE.parent.parent / "build/tools"
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
MADE = BUILD / "services"
PATIENCE = 120  # seconds
CUSTOMER = "Ada L. + Zo\u00eb, a=b; 100%"

AGENT = "io.opentelemetry.javaagent:opentelemetry-javaagent:2.34.0"
CLASS_PATH = f"{BUILD}/java/lib/*:{MADE}/lib/*:{MADE}"
COMMANDS = {
    "go": [MADE / "service"],
    "java": [
        "java",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "--enable-native-access=ALL-UNNAMED",
        "-cp",
        CLASS_PATH,
        "shop.Service",
    ],
    "python": [sys.executable, "-B", HERE / "python/service.py"],
}
# A line of the engine in the format of each logger.
LOGGED = {
    "go": r'"level":"INFO","msg":"listening at .*"category":"remote"',
    "java": r" INFO .* dev\.motet +: motet: listening at",
    "python": r"INFO:motet:motet: listening at",
}


def setUpModule():
    subprocess.run(["go", "build", "-o", MADE / "service", "."], cwd=HERE / "go", check=True)
    subprocess.run(["rm", "-rf", MADE / "lib"], check=True)
    subprocess.run(
        ["mvn", "--quiet", "--batch-mode", f"-DoutputDirectory={MADE}/lib", "validate", "dependency:copy-dependencies"],
        cwd=HERE / "java",
        check=True,
    )
    subprocess.run(["javac", "-parameters", "-cp", CLASS_PATH, "-d", MADE, *HERE.glob("java/*.java")], check=True)


class Service:
    def __init__(self, language, folder, next_clerk=""):
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        self.file = folder / language
        environment = {
            **os.environ,
            "PYTHONPATH": f"{BUILD}/python:{TOOLS}/python",
            "PYTHONUNBUFFERED": "1",
            "MOTET_REMOTE__HOST": "127.0.0.1",
            "MOTET_TRACE__EXPORT": "file",
            "MOTET_TRACE__FILE": str(folder / "spans"),
        }
        with self.file.open("w") as output:
            command = [*COMMANDS[language], str(self.port), next_clerk]
            self.process = subprocess.Popen(
                command, env=environment, stdin=subprocess.PIPE, stdout=output, stderr=output
            )

    def output(self):
        return self.file.read_text(errors="replace")

    def wait_for(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not (result := condition()):
            assert self.process.poll() is None and time.monotonic() < deadline, self.output()
            time.sleep(0.02)
        return result

    def find(self, pattern):
        return self.wait_for(lambda: re.search(pattern, self.output()))

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def get(self, path):
        url = f"http://127.0.0.1:{self.port}{path}?customer={urllib.parse.quote(CUSTOMER)}"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=PATIENCE) as response:
            return response.read().decode()

    def kill(self):
        self.process.kill()
        self.process.communicate()


class Services(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="motet-services-")))

    def start(self, language, next_clerk=""):
        service = Service(language, self.folder, next_clerk)
        self.addCleanup(service.kill)
        service.wait_for(service.listens)
        return service

    def spans_of_motet(self):
        lines = (self.folder / "spans").read_text().splitlines()
        return [span for line in lines for span in json.loads(line)["resourceSpans"][0]["scopeSpans"][0]["spans"]]

    def check_annotations(self, span):
        """Returns the language that has made them."""

        def values(owner):
            return {each["key"]: each["value"] for each in owner["attributes"]}

        cents, own = {"intValue": "5"}, values(span)
        sizes = {"arrayValue": {"values": [{"intValue": "1"}, {"intValue": "2"}]}}
        self.assertEqual(
            [own.get(key) for key in ("cents", "share", "gift", "sizes")],
            [cents, {"doubleValue": 1}, {"boolValue": True}, sizes],
        )
        priced, recorded = span["events"]
        self.assertEqual((priced["name"], priced["timeUnixNano"], values(priced)), ("priced", "123", {"cents": cents}))
        self.assertEqual(values(recorded)["exception.message"], {"stringValue": "no coupon"})
        self.assertEqual([int(link["spanId"], 16) for link in span["links"]], [2])
        self.assertEqual(span["status"], {"code": 2, "message": "sold out"})
        return own["language"]["stringValue"]

    def spans(self, services):
        """Returns (trace, parent, name) of the spans of Motet and of the SDKs, by their ids."""
        spans = {}
        for span in self.spans_of_motet():
            spans[span["spanId"]] = span["traceId"], span.get("parentSpanId"), span["name"]
        for service in services:
            for trace, own, parent, name in re.findall(
                r"^span (\w+) (\w+) (\w+) (.*)$", service.output(), re.MULTILINE
            ):
                spans[own] = trace, parent, name
        return spans

    def end_during_a_request(self, service):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            response = pool.submit(service.get, "/slow")
            try:
                service.find("under way")
                service.process.terminate()
                service.wait_for(lambda: not service.listens())
            finally:
                service.process.communicate(b"\n", PATIENCE)
            self.assertIsNone(response.exception(), service.output())
            self.assertEqual(response.result(), CUSTOMER)
        self.assertIn("shutdown begins, reason actor-system-terminate", service.output())

    def test_requests_pass_all_languages_and_end_well(self):
        services, clerk = {}, ""
        for language in ("python", "java", "go"):
            services[language] = self.start(language, clerk)
            clerk = services[language].find(r"clerk (\S+)\n")[1]
            services[language].find(LOGGED[language])
        self.assertEqual(services["go"].get("/order"), CUSTOMER)
        for service in reversed(services.values()):
            self.end_during_a_request(service)

        runs = [span for span in self.spans_of_motet() if span["name"] == "process shop.Order"]
        self.assertEqual({self.check_annotations(run) for run in runs}, services.keys())
        spans = self.spans(services.values())

        def chain(own):
            trace, parent, name = spans[own]
            self.assertEqual(trace, spans.get(parent, [trace])[0])
            return [name] if parent == "0" * 16 else [*chain(parent), name]

        order = ["call shop.Order", "process shop.Order"]
        python = [*order, "python query"]
        java = [*order, "java query", *python]
        go = [*order, "go query", *java]
        self.assertCountEqual(
            [chain(own) for own, (_, _, name) in spans.items() if name == "python query"],
            [["go request", *go], ["go request", *go], ["java request", *java], ["python request", *python]],
        )

    def test_the_java_agent_exports_what_a_handler_puts_on_its_span(self):
        fetch = [
            "mvn",
            "--quiet",
            "--batch-mode",
            f"-DoutputDirectory={MADE}",
            "-Dmdep.stripVersion",
            "dependency:copy",
        ]
        subprocess.run([*fetch, f"-Dartifact={AGENT}"], cwd=HERE / "java", check=True)
        environment = {f"OTEL_{signal}_EXPORTER": "none" for signal in ("LOGS", "METRICS")} | {
            "OTEL_TRACES_EXPORTER": "logging-otlp",
            "MOTET_TRACE__EXPORT": "file",
            "MOTET_TRACE__FILE": str(self.folder / "spans"),
        }
        command = ["java", f"-javaagent:{MADE}/opentelemetry-javaagent.jar", *COMMANDS["java"][1:-1], "shop.WithAgent"]
        done = subprocess.run(command, env=os.environ | environment, capture_output=True, text=True, timeout=PATIENCE)
        self.assertEqual(done.returncode, 0, done.stderr)
        own = {span["name"]: span for span in self.spans_of_motet()}
        batches = [json.loads(line) for line in re.findall(r'{"resource".*', done.stderr)]
        spans = [span for batch in batches for scope in batch["scopeSpans"] for span in scope["spans"]]
        (noted,) = [span for span in spans if "acme" in str(span["attributes"])]
        for child in noted, own["call shop.Echo"]:
            self.assertEqual(child["parentSpanId"], own["process shop.Order"]["spanId"])


if __name__ == "__main__":
    unittest.main()
