"""Random writes and compactions at etcd. After each round the standby must find the hashes equal, and both clusters must list the same keys."""
import random
from contextlib import closing

from harness.api import ALL_KEYS, Json, encode
from suites.kubernetes.part import Part
from .world import CALL_SECONDS, World

SEED, KEYS = 30, 6
# How a round ends, and where it is compacted: so many revisions before that end, or not at all.
ENDINGS = [(last, back) for last in ("put", "delete", "mixed", "delete all") for back in (0, 1, 3, None)]


def run(part: Part, version: str) -> None:
    world, chance = World(part, version, members=1), random.Random(SEED)
    source = world.etcd.urls[0]
    world.follow().require()
    empty = world.status("--verify")
    part.check("the hashes of a store without keys are equal", empty.get("comparison", {}).get("equal"), "" if "comparison" in empty else empty)
    unequal = []
    with closing(world.connect(source)) as connection:
        def write(kind: str) -> int:
            one, other = (encode(f"k{key}") for key in chance.sample(range(KEYS), 2))
            put: Json = {"request_put": {"key": one, "value": encode(str(chance.random()))}}
            if kind != "put":
                connection.call("kv/put", {"key": other}, CALL_SECONDS)
            delete: Json = {"request_delete_range": ALL_KEYS if kind == "delete all" else {"key": other}}
            operations = {"put": [put], "mixed": [delete, put]}.get(kind, [delete])
            return int(connection.call("kv/txn", {"success": operations}, CALL_SECONDS)["header"]["revision"])

        for number, (last, back) in enumerate(ENDINGS):
            for _ in range(8):
                write(chance.choice(["put", "put", "delete", "mixed"]))
            revision = write(last)
            world.await_caught_up()
            if back is not None:
                connection.call("kv/compaction", {"revision": revision - back, "physical": True}, CALL_SECONDS)
            if number % 3 == 0:
                # From a snapshot that lacks what this version's compaction removes.
                world.follow("--copy-again").require()
            status = world.status("--verify")
            keys = [world.call(url, "kv/range", {**ALL_KEYS, "serializable": True}).get("kvs") for url in (source, world.veche_urls[0])]
            if not status.get("comparison", {}).get("equal") or status["comparison"]["revision"] != revision or keys[0] != keys[1]:
                unequal.append(f"{last}, compacted {back} before: {status.get('comparison') or status}")
    part.check("the hashes are equal after compactions at and before puts, deletions and the deletion of all keys", not unequal,
               "; ".join(unequal))
