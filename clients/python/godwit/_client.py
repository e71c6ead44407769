"""The methods for transfers, completion groups and syncs."""

import contextlib
import logging
import math
import os
import pathlib
import ssl
import sys
import time
import uuid
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Any

from . import _environment
from ._content import Content, Readable, open_content
from ._errors import Error, Failed, Object, describe, failure, from_api, redact
from ._fetch import ensure, fetch_request, local_path, seconds_until, was_replaced
from ._node import Node, parse
from ._options import ID, FetchOptions, Headers, Options, Place, to_endpoint, to_fields
from ._progress import FINISHED, Progress, Reporter
from ._service import MAX_DELAY, Service, Token

if sys.version_info >= (3, 11):
    from typing import Unpack
elif TYPE_CHECKING:
    from typing_extensions import Unpack  # type checkers include this module

_PROGRESS_INTERVAL = 0.5  # seconds
_log = logging.getLogger("godwit")


class Client:
    """Calls one node or a cluster. It may be shared by threads.

    servers is a list of URLs, or a string with commas. If a node fails, a call goes to the next one, for up to
    retry_for seconds. socket_timeout is how many seconds a node may be silent. ssl_context has the CA and the
    client certificate, if the service needs them.

    A token that expires can be given as a pathlib.Path or as a function. It is then read for each request.

    Without servers, the environment provides the missing arguments: GODWIT_SERVER, GODWIT_NAMESPACE, GODWIT_KEYS_DIR,
    GODWIT_API_TOKEN_FILE or GODWIT_TOKEN, GODWIT_TLS_CA, GODWIT_TLS_CERT and GODWIT_TLS_KEY.
    """

    def __init__(
        self,
        servers: str | Sequence[str] | None = None,
        *,
        token: Token | None = None,
        namespace: str | None = None,
        ssl_context: ssl.SSLContext | None = None,
        retry_for: float = 120,
        socket_timeout: float = 60,
    ) -> None:
        if servers is None:  # the credentials in the environment are not meant for any other server
            servers = _environment.servers()
            token = _environment.token() if token is None else token
            namespace = os.environ.get("GODWIT_NAMESPACE") if namespace is None else namespace
            ssl_context = ssl_context or _environment.ssl_context()
        self._service = Service(servers, token, namespace, ssl_context, retry_for, socket_timeout)

    def fetch(
        self,
        url: str,
        path: str | os.PathLike[str],
        checksum: str | None = None,
        *,
        progress: Progress | None = None,
        timeout: float | None = None,
        **options: "Unpack[FetchOptions]",
    ) -> pathlib.Path:
        """Download url to path unless that file is up to date, and return its absolute path.

        Any other file at path is replaced. If path is a folder or ends in a slash, the service names the file.
        With a checksum such as "sha256:HEX", a matching file is kept without contacting the source.
        The service must see the folder under the same path as this program. For progress and timeout, see wait.
        However short the timeout, the service gets ten seconds to start the download.
        """
        request = fetch_request(url, path, checksum, dict(options))
        deadline = math.inf if timeout is None else time.monotonic() + timeout
        while True:
            try:
                with _prefixed_errors(f"cannot fetch {redact(url)}"):
                    ensured = ensure(self._service, request, deadline)
            except Error as error:
                if error.reason != "other_options":
                    raise
                # A running transfer of this URL cannot take our options or signature, but may deliver the file.
                try:
                    self.wait(error.transfer, timeout=seconds_until(deadline), progress=progress)
                except Failed as failed:
                    if failed.code == "transfer.canceled":
                        raise
                continue
            result = self.wait(ensured["transfer"]["id"], timeout=seconds_until(deadline), progress=progress)
            if ensured["outcome"] == "CURRENT" or not was_replaced(self, result, request):
                return local_path(self, result)

    def ls(self, url: Place, *, recursive: bool = False, headers: Headers | None = None) -> list[Object]:
        """Return the entries of a folder, or the entry of a file. Raise Error if the listing is incomplete."""
        place = to_endpoint(url) | to_fields({"headers": headers} if headers else {})
        with _prefixed_errors(f"cannot list {redact(place.get('url', ''))}"):
            entries = list(self._entries("PlaceService/ListEntries", {"place": place, "recursive": recursive}))
        for entry in entries:
            if error := entry.get("error"):
                raise from_api({**error, "message": f"cannot list {entry['path']}: {error.get('message', '')}"})
        return entries

    def download(
        self,
        source: Place,
        destination: Place,
        *,
        id: ID | None = None,
        retry_failed: bool = False,
        start: bool = True,
        replace: bool = False,
        **options: "Unpack[Options]",
    ) -> Object:
        """Start a transfer between any two places that the service can reach. Only wait() tells its outcome.

        In a destination that ends in a slash, the service names the file.
        If the transfer with this id has failed, retry_failed runs it again. If it has completed, the source is not
        checked for changes.
        """
        transfer = {"source": to_endpoint(source), "destination": to_endpoint(destination), **to_fields(options)}
        # With an id, a request whose response was lost cannot create a second transfer.
        transfer["id"] = id or uuid.uuid4()
        return self._create({"transfer": transfer, "start": start, "replace": replace}, retry_failed)

    def upload(
        self,
        content: bytes | os.PathLike[str] | Readable,
        destination: Place,
        *,
        id: ID | None = None,
        retry_failed: bool = False,
        **options: "Unpack[Options]",
    ) -> Object:
        """Send bytes, a path or the rest of a binary file. Return the transfer once the service has the content.

        The SHA-256 of the content is part of the request, so other content under the same id is an id.conflict.
        Raise Failed if the transfer was canceled, or if it has failed and retry_failed is not set.
        An interrupted upload is canceled, unless it has an id with which the call can be repeated.
        A stream that cannot seek, such as a pipe, can be passed only once; a second call raises ValueError.
        """
        fields = to_fields(options)
        with open_content(content) as opened:
            fields["id"] = id or uuid.uuid4()
            fields["destination"] = to_endpoint(destination)
            fields["checksums"] = {"sha256": opened.sha256.hexdigest(), **fields.get("checksums", {})}
            fields["upload"] = {**fields.get("upload", {}), "stream": True}
            if "expectedSize" not in fields:
                fields.setdefault("expected_size", opened.size)
            try:
                created = self._create({"transfer": fields}, retry_failed)
                transfer = self._service.retry(lambda node: _put_content(node, created["id"], opened))
            except BaseException:
                if not id:
                    request = {"id": fields["id"], "reason": "the upload was interrupted"}
                    self._service.try_briefly(lambda node: node.post("TransferService/CancelTransfer", request))
                raise
        if transfer["status"] in ("FAILED", "CANCELED"):
            raise failure(describe(transfer), transfer)
        return _with_secret(transfer, created)

    def get(self, id: ID) -> Object:
        """Return the current state of a transfer."""
        return self.call("TransferService/GetTransfer", {"id": id}, idempotent=True)

    def transfers(self, **filters: Any) -> Iterator[Object]:
        """List transfers, with filters such as kinds=["upload"] or completion_group="nightly"."""
        while True:
            page = self.call("TransferService/ListTransfers", filters, idempotent=True)
            yield from page.get("transfers", [])
            if not page.get("nextPageToken"):
                return
            filters["page_token"] = page["nextPageToken"]

    def wait(self, id: ID, *, timeout: float | None = None, progress: Progress | None = None) -> Object:
        """Return a transfer when it has completed. Raise Failed if it fails or is canceled.

        If the result may be wrong or incomplete, it has "attention", which is also logged as a warning.
        So is the cause of a delay. progress receives the transfer about twice a second, and at its end.

        All waits outlast an outage of the service, and raise Timeout after timeout seconds. With 0 they look once,
        at the first node that responds. Each silent node can add five seconds.
        """
        transfer = self._service.poll(
            lambda node: node.post("TransferService/GetTransfer", {"id": id}),
            FINISHED,
            timeout,
            Reporter(progress, quiet=timeout == 0).report,
            _PROGRESS_INTERVAL if progress else MAX_DELAY,
            lambda node: node.stream("TransferService/WatchTransfers", {"ids": [id], "brief": True}),
        )
        return _completed(describe(transfer), transfer)

    def acknowledge(self, id: ID) -> Object:
        """Clear the attention of a transfer that has ended."""
        return self.call("TransferService/AcknowledgeTransfer", {"id": id}, idempotent=True)

    def cancel(self, id: ID) -> Object:
        """Cancel a transfer, unless it has ended."""
        return self.call("TransferService/CancelTransfer", {"id": id}, idempotent=True)

    def create_group(self, id: ID, *, again: bool = False, **fields: Any) -> Object:
        """Create a completion group. Transfers join it with completion_group=id until it is enabled.

        again replaces a group with this id that has ended.
        """
        request = {"completionGroup": {"id": id, **fields}, "again": again}
        return self.call("CompletionService/CreateCompletionGroup", request, idempotent=True)

    def enable_group(self, id: ID) -> Object:
        """Close a completion group to new members, so that it can end."""
        return self.call("CompletionService/EnableCompletionGroup", {"id": id}, idempotent=True)

    def cancel_group(self, id: ID) -> Object:
        """End a completion group without its task, unless that has started. Its transfers are unchanged."""
        return self.call("CompletionService/CancelCompletionGroup", {"id": id}, idempotent=True)

    def wait_group(self, id: ID, *, timeout: float | None = None) -> Object:
        """Return a group when its task has succeeded and all members, or its quorum, have completed.

        A group that has ended keeps its outcome, even if a failed member is retried later. If a member's result
        may be wrong or incomplete, the group has "attention", which is also logged as a warning.
        """
        method = "CompletionService/GetCompletionGroup"
        group = self._service.poll(lambda node: node.post(method, {"id": id}), ("DONE", "FAILED"), timeout)
        members = group.get("members", {})
        complete = group["policy"] == "QUORUM" or members.get("completed", 0) == members.get("total", 0)
        if group["status"] != "DONE" or not complete:
            raise failure(f"completion group {id}", group)
        return _log_attention(f"completion group {id}", group)

    def sync(self, source: Place, destination: Place, *, name: ID, replace: bool = False, **fields: Any) -> Object:
        """Create a sync of two folders unless it exists, and request a run. The result has its number as "run".

        replace changes the settings of an existing sync. With dry_run=True they apply only to that dry run.
        """
        template = {
            **fields.pop("template", {}),
            "source": to_endpoint(source),
            "destination": to_endpoint(destination),
        }
        dry_run = bool(fields.get("dry_run") or fields.get("dryRun"))
        request = {"sync": {"name": name, "template": template, **fields}, "run": True, "replace": replace or dry_run}
        try:
            return self.call("SyncService/CreateSync", request, idempotent=True)
        except Error as error:
            # The service stores a dry run that has a schedule, and the real sync takes its place.
            if error.code != "id.conflict" or not self._only_makes_dry_runs(name):
                raise
        return self.call("SyncService/CreateSync", {**request, "replace": True}, idempotent=True)

    def wait_sync(self, name: ID, run: int = 0, *, timeout: float | None = None) -> Object:
        """Return a sync when a run has completed, by default the one that was requested last.

        Raise Failed if any file has failed, or if deletions need approval. Without a number, a dry run counts only
        if the last real run has completed as well.
        """
        runs = [run] if run else []

        def look(node: Node) -> Object:
            if not runs:
                runs.extend(_last_runs(node, name))
            for number in runs:
                state = node.first_message("SyncService/WatchSync", {"name": name, "run": number})
                if state["status"] != "COMPLETED":
                    break
            return state

        ends = ("COMPLETED", "INCOMPLETE", "FAILED", "CANCELED", "NEEDS_APPROVAL", "IDLE")
        method = "SyncService/WatchSync"
        sync = self._service.poll(
            look, ends, timeout, watch=lambda node: node.stream(method, {"name": name, "run": runs[-1]})
        )
        return _completed(f"sync {name}", sync)

    def acknowledge_sync(self, name: ID) -> Object:
        """Clear the attention of a sync. A warning that recurs in every run does not come back."""
        return self.call("SyncService/AcknowledgeSync", {"name": name}, idempotent=True)

    def sync_report(self, name: ID, run: int = 0, **filters: Any) -> Iterator[Object]:
        """List the files of a run, by default of the last run or dry run. A filter is outcomes=["NEW", "FAILED"]."""
        return self._entries("SyncService/ListSyncEntries", {"name": name, "run": run, **filters})

    def cancel_sync(self, name: ID) -> Object:
        """End the current run of a sync. Copied files stay."""
        return self.call("SyncService/CancelSync", {"name": name}, idempotent=True)

    def call(self, method: str, request: Object, *, idempotent: bool = False) -> Object:
        """Call any method without a stream, such as "TransferService/RetryTransfer".

        Unless it is idempotent, the call is repeated only if a node has refused the connection.
        """
        return self._service.retry(lambda node: node.post(method, request), idempotent)

    def _entries(self, method: str, request: Object) -> Iterator[Object]:
        # The whole stream is received first, so that another node can take over without repeating entries.
        pages = self._service.retry(lambda node: list(node.stream(method, request)))
        return (entry for page in pages for entry in parse(page).get("entries", []))

    def _create(self, request: Object, retry_failed: bool) -> Object:
        with _prefixed_errors(describe(request["transfer"])):
            created = self.call("TransferService/CreateTransfer", request, idempotent=True)
        if retry_failed and created["status"] == "FAILED":
            retried = self._service.retry(lambda node: _retry_failed(node, created["id"]))
            return _with_secret(retried, created)
        return created

    def _only_makes_dry_runs(self, name: ID) -> bool:
        return bool(self.call("SyncService/GetSync", {"name": name}, idempotent=True).get("onlyDryRuns"))


@contextlib.contextmanager
def _prefixed_errors(subject: str) -> Iterator[None]:
    """Prefix the message of an error with its subject."""
    try:
        yield
    except Error as error:
        if not error.code.startswith("url."):  # an invalid URL cannot be redacted reliably
            error.message = f"{subject}: {error.message}"
        raise


def _completed(subject: str, work: Object) -> Object:
    """Return a transfer or a sync that has completed, and raise Failed for any other end."""
    if work["status"] != "COMPLETED":
        raise failure(subject, work)
    return _log_attention(subject, work)


def _log_attention(subject: str, work: Object) -> Object:
    """Log a warning if a result needs attention, and return the result."""
    if attention := work.get("attention"):
        _log.warning("godwit: %s needs attention: %s [%s]", subject, attention.get("message", ""), attention["code"])
    return work


def _with_secret(transfer: Object, created: Object) -> Object:
    """Only the response to CreateTransfer has the generated secret of a webhook."""
    return {**transfer, "webhook": created["webhook"]} if "webhook" in created else transfer


def _put_content(node: Node, id: str, content: Content) -> Object:
    return _change(node, id, "IDLE", lambda: node.put(id, content))


def _retry_failed(node: Node, id: str) -> Object:
    return _change(node, id, "FAILED", lambda: node.post("TransferService/RetryTransfer", {"id": id}))


def _change(node: Node, id: str, status: str, send: Callable[[], Object]) -> Object:
    """Send a request only while a transfer has a status, so that an attempt whose response was lost can be repeated."""
    transfer = node.post("TransferService/GetTransfer", {"id": id})
    if transfer["status"] != status:
        return transfer
    try:
        return send()
    except Error as error:
        if error.code == "state.conflict":  # another attempt was faster
            error.retryable = True
        raise


def _last_runs(node: Node, name: ID) -> list[int]:
    """Return the number of the run that was requested last. For a dry run, that of the last real run comes first."""
    requested = node.first_message("SyncService/WatchSync", {"name": name})
    numbers = [requested.get("run", 0)]
    if requested.get("previewRun") and (real := node.post("SyncService/GetSync", {"name": name}).get("run")):
        numbers.insert(0, real)
    return numbers
