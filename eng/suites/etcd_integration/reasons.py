"""The tests that are not run or do not pass, by name, and why. Every expected error is copied from a real run."""
from ..etcd_e2e.verdict import Known


def of(package: str, names: str) -> str:
    return " ".join(f"{package}.Test{name}" for name in names.split())


NOT_RUN = {
    of("integration", "ClusterOf1UsingDiscovery ClusterOf3UsingDiscovery TLSClusterOf3UsingDiscovery V2Set V2CreateUpdate V2CAS V2Delete V2CAD V2Unique "
       "V2Get V2QuorumGet V2Watch V2WatchWithIndex V2WatchKeyInDir V2Head"): "they test the v2 API or its discovery service, which Veche does not have.",
    of("integration", "PeriodicCheck PeriodicCheckDetectsCorruption CompactHashCheck CompactHashCheckDetectCorruption CompactionHash MoveLeader "
       "TransferLeadershipWithLearner FirstCommitNotification Authority V3LeaseCheckpoint V3LeaseTimeToLiveWithLeaderChanged"):
    "they need a method, a setting, an interceptor or a failpoint that only the embedded server has.",
    of("integration", "Tracing"): "Veche has no distributed tracing.",
    "integration.TestBeforeTestWithoutLeakDetection snapshot.TestCorruptedBackupFileCheck": "they start no member.",
}
SKIPPED = "etcd's authors have switched them off."
BOTH = [
    Known("integration.TestV3AuthOldRevConcurrent", SKIPPED, ["^$"], "skipped"),
    Known("clientv3.TestTxnReadRetry", SKIPPED, ["^skipping txn read retry test"], "skipped"),
    Known("lease.TestLeaseKeepAliveHandleFailure", SKIPPED, ["^test it when we have a cluster client"], "skipped"),
]
ONLY_VECHE = [
    Known(of("integration", "V3CorruptAlarm V3CorruptAlarmWithLeaseCorrupted"), "they edit etcd's database file in a stopped member's directory.",
          ["^panic: failed to open database"]),
    Known(of("integration", "V3AuthMemberListAndStatus"), "Veche gives any user its status, and etcd 3.5.30 only root.",
          [r"v3_auth_test\.go:918 Error: An error is expected but got nil"]),
    Known(of("integration", "LaunchDuplicateMemberShouldFail"), "the duplicate is refused, but already because another process listens on its socket file.",
          ['Address already in use.* does not contain "has already been bootstrapped"']),
]
ONLY_ETCD: list[Known] = []
KNOWN = {"Veche": BOTH + ONLY_VECHE, "etcd": BOTH + ONLY_ETCD}
