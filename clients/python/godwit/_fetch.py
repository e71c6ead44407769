"""Implements Client.fetch.

Each round lists the transfers to the destination, and then keeps the file, continues an earlier transfer or creates
one. The ID of a new transfer is a hash of that list, so simultaneous calls share one transfer even through different
nodes. A call that loses a race starts another round.
"""

import contextlib
import datetime
import hashlib
import itertools
import os
import pathlib
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any, Protocol

from ._errors import Error, Failed, Object, describe, redact
from ._options import FetchOptions, file_url, to_fields
from ._progress import FINISHED, Progress

# The service never shows the query of a URL, so labels with hashes identify a request.
_SOURCE_LABEL = "fetch-source"  # survives a renewed signature
_CONTENT_LABEL = "fetch-content"  # the query and the checksum
_CONFLICTS = ("id.conflict", "state.conflict", "dest.busy")
_ALGORITHMS = {32: "md5", 40: "sha1", 64: "sha256", 96: "sha384", 128: "sha512"}
_HISTORY_SIZE = 10


class _Client(Protocol):
    """The methods of Client that fetch uses."""

    def ls(self, url: str) -> list[Object]: ...
    def transfers(self, **filters: Any) -> Iterator[Object]: ...
    def wait(self, id: str, *, timeout: float | None, progress: Progress | None) -> Object: ...
    def acknowledge(self, id: str) -> Object: ...
    def cancel(self, id: str) -> Object: ...
    def call(self, method: str, request: Object, *, idempotent: bool = False) -> Object: ...
    def _create(self, request: Object, retry_failed: bool) -> Object: ...


def fetch_request(url: str, path: str | os.PathLike[str], checksum: str | None, options: Object) -> Object:
    """Validate the arguments of fetch, and return the transfer that they describe."""
    if "://" in os.fspath(path):
        raise ValueError("path must be a local path; to copy to a URL, use download()")
    for name, value in options.items():
        if name not in FetchOptions.__annotations__ and (name, value) != ("if_exists", "OVERWRITE"):
            raise TypeError(f"fetch() got an unexpected keyword argument {name!r}")
    destination = file_url(path)
    fields = to_fields(options)
    if checksum is not None:
        fields["checksums"] = {**fields.get("checksums", {}), **_parse_checksum(checksum)}
    query = url.partition("?")[2]
    labels = fields["labels"] = dict(fields.get("labels", {}))
    # In a folder, the query may determine the file name.
    labels[_SOURCE_LABEL] = _hash(redact(url), destination, query if destination.endswith("/") else "")
    labels[_CONTENT_LABEL] = _hash(query, fields.get("checksums"))
    if fields.get("checksums"):
        labels["godwit/keep"] = "true"  # makes the service keep a file that already has the checksum
    return {**fields, "source": {"url": url}, "destination": {"url": destination}, "if_exists": "OVERWRITE"}


class Fetch:
    """One call of fetch."""

    def __init__(self, client: _Client, request: Object, progress: Progress | None, timeout: float | None) -> None:
        self._client = client
        self._request = request
        self._progress = progress
        self._deadline = None if timeout is None else time.monotonic() + timeout
        self._filter = {"destination": request["destination"]["url"]}
        if request["destination"]["url"].endswith("/"):  # only the service knows the file name
            self._filter = {"labels": {_SOURCE_LABEL: _label(request, _SOURCE_LABEL)}}

    def run(self) -> pathlib.Path:
        """Return the path once it has the requested content."""
        previous = None
        while True:
            history = self._history()
            statuses = [(t["id"], t["status"]) for t in history]
            try:
                transfer = self._choose(history, first_round=previous is None)
            except Error as error:
                if error.code not in _CONFLICTS or statuses == previous:
                    raise
                transfer = None
            previous = statuses
            if not transfer:
                continue
            result = self._wait(transfer)
            if self._request.get("checksums") and not result.get("attention"):
                self._client.acknowledge(result["id"])  # otherwise godwit/keep retains the record for a year
            if transfer["status"] == "COMPLETED" or not self._was_replaced(result):
                return _local_path(self._client, result)

    def _was_replaced(self, result: Object) -> bool:
        """Report whether a request for other content took over the transfer, or overwrote its file, during the wait."""
        filters = {"destination": result["destination"]["url"], "statuses": ["COMPLETED"]}
        completed = self._client.transfers(**filters, order_by="finish_time desc", page_size=_HISTORY_SIZE)
        writer = next((t for t in completed if t["id"] == result["id"] or not t.get("skipped")), result)
        return not _has_same_request(writer, self._request)

    def _history(self) -> list[Object]:
        """Return the latest transfers to the destination, unfinished ones first."""
        transfers = self._client.transfers(**self._filter, newest_first=True, page_size=_HISTORY_SIZE)
        return sorted(itertools.islice(transfers, _HISTORY_SIZE), key=lambda t: t["status"] in FINISHED)

    def _choose(self, history: list[Object], first_round: bool) -> Object | None:
        """Return the transfer that provides the file, or None if another round is needed."""
        last = history[0] if history else {}
        same_source = _label(last, _SOURCE_LABEL) == _label(self._request, _SOURCE_LABEL)
        if last and last["status"] not in FINISHED:
            if same_source:
                return self._join(last, first_round)
            # In a cluster, a node may not know of this transfer, and would neither reject nor displace it.
            if _is_stopped(last) and _label(last, _SOURCE_LABEL):
                self._client.cancel(last["id"])
            elif not last.get("stalled"):
                raise Error("dest.busy", f"{describe(last)} is writing to this destination; wait for it or cancel it")
        elif current := self._find_current(last):
            return current
        elif same_source and last["status"] == "FAILED":
            if int(last.get("progress", {}).get("bytesDone", 0)):
                return self._submit(last["id"], replace=True)
            self._client.acknowledge(last["id"])  # the new transfer supersedes it
        seen = sorted((t["id"], t["createTime"]) for t in history)
        return self._submit("fetch-" + _hash(self._filter, seen))

    def _find_current(self, last: Object) -> Object | None:
        """Return the completed transfer whose file is up to date, if there is one."""
        request: Object = {"transfer": self._request}
        if self._request.get("checksums"):  # the source need not be asked, and an untouched file need not be read
            if last.get("status") != "COMPLETED" or not _has_same_request(last, self._request):
                return None
            known = {"id": last["id"], "destination": {"url": last["destination"]["url"]}}
            request = {"transfer": self._request | known, "destination_only": True}
        with contextlib.suppress(Error):  # a new transfer reports the error, or outlasts it
            return self._client.call("TransferService/FindResult", request).get("transfer")
        return None

    def _join(self, transfer: Object, first_round: bool) -> Object | None:
        """Return an unfinished transfer if it can serve this request. Otherwise wait for its end, and return None."""
        running = transfer["status"] == "RUNNING"
        if not running and _is_stopped(transfer):
            return self._submit(transfer["id"], replace=True)
        may_be_outdated = running and first_round and not self._request.get("checksums")
        if not may_be_outdated:
            try:
                return self._submit(transfer["id"])
            except Error as error:
                if error.code != "id.conflict":
                    raise
        try:
            self._wait(transfer)
        except Failed as error:
            if error.code == "transfer.canceled":
                raise
        return None

    def _submit(self, id: str, replace: bool = False) -> Object:
        """Create or join a transfer. With replace, restart a stopped transfer with the options of this request."""
        request: Object = {"transfer": {**self._request, "id": id}, "replace": replace}
        try:
            transfer = self._client._create(request, retry_failed=replace)
        except Error as error:
            if error.code != "name.collision":
                raise
            request["transfer"]["replace_other_url"] = True  # the result has a warning
            transfer = self._client._create(request, retry_failed=replace)
        if transfer["status"] == "PAUSED" and transfer.get("attention"):  # any other pause ends by itself
            self._client.call("TransferService/ResumeTransfer", {"id": id}, idempotent=True)
        return transfer

    def _wait(self, transfer: Object) -> Object:
        timeout = None if self._deadline is None else max(self._deadline - time.monotonic(), 0)
        return self._client.wait(transfer["id"], timeout=timeout, progress=self._progress)


def _local_path(client: _Client, transfer: Object) -> pathlib.Path:
    """Return the path of a result, after checking that this process and the service see the same file there."""
    url = transfer["destination"]["url"]
    path = pathlib.Path(os.fsdecode(urllib.parse.unquote_to_bytes(url.removeprefix("file://"))))
    problem = "it differs from the service's file"
    for _ in range(3):  # a simultaneous call may replace the file between the listing and fstat
        entries = client.ls(url)
        try:
            with path.open("rb") as file:  # unlike stat, open bypasses the attribute cache of NFS
                if any(_matches(entry, os.fstat(file.fileno())) for entry in entries):
                    return path
        except OSError as error:
            problem = str(error.strerror)
    hint = "fetch needs a folder that this program shares with the service; otherwise use download()"
    raise Error("file.unreadable", f"{describe(transfer)} completed, but cannot use {path}: {problem}; {hint}")


def _matches(entry: Object, stat: os.stat_result) -> bool:
    if int(entry.get("size", -1)) != stat.st_size:
        return False
    seconds, _, fraction = entry["modTime"].removesuffix("Z").partition(".")
    modified = datetime.datetime.fromisoformat(seconds + "+00:00").timestamp() + float("0." + fraction)
    precision = 0.001 if fraction and stat.st_mtime % 1 else 1  # some mounts only have whole seconds
    return abs(stat.st_mtime - modified) < precision


def _parse_checksum(checksum: str) -> dict[str, str]:
    """Split ALGORITHM:HEX or HEX. The service validates the digits."""
    prefix, _, digits = checksum.strip().rpartition(":")
    algorithm = prefix.lower().replace("-", "") or _ALGORITHMS.get(len(digits), "")
    if algorithm not in _ALGORITHMS.values() or not digits:
        raise Error("checksum.invalid", f"expected ALGORITHM:HEX with one of {', '.join(_ALGORITHMS.values())}")
    return {algorithm: digits}


def _is_stopped(transfer: Object) -> bool:
    return transfer["status"] == "PAUSED" or bool(transfer.get("stalled"))


def _has_same_request(transfer: Object, request: Object) -> bool:
    return all(_label(transfer, name) == _label(request, name) for name in (_SOURCE_LABEL, _CONTENT_LABEL))


def _label(transfer: Object, name: str) -> str:
    return str(transfer.get("labels", {}).get(name, ""))


def _hash(*values: object) -> str:
    return hashlib.sha256(repr(values).encode()).hexdigest()[:24]
