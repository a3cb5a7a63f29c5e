"""etcd's v3 API as JSON, at one member. A failed call says whether it may have happened."""
import base64
import http.client
import json
import ssl
from collections.abc import Iterator
from typing import Any
from urllib.parse import urlsplit

Json = dict[str, Any]
PASSWORD = "secret"
# The last is what the maintenance calls of etcd 3.4 say.
NEEDS_LOGIN = ("etcdserver: user name is empty", "etcdserver: invalid auth token", "etcdserver: revision of auth store is old", "auth: invalid auth token")
# By these the server promises that nothing was done and nothing will be.
REFUSALS = ("etcdserver: no leader", "etcdserver: too many requests", "etcdserver: mvcc: database space exceeded", *NEEDS_LOGIN)
BROKEN = (OSError, http.client.HTTPException, ValueError)


class CallFailed(Exception):
    def __init__(self, url: str, reason: str, may_have_happened: bool) -> None:
        super().__init__(f"{url}: {reason}")
        self.reason, self.may_have_happened = reason, may_have_happened


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def decode(text: str) -> str:
    return base64.b64decode(text).decode()


ALL_KEYS = {"key": encode("\0"), "range_end": encode("\0")}


class Connection:
    """For one thread. Connects when it is used, and logs in when the member asks for that."""

    def __init__(self, url: str, tls: ssl.SSLContext | None, user: str | None) -> None:
        self.url, self._user, self.token = url, user, ""
        place = urlsplit(url).netloc
        self._http = http.client.HTTPSConnection(place, context=tls) if tls else http.client.HTTPConnection(place)

    def close(self) -> None:
        self._http.close()

    def call(self, path: str, request: Json, seconds: float) -> Json:
        try:
            return self._call(path, request, seconds)
        except CallFailed as failure:
            if not self._user or failure.reason not in NEEDS_LOGIN:
                raise
        self.token = ""
        try:
            self.token = self._call("auth/authenticate", {"name": self._user, "password": PASSWORD}, seconds)["token"]
        except CallFailed as failure:
            raise CallFailed(self.url, f"login: {failure.reason}", may_have_happened=False) from None
        return self._call(path, request, seconds)

    def stream(self, path: str, request: Json, seconds: float) -> Iterator[Json]:
        """The answers of a stream. It ends with CallFailed, also after so many seconds of silence."""
        try:
            for line in self._send(path, request, seconds):
                yield self._answer(line)
            raise CallFailed(self.url, "the stream has ended", may_have_happened=True)
        except BROKEN as error:
            raise CallFailed(self.url, repr(error), may_have_happened=True) from None
        finally:
            self.close()

    def _call(self, path: str, request: Json, seconds: float) -> Json:
        try:
            return self._answer(self._send(path, request, seconds).read())
        except BROKEN as error:
            self.close()
            raise CallFailed(self.url, repr(error), may_have_happened=True) from None

    def _send(self, path: str, request: Json, seconds: float) -> http.client.HTTPResponse:
        if self._http.sock is None:
            self._http.timeout = seconds
            try:
                self._http.connect()
            except OSError as error:
                self.close()
                raise CallFailed(self.url, repr(error), may_have_happened=False) from None
        assert self._http.sock
        self._http.sock.settimeout(seconds)
        self._http.request("POST", f"/v3/{path}", json.dumps(request).encode(), {"Authorization": self.token} if self.token else {})
        return self._http.getresponse()

    def _answer(self, text: bytes) -> Json:
        answer: Json = json.loads(text)
        # Debian's etcd 3.5 has only code and message.
        if error := answer.get("error") or ("code" in answer and answer):
            reason = error["message"] if isinstance(error, dict) else error
            raise CallFailed(self.url, reason, may_have_happened=reason not in REFUSALS)
        result: Json = answer.get("result", answer)
        return result
