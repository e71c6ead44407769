"""A cluster of godwit processes and a web server, all on loopback. The variable GODWIT names the program."""

import collections
import contextlib
import os
import socket
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import godwit

SECRET = "whsec_" + "A" * 32
TIMEOUT = 120


def until(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError("the condition was never met")
        time.sleep(0.05)
    return result


def free_addresses(count):
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [f"127.0.0.1:{s.getsockname()[1]}" for s in sockets]


class Cluster:
    def __init__(self, folder, size=3):
        self.folder = folder
        self.files = folder / "files"
        self.files.mkdir()
        (folder / "state").mkdir()
        self.program = os.environ["GODWIT"]
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("GODWIT_")}
        subprocess.check_output([self.program, "certs", "init", folder / "keys"], env=self.environment)
        self.token = (folder / "keys/token").read_text()
        addresses = free_addresses(3 * size)
        self.nodes = {f"n{i}": addresses[i::size] for i in range(size)}
        self.processes = {}

    def url(self, name):
        return f"http://{self.nodes[name][0]}"

    def client(self, *names):
        return godwit.Client([self.url(name) for name in names or self.nodes], token=self.token)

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
            *(f"--join={addresses[2]}" for other, addresses in self.nodes.items() if other != name),
        ]

    def kill(self, *names):
        for name in names or list(self.processes):
            process = self.processes.pop(name)
            process.kill()
            process.wait()


class Web(ThreadingHTTPServer):
    """Serves each path as its own content, and records uploads and events. Paths below /held/ wait for release."""

    request_queue_size = 128

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.webhook = {"url": self.url + "/events", "secret": SECRET}
        self.release = threading.Event()
        self.uploads = collections.defaultdict(list)
        self.deliveries = []
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def events(self, secret=SECRET):
        return [godwit.verify_webhook(secret, headers, body) for headers, body in self.deliveries]

    def close(self):
        self.release.set()
        self.shutdown()
        self.server_close()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path.startswith("/held/"):
            self.server.release.wait()
        self.respond(404 if self.path == "/missing" else 200, self.path.encode())

    def do_PUT(self):
        self.server.uploads[self.path].append(self.body())
        self.respond(201)

    def do_POST(self):
        self.server.deliveries.append((self.headers, self.body()))
        self.respond(413 if self.path.startswith("/limited/") else 200)

    def body(self):
        return self.rfile.read(int(self.headers["Content-Length"]))

    def respond(self, status, body=b""):
        with contextlib.suppress(ConnectionError):  # the node was killed
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *args):
        pass
