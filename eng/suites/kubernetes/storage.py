"""Kubernetes' own tests of its storage layer, each on a store of its own."""
import os
import re
from pathlib import Path

from harness import debian_go
from .part import Part
from .stores import commands
from ..etcd_e2e.verdict import Known, deviations
from ..go_tests import report
from ..go_tests.runner import run_all, store_process, tests_in, without_embedding

ROOT = "k8s.io/apiserver/pkg/storage"
PACKAGES = ("etcd3", "cacher", "storagebackend/factory")
# The other tests of these packages use fakes.
STARTS_A_STORE = r"\b(testSetup\w*|newEtcdTestStorage|RunEtcd)\("
KNOWN: list[Known] = []


def compile_tests() -> None:
    tree = debian_go.tree()
    server = tree.sources / ROOT / "etcd3/testserver/test_server.go"
    source = debian_go.replace(server.read_text(), "e.Server.Cluster().ClientURLs()", "[]string{cfg.AdvertiseClientUrls[0].String()}")
    # Debian switches off a test there.
    cacher = tree.sources / ROOT / "cacher/cacher_test.go"
    changed = {server: without_embedding(source), cacher: re.sub(r't\.Skip\("flaky"\)', "", cacher.read_text())}
    tree.compile_tests([f"{ROOT}/{package}" for package in PACKAGES], changed | store_process(tree))


def run(part: Part) -> None:
    tree = debian_go.tree()
    tests = []
    for package in PACKAGES:
        found = tests_in(tree, ROOT, package, STARTS_A_STORE)
        part.check(f"the package {package} has tests that start a store", found, len(found))
        tests += found
    results = {}
    for store, command in commands(part, with_etcd=not part.is_short).items():
        results[store] = run_all(tests, command[0], os.cpu_count() or 1, Path(part.logs, store))
        names = [test.name for test in tests]
        for name, how in (dict.fromkeys(names, "") | deviations(results[store], KNOWN, names)).items():
            part.check(f"{name} ends as expected on {store}", not how, how)
    part.report += [f"The tests of {', '.join(PACKAGES)} in `{ROOT}` that start a store, from Debian's sources of "
                    f"Kubernetes 1{tree.kubernetes_version.partition('-')[0][1:]}. Each starts a process instead of an embedded etcd.", "",
                    *report.table(results, dict.fromkeys(results, KNOWN)), *report.causes(KNOWN)]
