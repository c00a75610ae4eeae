"""The export of spans and metrics to a collector: the data that it gets, and the effect of a missing, busy or slow
collector."""

import asyncio
import base64
import email.utils
import http.server
import itertools
import json
import logging
import logging.handlers
import os
import pathlib
import re
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import unittest.mock

from google.protobuf import json_format
from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import ExportMetricsServiceRequest
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import (
    ExportTraceServiceRequest,
    ExportTraceServiceResponse,
)

import motet

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cli"))

from nodes import PATIENCE, reserve_port  # noqa: E402

PROTOBUF, JSON = "application/x-protobuf", "application/json"
PROTOCOLS = {"http/protobuf": PROTOBUF, "http/json": JSON}


def decoded(path, kind, body):
    """Reads a request with the classes of OpenTelemetry, and returns it in the usual JSON of Protocol Buffers."""

    def with_usual_ids(fields):
        ids = fields.keys() & {"traceId", "spanId", "parentSpanId"}
        return fields | {name: base64.b64encode(bytes.fromhex(fields[name])).decode() for name in ids}

    request = ExportTraceServiceRequest() if path == "/v1/traces" else ExportMetricsServiceRequest()
    if kind == JSON:
        json_format.ParseDict(json.loads(body, object_hook=with_usual_ids), request)
    else:
        request.ParseFromString(body)
        size = request.ByteSize()
        request.DiscardUnknownFields()
        assert (kind, request.ByteSize()) == (PROTOBUF, size)
    return json_format.MessageToDict(request, use_integers_for_enums=True)


class Collector(http.server.ThreadingHTTPServer):
    """Accepts spans and metrics. Each answer has the next of the given statuses, or 200 after the last of them."""

    answer = b""
    limit = None  # of the bytes in a request

    daemon_threads = True

    def __init__(self, *statuses, delay=0, tls=None):
        super().__init__(("127.0.0.1", 0), Collector.Request)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.statuses, self.delay = list(statuses), delay
        self.requests, self.callers, self.times, self.answer_headers = [], set(), [], {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    class Request(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            time.sleep(self.server.delay)
            status = self.server.statuses.pop(0) if self.server.statuses else 200
            if self.server.limit and len(body) > self.server.limit:
                status = 413
            if isinstance(self.connection, ssl.SSLSocket) and (caller := self.connection.getpeercert()):
                self.server.callers.add((self.path, caller["subject"][0][0][1]))
            request = decoded(self.path, self.headers["Content-Type"], body)
            self.server.times.append(time.monotonic())
            self.server.requests.append((status, self.path, dict(self.headers), request))
            self.send_response(status)
            for header in self.server.answer_headers.items():
                self.send_header(*header)
            self.send_header("Content-Length", str(len(self.server.answer)))
            self.end_headers()
            self.wfile.write(self.server.answer)

        def log_message(self, *_):
            pass

    def spans(self):
        """Returns the names of all spans that it has got."""
        return [
            span["name"]
            for status, _, _, body in self.requests
            if status == 200
            for span in body["resourceSpans"][0]["scopeSpans"][0]["spans"]
        ]


class Annotator:
    """A trace bridge that keeps the function which changes the current span."""

    def current(self):
        return "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-03", "shop=1", ""

    def enter(self, traceparent, tracestate, baggage, annotate):
        self.annotate = annotate
        return lambda: None


class WithCollector(unittest.TestCase):
    def protocol(self, name):
        return unittest.mock.patch.dict(os.environ, OTEL_EXPORTER_OTLP_PROTOCOL=name)

    def certificates(self, *names):
        """Returns a folder with NAME.pem and NAME.key for localhost. Each is its own authority."""
        folder = self.enterContext(tempfile.TemporaryDirectory())
        for name in names:
            command = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name}"
            command += f" -addext subjectAltName=DNS:localhost -keyout {name}.key -out {name}.pem"
            subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
        return folder

    def lost(self, system):
        return int(re.search(r"^motet_trace_spans_dropped_total (\d+)$", system.metrics(), re.MULTILINE)[1])

    def wait_for(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)


class Spans(WithCollector):
    def logged(self, pattern):
        return [line for record in self.log.buffer if re.search(pattern, line := record.getMessage())]

    def system(self, collector, bridge=None, **settings):
        log, self.log = logging.Logger("spans"), logging.handlers.BufferingHandler(1000)
        log.addHandler(self.log)
        endpoint = f"http://127.0.0.1:{collector if isinstance(collector, int) else collector.server_port}"
        return motet.System(
            {
                "remote.enabled": False,
                "log.level": "warning",
                "trace.export": "otlp",
                "trace.flush-interval": "10ms",
                "otlp.endpoint": endpoint,
                **settings,
            },
            log=log,
            trace_bridge=bridge,
        )

    def test_a_collector_gets_what_is_recorded(self):
        collector = Collector()
        with self.system(collector, **{"otlp.headers": "x-key=1=2,x-tenant=shop"}) as system:
            with system.span("one"):
                pass
            self.wait_for(lambda: collector.spans() == ["one"])
            with system.span("two"):
                pass
        self.assertEqual(collector.spans(), ["one", "two"])  # the end of the system sends the rest
        _, path, headers, body = collector.requests[0]
        self.assertEqual(
            (path, headers["Content-Type"], headers["x-key"], headers["x-tenant"]),
            ("/v1/traces", PROTOBUF, "1=2", "shop"),
        )
        resource = {a["key"]: a["value"] for a in body["resourceSpans"][0]["resource"]["attributes"]}
        self.assertEqual(resource["telemetry.sdk.language"], {"stringValue": "python"})

    def test_both_protocols_carry_all_that_a_span_has(self):
        def id_of(digits):
            return base64.b64encode(bytes.fromhex(digits)).decode()

        deep = {}
        for _ in range(40):
            deep = {"in": deep}
        values = {
            "bool": (False, {"boolValue": False}),
            "bytes": (b"\xff\0", {"bytesValue": "/wA="}),
            "cut": ("€" * 6000, {"stringValue": "€" * 5461 + "\ufffd"}),
            "empty": ("", {"stringValue": ""}),
            "huge": (2**63, {"stringValue": str(2**63)}),
            "int": (-(2**63), {"intValue": str(-(2**63))}),
            "list": ([None, [], 0], {"arrayValue": {"values": [{}, {"arrayValue": {}}, {"intValue": "0"}]}}),
            "map": ({"a": 0.5}, {"kvlistValue": {"values": [{"key": "a", "value": {"doubleValue": 0.5}}]}}),
        }
        given = {key: value for key, (value, _) in values.items()}
        expected = [{"key": key, "value": value} for key, (_, value) in values.items()]
        for protocol, kind in PROTOCOLS.items():
            collector, bridge = Collector(), Annotator()
            with self.protocol(protocol):
                system = self.enterContext(self.system(collector, bridge))
            with system.span("order") as own:
                bridge.annotate("attributes", "", 0, given)
                bridge.annotate("event", "paid", 1234, given)
                bridge.annotate("event", "nested", 1, deep)
                bridge.annotate("link", f"00-{1:032x}-{2:016x}-01", 0, given)
                bridge.annotate("error", "no money", 0, {})
                for dropped, count in ("event", 1), ("link", 2):
                    for _ in range(count):
                        bridge.annotate(dropped, "", 0, {"cut": given["cut"]})
                bridge.annotate("attributes", "", 0, dict.fromkeys("xyz", given["cut"]))
                span_id = own.traceparent.split("-")[2]
            self.wait_for(lambda collector=collector: collector.requests)
            ((_, _, headers, body),) = collector.requests
            (span,) = body["resourceSpans"][0]["scopeSpans"][0]["spans"]
            self.assertEqual((headers["Content-Type"], span["events"].pop()["name"]), (kind, "nested"))
            self.assertLessEqual(int(span["startTimeUnixNano"]), int(span.pop("endTimeUnixNano")))
            self.assertGreater(int(span.pop("startTimeUnixNano")), 10**18)
            self.assertEqual(
                span,
                {
                    "traceId": id_of("0af7651916cd43dd8448eb211c80319c"),
                    "spanId": id_of(span_id),
                    "parentSpanId": id_of("b7ad6b7169203331"),
                    "traceState": "shop=1",
                    "flags": 3,
                    "name": "order",
                    "kind": 1,
                    "attributes": expected,
                    "events": [{"timeUnixNano": "1234", "name": "paid", "attributes": expected}],
                    "links": [{"traceId": id_of(f"{1:032x}"), "spanId": id_of(f"{2:016x}"), "attributes": expected}],
                    "droppedEventsCount": 1,
                    "droppedLinksCount": 2,
                    "droppedAttributesCount": 3,
                    "status": {"code": 2, "message": "no money"},
                },
            )

    def test_large_spans_arrive_in_requests_that_the_collector_takes(self):
        for limit, statuses in (1_000_000, {200}), (100_000, {200, 413}):
            collector = Collector(503)
            collector.limit, collector.answer_headers = limit, {"Retry-After": "1"}  # the spans pile up meanwhile
            names = [str(number) for number in range(100)]
            with self.system(collector, **{"otlp.timeout": "1h"}) as system:
                with system.span("first"):
                    pass
                self.wait_for(lambda collector=collector: collector.requests)
                for name in names:
                    with system.span(name) as span:
                        for number in range(10):
                            span.set(f"message.{number}", "word " * 800)
                self.wait_for(lambda collector=collector: len(collector.spans()) > 100)
            self.assertEqual(collector.spans(), ["first", *names])
            self.assertEqual({status for status, *_ in collector.requests[1:]}, statuses)

    def test_a_span_that_is_too_large_alone_is_the_only_one_that_is_lost(self):
        collector = Collector()
        collector.limit = 3000
        with self.system(collector) as system:
            with system.span("outer"), system.span("x" * 4000), system.span("inner"):
                pass
            self.wait_for(lambda: collector.spans() == ["inner", "outer"])
            self.assertEqual(self.lost(system), 1)

    def test_the_pause_that_a_collector_asks_for_can_exceed_the_timeout(self):
        collector = Collector(429)
        collector.answer_headers = {"Retry-After": "3"}
        with self.system(collector, **{"otlp.timeout": "3s"}) as system:
            with system.span("patient"):
                pass
            self.wait_for(lambda: collector.spans() == ["patient"])
        self.assertGreaterEqual(collector.times[1] - collector.times[0], 3)

    def test_that_pause_holds_for_later_spans_but_not_for_the_end(self):
        collector = Collector(503)
        collector.answer_headers = {"Retry-After": email.utils.formatdate(time.time() + 3000, usegmt=True)}
        with self.system(collector) as system:
            with system.span("first"):
                pass
            self.wait_for(lambda: self.logged(r"the export waits.* 503 with Retry-After \d{4} s"))
            with system.span("second"):
                pass
        self.assertEqual(len(collector.requests), 1)

    def test_the_log_has_the_reason_of_the_collector(self):
        for kind, answer, reason in (
            (PROTOBUF, b"\x08\x10\x12\x0aan old key", "an old key"),  # the code and message of a Status
            (PROTOBUF, b"\x12\x7fbroken", r"\x12\x7fbroken"),
            (JSON, b'{"code": 16, "message": "an old key"}', "an old key"),
            (JSON, b'{"error": "an old key"}', '{"error": "an old key"}'),
            ("text/html", b"two\nlines\r\n", r"two\nlines"),
            ("text/plain", b"x" * 100_000, "x" * 500 + "..."),
        ):
            collector = Collector(401)
            collector.answer, collector.answer_headers = answer, {"Content-Type": kind}
            with self.system(collector) as system:
                with system.span("refused"):
                    pass
                self.wait_for(lambda: self.logged("spans are lost"))
            self.assertEqual(self.logged("spans are lost")[0].partition("HTTP status 401: ")[2], reason)

    def test_https_reaches_only_a_collector_with_a_trusted_certificate_for_its_name(self):
        folder = self.certificates("own", "other")
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.minimum_version = tls.maximum_version = version
            tls.load_cert_chain(f"{folder}/own.pem", f"{folder}/own.key")
            collector = Collector(tls=tls)

            def settings(host, authority, port=collector.server_port):
                return {"otlp.endpoint": f"https://{host}:{port}", "otlp.ca-file": f"{folder}/{authority}.pem"}

            for wrong in (settings("localhost", "other"), settings("127.0.0.1", "own")):
                with self.system(collector, **wrong, **{"otlp.timeout": "300ms"}) as system:
                    with system.span("secret"):
                        pass
                    self.wait_for(lambda: self.lost(system) == 1)
            with self.system(collector, **settings("localhost", "own")) as system:
                with system.span("trusted"):
                    pass
                self.wait_for(collector.spans)
            self.assertEqual(collector.spans(), ["trusted"])

    def test_a_busy_collector_is_asked_again_and_a_refusing_one_not(self):
        collector = Collector(503, 408, 200, 400)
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
        self.assertEqual([status for status, *_ in collector.requests], [503, 408, 200, 400, 200])

    def test_what_is_taken_in_part_is_counted(self):
        def partial(**fields):
            return ExportTraceServiceResponse(partial_success=fields).SerializeToString()

        collector = Collector()
        for kind, answer, lost, said in (
            (PROTOBUF, partial(), 0, ""),
            (PROTOBUF, partial(error_message="slow"), 0, "warns: slow"),
            (PROTOBUF, partial(rejected_spans=2, error_message="too old"), 2, "refuses 2 of them: too old"),
            (PROTOBUF, partial(rejected_spans=-1), 0, ""),
            (PROTOBUF, b"OK", 0, ""),
            (JSON, b"{}", 0, ""),
            (JSON, b'{"partialSuccess":{}}', 0, ""),
            (JSON, b'{"partialSuccess":{"errorMessage":"slow"}}', 0, "warns: slow"),
            (JSON, b'{"partialSuccess":{"rejectedSpans":"2","errorMessage":"too old"}}', 2, "2 of them: too old"),
            (JSON, b'{"partialSuccess":{"rejectedSpans":1}}', 1, "refuses 1 of them"),
            (JSON, b'{"partialSuccess":7}', 0, ""),
            (JSON, b"[]", 0, ""),
            (JSON, b"no JSON", 0, ""),
            (JSON, b'{"partialSuccess":{"rejectedSpans":{},"errorMessage":[]}}', 0, ""),
            (JSON, b"x" * 100_000, 0, ""),
        ):
            collector.answer, collector.answer_headers = answer, {"Content-Type": kind}
            taken = len(collector.spans())
            with self.subTest(answer[:80]), self.system(collector) as system:
                with system.span("one"), system.span("two"):
                    system.span("three").__enter__().__exit__(None, None, None)
                self.wait_for(lambda taken=taken: len(collector.spans()) == taken + 3)
                self.wait_for(
                    lambda lost=lost, said=said: self.lost(system) >= lost and (not said or self.logged(said))
                )
                self.assertEqual(self.lost(system), lost)

    def test_lost_spans_are_counted(self):
        with self.system(reserve_port(self), **{"otlp.timeout": "300ms"}) as system:
            with system.span("lost"):
                pass
            self.wait_for(lambda: self.lost(system) == 1)

    def test_a_collector_that_hangs_does_not_hold_up_the_end(self):
        collector = Collector(delay=PATIENCE)
        with self.system(collector, **{"otlp.timeout": "1h"}) as system:
            for _ in range(2000):
                with system.span("never taken"):
                    pass
            begun = time.monotonic()
        self.assertLess(time.monotonic() - begun, PATIENCE / 2)

    def test_what_cannot_be_is_refused_at_the_start(self):
        for key, value, named in (
            ("endpoint", "127.0.0.1:4318", "http://"),
            ("headers", "secret", "name=value"),
            ("ca-file", "/no/such/file", "/no/such/file"),
        ):
            with self.assertRaisesRegex(motet.Error, named) as refused:
                self.system(1, **{f"otlp.{key}": value})
            self.assertIn(f"otlp.{key}", str(refused.exception))


class Variables(WithCollector):
    """The standard variables of OpenTelemetry."""

    def system(self, variables, settings=None):
        """In the name of a variable, * stands for EXPORTER_OTLP."""
        log, self.log = logging.Logger("variables"), logging.handlers.BufferingHandler(1000)
        log.addHandler(self.log)
        variables = {"OTEL_" + name.replace("*", "EXPORTER_OTLP"): value for name, value in variables.items()}
        usual = {"remote.enabled": False, "log.level": "warning", "trace.flush-interval": "10ms"}
        with unittest.mock.patch.dict(os.environ, variables):
            return motet.System(usual | (settings or {}), log=log)

    def test_certificates_prove_both_sides_and_can_be_renewed(self):
        folder = self.certificates("collector", "other", "shop", "renewed", "meter")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{folder}/collector.pem", f"{folder}/collector.key")
        tls.verify_mode = ssl.CERT_REQUIRED
        for name in "shop", "renewed", "meter":
            tls.load_verify_locations(f"{folder}/{name}.pem")
        collector = Collector(tls=tls)

        def files(prefix, authority, own):
            mine = {
                f"{prefix}_CLIENT_CERTIFICATE": f"{folder}/{own}.pem",
                f"{prefix}_CLIENT_KEY": f"{folder}/{own}.key",
            }
            return {f"{prefix}_CERTIFICATE": f"{folder}/{authority}.pem", **(mine if own else {})}

        endpoint = {"*_ENDPOINT": f"https://localhost:{collector.server_port}"}
        for wrong in files("*", "other", "shop"), files("*", "collector", "other"), files("*", "collector", ""):
            with self.system(endpoint | wrong | {"*_TIMEOUT": "300"}) as system:
                with system.span("secret"):
                    pass
                self.wait_for(lambda: self.lost(system) == 1)
        self.assertEqual(collector.requests, [])

        both = files("*", "collector", "meter") | files("*_TRACES", "collector", "shop")
        with self.system(endpoint | both, {"metrics.export": "otlp"}) as system:
            with system.span("first"):
                pass
            self.wait_for(lambda: collector.callers == {("/v1/traces", "shop"), ("/v1/metrics", "meter")})
            for extension in "pem", "key":
                os.replace(f"{folder}/renewed.{extension}", f"{folder}/shop.{extension}")
            with system.span("second"):
                pass
            self.wait_for(lambda: ("/v1/traces", "renewed") in collector.callers)

    def test_the_sampler_decides_unless_the_setting_does(self):
        sampler = {"TRACES_SAMPLER": "parentbased_traceidratio", "TRACES_SAMPLER_ARG": "0.1"}
        for settings, expected in ({}, range(30, 200)), ({"trace.sample-ratio": 1}, [1000]):
            collector = Collector()
            with self.system(
                {"*_ENDPOINT": f"http://127.0.0.1:{collector.server_port}", **sampler}, settings
            ) as system:
                for _ in range(1000):
                    with system.span("one"):
                        pass
            self.assertIn(len(collector.spans()), expected)
            self.assertEqual(self.log.buffer, [])

    def test_what_is_not_obeyed_is_named_at_the_start(self):
        named = {
            "*_COMPRESSION": "gzip",
            "*_TRACES_TIMEOUT": "5s",
            "BSP_MAX_QUEUE_SIZE": "10",
            "PROPAGATORS": "b3",
            "TRACES_SAMPLER": "xray",
        }
        others = {
            "*_PROTOCOL": "http/protobuf",
            "*_LOGS_PROTOCOL": "grpc",
            "*_METRICS_COMPRESSION": "gzip",
            "SPAN_EVENT_COUNT_LIMIT": "",
        }
        with self.system({"*_ENDPOINT": "http://127.0.0.1:1", **named, **others}):
            pass
        said = re.findall(r"OTEL_(\w+)", " ".join(record.getMessage() for record in self.log.buffer))
        self.assertCountEqual([name.replace("EXPORTER_OTLP", "*") for name in said], named)

    def test_what_would_lose_all_spans_is_refused_at_the_start(self):
        endpoint = {"*_ENDPOINT": "https://localhost:1"}
        for variables, error in (
            ({"*_PROTOCOL": "grpc"}, 'OTLP_PROTOCOL: .*"grpc".*otlp.endpoint'),
            ({"*_TRACES_ENDPOINT": "collector:4317"}, "OTLP_TRACES_ENDPOINT: .*http://"),
            ({"*_TRACES_CERTIFICATE": "/no/such/file"}, "OTLP_TRACES_CERTIFICATE: .*/no/such/file"),
            ({"*_CLIENT_KEY": __file__}, "OTLP_CLIENT_KEY needs .*CLIENT_CERTIFICATE"),
            ({"*_CLIENT_KEY": "-----BEGIN PRIVATE KEY-----"}, "OTLP_CLIENT_KEY: [^-]*not its content$"),
        ):
            with self.assertRaisesRegex(motet.Error, error):
                self.system(endpoint | variables)
        for cure in {"otlp.endpoint": "http://127.0.0.1:1"}, {"trace.export": "off"}:
            with self.system(endpoint | {"*_PROTOCOL": "grpc"}, cure):
                pass


def attributes_of(owner):
    return {each["key"]: next(iter(each["value"].values())) for each in owner.get("attributes", [])}


def samples_of(request):
    """Returns the values by their series in Prometheus, as its receiver for OTLP translates them."""
    samples = {}

    def add(name, labels, value):
        samples[
            name + ("{" + ",".join(f'{label}="{text}"' for label, text in labels.items()) + "}" if labels else "")
        ] = value

    for metric in request["resourceMetrics"][0]["scopeMetrics"][0]["metrics"]:
        name = metric["name"].replace(".", "_") + {"": "", "s": "_seconds", "By": "_bytes"}[metric.get("unit", "")]
        (kind,) = metric.keys() & {"gauge", "sum", "histogram"}
        assert kind == "gauge" or metric[kind]["aggregationTemporality"] == 2, "not cumulative"
        for point in metric[kind]["dataPoints"]:
            labels = attributes_of(point)
            if kind != "histogram":
                add(name + ("_total" if metric[kind].get("isMonotonic") else ""), labels, point["asDouble"])
                continue
            bounds = [f"{bound:g}" for bound in point["explicitBounds"]] + ["+Inf"]
            for bound, count in zip(bounds, itertools.accumulate(map(int, point["bucketCounts"])), strict=True):
                add(name + "_bucket", {**labels, "le": bound}, count)
            add(name + "_sum", labels, point["sum"])
            add(name + "_count", labels, int(point.get("count", 0)))
    return samples


class Metrics(WithCollector):
    LOST = 'motet_dead_letters_total{cause="STOPPED"}'

    def system(self, collector, log=None, **settings):
        endpoint = f"http://127.0.0.1:{collector.server_port}/"
        return motet.System(
            {
                "log.level": "info" if log else "off",
                "metrics.export": "otlp",
                "metrics.interval": "50ms",
                "otlp.endpoint": endpoint,
                **settings,
            },
            log=log,
        )

    def test_both_protocols_have_the_series_of_the_text(self):
        for protocol in PROTOCOLS:
            with self.protocol(protocol):
                self.compare_with_the_text(PROTOCOLS[protocol])

    def compare_with_the_text(self, kind):
        def of_actors(samples):
            return {name: float(f"{value:.15g}") for name, value in samples.items() if name.startswith("motet_actor")}

        def scrape():
            return {
                name: float(value) for name, value in re.findall(r"^(motet_.*) (.*)$", system.metrics(), re.MULTILINE)
            }

        collector = Collector()
        with self.system(collector) as system:
            sink = system.spawn(lambda context, message: None, "sink")
            for number in range(1000):
                sink.tell(motet.Message("test.Number", number))
            self.wait_for(
                lambda: (
                    system.run(asyncio.sleep(0.01))
                    or scrape()['motet_actor_messages_total{group="/user/sink"}'] == 1000
                )
            )
            self.wait_for(
                lambda: collector.requests and of_actors(samples_of(collector.requests[-1][3])) == of_actors(scrape())
            )
            samples = samples_of(collector.requests[-1][3])
            self.assertEqual(collector.requests[-1][2]["Content-Type"], kind)
            self.assertEqual(samples.keys(), scrape().keys())
            self.assertGreater(samples['motet_actor_handler_duration_seconds_count{group="/user/sink"}'], 0)

    def test_the_start_and_the_end_are_exported(self):
        collector = Collector()
        with self.system(collector, **{"metrics.interval": "1h", "otlp.headers": "x-tenant=shop"}) as system:
            self.wait_for(lambda: collector.requests)
            system.ref("/user/missing").tell(motet.Message("test.Number", 1))
            address = system.address
        self.wait_for(lambda: len(collector.requests) == 2)
        self.assertEqual([samples_of(body)[self.LOST] for *_, body in collector.requests], [0, 1])
        self.assertEqual(
            {(path, headers["x-tenant"]) for _, path, headers, _ in collector.requests}, {("/v1/metrics", "shop")}
        )
        first, last = (body["resourceMetrics"][0] for *_, body in collector.requests)
        self.assertEqual(attributes_of(first["resource"])["service.instance.id"], address)
        points = [
            point
            for each in (first, last)
            for metric in each["scopeMetrics"][0]["metrics"]
            if "sum" in metric
            for point in metric["sum"]["dataPoints"]
        ]
        self.assertEqual(
            [len({point[time] for point in points}) for time in ("startTimeUnixNano", "timeUnixNano")], [1, 2]
        )

    def test_nodes_without_remoting_have_different_ids(self):
        collector = Collector()
        settings = {"remote.enabled": False, "metrics.interval": "1h"}
        with self.system(collector, **settings), self.system(collector, **settings):
            self.wait_for(lambda: len(collector.requests) == 2)
            first, second = (attributes_of(body["resourceMetrics"][0]["resource"]) for *_, body in collector.requests)
        self.assertNotEqual(first["service.instance.id"], second["service.instance.id"])

    def test_an_outage_is_logged_once_and_loses_no_count(self):
        collector, log, kept = (
            Collector(400, 400, 400),
            logging.Logger("metrics"),
            logging.handlers.BufferingHandler(1000),
        )
        log.addHandler(kept)

        def lines():
            return [record.getMessage() for record in kept.buffer if "metrics are" in record.getMessage()]

        with self.system(collector, log) as system:
            system.ref("/user/missing").tell(motet.Message("test.Number", 1))
            self.wait_for(lambda: len(lines()) >= 2 and samples_of(collector.requests[-1][3])[self.LOST] == 1)
            failed, recovered = lines()
        self.assertRegex(failed, r"not exported: .*otlp\.endpoint.* 400")
        self.assertIn("exported again", recovered)

    def test_a_collector_that_hangs_does_not_hold_up_the_end(self):
        with self.system(Collector(delay=PATIENCE), **{"otlp.timeout": "1h"}):
            begun = time.monotonic()
        self.assertLess(time.monotonic() - begun, PATIENCE / 2)

    def test_a_wrong_setting_is_refused_at_the_start(self):
        for key, value, named in (("endpoint", "127.0.0.1:4318", "http://"), ("headers", "secret", "name=value")):
            with self.assertRaisesRegex(motet.Error, f"otlp.{key}.*{named}"):
                self.system(Collector(), **{f"otlp.{key}": value})


if __name__ == "__main__":
    unittest.main()
