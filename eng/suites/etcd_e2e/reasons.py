"""The tests that do not pass on Veche, by name: why not, and how each fails. Every expected error is copied from a real run."""
from .verdict import Known

V2 = "the test uses etcd's v2 API, which etcd 3.4 switched off and 3.6 removed. Veche does not have it."
FILES = ("the test reads or changes etcd's files in the data directory of a stopped member."
         " Veche's directory has its own log and store. Data goes both ways with `etcdctl snapshot save` and `veche restore`.")
V2_BACKUP = ("writes through etcd's v2 keys API, has `etcdctl backup --with-v3` read the stopped server's data directory with etcd's own code, and starts"
             " a server from the result. Veche has neither the v2 API nor etcd's files. Data goes both ways with `etcdctl snapshot save` and `veche restore`.")

NO_V2_KEYS = r"client: response is invalid json\. The endpoint is probably not valid etcd cluster endpoint"
NO_V2_AUTH = r"(role|user) add \S+\] it said instead: unexpected end of JSON input"
NO_V2_CURL = r"/v2/keys/foo -X PUT -d value=bar0?\] it said instead: \(expected "
NO_DATABASE = r"open \S+/member/snap/db: no such file or directory"
NO_KEYS = r"got nil bucket for 'key'"
NEVER_ENDS = r"^panic: test timed out after 2m30s$"

JSON_STREAMS = Known(
    " ".join(f"TestV3Curl_MaxStreams_ReachLimit_{tls}_{size}" for tls in ("NoTLS", "TLS") for size in ("Small", "Medium")),
    "want a JSON read to hang behind `--max-concurrent-streams` JSON watches of other clients. Veche applies that limit to each connection, and answers.",
    [r'testV3CurlMaxStream get failed.*expected "Operation timed out"'])

KNOWN = {
    "3.4": [
        JSON_STREAMS,
        Known("TestCtlV2BackupV3 TestCtlV2BackupV3Snapshot", V2_BACKUP, [NO_V2_KEYS]),
        Known("TestCtlV3Migrate",
              "writes through the v2 API, and has `etcdctl migrate` read etcd's own files. It fails against Debian's etcd too, which serves v2 only on"
              " request.", [NO_V2_KEYS]),
        Known("TestCtlV3Alarm", 'wants `/health` to say `{"health":"false"}` and no more. Since 3.5 etcd gives the reason there too, and so does Veche.',
              [r'got \["\{\\"health\\":\\"false\\",\\"reason\\":\\"ALARM NOSPACE\\"\}']),
        Known("TestV3MetricsSecure TestV3MetricsInsecure TestV3CurlCipherSuitesValid",
              "want `/metrics` to name version 3.4.23. Veche says 3.5.30, whose API it implements.",
              [r'expected "etcd_server_version\{server_version=\\"3\.4\.23\\"\} 1", got .*"etcd_server_version\{server_version=\\"3\.5\.30\\"\} 1']),
        Known("TestV3CurlProclaimMissiongLeaderKeyNoTLS TestV3CurlResignMissiongLeaderKeyNoTLS",
              "want the fields of an error in the order of 3.4; 3.5 has another, and so has Veche.",
              [r'got \["\{\\"error\\":\S+leader\S+ field must be provided\\",\\"code\\":2,\\"message\\":\S+leader\S+ field must be provided\\"\}"\]']),
    ],
    "3.5": [
        JSON_STREAMS,
        Known("TestCtlV2Set TestCtlV2SetQuorum TestCtlV2SetClientTLS TestCtlV2SetPeerTLS TestCtlV2SetTLS TestCtlV2Mk TestCtlV2MkQuorum TestCtlV2MkTLS"
              " TestCtlV2Rm TestCtlV2RmTLS TestCtlV2Ls TestCtlV2LsQuorum TestCtlV2LsTLS TestCtlV2Watch TestCtlV2WatchTLS", V2, [NO_V2_KEYS]),
        Known("TestCtlV2GetRoleUser TestCtlV2UserListUsername TestCtlV2UserListRoot TestCtlV2RoleList TestCtlV2AuthWithCommonName"
              " TestCtlV2CustomContentWithAuthData", V2, [NO_V2_AUTH]),
        Known("TestV2CurlNoTLS TestV2CurlAutoTLS TestV2CurlAllTLS TestV2CurlPeerTLS TestV2CurlClientTLS TestV2CurlClientBoth TestV2CurlIssue5182"
              " TestCtlV2CustomContentWithDedicatedWALDir", V2, [NO_V2_CURL]),
        Known("TestCtlV2ClusterHealth", V2, [r"failed to list members Error: unexpected status code 404"]),
        # Its first subtest leaves its server running when it fails.
        Known("TestUtlCtlV2Backup", V2, [NO_V2_KEYS, r"cannot listen for peers on \S+ Address already in use"]),
        # These two wait for a server to refuse v2 settings or data. Veche ignores the settings, and starts.
        Known("TestV2Deprecation", V2, [NO_V2_CURL, NEVER_ENDS]),
        Known("TestV2DeprecationWriteOnlyNoV2Api", V2, [NEVER_ENDS]),
        Known("TestV2DeprecationCheckCustomContentOffline", V2, [NO_V2_CURL, r"open \S+/member/wal: no such file or directory"]),
        Known("TestConnectionMultiplexing", "etcd's v2 API, and Go's `/debug/vars`. Veche has neither. The subtests that use gRPC pass.",
              [NO_V2_KEYS, r"^Received unexpected error: unexpected end of JSON input$"], error_count=30, passed_subtests=12),
        Known("TestForceNewCluster_MemberCount", FILES, [NO_DATABASE]),
        # These open the database for writing, which creates one without buckets.
        Known("TestEtcdCorruptHash", FILES, [NO_KEYS]),
        Known("TestCtlV3PromotingLearner", FILES, [r"^panic: runtime error: invalid memory address or nil pointer dereference"]),
        Known("TestPeriodicCheckDetectsCorruption TestCompactHashCheckDetectCorruption", FILES,
              [NO_KEYS, r"actual : \[\]\*etcdserverpb\.AlarmMember\(nil\)"]),
        Known("TestHTTPLivezReadyzHandler", FILES, [NO_KEYS], passed_subtests=3),
        Known("TestAuthority", "the test reads the request's `:authority` from the debug output of Go's HTTP/2 library in the server.",
              [r"^test timed out after 5s$", r"^panic: Please grap logs before process is stopped$"]),
        Known("TestV3CurlTxn", "fails against Debian's etcd too: the test sends a transaction in the JSON of Go's types, not in the gateway's.",
              [r'it said instead: \{"error":"etcdserver: key not found","code":3,']),
        Known("TestDowngradeUpgradeClusterOf1 TestDowngradeUpgradeClusterOf3 TestDowngradeUpgradeClusterOf1WithSnapshot"
              " TestDowngradeUpgradeClusterOf3WithSnapshot TestReleaseUpgrade TestReleaseUpgradeWithRestart TestIssue20967_Upgrade TestIssue20967_Snapshot"
              " TestVerifyHashKVAfterTwoCompactionsOnTombstone_MixVersions TestVerifyHashKVAfterCompactionOnLastTombstone_MixVersions",
              "the previous release of etcd in the same cluster.", [r'"etcd-last-release" does not exist'], outcome="skipped"),
        Known("TestReproduce17780 TestIssue20271 TestLeaseRevokeDuringRenew TestResumeCompactionOnTombstone",
              "an etcd that is compiled with failpoints.", [r"please run 'make gofail-enable && make build'"], outcome="skipped"),
    ],
}
