"""Sends one order through Python, Java and Go, and reads its trace from Jaeger: trace_test.py BUILD

Only the standard variables of OpenTelemetry tell the programs where their spans go. The test leaves a new picture for
docs/tracing.md in BUILD/services/trace.svg.
"""

import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

from trace_picture import draw

HERE = pathlib.Path(__file__).resolve().parent
TOOLS = HERE.parent.parent / "build/tools"
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
MADE = BUILD / "services"
PATIENCE = 120  # seconds
TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"
CLASS_PATH = f"{BUILD}/java/lib/*:{MADE}/order"

# The service, kind, name, entity, attempt and outcome of each span. An arrow is a link to a new trace.
STORY = """\
shop internal POST /orders
  shop client call orders.place orders/4711 ok
    orders server process orders.place orders/4711 1 ok
      orders producer send wallets.charge wallets/ada ok
        wallets consumer process wallets.charge wallets/ada 1 ok
          orders internal process orders.paid orders/4711 1 ok
            orders producer send mailers.send ok
              shop consumer process mailers.send orders/4711 1 failed
              shop consumer process mailers.send orders/4711 2 ok
                orders internal process orders.mailed orders/4711 1 ok
            -> orders internal process orders.ship orders/4711 1 ok
"""


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as free:
        return free.getsockname()[1]


def tags_of(owner):
    return {tag["key"]: tag["value"] for tag in owner["tags"]}


def descendants(spans, span, depth=0):
    """Yields a span and all that it has caused, each with its depth."""
    yield depth, span
    for other in sorted(spans, key=lambda each: (each["traceID"] != TRACE, each["startTime"])):
        if any(cause["spanID"] == span["spanID"] for cause in other["references"]):
            yield from descendants(spans, other, depth + 1)


def describe(depth, span):
    tags = span["tags"]
    words = [span["service"], tags.get("span.kind", "internal"), span["operationName"]]
    words += [str(tags[key]) for key in ("motet.entity", "motet.attempt", "motet.outcome") if key in tags]
    return "  " * depth + ("" if span["traceID"] == TRACE else "-> ") + " ".join(words) + "\n"


class Order(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="motet-trace-"))
        self.collector, self.query = free_port(), free_port()
        unused = "collector.grpc-server collector.http-server collector.otlp.grpc query.grpc-server admin.http".split()
        ports = {"collector.otlp.http": self.collector, "query.http-server": self.query}
        ports |= {name: free_port() for name in unused}
        options = [f"--{name}.host-port=127.0.0.1:{port}" for name, port in ports.items()]
        self.start([TOOLS / "jaeger/all-in-one", "--log-level=error", *options], OTEL_TRACES_SAMPLER="always_off")
        self.wait_for(lambda: self.get("services"))

    def start(self, command, **variables):
        environment = {**os.environ, "PYTHONPATH": f"{BUILD}/python", **variables}
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        process = self.enterContext(subprocess.Popen(command, cwd=self.folder, env=environment, text=True, **pipes))
        self.addCleanup(process.kill)
        return process

    def get(self, path):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(f"http://127.0.0.1:{self.query}/api/{path}", timeout=PATIENCE) as response:
                return json.load(response)
        except OSError:
            return None

    def wait_for(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not (result := condition()) and time.monotonic() < deadline:
            time.sleep(0.05)
        return result

    def spans(self):
        traces = {
            trace["traceID"]: trace
            for service in ("shop", "orders", "wallets")
            for trace in self.get(f"traces?service={service}")["data"]
        }
        return [
            {**span, "tags": tags_of(span), "service": process["serviceName"], "resource": tags_of(process)}
            for trace in traces.values()
            for span in trace["spans"]
            for process in [trace["processes"][span["processID"]]]
        ]

    def test_its_trace_tells_the_whole_story(self):
        subprocess.run(["go", "build", "-o", MADE / "wallets", "./wallets"], cwd=HERE / "go", check=True)
        subprocess.run(
            ["javac", "-parameters", "-cp", CLASS_PATH, "-d", MADE / "order", HERE / "order/Orders.java"], check=True
        )
        variables = {
            "OTEL_EXPORTER_OTLP_ENDPOINT": f"http://127.0.0.1:{self.collector}",
            "OTEL_RESOURCE_ATTRIBUTES": "deployment.environment.name=black%20friday",
        }
        java = ["java", "-XX:TieredStopAtLevel=1", "-cp", CLASS_PATH, "Orders"]
        hosts = [self.start([MADE / "wallets"], **variables), self.start(java, **variables, OTEL_SERVICE_NAME="orders")]
        for host in hosts:
            self.assertEqual(host.stdout.readline(), "ready\n")
        shop = self.start(
            [sys.executable, "-B", HERE / "order/shop.py", f"00-{TRACE}-00f067aa0ba902b7-01"], **variables
        )
        for program in (shop, *hosts):
            program.communicate(timeout=PATIENCE)
            self.assertEqual(program.returncode, 0)

        self.wait_for(lambda: len(self.spans()) >= STORY.count("\n"))
        spans = self.spans()
        story = list(descendants(spans, next(span for span in spans if span["operationName"] == "POST /orders")))
        (MADE / "trace.svg").write_text(draw(story))
        self.assertEqual("".join(describe(*each) for each in story), STORY)
        self.assertEqual(len(spans), len(story))

        (failed,) = [span for span in spans if span["tags"].get("error")]
        self.assertIn("the mail server is busy", failed["tags"]["otel.status_description"])
        self.assertEqual({span["tags"].get("w3c.tracestate") for span in spans}, {"ot=th:8"})
        resources = {span["service"]: span["resource"] for span in spans}
        self.assertEqual(len({resource["service.instance.id"] for resource in resources.values()}), 3)
        for service, language in {"shop": "python", "orders": "java", "wallets": "go"}.items():
            self.assertEqual(resources[service]["telemetry.sdk.language"], language)
            self.assertEqual(resources[service]["host.name"], socket.gethostname())
            self.assertEqual(resources[service]["deployment.environment.name"], "black friday")
        edges = self.get(f"dependencies?endTs={int(time.time() * 1000)}&lookback=3600000")["data"]
        self.assertEqual(
            {(edge["parent"], edge["child"]) for edge in edges},
            {("shop", "orders"), ("orders", "wallets"), ("wallets", "orders"), ("orders", "shop")},
        )


if __name__ == "__main__":
    unittest.main()
