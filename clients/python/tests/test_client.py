import contextlib
import io
import os
import pathlib
import pickle
import socket
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import caller
from servers import SECRET, TIMEOUT, Cluster, Web, until

import godwit


class ClientTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.cluster = Cluster(pathlib.Path(folder.name))
        cls.addClassCleanup(cls.cluster.kill)

    def setUp(self):
        self.cluster.start()
        self.client = self.cluster.client()
        self.web = Web()
        self.addCleanup(self.web.close)
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.files))
        self.url = self.folder.as_uri()

    def raises(self, code, function, *args, **kwargs):
        with self.assertRaises(godwit.Error) as caught:
            function(*args, **kwargs)
        self.assertEqual(caught.exception.code, code, caught.exception)
        return caught.exception

    def wait(self, transfer):
        return self.client.wait(transfer["id"], timeout=TIMEOUT)

    @contextlib.contextmanager
    def caller(self, mode, first_node="n0"):
        servers = ",".join(map(self.cluster.url, [first_node, *self.cluster.nodes]))
        command = [sys.executable, caller.__file__, mode, servers, self.cluster.token, self.web.url, self.url]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            try:
                yield process
            finally:
                process.kill()

    def test_kill_of_the_caller_and_of_a_node(self):
        with self.caller("stall") as process:
            self.assertEqual(process.stdout.readline(), "stalled\n")
        victim = self.client.get("batch-0")["owner"]["node"]
        with self.caller("run", victim) as process:
            self.assertEqual(process.stdout.readline(), "submitted\n")
            self.cluster.kill(victim)
            self.web.release.set()
            self.assertEqual(process.wait(), 0)
        with self.caller("run") as process:
            self.assertEqual(process.wait(), 0)

        want = {str(i): f"/held/{i}".encode() for i in range(50)} | {"upload": caller.CONTENT}
        self.assertCountEqual(os.listdir(self.folder), want)
        for name, content in want.items():
            self.assertTrue((self.folder / name).read_bytes() == content, name)
        self.assertEqual(len(list(self.client.transfers(search=self.folder.name, page_size=20))), 51)
        uploads = self.client.transfers(completion_group="batch", kinds=["upload"])
        self.assertEqual([t["id"] for t in uploads], ["batch-upload"])
        self.assertEqual([event["data"]["members"]["completed"] for event in self.web.events()], [51])

    def test_wait_outlasts_a_restart_of_all_nodes(self):
        transfer = self.client.download(self.web.url + "/held/a", self.url + "/a")
        self.cluster.kill()
        self.raises("wait.timeout", self.client.wait, transfer["id"], timeout=0)
        self.raises("server.unreachable", godwit.Client(self.cluster.url("n0"), retry_for=0).get, "a")
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(self.wait, transfer)
            self.web.release.set()
            self.cluster.start()
            waiting.result()
        self.assertEqual((self.folder / "a").read_text(), "/held/a")

    def test_upload_of_each_kind_of_content(self):
        path = self.folder / "source"
        path.write_bytes(b"content")
        with path.open("rb") as file, subprocess.Popen(["cat", path], stdout=subprocess.PIPE) as cat:
            file.seek(3)
            for name, content in {"/empty": b"", "/path": path, "/rest": file, "/pipe": cat.stdout}.items():
                self.wait(self.client.upload(content, self.web.url + name))
        want = {"/empty": [b""], "/path": [b"content"], "/rest": [b"tent"], "/pipe": [b"content"]}
        self.assertEqual(self.web.uploads, want)
        self.assertRaises(TypeError, self.client.upload, "text or a path?", self.url + "/a")

    def test_upload_through_a_node_that_is_not_the_owner(self):
        request = {"transfer": {"destination": {"url": self.web.url + "/a"}, "upload": {"stream": True}}}
        transfer = self.client.call("TransferService/CreateTransfer", request)
        other = min(self.cluster.nodes.keys() - {transfer["owner"]["node"]})
        url = f"{self.cluster.url(other)}/v1/transfers/{transfer['id']}/content"
        login = f"Authorization: Bearer {self.cluster.token.strip()}"
        subprocess.check_output(["curl", "-fsS", "--noproxy", "*", "-H", login, "-T", "-", url], input=b"chunked")
        self.wait(transfer)
        self.assertEqual(self.web.uploads, {"/a": [b"chunked"]})

    def test_repeated_upload(self):
        for _ in range(2):
            self.wait(self.client.upload(b"one", self.web.url + "/a", id="repeated"))
        self.raises("id.conflict", self.client.upload, b"two", self.web.url + "/a", id="repeated")
        self.assertEqual(self.web.uploads, {"/a": [b"one"]})

    def test_upload_of_a_file_that_was_not_rewound(self):
        file = io.BytesIO()
        file.write(b"content")
        self.assertRaisesRegex(ValueError, "seek", self.client.upload, file, self.url + "/a")
        file.seek(0)
        self.wait(self.client.upload(file, self.url + "/a", expectedSize=7))

    def test_upload_that_was_canceled(self):
        fields = {"id": "canceled", "start_time": "2100-01-01T00:00:00Z"}
        self.client.upload(b"a", self.url + "/a", **fields)
        self.client.cancel("canceled")
        self.raises("transfer.canceled", self.wait, fields)
        self.raises("transfer.canceled", self.client.upload, b"a", self.url + "/a", **fields)

    def test_timeout_of_a_wait_applies_to_a_silent_node(self):
        with socket.create_server(("127.0.0.1", 0)) as silent, mock.patch("godwit._MIN_POLL_TIMEOUT", 0.01):
            client = godwit.Client(f"http://127.0.0.1:{silent.getsockname()[1]}")
            for wait in client.wait, client.wait_group, client.wait_sync:
                with mock.patch("socket.create_connection", wraps=socket.create_connection) as connect:
                    self.raises("wait.timeout", wait, "a", timeout=0)
                self.assertEqual(connect.call_args.args[1], 0.01)

    def test_errors(self):
        self.assertRaisesRegex(TypeError, "as_uri", self.client.download, self.web.url, self.folder / "a")
        self.raises("request.too_large", godwit.Client(self.web.url + "/limited").upload, b"a", self.url + "/a")
        error = self.raises("path.denied", self.client.upload, b"", self.cluster.folder.as_uri() + "/a")
        self.assertEqual(error.field, "transfer.destination.url")
        self.raises("transfer.not_found", self.client.wait, "unknown")
        self.raises("sync.not_found", self.client.wait_sync, "unknown")
        self.raises("auth.required", godwit.Client(self.cluster.url("n0")).get, "a")
        self.raises("server.incompatible", godwit.Client(self.web.url).get, "a")
        self.raises("client.invalid", godwit.Client, "127.0.0.1:7480")
        error = self.raises("http.status", self.wait, self.client.download(self.web.url + "/missing", self.url + "/a"))
        self.assertEqual(pickle.loads(pickle.dumps(error)).result["status"], "FAILED")

    def test_cancel(self):
        transfer = self.client.download(self.web.url + "/held/a", self.url + "/a")
        self.raises("wait.timeout", self.client.wait, transfer["id"], timeout=0)
        self.client.cancel(transfer["id"])
        self.raises("transfer.canceled", self.wait, transfer)

    def test_group_with_a_failed_member(self):
        for policy, code, event in [
            ("ALL_FINISHED", "transfer.some_failed", "godwit.completion_group.finished"),
            ("ALL_SUCCEEDED", "completion.unsatisfied", "godwit.completion_group.failed"),
        ]:
            self.web.deliveries.clear()
            self.client.create_group(policy, policy=policy, webhook=self.web.webhook, webhook_on_failure=True)
            self.client.download(self.web.url + "/missing", f"{self.url}/{policy}", completion_group=policy)
            self.client.enable_group(policy)
            self.raises(code, self.client.wait_group, policy, timeout=TIMEOUT)
            self.assertEqual([e["type"] for e in until(self.web.events)], [event])

    def test_sync(self):
        (self.folder / "in").mkdir()
        for name in "a", "b":
            (self.folder / "in" / name).write_text(name)
            sync = self.client.sync(self.url + "/in/", self.url + "/out/", name="mirror")
            self.client.wait_sync("mirror", sync["run"], timeout=TIMEOUT)
            self.assertEqual((self.folder / "out" / name).read_text(), name)

    def test_canceled_sync(self):
        self.client.sync(self.web.url + "/held/", self.url + "/out/", name="held")
        self.client.cancel_sync("held")
        self.raises("transfer.canceled", self.client.wait_sync, "held", timeout=TIMEOUT)

    def test_verify_webhook(self):
        webhook = {"url": self.web.url + "/events", "headers": [{"name": "X-Team", "value": "data"}]}
        transfer = self.client.upload(b"a", self.url + "/a", webhook=webhook)
        secret = transfer["webhook"]["secret"]
        [event] = until(lambda: self.web.events(secret))
        self.assertEqual((event["subject"], event["data"]["status"]), (transfer["id"], "COMPLETED"))
        [(headers, body)] = self.web.deliveries
        self.assertEqual(headers["X-Team"], "data")
        self.raises("auth.required", godwit.verify_webhook, SECRET, headers, body)
        self.raises("auth.required", godwit.verify_webhook, secret, headers, body + b" ")
        self.raises("auth.required", godwit.verify_webhook, secret, {}, body)
        self.raises("auth.required", godwit.verify_webhook, secret, headers, body, tolerance=0)
        self.raises("secret.invalid", godwit.verify_webhook, "", headers, body)
