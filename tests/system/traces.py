#!/usr/bin/env python3
"""A real node sends its waterfalls to a collector, and continues a caller's trace."""
import contextlib
import http.server as http_server
import json
import pathlib
import signal
import tempfile
import threading

from real_nodes import Node, Redis, expect, free_ports, http, wait

TRACE, PARENT = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
bodies = []


class Collector(http_server.BaseHTTPRequestHandler):
    status = 200

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if (self.path, self.headers["Content-Type"]) == ("/v1/traces", "application/json"):
            bodies.append(body)
        self.send_response(self.status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


def spans():
    return [span for body in list(bodies) for resource in json.loads(body)["resourceSpans"]
            for scope in resource["scopeSpans"] for span in scope["spans"]]


def lies_within(span, parent):
    return (int(parent["startTimeUnixNano"]) <= int(span["startTimeUnixNano"])
            <= int(span["endTimeUnixNano"]) <= int(parent["endTimeUnixNano"]))


def check(node):
    status, _ = http(node.http, "/v1/kv/default/Mustermann", b"Mustermann",
                     {"traceparent": f"00-{TRACE}-{PARENT}-01"})
    expect("a traced write is answered as any other", status == 201)
    wait("its spans arrive", lambda: any(span["traceId"] == TRACE for span in spans()))
    root, *steps = trace = [span for span in spans() if span["traceId"] == TRACE]
    expect("it continues the trace", (root["name"], root["parentSpanId"]) == ("SET default", PARENT))
    by_id = {span["spanId"]: span for span in trace}
    expect("each step lies within its parent", len(by_id) == len(trace) and all(
        lies_within(step, by_id[step["parentSpanId"]]) for step in steps))
    expect("Raft is a step", "raft" in [step["name"] for step in steps])

    client = Redis(node.resp)
    wait("a sample of RESP arrives", lambda: client.ask(["GET", "Mustermann"]) and any(
        span["name"] == "GET default" and not span["parentSpanId"] for span in spans()))
    expect("no key or value leaves", "Mustermann" not in "".join(bodies))

    Collector.status = 503
    wait("refused traces are counted", lambda: client.ask(["GET", "Mustermann"]) and (
        'distkv_traces_total{outcome="dropped"} 0' not in http(node.http, "/metrics")[1]))
    wait("the log says why", lambda: "the collector says 503" in node.log.read_text())


def main():
    *ports, port = free_ports(4)
    collector = http_server.HTTPServer(("127.0.0.1", port), Collector)
    threading.Thread(target=collector.serve_forever, daemon=True).start()
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        node = Node(1, folder, folder / "data", ports, [])
        node.start()
        stack.callback(node.kill)
        node.wait_until_ready()
        node.config.write_text(f'{node.config.read_text()}[trace]\notlp = "127.0.0.1:{port}"\n')
        node.process.send_signal(signal.SIGHUP)
        wait("SIGHUP applies the setting", lambda: "trace.otlp" in node.log.read_text())
        check(node)


if __name__ == "__main__":
    main()
