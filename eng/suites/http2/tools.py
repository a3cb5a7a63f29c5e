"""Installs the clients and proxies. What does not come from Debian goes into the user's cache."""
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

import harness
from harness.newer_debian import own_release

PROGRAMS = Path(__file__).resolve().parent / "programs"
CACHE = harness.CACHE / "veche-http2"
GRPCIO = "1.83.1"
CONDA_PYTHON = CACHE / f"grpcio-{GRPCIO}/bin/python"
NODE = CACHE / "node"
JAVA_CLASSES = CACHE / "java"
# Unpacked, not installed: their packages would start a service.
UNPACKED = CACHE / "debian"

DEBIAN = {
    "debian-grpcio": ["python3-grpcio"],
    "grpc-js": [] if shutil.which("npm") else ["nodejs", "npm"],
    "grpc-java": ["libgrpc-java", "libnetty-java", "libguava-java", "libperfmark-java", *([] if shutil.which("javac") else ["default-jdk-headless"])],
    "nghttp": ["nghttp2-client"],
    "nginx": ["libpcre2-8-0", "libssl3", "zlib1g"],
    "haproxy": ["liblua5.3-0", "libopentracing-c-wrapper0", "libpcre2-8-0", "libssl3"],
    "caddy": [],
}


def java_class_path() -> str:
    jars = Path("/usr/share/java")
    patterns = ["grpc-api.jar", "grpc-context.jar", "grpc-core.jar", "grpc-netty.jar", "grpc-stub.jar", "guava.jar", "perfmark-api.jar", "netty-*.Final.jar",
                "jctools-core.jar"]
    return ":".join([str(JAVA_CLASSES), *(str(jar) for pattern in patterns for jar in sorted(jars.glob(pattern)))])


def proxy_program(proxy: str) -> Path:
    return UNPACKED / ("usr/bin" if proxy == "caddy" else "usr/sbin") / proxy


def unpack_proxy(proxy: str) -> None:
    harness.install(*DEBIAN[proxy])
    if not proxy_program(proxy).exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        own_release(CACHE / "apt").unpack([proxy], UNPACKED)


def install(parts: Sequence[str]) -> None:
    CACHE.mkdir(parents=True, exist_ok=True)
    harness.install(*sorted({package for part in parts for package in DEBIAN.get(part, [])}))
    proxies = [proxy for proxy in ("nginx", "haproxy") if proxy in parts]
    for proxy in proxies:
        unpack_proxy(proxy)
    if "conda-grpcio" in parts or proxies:
        harness.conda_environment(CONDA_PYTHON.parents[1], f"grpcio={GRPCIO}")
    if "grpc-js" in parts:
        NODE.mkdir(exist_ok=True)
        for name in ("package.json", "grpc-js.mjs"):
            shutil.copy(PROGRAMS / name, NODE)
        _run("npm", "install", "--prefix", str(NODE), "--no-audit", "--no-fund", "--silent")
    if "grpc-java" in parts:
        _run("javac", "-nowarn", "-cp", java_class_path(), "-d", str(JAVA_CLASSES), str(PROGRAMS / "GrpcJava.java"))


def _run(*command: str) -> None:
    harness.say(" ".join(command)[:120])
    subprocess.run(command, check=True, cwd=CACHE, stdout=subprocess.DEVNULL)
