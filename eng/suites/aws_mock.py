"""STS, and one S3 bucket with Object Lock that only an assumed role may use, on loopback. Signatures are not verified, only whose they are."""
import base64
import hashlib
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit

SESSION_KEY, SESSION_TOKEN = "ASIASESSION", "session-token"


class AwsMock(ThreadingHTTPServer):
    ROLE, USER_KEY, WEB_TOKEN = "arn:aws:iam::000000000000:role/archive", "AKIAUSER", "web-token"

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.objects: dict[str, bytes] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *exception: object) -> None:
        self.shutdown()
        self.server_close()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: AwsMock

    def log_message(self, format: str, *args: object) -> None:
        """Requests are not logged."""

    def do_POST(self) -> None:
        form = dict(parse_qsl(self.body().decode()))
        action = form["Action"]
        is_known = self.signer() in (AwsMock.USER_KEY, SESSION_KEY) if action == "AssumeRole" else form["WebIdentityToken"] == AwsMock.WEB_TOKEN
        if not is_known or form["RoleArn"] != AwsMock.ROLE:
            self.refuse(403, "AccessDenied")
            return
        self.reply(200, f"<{action}Response><{action}Result><Credentials><AccessKeyId>{SESSION_KEY}</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>"
                        f"<SessionToken>{SESSION_TOKEN}</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration></Credentials>"
                        f"</{action}Result></{action}Response>".encode())

    def do_PUT(self) -> None:
        content = self.body()
        if not self.has_role():
            self.refuse(403, "AccessDenied")
        elif self.headers["Content-MD5"] != base64.b64encode(hashlib.md5(content).digest()).decode():
            self.refuse(400, "InvalidRequest")
        else:
            self.server.objects[self.key()] = content
            self.reply(200, b"")

    def do_GET(self) -> None:
        if not self.has_role():
            self.refuse(403, "AccessDenied")
        elif self.key():
            self.reply(200, self.server.objects[self.key()])
        else:
            self.reply(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{self.listing()}</ListBucketResult>".encode())

    def listing(self) -> str:
        query = dict(parse_qsl(urlsplit(self.path).query))
        prefix = query.get("prefix", "")
        keys = [key for key in sorted(self.server.objects) if key.startswith(prefix) and key > query.get("start-after", "")]
        if "delimiter" not in query:
            return "".join(f"<Contents><Key>{key}</Key></Contents>" for key in keys)
        folders = {key[:key.index("/", len(prefix)) + 1] for key in keys}
        return "".join(f"<CommonPrefixes><Prefix>{folder}</Prefix></CommonPrefixes>" for folder in folders)

    def key(self) -> str:
        return unquote(urlsplit(self.path).path)[1:].partition("/")[2]

    def body(self) -> bytes:
        return self.rfile.read(int(self.headers["Content-Length"]))

    def signer(self) -> str | None:
        found = re.search(r"Credential=(\w+)/", self.headers.get("Authorization", ""))
        return found[1] if found else None

    def has_role(self) -> bool:
        return self.signer() == SESSION_KEY and self.headers["X-Amz-Security-Token"] == SESSION_TOKEN

    def refuse(self, status: int, code: str) -> None:
        self.reply(status, f"<Error><Code>{code}</Code><Message>{code}</Message></Error>".encode())

    def reply(self, status: int, content: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)
