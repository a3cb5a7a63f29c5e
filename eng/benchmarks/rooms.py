"""To which room of the program a sampled stack belongs."""
import re

# What is found anywhere in a stack, and tells more than the innermost function.
ANYWHERE = [
    ("garbage collection", r"gc_heap|GCHeap|GarbageCollect|RhpGcPoll|RhpWaitForGC|RhpSuspend"),
    ("RocksDB: writes and reads", r"librocksdb"),
]
# The innermost function that is somebody's says whose the time is. What is nobody's (collections, copies, the C library) belongs to whoever called it.
INNERMOST = [
    ("kernel: network", r"\b(tcp_|inet_|ip_|sock_|__sock|net_rx|loopback_xmit|__sys_(send|recv)|skb_|sk_)\w*.*\[kernel|^__(send|recv)"),
    ("kernel: files", r"\b(vfs_(fsync|write|read)|ext4_|xfs_|btrfs_|blk_|submit_bio|do_fsync|ksys_)\w*.*\[kernel"),
    ("threads: who goes first", r"sched_setscheduler|sched_setattr|UrgentThread"),
    ("threads: sleep and wake", r"futex|pthread_cond|pthread_mutex|lll_lock|LowLevelLifoSemaphore|LowLevelMonitor|WaitSubsystem|ThreadWaitInfo|Monitor__Wait|Condition__|SemaphoreSlim|ManualResetEvent|AutoResetEvent|BlockingCollection"),
    ("memory given back", r"madvise|Veche_Cli_Memory"),
    ("sockets: epoll thread", r"SocketAsyncEngine"),
    ("sockets", r"System_Net_Sockets|Transport_Sockets"),
    ("Kestrel: HTTP/2 and pipes", r"Kestrel|System_IO_Pipelines"),
    ("Grpc.AspNetCore", r"Grpc_AspNetCore|Grpc_Core|Grpc_Shared"),
    ("Protobuf", r"Google_Protobuf|Veche_Api"),
    ("routing, hosting, DI", r"Microsoft_AspNetCore|Microsoft_Extensions|Microsoft_Net_Http"),
    ("Veche.Server", r"Veche_Server"),
    ("Veche.Log", r"Veche_Log"),
    ("Veche.Store", r"Veche_Store"),
    ("Veche.Replica and Veche.Raft", r"Veche_Replica|Veche_Raft"),
    ("Veche.Hosting: peers", r"Veche_Hosting.*(Peer|Link|Wire|Frame|Transport)"),
    ("Veche.Hosting", r"Veche_Hosting"),
    ("timers", r"TimerQueue"),
    ("thread pool: dispatch", r"ThreadPool|WorkerThread"),
]
ANYWHERE = [(room, re.compile(pattern)) for room, pattern in ANYWHERE]
INNERMOST = [(room, re.compile(pattern)) for room, pattern in INNERMOST]


def room_of(thread, functions):
    """For the name of a thread, and its functions from the innermost on."""
    if thread.startswith("rocksdb"):
        return "RocksDB: background threads"
    for room, pattern in ANYWHERE:
        if any(map(pattern.search, functions)):
            return room
    for function in functions:
        for room, pattern in INNERMOST:
            if pattern.search(function):
                return room
    return "other"
