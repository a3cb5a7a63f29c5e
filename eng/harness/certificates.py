"""Generations of a CA with one certificate for all machines, and the files of them that a member reads."""
import os
import ssl
from pathlib import Path

from .network import MAX_MACHINES, address_of
from .shell import run


class Certificates:
    def __init__(self, directory: str, key: tuple[str, ...] = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256"), subject: str = "/CN=member") -> None:
        """`key` follows openssl's -newkey."""
        self._directory, self._key, self._subject, self.generation = directory, key, subject, 0
        os.mkdir(directory)
        # For clients: both trust every generation.
        self.context, self.grpc_context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.grpc_context.set_alpn_protocols(["h2"])
        self.issue()

    def issue(self) -> None:
        """Makes the next CA and its certificate. No member has them yet."""
        self.generation += 1
        base = f"{self._directory}/{self.generation}"
        request = ("openssl", "req", "-x509", "-newkey", *self._key, "-nodes", "-days", "365")
        names = ",".join(f"IP:{address_of(machine)}" for machine in range(1, MAX_MACHINES + 1))
        run(*request, "-subj", f"/CN=CA {self.generation}", "-keyout", f"{base}-ca.key", "-out", f"{base}-ca.crt")
        run(*request, "-subj", self._subject, "-keyout", f"{base}.key", "-out", f"{base}.crt", "-CA", f"{base}-ca.crt", "-CAkey", f"{base}-ca.key",
            "-addext", f"subjectAltName={names}", "-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=serverAuth,clientAuth")
        for context in (self.context, self.grpc_context):
            context.load_verify_locations(self.ca_file)

    @property
    def ca_file(self) -> str:
        """Of the newest generation."""
        return f"{self._directory}/{self.generation}-ca.crt"

    def trust(self, member: str, *generations: int) -> None:
        self._install(f"{member}-ca.crt", *(f"{generation}-ca.crt" for generation in generations))

    def present_newest(self, member: str) -> None:
        for ending in ("key", "crt"):
            self._install(f"{member}.{ending}", f"{self.generation}.{ending}")

    def flags(self, member: str) -> list[str]:
        """Clients check the member; members check each other."""
        base = f"{self._directory}/{member}"
        return [f"--cert-file={base}.crt", f"--key-file={base}.key", f"--peer-cert-file={base}.crt", f"--peer-key-file={base}.key",
                f"--peer-trusted-ca-file={base}-ca.crt", "--peer-client-cert-auth"]

    def _install(self, name: str, *sources: str) -> None:
        part = Path(self._directory, "part")
        part.write_text("".join(Path(self._directory, source).read_text() for source in sources))
        part.replace(Path(self._directory, name))
