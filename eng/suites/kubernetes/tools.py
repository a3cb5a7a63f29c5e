"""Kubernetes, Helm, Vault and Traefik from conda-forge, installed once into a cache."""
import hashlib

import harness

VERSIONS = {"kubernetes-server": "1.34.3", "kubernetes-client": "1.34.3", "kubernetes-helm": "4.2.0", "vault": "2.0.1", "traefik": "3.7.1"}
KUBERNETES = VERSIONS["kubernetes-server"]
PACKAGES = [f"{name}={version}" for name, version in VERSIONS.items()]
CACHE = harness.CACHE / "veche-kubernetes"
PREFIX = CACHE / f"conda-{hashlib.sha256(' '.join(PACKAGES).encode()).hexdigest()[:12]}"
BIN = PREFIX / "bin"


def install_tools() -> None:
    harness.conda_environment(PREFIX, *PACKAGES)
