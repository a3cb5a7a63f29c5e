"""The sites of a run, and its checks."""
import os
import subprocess
from collections.abc import Sequence
from pathlib import Path

from harness import Checks, wait_for
from harness.api import PASSWORD, Json, decode, encode
from harness.certificates import Certificates
from harness.network import Network
from harness.sites import Ended, Site


class World:
    def __init__(self, home: str, logs: str, program: str) -> None:
        self.home, self.logs, self.program, self.checks = home, logs, program, Checks()
        self.network, self.certificates = Network(), Certificates(f"{home}/certificates")
        self._sites: list[Site] = []
        Path(home, "password").write_text(f"{PASSWORD}\n")

    def site(self, name: str, members: int, *flags: str, source_user: str = "root") -> Site:
        """Not started yet."""
        common = ["--bcrypt-cost=4", "--election-timeout=2000", "--heartbeat-interval=200",
                  f"--veche-source-cacert={self.certificates.ca_file}", f"--veche-source-password-file={self.home}/password"]
        site = Site(name, 1 + sum(len(site.members) for site in self._sites), self.home, self.logs, self.program, self.network,
                    flags=[*common, *flags, f"--veche-source-user={source_user}"], certificates=self.certificates)
        site.create_founders(members)
        self._sites.append(site)
        return site

    def clear(self) -> None:
        self.network.heal()
        for site in self._sites:
            site.destroy(site.members)
        self._sites = []

    def check(self, name: str, held: object, detail: object = "") -> None:
        """The detail is shown only of a failure."""
        self.checks.that(name, held, "" if held else detail)

    def expect(self, name: str, ended: Ended, status: int, *words: str) -> None:
        self.check(name, ended.status == status and all(word in ended.output + ended.error for word in words), ended)

    def check_equal(self, name: str, standby: Site) -> None:
        wait_until_following(standby)
        ended = standby.veche("standby", "status", "--verify", "-w", "json")
        self.check(f"{name}: equal by HashKV", ended.status == 0 and ended.json["comparison"]["equal"], ended)

    def etcdctl(self, sites: Sequence[Site], *arguments: str) -> Ended:
        options = [f"--endpoints={','.join(site.endpoints for site in sites)}", f"--cacert={self.certificates.ca_file}", "--command-timeout=20s",
                   "--dial-timeout=20s", *([f"--user=root:{PASSWORD}"] if sites[0].has_users else [])]
        done = subprocess.run(["etcdctl", *options, *arguments], capture_output=True, text=True, timeout=120, env={**os.environ, "ETCDCTL_API": "3"})
        return Ended(done.returncode, done.stdout, done.stderr)


def call(site: Site, path: str, request: Json) -> Json:
    """Repeats a call until it succeeds."""
    return wait_for(f"{path} at site {site.name}", lambda: site.call(next(member for member in site.members if member.is_running), path, request, seconds=30))


def put(site: Site, key: str, value: str) -> int:
    return int(call(site, "kv/put", {"key": encode(key), "value": encode(value)})["header"]["revision"])


def read(site: Site, key: str) -> str | None:
    """What the site's first member has, be it a standby."""
    found = call(site, "kv/range", {"key": encode(key), "serializable": True}).get("kvs")
    return decode(found[0]["value"]) if found else None


def enable_users(site: Site) -> None:
    """root, and app, which may use the prefix app/ only."""
    permission = {"permType": "READWRITE", "key": encode("app/"), "range_end": encode("app0")}
    for user in ("root", "app"):
        call(site, "auth/user/add", {"name": user, "password": PASSWORD})
        call(site, "auth/role/add", {"name": user})
        call(site, "auth/user/grant", {"user": user, "role": user})
    call(site, "auth/role/grant", {"name": "app", "perm": permission})
    call(site, "auth/enable", {})
    site.has_users = True


def wait_until_following(site: Site) -> None:
    wait_for(f"site {site.name} to follow", lambda: all(site.metric(member, "veche_standby_following") for member in site.members if member.is_running))
