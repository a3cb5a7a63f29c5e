"""What is measured, row by row: the load, and what one request of it is."""
import dataclasses


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    request: str
    options: tuple = ()
    # Of a large row, which has a cluster of its own.
    keys: int = 0

    @property
    def settings(self) -> list[str]:
        """Of its members, in place of the usual ones."""
        return ["--auto-compaction-retention", "20s", "--quota-backend-bytes", str(64 << 30)] if self.keys else []

    def load_options(self, shrink: int = 1) -> list[str]:
        return [*self.options, *([f"--keys={self.keys // shrink}"] if self.keys else [])]


def row(clients, workload, request, name=None, **options):
    given = {"workload": workload, "clients": clients, "connections": 9, **options}
    return Row(name or f"{workload}:{clients}", request, tuple(f"--{option.replace('_', '-')}={value}" for option, value in given.items()))


# In this order on one cluster: what leaves much behind comes last.
ROWS = [
    Row("idle:0", "none; the cluster is new"),
    row(1, "put", "a put of 256 B"),
    row(256, "put", "a put of 256 B"),
    row(1, "range", "a linearizable read of one key"),
    row(256, "range", "a linearizable read of one key"),
    row(1, "serializable-range", "a local read"),
    row(256, "serializable-range", "a local read"),
    row(256, "mix", "a linearizable read, and every fifth time a put"),
    row(256, "txn", "Kubernetes' update: put if the modification revision matches, else read"),
    row(256, "keep-alive", "a keep-alive for one of 256 leases"),
    row(1000, "watch", "a put, delivered to 1,000 watchers of its prefix", connections=20),
    row(1, "list", "10,000 objects of 1 KiB in one answer", value_bytes=1024),
    # 500 a second: 20 seconds go by before a connection is used again.
    row(8, "serializable-range", "one of 500 reads a second over 10,000 open connections, for 20 s or more", name="connections:10000", connections=10_000, rate=500),
    row(256, "put", "a put of 1 KiB", name="put-1k:256", value_bytes=1024),
    row(256, "put", "a put of 16 KiB", name="put-16k:256", value_bytes=16_384),
]


def large(name, clients, keys, request, workload="update", **options):
    return dataclasses.replace(row(clients, workload, f"{request}, of {keys:,} keys", name=f"{name}:{clients}", **options), keys=keys)


# Each on a cluster of its own that is filled first and compacts every 20 s, for a minute.
LARGE = [
    large("update-4k", 64, 100_000, "an update with 4 KiB", value_bytes=4096),
    large("update-4k-million", 64, 1_000_000, "an update with 4 KiB", value_bytes=4096),
    large("update-objects", 64, 100_000, "an update with a real Kubernetes pod, deployment or node"),
    large("update-1k", 256, 10_000, "an update with 1 KiB", value_bytes=1024),
    large("update-16k", 256, 10_000, "an update with 16 KiB", value_bytes=16_384),
    large("keys-4k", 1, 100_000, "a list without the values, which have 4 KiB", workload="keys", value_bytes=4096),
    large("keys-16k", 1, 100_000, "a list without the values, which have 16 KiB", workload="keys", value_bytes=16_384),
    large("list-4k", 1, 10_000, "a list of 4 KiB values", workload="list", value_bytes=4096),
    large("list-4k-shuffled", 1, 10_000, "a list of 4 KiB values written in random order", workload="list", value_bytes=4096, shuffled=1),
    large("list-1k-shuffled", 1, 100_000, "a list of 1 KiB values written in random order", workload="list", value_bytes=1024, shuffled=1),
]
# Those that deployed_rows.py lacks. The others are for eng/profile.
PLAIN = ["idle", "serializable-range", "mix", "txn", "keep-alive", "watch", "list", "connections", "put-1k", "put-16k"]
QUICK = ["put:1", "put:256", "range:256", "txn:256", "watch:1000"]


def chosen(names):
    """The rows with these names; a name without its number means all that have it."""
    for name in names:
        if not any(name in (one.name, one.name.split(":")[0]) for one in ROWS + LARGE):
            raise ValueError(f"no such row: {name}; there are {', '.join(one.name for one in ROWS + LARGE)}")
    return [one for one in ROWS + LARGE if one.name in names or one.name.split(":")[0] in names]
