"""Runs the clients in programs/, nghttp, and a client through each proxy."""
import socket
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from harness import Checks
from .members import Members, Running
from .tools import CONDA_PYTHON, NODE, PROGRAMS, java_class_path, proxy_program

SECONDS = 600
PROXY_PORT = 12379
GRPC_CLIENTS = ["debian-grpcio", "conda-grpcio", "grpc-js", "grpc-java"]
PROXIES = ["nginx", "haproxy"]
ERRORS = "veche_http2_connection_errors_total"
FLOODS = 'veche_client_limit_reached_total{limit="control_frames"}'

NGINX = """daemon off; user root; pid {home}/nginx.pid; error_log stderr;
events {{ worker_connections 4096; }}
http {{
    access_log off; client_max_body_size 0; keepalive_requests 1000000; http2_max_concurrent_streams 128;
    client_body_temp_path {home}; proxy_temp_path {home}; fastcgi_temp_path {home}; uwsgi_temp_path {home}; scgi_temp_path {home};
    upstream member {{ server {member}; keepalive 16; }}
    server {{ listen 127.0.0.1:{port} http2; location / {{ grpc_pass grpc://member; grpc_read_timeout 1h; client_body_timeout 1h; }} }}
}}
"""
HAPROXY = """global
    maxconn 1000
defaults
    mode http
    timeout connect 60s
    timeout client 1h
    timeout server 1h
listen member
    bind 127.0.0.1:{port} proto h2
    server member {member} proto h2
"""


def command_of(client: str) -> list[str]:
    """Each program takes an address and perhaps a CA file. It prints "passed WHAT" or "FAILED WHAT" for each check, and last "done"."""
    return {
        "debian-grpcio": ["/usr/bin/python3", str(PROGRAMS / "grpcio.py")],
        "conda-grpcio": [str(CONDA_PYTHON), str(PROGRAMS / "grpcio.py")],
        "grpc-js": ["node", str(NODE / "grpc-js.mjs")],
        "grpc-java": ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", java_class_path(), "GrpcJava"],
    }[client]


def run(checks: Checks, members: Members, parts: Sequence[str]) -> None:
    for tls in (False, True):
        # Debian builds Netty without ALPN, which gRPC needs over TLS.
        grpc_clients = [client for client in GRPC_CLIENTS if client in parts and not (tls and client == "grpc-java")]
        proxies = [proxy for proxy in PROXIES if proxy in parts and not tls]
        if not grpc_clients and not proxies and "nghttp" not in parts:
            continue
        way = "TLS" if tls else "plain"
        with members.run(way, tls=tls) as running:
            for client in grpc_clients:
                run_program(checks, f"{client}, {way}", [*command_of(client), running.address, *filter(None, [running.ca_file])])
            if "nghttp" in parts:
                run_nghttp(checks, f"nghttp, {way}", running)
            for proxy in proxies:
                with proxy_before(running, proxy, members):
                    run_program(checks, proxy, [*command_of("conda-grpcio"), f"127.0.0.1:{PROXY_PORT}", "--proxy"])
            metrics = running.metrics()
            checks.that(f"{way}: no client lost its connection or was slowed down", metrics[ERRORS] == metrics[FLOODS] == 0,
                        f"{metrics[ERRORS]:.0f} connection errors, {metrics[FLOODS]:.0f} pauses")


def run_program(checks: Checks, name: str, command: list[str]) -> None:
    done = subprocess.run(["timeout", str(SECONDS), *command], capture_output=True, text=True)
    lines = done.stdout.splitlines()
    for verdict, _, what in (line.partition(" ") for line in lines if line != "done"):
        checks.that(f"{name}: {what}", verdict == "passed")
    if done.returncode or lines[-1:] != ["done"]:
        checks.that(f"{name}: runs to its end", False, f"status {done.returncode}: {done.stderr[-1500:]}")


def run_nghttp(checks: Checks, name: str, running: Running) -> None:
    url = running.member.client_url
    cases = {
        "its defaults, which send PRIORITY on idle streams": [],
        "a header table of 0 bytes": ["--header-table-size=0"],
        "a header table that shrinks and grows": ["--header-table-size=1024", "--header-table-size=8192"],
        "windows of 15 bytes": ["--window-bits=4"],
        "padding": ["--padding=200"],
        "headers in CONTINUATION frames": ["--continuation"],
    }
    for what, options in cases.items():
        done = subprocess.run(["nghttp", "--timeout=60", *options, f"{url}/version"], capture_output=True, text=True)
        checks.that(f"{name}: {what}", "etcdcluster" in done.stdout and "ERROR" not in done.stderr, done.stderr.strip())
    done = subprocess.run(["nghttp", "--timeout=60", "--data=-", "--trailer=a: b", f"{url}/v3/kv/range"],
                          input='{"key":"cmVhZHk="}', capture_output=True, text=True)
    checks.that(f"{name}: a request with trailers", '"count":"1"' in done.stdout, done.stderr.strip())
    done = subprocess.run(["h2load", "--requests=2000", "--clients=4", "--max-concurrent-streams=100", f"{url}/version"],
                          capture_output=True, text=True, timeout=SECONDS)
    checks.that(f"{name}: h2load's 2,000 requests", "2000 succeeded" in done.stdout and "2000 2xx" in done.stdout)


@contextmanager
def proxy_before(running: Running, proxy: str, members: Members) -> Iterator[None]:
    settings = members.logs / f"{proxy}.conf"
    settings.write_text((NGINX if proxy == "nginx" else HAPROXY).format(home=members.home, member=running.address, port=PROXY_PORT))
    options = ["-e", "stderr", "-c"] if proxy == "nginx" else ["-f"]
    command = [str(proxy_program(proxy)), *options, str(settings)]
    with (members.logs / f"{proxy}.log").open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        try:
            while process.poll() is None and not _is_listening():
                time.sleep(0.1)
            yield
        finally:
            process.terminate()


def _is_listening() -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", PROXY_PORT)) == 0
