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
SPLIT = "they expect ten revisions of 1 MiB in one response. Veche sends responses of about 1 MiB, and never splits a revision unasked."
MERGED = "they expect a response for each revision. When Veche is behind, it sends several in one."
BOTH = [
    Known("integration.TestV3AuthOldRevConcurrent", SKIPPED, ["^$"], "skipped"),
    Known("clientv3.TestTxnReadRetry", SKIPPED, ["^skipping txn read retry test"], "skipped"),
    Known("lease.TestLeaseKeepAliveHandleFailure", SKIPPED, ["^test it when we have a cluster client"], "skipped"),
    Known("lease.TestLeaseRenewLostQuorum", "it skips itself when two members need over 2 s to stop and start, as processes may on a busy machine.",
          ["^waited too long for server stop and restart$"], "skipped", may_pass=True),
]
ONLY_VECHE = [
    Known(of("integration", "V3CorruptAlarm") + " clientv3.TestMaintenanceSnapshotErrorInflight",
          "they write keys into etcd's database file in a stopped member's directory. Veche does not start on two states.", ["^panic: test timed out"]),
    Known(of("integration", "V3CorruptAlarmWithLeaseCorrupted"), "it deletes a lease from that file, which Veche does not have.", ["^exit status 1$"]),
    Known(of("integration", "V3AuthMemberListAndStatus"), "Veche gives any user its status, and etcd 3.5.30 only root.",
          [r"v3_auth_test\.go:918 Error: An error is expected but got nil"]),
    Known(of("integration", "LaunchDuplicateMemberShouldFail"), "the duplicate is refused, but already because another process listens on its socket file.",
          ['Address already in use.* does not contain "has already been bootstrapped"']),
    Known(of("integration", "Issue2904"), "it removes one of two members while that is down, and waits for it to exit after its restart. etcd appends the "
          "removal without a majority. Veche's leader confirms its majority first, so the request fails and leaves nothing in the log. "
          "It passes when the new member stops before it has become a voter.", ["^panic: test timed out"], may_pass=True),
    Known("integration.TestV3LargeRequests clientv3.TestKVLargeRequests", "their first case sets `--max-request-bytes=256`, and Veche's minimum is 1,024.",
          ["--max-request-bytes must be a number from 1024 to 67108864, not '256'$"]),
    Known(of("integration", "V3StorageQuotaApply"), "a member with a smaller quota checks only its own clients' puts against it.",
          ["^timed out waiting for alarm$"]),
    Known("integration.TestV3LeaseLeases lease.TestLeaseLeases", "Veche lists leases by id, not by expiry. Five random ids are in order in one of 120 runs.",
          [r"^#\d: lease ID expected \d+, got \d+$"], may_pass=True),
    Known(of("integration", "V3WatchProgressWaitsForSync"), "the header of a watch that catches up has the last event's revision, not the store's.",
          ["^Incomplete watch response!$"]),
    Known(of("integration", "V3WatchFromCurrentRevision"), MERGED,
          [r"^#\d\.\d: resp.Header.Revision got = \d, want = \d$", r"^#\d\.\d: resp.Events got = ", r"^#\d\.\d: wStream.Recv error: .*DeadlineExceeded",
           "^panic: runtime error: invalid memory address"], may_pass=True),
    Known(of("clientv3", "WatchMultiWatcher"), MERGED,
          ["^panic: test timed out"], may_pass=True),
    Known(of("clientv3", "WatchFragmentDisable WatchFragmentEnable WatchFragmentEnableWithGRPCLimit"), SPLIT,
          ["^expected 10 events with watch fragmentation, got 1$"]),
    Known(of("clientv3", "WatchFragmentDisableWithGRPCLimit"), SPLIT, ["^expected 0 events with watch fragmentation, got 1$"]),
    Known(of("clientv3", "WatchResumeInitRev"), "it skips itself when past events arrive before it has cut the connection. Veche sends them at once.",
          ["^wch should block, got .*; drop not fast enough$"], "skipped", may_pass=True),
    Known(of("clientv3", "CompactionHash"), "asked for the hash at the compacted revision, etcd repeats the one from before the compaction, and Veche "
          "hashes what is left.", [r"testutil/hash\.go:80 .* hashes do not match on rev \d+$"], error_count=19),
    Known(of("connectivity", "DropReadUnderNetworkPartition"), "it expects a read to fail with `leader changed`. Veche asks the new leader, and answers.",
          ["^expected etcdserver: leader changed, got <nil>$"]),
]
NO_MAJORITY = "they read from a member that has restarted without a majority. etcd's program serves no client until it has one; its embedded server does."
ONLY_ETCD = [
    Known(of("clientv3", "DetectKvOrderViolation DetectTxnOrderViolation UnresolvableOrderViolation"), NO_MAJORITY, ["^panic: test timed out"]),
    Known(of("connectivity", "BalancerUnderServerStopInflightSerializableGetOnRestart"), NO_MAJORITY, ["^unexpected error: context deadline exceeded$"]),
    Known(of("integration", "LaunchDuplicateMemberShouldFail"), "etcd listens before it finds that it is a duplicate, so the suite may see it as started.",
          ["^unexpect successful launch$"], may_pass=True),
]
KNOWN = {"Veche": BOTH + ONLY_VECHE, "etcd": BOTH + ONLY_ETCD}
