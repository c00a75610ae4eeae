"""The export of spans to a collector: the data that it gets, and the effect of a missing, busy or slow collector."""
import http.server
import json
import pathlib
import re
import sys
import threading
import time
import unittest

import motet

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cli"))

from nodes import PATIENCE, reserve_port  # noqa: E402


class Collector(http.server.ThreadingHTTPServer):
    """Accepts spans. Each answer has the next of the given statuses, or 200 after the last of them."""

    answer = b""

    daemon_threads = True

    def __init__(self, *statuses, delay=0):
        super().__init__(("127.0.0.1", 0), Collector.Request)
        self.statuses, self.delay = list(statuses), delay
        self.requests = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    class Request(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            time.sleep(self.server.delay)
            status = self.server.statuses.pop(0) if self.server.statuses else 200
            self.server.requests.append((status, self.path, dict(self.headers), json.loads(body)))
            self.send_response(status)
            self.send_header("Content-Length", str(len(self.server.answer)))
            self.end_headers()
            self.wfile.write(self.server.answer)

        def log_message(self, *_):
            pass

    def spans(self):
        """Returns the names of all spans that it has got."""
        return [span["name"] for status, _, _, body in self.requests if status == 200
                for span in body["resourceSpans"][0]["scopeSpans"][0]["spans"]]


class Otlp(unittest.TestCase):
    def system(self, collector, **settings):
        endpoint = f"http://127.0.0.1:{collector if isinstance(collector, int) else collector.server_port}/v1/traces"
        return motet.System({"remote.enabled": False, "log.level": "off", "trace.export": "otlp", "trace.flush-interval": "10ms",
                             "trace.otlp.endpoint": endpoint, **settings})

    def wait_for(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)

    def lost(self, system):
        return int(re.search(r"^motet_trace_spans_dropped_total (\d+)$", system.metrics(), re.MULTILINE)[1])

    def test_a_collector_gets_what_is_recorded(self):
        collector = Collector()
        with self.system(collector, **{"trace.otlp.headers": "x-key=1=2,x-tenant=shop"}) as system:
            with system.span("one"):
                pass
            self.wait_for(lambda: collector.spans() == ["one"])
            with system.span("two"):
                pass
        self.assertEqual(collector.spans(), ["one", "two"])  # the end of the system sends the rest
        _, path, headers, body = collector.requests[0]
        self.assertEqual((path, headers["Content-Type"], headers["x-key"], headers["x-tenant"]),
                         ("/v1/traces", "application/json", "1=2", "shop"))
        resource = {a["key"]: a["value"] for a in body["resourceSpans"][0]["resource"]["attributes"]}
        self.assertEqual(resource["telemetry.sdk.language"], {"stringValue": "python"})

    def test_a_busy_collector_is_asked_again_and_a_refusing_one_not(self):
        collector = Collector(503, 429, 200, 400)
        with self.system(collector) as system:
            with system.span("patient"):
                pass
            self.wait_for(lambda: collector.spans() == ["patient"])
            self.assertEqual(self.lost(system), 0)
            with system.span("refused"):
                pass
            self.wait_for(lambda: self.lost(system) == 1)
            with system.span("after"):
                pass
            self.wait_for(lambda: collector.spans() == ["patient", "after"])
        self.assertEqual([status for status, *_ in collector.requests], [503, 429, 200, 400, 200])

    def test_what_is_taken_in_part_is_counted(self):
        collector = Collector()
        for answer, lost in (("{}", 0), ('{"partialSuccess":{}}', 0), ('{"partialSuccess":{"errorMessage":"slow"}}', 0),
                             ('{"partialSuccess":{"rejectedSpans":"2","errorMessage":"too old"}}', 2),
                             ('{"partialSuccess":{"rejectedSpans":1}}', 1), ('{"partialSuccess":7}', 0), ("[]", 0), ("no JSON", 0),
                             ('{"partialSuccess":{"rejectedSpans":{},"errorMessage":[]}}', 0), ("x" * 100_000, 0)):
            collector.answer = answer.encode()
            taken = len(collector.spans())
            with self.subTest(answer[:80]), self.system(collector) as system:
                with system.span("one"), system.span("two"):
                    system.span("three").__enter__().__exit__(None, None, None)
                self.wait_for(lambda: len(collector.spans()) == taken + 3)
                self.wait_for(lambda: self.lost(system) >= lost)
                self.assertEqual(self.lost(system), lost)

    def test_lost_spans_are_counted(self):
        with self.system(reserve_port(self), **{"trace.otlp.timeout": "300ms"}) as system:
            with system.span("lost"):
                pass
            self.wait_for(lambda: self.lost(system) == 1)

    def test_a_collector_that_hangs_does_not_hold_up_the_end(self):
        collector = Collector(delay=PATIENCE)
        with self.system(collector, **{"trace.otlp.timeout": "1h"}) as system:
            for _ in range(2000):
                with system.span("never taken"):
                    pass
            begun = time.monotonic()
        self.assertLess(time.monotonic() - begun, PATIENCE / 2)

    def test_what_cannot_be_is_refused_at_the_start(self):
        for key, value, named in (("endpoint", "127.0.0.1:4318", "http://"), ("headers", "secret", "name=value"),
                                  ("ca-file", "/no/such/file", "/no/such/file")):
            with self.assertRaisesRegex(motet.Error, named) as refused:
                self.system(1, **{f"trace.otlp.{key}": value})
            self.assertIn(f"trace.otlp.{key}", str(refused.exception))


if __name__ == "__main__":
    unittest.main()
