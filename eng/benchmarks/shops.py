"""The benchmark's shop at each site, on Veche or on PostgreSQL. The driver reaches it through socket files, so the links carry only the database's traffic."""
import concurrent.futures
import contextlib
import glob
import http.client
import itertools
import json
import os
import shutil
import socket
import subprocess
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from harness import Stuck, install, shell, wait_for
from harness.network import address_of
from suites.database.members import PROGRAM

POSTGRES_PROGRAMS = "/usr/lib/postgresql/*/bin/postgres"
AS_POSTGRES = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--reset-env"]
Site = list[str]


class FileConnection(http.client.HTTPConnection):
    def __init__(self, path: Path) -> None:
        super().__init__("localhost")
        self.path = path

    def connect(self) -> None:
        connection = socket.socket(socket.AF_UNIX)
        connection.settimeout(300)
        connection.connect(str(self.path))
        self.sock = connection


class Shop:
    def __init__(self, running: contextlib.ExitStack, home: Path, sites: list[Site], settings: Sequence[Mapping[str, object]]) -> None:
        self.home = home
        self.connections = [FileConnection(home / f"{number}.sock") for number in range(len(sites))]
        for site, own, connection in zip(sites, settings, self.connections):
            flags = {"urls": f"http://unix:{connection.path}", "Logging:LogLevel:Default": "Warning", **own}
            _start(running, [*site, "dotnet", str(PROGRAM), *(f"--{name}={value}" for name, value in flags.items())], home)
            running.callback(connection.close)
        wait_for("the shops", lambda: all(connection.path.exists() for connection in self.connections))
        self.call(0, "POST", "/fill")

    def call(self, site: int, method: str, path: str) -> Any:
        self.connections[site].request(method, path)
        response = self.connections[site].getresponse()
        body = response.read()
        if response.status != 200:
            raise Stuck(f"{path} at site {site + 1} was answered with {response.status}: {body!r}")
        return json.loads(body or "null")

    def rate(self, operation: str, callers: int, seconds: float) -> float:
        """Requests a second. A single caller goes to another site each time; more run inside the shops."""
        count = len(self.connections)
        if callers == 1:
            deadline = time.monotonic() + seconds
            turns = itertools.takewhile(lambda _: time.monotonic() < deadline, itertools.cycle(range(count)))
            return len([self.call(site, "POST", f"/run?operation={operation}") for site in turns]) / seconds
        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            loads = pool.map(lambda site: self.call(site, "POST", f"/load?operation={operation}&callers={(callers + site) // count}&seconds={seconds}"),
                             range(count))
            return sum(int(in_time) for _, in_time in loads) / seconds


def install_postgres() -> None:
    if not glob.glob(POSTGRES_PROGRAMS):
        install("postgresql")


def on_veche(running: contextlib.ExitStack, parent: Path, sites: list[Site]) -> Shop:
    home, tls = parent / "veche", parent / "tls"
    home.mkdir()
    members = range(1, len(sites) + 1)
    common = {"Store": "pages", "Replica:ClusterId": 1, "Replica:Archive": home / "archive", "Replica:Tls:CertificateFile": tls / "1.crt",
              "Replica:Tls:KeyFile": tls / "1.key", "Replica:Tls:CaFile": tls / "1-ca.crt",
              **{f"Replica:Members:{member}": f"{address_of(member)}:7000" for member in members}}
    return Shop(running, home, sites, [{**common, "Replica:Id": member, "Replica:DataDirectory": home / str(member)} for member in members])


def on_postgres(running: contextlib.ExitStack, parent: Path, sites: list[Site]) -> Shop:
    """The primary is at the first site and its standby at the second. The driver's pool skips its reset and prepares statements, which both save time."""
    home = parent / "postgres"
    shutil.copytree(parent / "tls", home)
    (home / "archive").mkdir()
    shell.run("chown", "-R", "postgres:", str(home))
    shell.run(*AS_POSTGRES, _program("initdb"), "--auth=trust", str(home / "primary"))
    (home / "primary/pg_hba.conf").write_text("local all all trust\nhostssl all,replication all 0.0.0.0/0 trust\n")
    with open(home / "primary/postgresql.conf", "a") as file:
        file.write(f"listen_addresses = '*'\nunix_socket_directories = '{home}'\nssl = on\nssl_cert_file = '{home}/1.crt'\nssl_key_file = '{home}/1.key'\n"
                   f"synchronous_standby_names = '*'\narchive_mode = on\narchive_command = 'cp %p {home}/archive/%f'\nlog_min_messages = error\n")
    _start(running, [*sites[0], *AS_POSTGRES, _program("postgres"), "-D", "primary"], home)
    wait_for("PostgreSQL", lambda: subprocess.run([_program("pg_isready"), "-q", "-U", "postgres", "-h", str(home)]).returncode == 0)
    shell.run(*sites[1], *AS_POSTGRES, _program("pg_basebackup"), "-h", address_of(1), "-R", "-c", "fast", "-D", str(home / "standby"))
    _start(running, [*sites[1], *AS_POSTGRES, _program("postgres"), "-D", "standby", "-p", "5433"], home)
    connection = (f"Host={address_of(1)};Username=postgres;Database=shop;SSL Mode=VerifyFull;Root Certificate={home}/1-ca.crt;GSS Encryption Mode=Disable;"
                  "Max Auto Prepare=20;No Reset On Close=true")
    return Shop(running, home, sites, len(sites) * [{"Store": "postgres", "Postgres": connection}])


def is_replicated(shop: Shop, site: Site) -> bool:
    def ask(sql: str) -> str:
        return subprocess.check_output([*site, _program("psql"), "-h", str(shop.home), "-U", "postgres", "-Atc", sql], text=True).strip()

    ask("SELECT pg_switch_wal()")
    wait_for("an archived segment", lambda: os.listdir(shop.home / "archive"))
    return ask("SELECT sync_state, failed_count FROM pg_stat_replication, pg_stat_archiver") == "sync|0"


def _program(name: str) -> str:
    return str(Path(max(glob.glob(POSTGRES_PROGRAMS))).with_name(name))


def _start(running: contextlib.ExitStack, command: list[str], directory: Path) -> None:
    running.callback(running.enter_context(subprocess.Popen(command, cwd=directory)).kill)
