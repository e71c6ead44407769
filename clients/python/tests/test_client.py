"""Each test runs against three nodes directly, and against two nodes behind nginx."""

import contextlib
import datetime
import gzip
import http.client
import io
import json
import mmap
import os
import pathlib
import pickle
import re
import socket
import subprocess
import sys
import tarfile
import tempfile
import types
import unittest
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import caller
from servers import SECRET, TIMEOUT, Cluster, Nginx, Relay, Web, until

import godwit
from godwit._node import Node
from godwit._service import MAX_DELAY

MANUAL = pathlib.Path(__file__).parents[3] / "docs/python.md"


class Cases:
    """A subclass has the number of nodes as size, and the URLs for a client as servers()."""

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.cluster = Cluster(pathlib.Path(folder.name), cls.size)
        cls.addClassCleanup(cls.cluster.kill)

    def setUp(self):
        self.cluster.start()
        self.client = self.connect(self.servers())
        self.client.call("TransferService/GetSummary", {}, idempotent=True)  # a proxy may still be starting
        self.web = Web()
        self.addCleanup(self.web.close)
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.files))
        self.url = self.folder.as_uri()

    def connect(self, servers, **options):
        return godwit.Client(servers, **{"token": self.cluster.token, **options})

    def relay(self, *faults):
        relay = Relay(self.servers()[0], *faults)
        self.addCleanup(relay.close)
        return relay

    def raises(self, code, function, *args, **kwargs):
        with self.assertRaises(godwit.Error) as caught:
            function(*args, **kwargs)
        self.assertEqual(caught.exception.code, code, caught.exception)
        return caught.exception

    def wait(self, transfer):
        return self.client.wait(transfer["id"], timeout=TIMEOUT)

    @contextlib.contextmanager
    def caller(self, mode, first_node="n0"):
        servers = ",".join(self.servers(first_node))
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
        self.raises("server.unreachable", godwit.Client(self.servers(), retry_for=0).get, "a")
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

    def test_upload_of_files_that_cannot_seek(self):
        path = self.folder / "source"
        path.write_bytes(b"content")
        with tarfile.open(self.folder / "archive", "w") as archive:
            archive.add(path, "member")
        with (
            path.open("rb") as file,
            mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as mapped,
            tempfile.SpooledTemporaryFile() as spooled,
            tarfile.open(self.folder / "archive", "r|") as archive,
        ):
            spooled.write(b"content")
            spooled.seek(0)
            contents = {
                "/mapped": mapped,
                "/spooled": spooled,
                "/member": archive.extractfile(archive.next()),
                "/bare": only_read(b"content"),
                "/gzip": gzip.GzipFile(fileobj=only_read(gzip.compress(b"content"))),
            }
            for name, content in contents.items():
                self.wait(self.client.upload(content, self.web.url + name))
            self.assertRaisesRegex(ValueError, "seek", self.client.upload, mapped, self.url + "/a")
        self.assertEqual(self.web.uploads, dict.fromkeys(contents, [b"content"]))

    def test_upload_of_a_response(self):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(self.web.url + "/cut") as response:
            self.raises("size.short", self.client.upload, response, self.url + "/a")
        with opener.open(self.web.url + "/whole") as response:
            self.wait(self.client.upload(response, self.url + "/a"))
        self.assertEqual((self.folder / "a").read_text(), "/whole")

    def test_consumed_stream_is_rejected(self):
        (self.folder / "a").write_text("earlier")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with (
            subprocess.Popen(["echo", "content"], stdout=subprocess.PIPE) as echo,
            subprocess.Popen(["echo", "content"], stdout=subprocess.PIPE) as named,
            opener.open(self.web.url + "/whole") as whole,
            opener.open(self.web.url + "/cut") as cut,
            opener.open(self.web.url + "/read") as read_by_caller,
        ):
            streams = [
                echo.stdout,
                pathlib.Path(f"/dev/fd/{named.stdout.fileno()}"),
                whole,
                cut,
                only_read(b"content"),
                gzip.GzipFile(fileobj=only_read(gzip.compress(bytes(1 << 18)))),
                types.SimpleNamespace(read=mock.Mock(side_effect=[b"start", TimeoutError, b"rest", b""])),
            ]
            for stream in streams:
                self.assertRaises((godwit.Error, TimeoutError), self.client.upload, stream, self.url + "/a")
            read_by_caller.read()
            for stream in *streams, read_by_caller:
                with self.subTest(stream), self.assertRaises(ValueError):
                    self.client.upload(stream, self.url + "/a", if_exists="OVERWRITE")
        self.assertEqual((self.folder / "a").read_text(), "earlier")

    def test_repeatable_content_is_accepted_again(self):
        path = self.folder / "source"
        path.write_bytes(b"content")
        with (
            path.open("rb") as file,
            mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as mapped,
            subprocess.Popen(["true"], stdout=subprocess.PIPE) as silent,
        ):
            refilled = types.SimpleNamespace(read=mock.Mock(side_effect=[b"content", b""] * 2))
            unzipped = gzip.GzipFile(fileobj=io.BytesIO(gzip.compress(b"content")))
            full = [b"content", path, file, mapped, io.BytesIO(b"content"), refilled, unzipped]
            empty = [b"", silent.stdout, only_read(b"")]
            for content in full + empty:
                self.raises("dest.exists", self.client.upload, content, path.as_uri())
                self.wait(self.client.upload(content, self.web.url + "/a"))
        self.assertEqual(self.web.uploads["/a"], [b"content"] * len(full) + [b""] * len(empty))

    def test_paths_and_header_dictionaries(self):
        self.wait(self.client.download(self.web.url + "/a", self.folder / "in/a", headers={"X-Team": "data"}))
        self.assertEqual(self.web.downloads["/a"][0]["X-Team"], "data")
        self.wait(self.client.download(self.folder / "in/a", self.folder))
        self.wait(self.client.upload(b"/a", self.folder / "b"))
        self.client.sync(self.folder / "in", self.folder / "out", name="paths")
        self.client.wait_sync("paths", timeout=TIMEOUT)
        self.assertEqual([(self.folder / name).read_text() for name in ("a", "b", "out/a")], ["/a"] * 3)

    def test_form_without_a_source(self):
        form = {"parts": [{"name": "note", "text": "content"}]}
        self.wait(self.client.download(None, self.web.url + "/form", upload={"form": form}))
        self.assertIn(b"content", self.web.deliveries[0][1])

    def test_options_cover_the_api(self):
        proto = (MANUAL.parents[1] / "protos/godwit/v1/transfer.proto").read_text()
        message = re.search(r"^message Transfer {.*?^}", proto, re.S | re.M)[0]
        fields = re.findall(r"((?:^  //.*\n)*)^  \w.* (\w+) = \d+;", message, re.M)
        inputs = {name for comment, name in fields if not re.match(r"  // (Output only|Only in the output)", comment)}
        self.assertEqual(inputs - {"id", "source", "destination"}, set(godwit.Options.__annotations__))

    def test_ls(self):
        self.fill("a", "bc")
        self.assertEqual([entry["path"] for entry in self.client.ls(self.url)], ["in/"])
        entries = self.client.ls(self.folder, recursive=True)
        self.assertEqual([(entry["path"], entry["size"]) for entry in entries], [("in/a", "1"), ("in/bc", "2")])
        self.assertEqual(self.client.ls(self.web.url + "/pub/", headers={"X-Team": "data"}), [])
        self.assertEqual(self.web.downloads["/pub/"][0]["X-Team"], "data")
        self.raises("source.not_found", self.client.ls, self.url + "/missing/")
        page = b'{"entries": [{"path": "private/", "error": {"code": "list.denied"}}]}'
        relay = self.relay(lambda body: b"\0" + len(page).to_bytes(4, "big") + page + body)
        self.assertIn("private/", self.raises("list.denied", self.connect(relay.url).ls, self.url).message)

    def test_wait_reports_the_cause_of_a_delay(self):
        self.web.statuses["/a"] = 503
        id = self.client.download(self.web.url + "/a", self.url + "/a")["id"]
        until(lambda: "503" in self.raises("wait.timeout", self.client.wait, id, timeout=0).message)
        states = []

        def recover(transfer):
            states.append(transfer)
            if sum(bool(state.get("error")) for state in states) == 3:
                self.web.statuses.clear()

        with self.assertLogs("godwit", "WARNING") as logs:
            result = self.client.wait(id, timeout=TIMEOUT, progress=recover)
        [line] = logs.output
        self.assertRegex(line, f"{self.web.url}/a to {self.url}/a.*503")
        self.assertEqual(states[-1], result)

    def test_errors_name_url_and_file_without_secrets(self):
        self.web.statuses["/a?key=secret"] = 404
        source = self.web.url + "/a?key=secret"
        failed = self.raises("http.status", self.wait, self.client.download(source, self.url + "/a"))
        (self.folder / "a").touch()
        rejected = self.raises("dest.exists", self.client.download, source, self.url + "/a")
        down = self.connect(self.relay(503).url, retry_for=0)
        unsent = self.raises("server.unreachable", down.download, source.replace("//", "//me:secret@"), self.url + "/a")
        for error in failed, rejected, unsent:
            self.assertIn(f"{self.web.url}/a to {self.url}/a", str(error))
            self.assertNotIn("secret", str(error))

    def test_reason_of_an_error(self):
        def add_reason(body):
            return body.replace(b'"code":', b'"reason":"example","code":')

        id = self.client.download(self.web.url + "/missing", self.url + "/a")["id"]
        self.assertEqual(self.raises("http.status", self.client.wait, id, timeout=TIMEOUT).reason, "")
        client = self.connect(self.relay(add_reason, add_reason).url)
        for error in self.raises("http.status", client.wait, id), self.raises("transfer.not_found", client.get, "x"):
            self.assertEqual(pickle.loads(pickle.dumps(error)).reason, "example")

    def test_proxy_rejects_a_large_token(self):
        self.raises("request.too_large", self.connect(self.relay(431).url).get, "x")
        self.raises("server.incompatible", self.connect(self.relay(400).url).get, "x")

    def test_interrupted_upload(self):
        limited = self.connect(self.relay(None, None, 413).url)
        self.raises("request.too_large", limited.upload, b"a", self.url + "/refused")
        file = InterruptedFile(b"content")
        self.assertRaises(KeyboardInterrupt, self.client.upload, file, self.url + "/interrupted")
        self.assertEqual([t["status"] for t in self.client.transfers(search=self.folder.name)], ["CANCELED"] * 2)
        self.wait(self.client.upload(file, self.url + "/interrupted"))
        self.assertEqual((self.folder / "interrupted").read_text(), "content")

        file = InterruptedFile(b"content")
        self.assertRaises(KeyboardInterrupt, self.client.upload, file, self.url + "/named", id="named")
        self.wait(self.client.upload(file, self.url + "/named", id="named"))

    def test_large_upload_gets_more_time_for_its_response(self):
        with mock.patch("socket.socket.settimeout") as settimeout:
            self.client.upload(bytes(1 << 19), self.url + "/a")
        settimeout.assert_any_call(60.5)

    def test_upload_that_has_failed(self):
        self.web.statuses["/a"] = 404
        with contextlib.suppress(godwit.Failed):
            self.client.upload(b"a", self.web.url + "/a", id="failed")
        self.raises("http.status", self.client.wait, "failed", timeout=TIMEOUT)
        self.web.statuses.clear()
        self.raises("http.status", self.client.upload, b"a", self.web.url + "/a", id="failed")
        self.wait(self.client.upload(b"a", self.web.url + "/a", id="failed", retry_failed=True))
        self.assertEqual(self.web.uploads, {"/a": [b"a", b"a"]})

    def test_program_of_the_manual_after_a_failure(self):
        [program] = [p for p in re.findall(r"```python\n(.*?)```", MANUAL.read_text(), re.S) if "create_group" in p]
        program = re.sub(r"https://(ci\.)?example\.com", self.web.url, program).replace("s3://lake", self.url)
        variables = {"client": self.client, "secret": SECRET}
        self.web.statuses["/may.csv"] = 404
        self.raises("http.status", exec, program, variables)
        self.raises("transfer.some_failed", self.client.wait_group, "may", timeout=TIMEOUT)
        self.web.statuses.clear()
        for _ in range(2):
            exec(program, variables)
        self.assertEqual((self.folder / "may.csv").read_text(), "/may.csv")
        self.assertEqual(len(self.web.downloads["/may.csv"]), 2)

    def test_upload_through_a_node_that_is_not_the_owner(self):
        request = {"transfer": {"destination": {"url": self.web.url + "/a"}, "upload": {"stream": True}}}
        transfer = self.client.call("TransferService/CreateTransfer", request)
        other = min(self.cluster.nodes.keys() - {transfer["owner"]["node"]})
        url = f"{self.servers(other)[0]}/v1/transfers/{transfer['id']}/content"
        login = f"Authorization: Bearer {self.cluster.token.strip()}"
        subprocess.check_output(["curl", "-fsS", "--noproxy", "*", "-H", login, "-T", "-", url], input=b"chunked")
        self.wait(transfer)
        self.assertEqual(self.web.uploads, {"/a": [b"chunked"]})

    def test_repeated_upload(self):
        for _ in range(2):
            self.wait(self.client.upload(b"one", self.web.url + "/a", id="repeated"))
        self.raises("id.conflict", self.client.upload, b"two", self.web.url + "/a", id="repeated")
        self.assertEqual(self.web.uploads, {"/a": [b"one"]})

    def test_repeated_download(self):
        arguments = self.web.url + "/a", self.url + "/a"
        for _ in range(2):
            self.wait(self.client.download(*arguments, id="stale"))
        self.assertEqual(len(self.web.downloads["/a"]), 1)
        (self.folder / "a").write_text("/b")
        self.raises("id.conflict", self.client.download, *arguments, id="stale")

    def test_repeated_call_whose_result_is_gone(self):
        def consume_and_lose_response(body):
            self.client.wait("taken", timeout=TIMEOUT)
            (self.folder / "a").unlink()

        arguments = self.web.url + "/a", self.url + "/a"
        # The client's own retry succeeds, although a consumer has taken the file before it.
        transfer = self.connect(self.relay(consume_and_lose_response).url).download(*arguments, id="taken")
        self.assertEqual(transfer["status"], "COMPLETED")
        self.raises("id.conflict", self.client.download, *arguments, id="taken")

    def test_fetch_after_a_lost_response(self):
        def finish_and_lose_response(body):
            self.wait(json.loads(body)["transfer"])

        relay = self.relay(None, finish_and_lose_response)
        path = self.connect(relay.url).fetch(self.web.url + "/a", self.folder / "a", timeout=TIMEOUT)
        self.assertEqual(path.read_text(), "/a")
        self.assertEqual(len(self.web.downloads["/a"]), 1, "without a validator, a new request downloads again")

    def test_fetch_waits_for_a_long_check_until_its_timeout(self):
        arguments = self.web.url + "/a", self.folder / "a"
        limits = []
        getresponse = http.client.HTTPConnection.getresponse

        def record_limit(connection):
            limits.append(connection.sock.gettimeout())
            return getresponse(connection)

        with mock.patch("http.client.HTTPConnection.getresponse", record_limit):
            self.connect(self.servers(), socket_timeout=30).fetch(*arguments)
        self.assertEqual(set(limits) - {MAX_DELAY}, {30, None})  # the wait watches for that long

        relay = self.relay(None, lambda body: self.web.release.wait() and None)
        with mock.patch("godwit._fetch._MIN_CALL_TIMEOUT", 0.01):
            error = self.raises("wait.timeout", self.connect(relay.url).fetch, *arguments, timeout=0)
        self.assertIsInstance(error, godwit.Timeout)

    def test_fetch_skips_a_silent_node(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            client = self.connect([url_of(silent), *self.servers()], socket_timeout=1)
            self.assertEqual(client.fetch(self.web.url + "/a", self.folder / "a").read_text(), "/a")

    def test_fetch_from_an_outdated_service(self):
        post = Node.post

        def post_to_unknown_method(node, method, *args, **kwargs):
            return post(node, method.replace("EnsureTransfer", "Unknown"), *args, **kwargs)

        with mock.patch.object(Node, "post", post_to_unknown_method):
            error = self.raises("node.outdated", self.client.fetch, self.web.url + "/a", self.folder / "a")
        self.assertIn("upgrade the service", error.message)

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
        with socket.create_server(("127.0.0.1", 0)) as silent, mock.patch("godwit._service._MIN_NODE_TIMEOUT", 0.01):
            client = godwit.Client(url_of(silent))
            for wait in client.wait, client.wait_group, client.wait_sync:
                with mock.patch("socket.create_connection", wraps=socket.create_connection) as connect:
                    self.raises("wait.timeout", wait, "a", timeout=0)
                self.assertEqual(connect.call_args.args[1], 0.01)

    def test_wait_watches_instead_of_sleeping(self):
        id = self.client.download(self.web.url + "/held/a", self.url + "/a")["id"]
        states = []

        def release(transfer):
            states.append(transfer["status"])
            self.web.release.set()

        with mock.patch("godwit._client._PROGRESS_INTERVAL", TIMEOUT), mock.patch("godwit._service.time") as clock:
            clock.monotonic.return_value = 0
            self.client.wait(id, progress=release)
        clock.sleep.assert_not_called()
        self.assertEqual(states[1:], ["COMPLETED"])

    def test_wait_asks_each_node(self):
        self.wait(self.client.upload(b"a", self.url + "/a", id="ended"))
        with socket.socket() as down:
            down.bind(("127.0.0.1", 0))
            client = self.connect([url_of(down), self.relay(404).url, *self.servers()])
            self.assertEqual(client.wait("ended", timeout=0)["status"], "COMPLETED")
            client = self.connect([url_of(down), self.servers()[0]])
            with mock.patch("socket.create_connection", wraps=socket.create_connection) as connect:
                client.wait("ended", timeout=40)
            self.assertLessEqual(connect.call_args_list[0].args[1], 20, "one of two nodes may use half of the time")

    def test_wait_outlasts_the_pages_of_a_proxy(self):
        self.wait(self.client.upload(b"a", self.url + "/a", id="proxied"))
        client = self.connect(self.relay(404, 401, 500, 200, 302, None, 401).url)
        with self.assertLogs("godwit") as logs:
            client.wait("proxied")
        self.assertEqual(len(logs.output), 1, logs.output)
        self.assertIn("proxy", self.raises("server.incompatible", client.get, "proxied").message)

    def test_token_is_renewed(self):
        path = self.folder / "token"
        self.raises("client.invalid", self.connect, self.servers(), token=path)
        for token in path, path.read_text:
            path.write_text("expired")
            client = self.connect(self.servers(), token=token)
            self.raises("auth.required", client.get, "unknown")
            path.write_text(self.cluster.token)
            self.raises("transfer.not_found", client.wait, "unknown")

    def test_fields_of_python_types_and_of_the_request(self):
        id = uuid.UUID(int=1)
        time = datetime.datetime(2100, 1, 1, 2, tzinfo=datetime.timezone(datetime.timedelta(hours=2)))
        fields = {"start_time": time, "attention_ttl": datetime.timedelta(hours=1)}
        self.client.download(self.web.url + "/a", self.url + "/a", id=id, start=False, **fields)
        transfer = self.client.get(id)
        self.assertEqual((transfer["status"], transfer["startTime"]), ("IDLE", "2100-01-01T00:00:00Z"))
        self.assertEqual(transfer["attentionTtl"], "3600s")
        self.client.cancel(id)

        self.client.create_group("nightly")
        self.client.download(self.web.url + "/b", self.url + "/b", completion_group="nightly")
        self.client.enable_group("nightly")
        self.client.wait_group("nightly", timeout=TIMEOUT)
        self.assertEqual(self.client.create_group("nightly", again=True)["status"], "OPEN")
        self.assertEqual(self.client.cancel_group("nightly")["status"], "FAILED")
        self.raises("task.canceled", self.client.wait_group, "nightly", timeout=TIMEOUT)

    def test_errors(self):
        error = self.raises("path.denied", self.client.upload, b"", self.cluster.folder.as_uri() + "/a")
        self.assertEqual(error.field, "transfer.destination.url")
        self.raises("transfer.not_found", self.client.wait, "unknown")
        self.raises("sync.not_found", self.client.wait_sync, "unknown")
        self.raises("auth.required", godwit.Client(self.servers()).get, "a")
        self.raises("server.incompatible", godwit.Client(self.web.url).get, "a")
        self.raises("server.incompatible", godwit.Client(self.web.url, retry_for=0).wait, "a")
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
            error = self.raises(code, self.client.wait_group, policy, timeout=TIMEOUT)
            self.assertRegex(str(error), rf"{policy}: .*{policy}: .*404")
            self.assertEqual([e["type"] for e in until(self.web.events)], [event])

    def test_group_logs_the_warning_of_a_member(self):
        self.client.create_group("pages")
        self.client.download(self.web.url + "/packed", self.url + "/unclear", completion_group="pages")
        self.client.enable_group("pages")
        with self.assertLogs("godwit", "WARNING") as logged:
            group = self.client.wait_group("pages", timeout=TIMEOUT)
        self.assertEqual(group["attention"]["code"], "source.encoded")
        self.assertIn(": file is compressed", logged.output[0])

    def test_transfer_joins_a_replaced_group_in_any_phase(self):
        for _ in range(2):
            self.client.create_group("again")
            for name in "done", "held/running":
                id = "again-" + pathlib.Path(name).name
                self.client.download(f"{self.web.url}/{name}", f"{self.url}/{id}", id=id, completion_group="again")
            self.client.wait("again-done", timeout=TIMEOUT)
            self.assertEqual(self.client.create_group("again")["members"]["total"], 2)
            self.client.call("CompletionService/DeleteCompletionGroup", {"id": "again", "force": True})
        self.client.cancel("again-running")

    def test_sync(self):
        (self.folder / "in").mkdir()
        for name in "a", "b":
            (self.folder / "in" / name).write_text(name)
            sync = self.client.sync(self.url + "/in/", self.url + "/out/", name="mirror")
            self.client.wait_sync("mirror", sync["run"], timeout=TIMEOUT)
            self.assertEqual((self.folder / "out" / name).read_text(), name)

    def test_warning_is_logged_until_it_is_acknowledged(self):
        self.fill("a", "b")
        self.sync("edited", delete="OWN")
        (self.folder / "in" / "b").unlink()
        (self.folder / "edited" / "b").write_text("an edit that the sync keeps")
        with self.assertLogs("godwit", "WARNING") as logged:
            sync = self.sync("edited", delete="OWN")
        self.assertIn(sync["attention"]["code"], logged.output[0])
        self.client.acknowledge_sync("edited")
        with self.assertNoLogs("godwit", "WARNING"):
            self.assertIsNone(self.sync("edited", delete="OWN").get("attention"))

    def test_failure_needs_attention_until_it_is_acknowledged(self):
        id = self.client.download(self.web.url + "/missing", self.url + "/missing")["id"]
        failed = self.raises("http.status", self.client.wait, id, timeout=TIMEOUT)
        self.assertEqual(failed.result["attention"]["code"], "http.status")
        self.assertIsNone(self.client.acknowledge(id).get("attention"))

    def sync(self, name, **fields):
        sync = self.client.sync(self.url + "/in/", f"{self.url}/{name}/", name=name, **fields)
        return self.client.wait_sync(name, sync["run"], timeout=TIMEOUT)

    def fill(self, *names):
        (self.folder / "in").mkdir()
        for name in names:
            (self.folder / "in" / name).write_text(name)

    def test_dry_run_blocks_nothing(self):
        self.fill("a")
        for name, fields in {"once": {}, "daily": {"every": datetime.timedelta(days=1)}}.items():
            self.sync(name, dry_run=True, **fields)
            self.assertFalse((self.folder / name / "a").exists())
            self.sync(name, **fields)
            self.assertEqual((self.folder / name / "a").read_text(), "a")
            dry_run = self.sync(name, dry_run=True, delete="ALL", **fields)
            self.assertEqual(self.client.wait_sync(name)["run"], dry_run["run"])
            self.assertEqual(self.sync(name, **fields)["delete"], "DELETE_UNSPECIFIED")
            self.raises("id.conflict", self.sync, name, delete="ALL", **fields)
            self.assertEqual(self.sync(name, delete="ALL", replace=True, **fields)["delete"], "ALL")

    def test_dry_run_does_not_hide_a_failed_run(self):
        self.fill("a", "b")
        self.raises("transfer.some_failed", self.sync, "hidden", checksums={"a": "sha256:" + "0" * 64})
        self.sync("hidden", dry_run=True)
        error = self.raises("transfer.some_failed", self.client.wait_sync, "hidden")
        [entry] = self.client.sync_report("hidden", error.result["run"], outcomes=["FAILED"])
        self.assertEqual((entry["path"], entry["error"]["code"]), ("a", "checksum.mismatch"))

    def test_sync_report(self):
        self.fill("a", "b")
        self.sync("report")
        relay = self.relay(lambda body: body[: body.rindex(b"\x02\0\0")])  # drops the frame that ends the stream
        entries = self.connect(relay.url).sync_report("report")
        self.assertEqual([(e["path"], e["outcome"]) for e in entries], [("a", "NEW"), ("b", "NEW")])
        self.assertEqual(["Godwit-Retry-Age" in headers for headers in relay.request_headers], [False, True])
        self.raises("sync.not_found", self.client.sync_report, "unknown")
        error = self.raises("server.incompatible", self.client.call, "SyncService/ListSyncEntries", {"name": "report"})
        self.assertIn("sync_report", error.message)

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

    def test_events_in_the_binary_format(self):
        self.web.statuses["/a"] = 404
        fields = {"id": "binary", "webhook": {**self.web.webhook, "format": "BINARY"}, "retry_failed": True}
        self.client.download(self.web.url + "/a", self.url + "/a", **fields)
        until(self.web.events)
        self.web.statuses.clear()
        self.client.download(self.web.url + "/a", self.url + "/a", **fields)
        until(lambda: len(self.web.deliveries) == 2)
        events = self.web.events()
        got = [(event["type"], event["subject"], event["data"]["status"]) for event in events]
        self.assertEqual(got, [("godwit.transfer.finished", "binary", status) for status in ("FAILED", "COMPLETED")])
        self.assertNotEqual(events[0]["id"], events[1]["id"])
        self.assertNotIn("status", events[1])


class Direct(Cases, unittest.TestCase):
    size = 3

    def servers(self, first="n0"):
        return [self.cluster.url(name) for name in sorted(self.cluster.nodes, key=lambda name: name != first)]


class BehindNginx(Cases, unittest.TestCase):
    size = 2

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.nginx = Nginx(cls.cluster)
        cls.addClassCleanup(cls.nginx.close)

    def servers(self, first=None):
        return [self.nginx.url]

    def test_upload_beyond_the_size_limit(self):
        self.raises("request.too_large", self.client.upload, bytes(3 << 20), self.url + "/a")
        self.assertEqual([t["status"] for t in self.client.transfers(search=self.folder.name)], ["CANCELED"])


class InterruptedFile(io.BytesIO):
    """Gets Ctrl-C once, in the middle of the second reading; the first one computes the checksum."""

    total = 0

    def read(self, size):
        block = super().read(1)
        self.total += len(block)
        if block and self.total == len(self.getvalue()) + 3:
            raise KeyboardInterrupt
        return block


def only_read(content):
    return types.SimpleNamespace(read=io.BytesIO(content).read)


def url_of(listener):
    return f"http://127.0.0.1:{listener.getsockname()[1]}"
