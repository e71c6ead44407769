"""Tests fetch and Client() against two nodes with TLS."""

import contextlib
import hashlib
import os
import pathlib
import random
import re
import sys
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from servers import TIMEOUT, Cluster, Site, free_addresses, until

import godwit
from godwit._fetch import _parse_checksum

MANUAL = pathlib.Path(__file__).parents[3] / "docs/python.md"
OLD, NEW = b"old,1\n" * 100, b"new,2\n" * 100


def sha256(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


class WithTLS(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.cluster = Cluster(pathlib.Path(folder.name).resolve(), size=2, tls=True)
        cls.addClassCleanup(cls.cluster.kill)
        cls.cluster.start()

    def setUp(self):
        self.client = self.cluster.client()
        self.pool = ThreadPoolExecutor(8)
        self.addCleanup(self.pool.shutdown)
        self.site = Site(OLD)
        self.addCleanup(self.site.close)
        self.url = self.site.url + "/a.csv"
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.files))
        self.path = self.folder / "a.csv"
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.folder)

    def fetch(self, url=None, path=None, client=None, **options):
        return (client or self.client).fetch(url or self.url, path or self.path, **{"timeout": TIMEOUT, **options})

    def transfers(self):
        return list(self.client.transfers(search=self.folder.name))

    @contextlib.contextmanager
    def raises(self, code):
        with self.assertRaises(godwit.Error) as caught:
            yield caught
        self.assertEqual(caught.exception.code, code, caught.exception)

    def abandon(self, **options):
        """Leave a transfer running, as after Ctrl-C, and return its ID."""
        self.site.release.clear()
        self.site.held.clear()
        with self.raises("wait.timeout"):
            self.fetch(timeout=0, **options)
        until(self.site.held.is_set)
        return self.transfers()[-1]["id"]

    def abandon_halfway(self):
        """Like abandon, but after some data has arrived. Until then, another fetch waits to learn the version."""
        self.site.content = OLD * 1000
        self.site.hold_at = len(self.site.content) // 2
        id = self.abandon()
        until(lambda: int(self.client.get(id)["progress"]["bytesInFlight"]))

    def fetch_and_release(self, **options):
        return self.fetch(progress=lambda _: self.site.release.set(), **options)

    def pause(self, id):
        self.client.call("TransferService/PauseTransfer", {"id": id})
        until(lambda: self.client.get(id)["status"] == "PAUSED")

    def test_repeat_without_checksum(self):
        self.assertEqual(self.fetch().stat().st_ino, self.fetch().stat().st_ino)
        self.assertEqual(len(self.transfers()), 1)
        self.path.write_bytes(NEW)
        self.assertEqual(self.fetch().read_bytes(), OLD)
        self.path.unlink()
        self.assertEqual(self.fetch().read_bytes(), OLD)
        self.site.content = NEW
        self.assertEqual(self.fetch().read_bytes(), NEW)
        self.site.token = "required"
        with self.raises("http.status"):
            self.fetch()

    def test_repeat_with_checksum(self):
        self.path.write_bytes(OLD)
        for name in "md5", "sha1", "sha256", "sha384", "sha512":
            digits = hashlib.new(name, OLD).hexdigest()
            self.fetch(checksum=digits)
            self.fetch(checksum=f"{name}:{digits}".upper())
        self.assertEqual(self.site.offsets, [])
        self.path.write_bytes(NEW)
        self.assertEqual(self.fetch(checksum=sha256(OLD)).read_bytes(), OLD)
        with self.raises("checksum.mismatch") as caught:
            self.fetch(checksum=sha256(NEW))
        self.assertIn(f"{self.url} to {self.path.as_uri()}", str(caught.exception))
        self.site.content = NEW
        self.assertEqual(self.fetch(checksum=sha256(NEW)).read_bytes(), NEW)
        self.assertEqual(list(self.client.transfers(search=self.folder.name, needs_attention=True)), [])

    def test_intact_file_needs_no_new_transfer(self):
        self.path.write_bytes(OLD)
        for count, path in enumerate([self.path, self.folder / "b.csv", "sub/"], 1):
            with self.subTest(path):
                file = self.fetch(path=path, checksum=sha256(OLD))
                self.fetch(path=path, checksum=sha256(OLD))
                file.touch()
                self.fetch(path=path, checksum=sha256(OLD))
                self.assertEqual(len(self.transfers()), count)
        file.write_bytes(NEW)
        self.assertEqual(self.fetch(path=path, checksum=sha256(OLD)).read_bytes(), OLD)

    def test_error_of_ls_names_the_folder(self):
        with self.raises("source.not_found") as caught:
            self.client.ls(self.path)
        self.assertIn(self.path.as_uri(), str(caught.exception))

    def test_invalid_arguments(self):
        for checksum in "", "sha256:", "crc:00", "abc", "md5:abc":
            with self.subTest(checksum), self.raises("checksum.invalid"):
                self.fetch(checksum=checksum)
        for options in {"if_exists": "SKIP"}, {"id": "a"}, {"method": "POST"}:
            self.assertRaises(TypeError, self.fetch, **options)
        self.assertRaises(ValueError, self.fetch, path=self.path.as_uri())
        self.assertEqual(self.transfers(), [])

    def test_fuzzed_checksum_is_never_dropped(self):
        rng = random.Random(1)
        for _ in range(2000):
            text = "".join(rng.choices(["md5", "SHA-256", ":", " ", "é", "0" * 32], k=rng.randrange(5)))
            with contextlib.suppress(godwit.Error):
                [(algorithm, digits)] = _parse_checksum(text).items()
                self.assertTrue(digits and algorithm in hashlib.algorithms_guaranteed, text)

    def test_paths(self):
        (self.folder / "x/y").mkdir(parents=True)
        (self.folder / "link").symlink_to("x/y")
        paths = {".": "a.csv", pathlib.Path("x"): "x/a.csv", "new/": "new/a.csv", "link/../b": "x/b", "~/c": "c"}
        paths |= {name: name for name in ("deep/er/d", "link/e", "ü 100% %41 #?; f.csv")}
        for path, want in paths.items():
            with self.subTest(path), mock.patch.dict(os.environ, HOME=str(self.folder)):
                for _ in range(2):
                    self.assertEqual(self.fetch(path=path), self.folder / want)
                self.assertEqual((self.folder / want).read_bytes(), OLD)
                (self.folder / want).unlink()
                self.assertEqual(self.fetch(path=path).read_bytes(), OLD)
        self.assertEqual(len(self.transfers()), 2 * len(paths))

    def test_symlink_as_destination(self):
        (self.folder / "target").write_bytes(OLD)
        self.path.symlink_to("target")
        self.assertEqual(self.fetch(checksum=sha256(OLD)).read_bytes(), OLD)
        self.site.content = NEW
        with self.raises("path.invalid"):
            self.fetch()

    def test_folder_has_file_of_another_url(self):
        self.fetch(path=self.folder)
        self.site.content = NEW
        with self.assertLogs("godwit") as logs:
            self.assertEqual(self.fetch(self.site.url + "/tuesday/a.csv", self.folder).read_bytes(), NEW)
        self.assertIn("name.collision", logs.output[0])

    def test_simultaneous_calls_share_one_transfer(self):
        clients = [self.cluster.client(name) for name in self.cluster.nodes] * 4
        for count, options in enumerate([{}, {"path": "sub/"}, {"path": "b", "checksum": sha256(OLD)}], 1):
            self.site.release.clear()
            self.site.held.clear()
            progress = mock.Mock()
            calls = [self.pool.submit(self.fetch, client=c, progress=progress, **options) for c in clients]
            # A call that finds the transfer waiting for its body reports no progress until that arrives.
            until(lambda progress=progress: progress.called and self.site.held.is_set())
            self.site.release.set()
            self.assertEqual({call.result().read_bytes() for call in calls}, {OLD})
            self.assertEqual(len(self.transfers()), count)

    def test_running_transfer_of_old_version(self):
        self.abandon_halfway()
        self.site.content = NEW * 1000
        self.assertTrue(self.fetch_and_release().read_bytes() == self.site.content)

    def test_running_transfer_with_other_options(self):
        self.abandon(checksum=sha256(NEW), headers={"Authorization": "one"})
        path = self.fetch_and_release(checksum=sha256(OLD), headers={"Authorization": "two"})
        self.assertEqual(path.read_bytes(), OLD)

    def test_running_transfer_of_another_url(self):
        self.abandon()
        for number in range(10):  # the URL determines which node would run the transfer
            with self.raises("dest.busy"):
                self.fetch(f"{self.site.url}/{number}.csv", timeout=0)

    def test_paused_transfer_gets_renewed_token(self):
        self.pause(self.abandon(headers={"Authorization": "one"}))
        self.site.token = "two"
        self.assertEqual(self.fetch_and_release(headers={"Authorization": "two"}).read_bytes(), OLD)
        self.assertEqual(len(self.transfers()), 1)

    def test_transfer_taken_over_for_other_content(self):
        taken_over = threading.Event()

        def take_over(transfer):
            if not taken_over.is_set():
                taken_over.set()
                self.pause(transfer["id"])
                self.site.content = NEW
                self.fetch_and_release(url=self.url + "?day=2")
                self.site.content = OLD

        self.site.release.clear()
        self.assertEqual(self.fetch(self.url + "?day=1", progress=take_over).read_bytes(), OLD)

    def test_file_replaced_during_the_wait(self):
        def replace(transfer):
            self.site.release.set()
            if transfer["status"] == "COMPLETED" and len(self.transfers()) == 1:
                self.client.wait(self.client.upload(NEW, self.path, if_exists="OVERWRITE")["id"], timeout=TIMEOUT)

        self.site.release.clear()
        self.assertEqual(self.fetch(progress=replace).read_bytes(), OLD)

    def test_cancel_ends_only_the_current_call(self):
        self.abandon_halfway()
        with self.raises("transfer.canceled"):
            self.fetch(progress=lambda transfer: self.client.cancel(transfer["id"]))
        self.assertTrue(self.fetch_and_release().read_bytes() == self.site.content)

    def test_failed_transfer_resumes_with_renewed_signature(self):
        self.site.content = random.Random(1).randbytes(3 << 20)
        self.site.cut_at = 5 << 19
        options = {"retries": 0, "connections": 1, "part_size": 1 << 20}
        self.assertRaises(godwit.Failed, self.fetch, self.url + "?Expires=1&Signature=a", **options)
        self.site.cut_at = None
        self.site.offsets.clear()
        self.assertTrue(self.fetch(self.url + "?Expires=2&Signature=b", **options).read_bytes() == self.site.content)
        self.assertNotIn(0, self.site.offsets)

    def stall(self, name):
        with self.raises("wait.timeout"):
            self.fetch(f"http://{free_addresses(1)[0]}/{name}", timeout=0)
        until(lambda: self.transfers()[-1].get("stalled"))

    def test_corrected_host_continues_stalled_transfer(self):
        self.stall("a.csv")
        self.assertEqual(self.fetch().read_bytes(), OLD)
        self.assertEqual([t["status"] for t in self.transfers()], ["COMPLETED"])

    def test_corrected_url_replaces_stalled_transfer(self):
        for number in range(6):  # the URL determines which node runs the transfer
            self.path = self.folder / f"{number}.csv"
            self.stall("wrong.csv")
            self.assertEqual(self.fetch().read_bytes(), OLD)
            self.assertEqual([t["status"] for t in self.transfers()[-2:]], ["CANCELED", "COMPLETED"])

    def test_service_on_another_machine(self):
        local = self.folder / "local"
        with mock.patch("pathlib.Path.open", lambda _, mode: open(local, mode)):  # noqa: SIM115
            with self.raises("file.unreadable"):
                self.fetch()
            with open(local, "wb") as file:
                file.write(NEW)
            os.utime(local, (0, self.path.stat().st_mtime - 0.1))
            with self.raises("file.unreadable"):
                self.fetch()
            os.utime(local, (0, int(self.path.stat().st_mtime)))  # a mount with whole seconds
            self.fetch()

    def test_first_program_of_the_manual(self):
        program = re.search(r"```python\n(.*?)```", MANUAL.read_text(), re.DOTALL)[1]
        tqdm = mock.MagicMock()
        bar = tqdm.tqdm().__enter__()
        bar.n = 0
        with mock.patch.dict(os.environ, self.cluster.variables(), clear=True), mock.patch.dict(sys.modules, tqdm=tqdm):
            exec(program.replace("https://example.com", self.site.url), {})
        self.assertEqual((self.folder / "files/may.csv").read_bytes(), OLD)
        self.assertEqual(bar.total, len(OLD))
        bar.update.assert_called_with(len(OLD))

    def test_environment(self):
        keys = self.cluster.folder / "keys"
        files = {"TLS_CA": "ca.pem", "TLS_CERT": "client.pem", "TLS_KEY": "client.key", "API_TOKEN_FILE": "token"}
        single = {name: keys / "me" / file for name, file in files.items()} | {"KEYS_DIR": ""}
        self.path.write_text("wrong token")
        for changes, code in [
            ({}, "transfer.not_found"),
            ({"KEYS_DIR": keys / "n0"}, "transfer.not_found"),
            (single, "transfer.not_found"),
            (single | {"API_TOKEN_FILE": "", "TOKEN": self.cluster.token}, "transfer.not_found"),
            ({"API_TOKEN_FILE": self.path}, "auth.required"),
            ({"NAMESPACE": "unknown"}, "namespace.not_found"),
            ({"KEYS_DIR": ""}, "server.unreachable"),
            ({"KEYS_DIR": self.folder}, "client.invalid"),
            ({"TLS_CA": self.path}, "client.invalid"),
            (single | {"TLS_KEY": ""}, "client.invalid"),
            ({"SERVER": ""}, "client.invalid"),
        ]:
            variables = self.cluster.variables() | {f"GODWIT_{name}": str(value) for name, value in changes.items()}
            with self.subTest(changes), mock.patch.dict(os.environ, variables, clear=True), self.raises(code):
                godwit.Client().get("unknown")

    def test_arguments_override_the_environment(self):
        with mock.patch.dict(os.environ, self.cluster.variables(), clear=True):
            with self.raises("auth.required"):
                godwit.Client(token="wrong").get("unknown")
            with self.raises("auth.required"):
                godwit.Client(self.cluster.url("n0"), ssl_context=self.cluster.context).get("unknown")
