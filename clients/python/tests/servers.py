"""A cluster of godwit processes, proxies and a web server, all on loopback. The variable GODWIT names the program."""

import collections
import contextlib
import getpass
import gzip
import hashlib
import http.client
import itertools
import os
import socket
import ssl
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import godwit

SECRET = "whsec_" + "A" * 32
TIMEOUT = 120
PAUSE = 0.05


def until(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError("the condition was never met")
        time.sleep(PAUSE)
    return result


# The system never assigns these ports, so no connection takes one before its server has started.
# Each process begins in a range of its own.
PORTS = itertools.count(10000 + os.getpid() % 100 * 100)


def free_addresses(count):
    addresses = []
    while len(addresses) < count:
        port = next(PORTS)
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            addresses.append(f"127.0.0.1:{port}")
    return addresses


class Cluster:
    def __init__(self, folder, size=3, tls=False):
        self.folder = folder
        self.files = folder / "files"
        self.files.mkdir()
        (folder / "state").mkdir()
        self.program = os.environ["GODWIT"]
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("GODWIT_")}
        self.certs("init")
        self.token = (folder / "keys/token").read_text()
        addresses = free_addresses(3 * size)
        self.nodes = {f"n{i}": addresses[i::size] for i in range(size)}
        self.processes = {}
        self.context = None
        if tls:
            self.certs("node", *(f"{name}=127.0.0.1" for name in self.nodes))
            self.certs("client", "me")
            self.context = ssl.create_default_context(cafile=folder / "keys/ca.pem")
            self.context.load_cert_chain(folder / "keys/me/client.pem", folder / "keys/me/client.key")

    def certs(self, command, *names):
        subprocess.check_output([self.program, "certs", command, self.folder / "keys", *names], env=self.environment)

    def url(self, name):
        return f"{'https' if self.context else 'http'}://{self.nodes[name][0]}"

    def client(self, *names):
        urls = [self.url(name) for name in names or self.nodes]
        return godwit.Client(urls, token=self.token, ssl_context=self.context)

    def variables(self):
        """Return the environment for a client of a cluster with TLS."""
        return {"GODWIT_SERVER": ",".join(map(self.url, self.nodes)), "GODWIT_KEYS_DIR": f"{self.folder}/keys/me"}

    def start(self):
        """Start the nodes that do not run, and wait until they have joined."""
        for name in self.nodes.keys() - self.processes.keys():
            self.processes[name] = subprocess.Popen(self.command(name), env=self.environment, stdout=subprocess.DEVNULL)
        until(lambda: all(self.sees_all(name) for name in self.nodes))

    def sees_all(self, name):
        nodes = self.client(name).call("ClusterService/ListNodes", {}, idempotent=True)["nodes"]
        return sum(node["state"] == "ALIVE" for node in nodes) == len(self.nodes)

    def command(self, name):
        api, remote, gossip = self.nodes[name]
        return [
            self.program,
            "serve",
            f"--name={name}",
            f"--data-dir={self.folder}/{name}",
            f"--state-store=dir://{self.folder}/state",
            f"--file-root={self.files}",
            f"--secrets-key-file={self.folder}/keys/secrets.key",
            f"--api-token-file={self.folder}/keys/token",
            f"--api-addr={api}",
            f"--remote-addr={remote}",
            f"--gossip-addr={gossip}",
            "--advertise=127.0.0.1",
            "--egress-allow=127.0.0.0/8",
            "--log-level=error",
            *([f"--keys-dir={self.folder}/keys/{name}"] if self.context else []),
            *(f"--join={addresses[2]}" for other, addresses in self.nodes.items() if other != name),
        ]

    def kill(self, *names):
        for name in names or list(self.processes):
            process = self.processes.pop(name)
            process.kill()
            process.wait()


class Nginx:
    """nginx in front of a cluster. Apart from the places of its files, all its settings are the defaults."""

    def __init__(self, cluster):
        [address] = free_addresses(1)
        self.url = f"http://{address}"
        kinds = "client_body", "proxy", "fastcgi", "uwsgi", "scgi"
        config = cluster.folder / "nginx.conf"
        config.write_text(f"""
            daemon off; master_process off; user {getpass.getuser()}; pid nginx.pid; error_log nginx.log;
            events {{}}
            http {{
                access_log off;
                {" ".join(f"{kind}_temp_path nginx-{kind};" for kind in kinds)}
                upstream godwit {{ {" ".join(f"server {api};" for api, _, _ in cluster.nodes.values())} }}
                server {{ listen {address}; location / {{ proxy_pass http://godwit; }} }}
            }}""")
        self.process = subprocess.Popen(["nginx", "-e", "nginx.log", "-p", cluster.folder, "-c", config])

    def close(self):
        self.process.kill()
        self.process.wait()


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class Relay(Server):
    """A proxy with faults. Each request takes the next one from faults: a status, None, or a function that changes
    the body of the response. If that function returns None, the response is lost."""

    def __init__(self, target, *faults):
        super().__init__(RelayHandler)
        self.target = target.removeprefix("http://")
        self.faults = list(faults)
        self.request_headers = []


class Web(Server):
    """Serves each path as its own content, and records uploads and events. Paths below /held/ wait for release,
    and those in statuses get that status."""

    def __init__(self):
        super().__init__(WebHandler)
        self.statuses = {"/missing": 404}
        self.downloads = collections.defaultdict(list)
        self.webhook = {"url": self.url + "/events", "secret": SECRET}
        self.release = threading.Event()
        self.uploads = collections.defaultdict(list)
        self.deliveries = []

    def events(self, secret=SECRET):
        return [godwit.verify_webhook(secret, headers, body) for headers, body in self.deliveries]

    def close(self):
        self.release.set()
        super().close()


class Site(Server):
    """Serves content at every path, with an ETag and ranges. Bodies wait for release at hold_at, and break off at
    cut_at."""

    def __init__(self, content):
        super().__init__(SiteHandler)
        self.content = content
        self.token = None
        self.hold_at = 0
        self.cut_at = None
        self.offsets = []
        self.held = threading.Event()
        self.release = threading.Event()
        self.release.set()

    def close(self):
        self.release.set()
        super().close()


class Handler(BaseHTTPRequestHandler):
    def body(self):
        return self.rfile.read(int(self.headers["Content-Length"]))

    def respond(self, status, body=b"", content_type="text/plain", length=None):
        with contextlib.suppress(ConnectionError):  # the node was killed
            self.send_response(status)
            self.send_header("Content-Type", content_type)
            self.send_header("Content-Length", str(length or len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *args):
        pass


class WebHandler(Handler):
    def do_GET(self):
        self.server.downloads[self.path].append(self.headers)
        if self.path.startswith("/held/"):
            self.server.release.wait()
        if self.path == "/pub/":
            self.respond(200, b"<html><head><title>Index of /pub/</title></head></html>", "text/html")
            return
        if self.path == "/packed":
            self.send_response(200)
            self.send_header("Content-Encoding", "gzip")
            self.end_headers()
            self.wfile.write(gzip.compress(b"text"))
            return
        length = 1000 if self.path == "/cut" else None
        self.respond(self.server.statuses.get(self.path, 200), self.path.encode(), length=length)

    def do_PUT(self):
        self.server.uploads[self.path].append(self.body())
        self.respond(self.server.statuses.get(self.path, 201))

    def do_POST(self):
        self.server.deliveries.append((self.headers, self.body()))
        self.respond(200)


class SiteHandler(Handler):
    def do_GET(self):
        site, content = self.server, self.server.content
        if site.token not in (None, self.headers["Authorization"]):
            self.respond(401)
            return
        first, last = self.headers.get("Range", "bytes=0-").removeprefix("bytes=").split("-")
        start, end = int(first), min(int(last or len(content)) + 1, len(content))
        site.offsets.append(start)
        with contextlib.suppress(ConnectionError):
            self.send_response(206 if "Range" in self.headers else 200)
            if "Range" in self.headers:
                self.send_header("Content-Range", f"bytes {start}-{end - 1}/{len(content)}")
            self.send_header("Accept-Ranges", "bytes")
            self.send_header("Content-Length", str(end - start))
            self.send_header("ETag", f'"{hashlib.sha256(content).hexdigest()}"')
            self.end_headers()
            body = content[: site.cut_at]
            hold = min(max(site.hold_at, start), end)
            self.wfile.write(body[start:hold])
            site.held.set()
            site.release.wait()
            self.wfile.write(body[hold:end])


class RelayHandler(Handler):
    def do_POST(self):
        self.server.request_headers.append(self.headers)
        body = self.body()
        fault = self.server.faults.pop(0) if self.server.faults else None
        if isinstance(fault, int):
            self.respond(fault, b"<h1>A page of the proxy</h1>", "text/html")
            return
        with contextlib.closing(http.client.HTTPConnection(self.server.target)) as connection:
            connection.request(self.command, self.path, body, dict(self.headers))
            response = connection.getresponse()
            body = response.read()
        if fault:
            body = fault(body)
        if body is not None:
            self.respond(response.status, body, response.headers["Content-Type"])

    do_PUT = do_POST
