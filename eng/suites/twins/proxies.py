"""nginx, Caddy and HAProxy in front of one member. gRPC reaches the member over HTTP/2 with the proxy's default windows, and JSON over HTTP/1.1."""
import os
from pathlib import Path

from suites.http2.tools import proxy_program

NGINX, CADDY, HAPROXY = "nginx", "caddy", "haproxy"
# For gRPC. JSON has the next one.
PORTS = {NGINX: 8080, CADDY: 8082, HAPROXY: 8084}
# Caddy takes 250 streams on a client's connection, and has no setting for that.
MAX_CADDY_DEPTH = 200

_NGINX = """daemon off; user root; pid {home}/nginx.pid; error_log stderr crit;
events {{ worker_connections 16000; }}
http {{
    access_log off; client_max_body_size 0; keepalive_requests 1000000; http2_max_concurrent_streams 4000; client_body_timeout 1h;
    client_body_temp_path {home}; proxy_temp_path {home}; fastcgi_temp_path {home}; uwsgi_temp_path {home}; scgi_temp_path {home};
    grpc_ssl_certificate {identity}.crt; grpc_ssl_certificate_key {identity}.key; grpc_read_timeout 1h;
    proxy_ssl_certificate {identity}.crt; proxy_ssl_certificate_key {identity}.key; proxy_read_timeout 1h; proxy_http_version 1.1; proxy_buffering off;
    server {{ listen {grpc} http2 backlog=4096; location / {{ grpc_pass grpc{secure}://{member}; }} }}
    server {{ listen {json} backlog=4096; location / {{ proxy_pass http{secure}://{member}; }} }}
}}
"""
_CADDY = """{{
    admin off
    auto_https off
    servers {{
        protocols h1 h2c
    }}
}}
(transport) {{
    transport http {{
        versions {{args.0}}
        {tls}
    }}
}}
http://{grpc} {{
    bind 127.0.0.1
    reverse_proxy {member} {{
        import transport {version}
    }}
}}
http://{json} {{
    bind 127.0.0.1
    reverse_proxy {member} {{
        # Over HTTP/1.1, Go's proxy cuts off an answer that comes before it has read the request's end (golang/go#40747).
        buffer_requests
        import transport 1.1
    }}
}}
"""
_HAPROXY = """global
    maxconn 6000
    tune.h2.max-concurrent-streams 4000
defaults
    mode http
    timeout connect 60s
    timeout client 1h
    timeout server 1h
listen grpc
    bind {grpc} proto h2
    server member {member} {version} {tls}
listen json
    bind {json}
    server member {member} {tls}
"""


def address(proxy: str, is_json: bool = False) -> str:
    return f"127.0.0.1:{PORTS[proxy] + is_json}"


def configure(proxy: str, home: str, member: str, identity: str, has_tls: bool) -> list[str]:
    """Writes the proxy's settings, and returns its command. `identity` is the path of its certificate and key, without their endings."""
    settings = Path(home, f"{proxy}.conf")
    program = os.fspath(proxy_program(proxy))
    common = {"member": member, "grpc": address(proxy), "json": address(proxy, is_json=True)}
    if proxy == NGINX:
        settings.write_text(_NGINX.format(**common, home=home, identity=identity, secure="s" * has_tls))
        return [program, "-e", "stderr", "-c", os.fspath(settings)]
    if proxy == CADDY:
        tls = f"tls_trusted_ca_certs {identity}-ca.crt\ntls_client_auth {identity}.crt {identity}.key"
        settings.write_text(_CADDY.format(**common, tls=tls * has_tls, version="2" if has_tls else "h2c"))
        return ["env", f"XDG_CONFIG_HOME={home}", f"XDG_DATA_HOME={home}", program, "run", "--adapter", "caddyfile", "--config", os.fspath(settings)]
    Path(home, "haproxy.pem").write_text(Path(f"{identity}.crt").read_text() + Path(f"{identity}.key").read_text())
    tls = f"ssl ca-file {identity}-ca.crt crt {home}/haproxy.pem"
    settings.write_text(_HAPROXY.format(**common, tls=tls * has_tls, version="alpn h2" if has_tls else "proto h2"))
    return [program, "-f", os.fspath(settings)]
