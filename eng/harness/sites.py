"""Several clusters in one network, as the sites of a primary and its standbys."""
import http.client
import json
import os
import re
import subprocess
import time
from collections.abc import Sequence
from dataclasses import dataclass
from urllib.parse import urlsplit

from .api import BROKEN, PASSWORD, Json
from .certificates import Certificates
from .cluster import Cluster, Member
from .network import Network
from .waiting import Stuck, wait_for


@dataclass(frozen=True)
class Ended:
    status: int
    output: str
    error: str

    @property
    def json(self) -> Json:
        parsed: Json = json.loads(self.output or "{}")
        return parsed

    def __str__(self) -> str:
        return f"status {self.status}: {' '.join((self.output + ' ' + self.error).split())}"


class Site(Cluster):
    """A cluster on the machines from `first_machine` on. Sites with the same `certificates` trust each other."""

    def __init__(self, name: str, first_machine: int, home: str, logs: str, program: str, network: Network, *, flags: Sequence[str] = (),
                 certificates: Certificates | None = None, disk_mib: int = 1024) -> None:
        for directory in (home, logs):
            os.makedirs(f"{directory}/{name}", exist_ok=True)
        super().__init__(f"{home}/{name}", f"{logs}/{name}", program, flags, disk_mib=disk_mib, network=network)
        self.name, self.token, self.certificates, self._first_machine = name, name, certificates, first_machine
        self.has_users = False

    def free_machine(self) -> int:
        return self._first_machine + len(self.members)

    @property
    def endpoints(self) -> str:
        return ",".join(member.client_url for member in self.members)

    def start_all(self) -> None:
        """Starts the members that are down, and waits until all know a leader."""
        for member in self.members:
            if not member.is_running:
                self.start(member)
        wait_for(f"a leader at site {self.name}", lambda: all(self.metric(member, "etcd_server_has_leader") for member in self.members))

    def kill_all(self) -> None:
        for member in self.members:
            member.kill()

    def leader(self) -> Member:
        def find() -> Member | None:
            return next((member for member in self.members if member.is_running and self.metric(member, "etcd_server_is_leader")), None)

        return wait_for(f"a leader at site {self.name}", find)

    def cut_from(self, other: "Site") -> None:
        self.network.cut((mine.machine, theirs.machine) for mine in self.members for theirs in other.members)

    def get(self, member: Member, path: str) -> tuple[int, str]:
        """The HTTP status and the body; 0 and the error when there is no answer."""
        place = urlsplit(member.client_url).netloc
        connection = (http.client.HTTPSConnection(place, context=self.certificates.context, timeout=15) if self.certificates
                      else http.client.HTTPConnection(place, timeout=15))
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except BROKEN as error:
            return 0, repr(error)
        finally:
            connection.close()

    def metric(self, member: Member, series: str) -> float | None:
        found = re.search(rf"^{re.escape(series)} (\S+)$", self.get(member, "/metrics")[1], re.M)
        return float(found[1]) if found else None

    def has_role(self, role: str) -> bool:
        """At every member that runs."""
        return all(self.metric(member, f'veche_cluster_role{{role="{role}"}}') for member in self.members if member.is_running)

    def command_line(self, *arguments: str, endpoints: str | None = None) -> list[str]:
        """The default timeout is too short for a handshake on a very busy machine."""
        return [self.program, *arguments, f"--endpoints={endpoints or self.endpoints}", "--command-timeout=40s",
                *([f"--cacert={self.certificates.ca_file}"] if self.certificates else []), *([f"--user=root:{PASSWORD}"] if self.has_users else [])]

    def veche(self, *arguments: str, endpoints: str | None = None) -> Ended:
        """Runs a command against this site, and logs it."""
        done = subprocess.run(self.command_line(*arguments, endpoints=endpoints), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600)
        with open(f"{self.logs}/commands.log", "a") as log:
            log.write(f"{time.strftime('%T')} $ veche {' '.join(arguments)}\n{done.stderr}{done.stdout}status {done.returncode}\n")
        return Ended(done.returncode, done.stdout, done.stderr)

    def must(self, *arguments: str) -> Ended:
        if (ended := self.veche(*arguments)).status:
            raise Stuck(f"veche {' '.join(arguments)} at site {self.name}: {ended}")
        return ended
