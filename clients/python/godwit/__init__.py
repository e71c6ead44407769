"""Client for a godwit service.

    client = godwit.Client("http://127.0.0.1:7480")
    client.download("https://example.com/a.csv", "s3://lake/a.csv", id="a")
    client.wait("a")

Work belongs to the service, so the caller may exit at any time. A call that is repeated with the same id returns the
existing work. Results are the API's JSON objects. Further keyword arguments are fields of the API, such as
if_exists="OVERWRITE"; the service describes them at /openapi.yaml.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import hmac
import http.client
import io
import json
import math
import os
import shutil
import ssl
import struct
import tempfile
import time
import urllib.parse
import uuid
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import IO, Any

__all__ = ["Client", "Error", "Failed", "Object", "Place", "Timeout", "verify_webhook"]

Object = dict[str, Any]
"""A JSON object of the API."""

Place = str | Object
"""A URL, REMOTE:PATH, or an Endpoint object of the API."""

_BLOCK_SIZE = 1 << 20
_FRAME_HEADER = struct.Struct(">BI")
_END_OF_STREAM = 2
_MIN_POLL_TIMEOUT = 5  # seconds that a node gets to respond, however short the wait
_RETRY_STATUSES = (429, 502, 503, 504)


class Error(Exception):
    """An error with one of godwit's stable codes. field names the part of the request that is at fault, if any."""

    def __init__(self, code: str, message: str, field: str = "", retryable: bool = False) -> None:
        super().__init__(code, message)
        self.code = code
        self.message = message
        self.field = field
        self.retryable = retryable

    def __str__(self) -> str:
        return ": ".join(filter(None, (self.code, self.field, self.message)))


class Failed(Error):
    """A transfer, a group or a run of a sync has not succeeded. result is its last state."""

    def __init__(self, code: str, message: str, result: Object | None = None) -> None:
        super().__init__(code, message)
        self.result = result or {}


class Timeout(Error):
    """A wait has reached its timeout. The work continues."""


class Client:
    """Calls one node or a cluster. It may be shared by threads.

    servers is a list of URLs, or a string with commas. If a node fails, a call goes to the next one, for up to
    retry_for seconds. socket_timeout is how many seconds a node may be silent. ssl_context has the CA and the
    client certificate, if the service needs them.
    """

    def __init__(
        self,
        servers: str | Sequence[str],
        *,
        token: str | None = None,
        namespace: str | None = None,
        ssl_context: ssl.SSLContext | None = None,
        retry_for: float = 120,
        socket_timeout: float = 60,
    ) -> None:
        urls = servers.split(",") if isinstance(servers, str) else servers
        self._servers = [_parse_server(url) for url in urls]
        if not self._servers:
            raise Error("client.invalid", "give the URL of at least one server")
        self._current = 0
        self._ssl_context = ssl_context
        self._retry_for = retry_for
        self._socket_timeout = socket_timeout
        self._headers: dict[str, str] = {}
        if token:
            if not token.strip().isprintable():
                raise Error("client.invalid", "a token is one line of text")
            self._headers["Authorization"] = f"Bearer {token.strip()}"
        if namespace:
            self._headers["Godwit-Namespace"] = namespace

    def download(self, source: Place, destination: Place, *, id: str | None = None, **fields: Any) -> Object:
        """Start a transfer between any two places that the service can reach, and return it."""
        return self._create(id, source=_endpoint(source), destination=_endpoint(destination), **fields)

    def upload(
        self, content: bytes | os.PathLike[str] | IO[bytes], destination: Place, *, id: str | None = None, **fields: Any
    ) -> Object:
        """Send bytes, a path or the rest of a binary file. Return the transfer once the service has the content.

        The SHA-256 of the content is part of the request, so other content under the same id is an id.conflict.
        Raise Failed if the transfer was canceled.
        """
        with _open_seekable(content) as file:
            start = file.tell()
            sha256, size = _digest(file)
            if start > 0 and size == 0:
                raise ValueError("the file is positioned at its end; call seek(0) before the upload")
            fields["checksums"] = {"sha256": sha256, **fields.get("checksums", {})}
            fields["upload"] = {**fields.get("upload", {}), "stream": True}
            if "expectedSize" not in fields:
                fields.setdefault("expected_size", size)
            created = self._create(id, destination=_endpoint(destination), **fields)
            transfer = self._retry(lambda: self._put_content(created["id"], file, start, size))
        if transfer["status"] == "CANCELED":
            raise _failure(f"transfer {transfer['id']}", transfer)
        if "webhook" in created:  # only that response has a generated secret
            transfer["webhook"] = created["webhook"]
        return transfer

    def get(self, id: str) -> Object:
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

    def wait(self, id: str, *, timeout: float | None = None) -> Object:
        """Return a transfer when it has completed. Raise Failed if it fails or is canceled.

        All waits outlast an outage of the service, and raise Timeout after timeout seconds. With 0 they look once.
        A silent node can add five seconds.
        """
        ends = ("COMPLETED", "FAILED", "CANCELED")
        transfer = self._poll(lambda limit: self._post("TransferService/GetTransfer", {"id": id}, limit), ends, timeout)
        if transfer["status"] != "COMPLETED":
            raise _failure(f"transfer {id}", transfer)
        return transfer

    def cancel(self, id: str) -> Object:
        """Cancel a transfer, unless it has ended."""
        return self.call("TransferService/CancelTransfer", {"id": id}, idempotent=True)

    def create_group(self, id: str, **fields: Any) -> Object:
        """Create a completion group. Transfers join it with completion_group=id until it is enabled."""
        request = {"completionGroup": {"id": id, **fields}}
        return self.call("CompletionService/CreateCompletionGroup", request, idempotent=True)

    def enable_group(self, id: str) -> Object:
        """Close a completion group to new members, so that it can end."""
        return self.call("CompletionService/EnableCompletionGroup", {"id": id}, idempotent=True)

    def wait_group(self, id: str, *, timeout: float | None = None) -> Object:
        """Return a group when its task has succeeded and all members, or its quorum, have completed."""
        method = "CompletionService/GetCompletionGroup"
        group = self._poll(lambda limit: self._post(method, {"id": id}, limit), ("DONE", "FAILED"), timeout)
        members = group.get("members", {})
        complete = group["policy"] == "QUORUM" or members.get("completed", 0) == members.get("total", 0)
        if group["status"] != "DONE" or not complete:
            raise _failure(f"completion group {id}", group)
        return group

    def sync(self, source: Place, destination: Place, *, name: str, **fields: Any) -> Object:
        """Create a sync of two folders unless it exists, and request a run. The result has its number as "run"."""
        template = {**fields.pop("template", {}), "source": _endpoint(source), "destination": _endpoint(destination)}
        request = {"sync": {"name": name, "template": template, **fields}, "run": True}
        return self.call("SyncService/CreateSync", request, idempotent=True)

    def wait_sync(self, name: str, run: int = 0, *, timeout: float | None = None) -> Object:
        """Return a sync when a run has completed, by default the one that was requested last.

        Raise Failed if any file has failed, or if deletions need approval.
        """

        def look(limit: float) -> Object:
            nonlocal run
            state = self._first_message("SyncService/WatchSync", {"name": name, "run": run}, limit)
            run = state.get("run", 0)
            return state

        ends = ("COMPLETED", "INCOMPLETE", "FAILED", "CANCELED", "NEEDS_APPROVAL", "IDLE")
        sync = self._poll(look, ends, timeout)
        if sync["status"] != "COMPLETED":
            raise _failure(f"sync {name}", sync)
        return sync

    def cancel_sync(self, name: str) -> Object:
        """End the current run of a sync. Copied files stay."""
        return self.call("SyncService/CancelSync", {"name": name}, idempotent=True)

    def call(self, method: str, request: Object, *, idempotent: bool = False) -> Object:
        """Call any method without a stream, such as "TransferService/RetryTransfer".

        Unless it is idempotent, the call is repeated only if a node has refused the connection.
        """
        return self._retry(lambda: self._post(method, request), idempotent)

    def _create(self, id: str | None, **fields: Any) -> Object:
        # With an id, a request whose response was lost cannot create a second transfer.
        transfer = {"id": id or str(uuid.uuid4()), **fields}
        return self.call("TransferService/CreateTransfer", {"transfer": transfer}, idempotent=True)

    def _put_content(self, id: str, file: IO[bytes], start: int, size: int) -> Object:
        transfer = self._post("TransferService/GetTransfer", {"id": id})
        if transfer["status"] != "IDLE":
            return transfer
        file.seek(start)
        headers = {"Content-Type": "application/octet-stream", "Content-Length": str(size)}
        try:
            with self._request("PUT", f"/v1/transfers/{id}/content", _blocks(file, size), headers) as response:
                return _parse(response.read())
        except Error as error:
            if error.code == "state.conflict":  # another attempt was faster
                error.retryable = True
            raise

    def _retry(self, attempt: Callable[[], Object], idempotent: bool = True) -> Object:
        deadline = math.inf
        delays = _delays()
        while True:
            try:
                return attempt()
            except Error as error:
                deadline = min(deadline, time.monotonic() + self._retry_for)
                safe = idempotent or isinstance(error.__cause__, ConnectionRefusedError)
                if not (error.retryable and safe) or time.monotonic() >= deadline:
                    raise
            time.sleep(next(delays))

    def _poll(self, look: Callable[[float], Object], ends: Sequence[str], timeout: float | None) -> Object:
        deadline = math.inf if timeout is None else time.monotonic() + timeout
        delays = _delays()
        while True:
            try:
                state = look(max(deadline - time.monotonic(), _MIN_POLL_TIMEOUT))
            except Error as error:
                if not error.retryable:
                    raise
                reason = str(error)
            else:
                if state["status"] in ends:
                    return state
                reason = f"the status is still {state['status']}"
            remaining = deadline - time.monotonic()
            if remaining <= 0:
                raise Timeout("wait.timeout", reason)
            time.sleep(min(next(delays), remaining))

    def _post(self, method: str, request: Object, timeout: float = math.inf) -> Object:
        body = json.dumps(request).encode()
        headers = {"Content-Type": "application/json"}
        with self._request("POST", f"/godwit.v1.{method}", body, headers, timeout) as response:
            return _parse(response.read())

    def _first_message(self, method: str, request: Object, timeout: float) -> Object:
        """Return the first message of a Connect stream."""
        body = json.dumps(request).encode()
        frame = _FRAME_HEADER.pack(0, len(body)) + body
        headers = {"Content-Type": "application/connect+json"}
        with self._request("POST", f"/godwit.v1.{method}", frame, headers, timeout) as response:
            flags, length = _FRAME_HEADER.unpack(_read_exactly(response, _FRAME_HEADER.size))
            message = _parse(_read_exactly(response, length))
            if flags & _END_OF_STREAM:
                raise _refusal(response.status, message.get("error"))
            return message

    @contextlib.contextmanager
    def _request(
        self, verb: str, path: str, body: bytes | Iterator[bytes], headers: Mapping[str, str], timeout: float = math.inf
    ) -> Iterator[http.client.HTTPResponse]:
        """Send one request. After a failure, the next request goes to the next server."""
        index = self._current
        server = self._servers[index]
        try:
            with _network_errors(server.netloc), contextlib.closing(self._connection(server, timeout)) as connection:
                connection.connect()
                # A node that refuses a request stops reading it, and the response has the reason.
                with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                    connection.request(verb, server.path + path, body, {**self._headers, **headers})
                with connection.getresponse() as response:
                    _check_status(response)
                    yield response
        except Error:
            self._current = (index + 1) % len(self._servers)
            raise

    def _connection(self, server: urllib.parse.SplitResult, timeout: float) -> http.client.HTTPConnection:
        timeout = min(timeout, self._socket_timeout)
        if server.scheme == "https":
            return http.client.HTTPSConnection(server.netloc, timeout=timeout, context=self._ssl_context)
        return http.client.HTTPConnection(server.netloc, timeout=timeout)


def verify_webhook(secret: str, headers: Mapping[str, str], body: bytes, *, tolerance: float = 300) -> Object:
    """Return the event in the raw body of a delivery, if it was signed with the secret within tolerance seconds.

    Otherwise raise Error with the code auth.required. An event may arrive more than once, with the same "id".
    """
    key = _webhook_key(secret)
    values = {name.lower(): value for name, value in headers.items()}
    timestamp = values.get("webhook-timestamp", "")
    signed = f"{values.get('webhook-id', '')}.{timestamp}.".encode(errors="replace") + body
    expected = b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256"))
    signatures = values.get("webhook-signature", "").encode(errors="replace").split()
    if not any(hmac.compare_digest(expected, signature) for signature in signatures):
        raise Error("auth.required", "the delivery is not signed with this secret")
    if not timestamp.isdecimal() or abs(time.time() - int(timestamp)) > tolerance:
        raise Error("auth.required", "the delivery is too old, or a clock is wrong")
    return _parse(body)


def _webhook_key(secret: str) -> bytes:
    with contextlib.suppress(ValueError):
        key = base64.b64decode(secret.strip().removeprefix("whsec_"), validate=True)
        if 24 <= len(key) <= 64:
            return key
    raise Error("secret.invalid", "a secret is whsec_ and the Base64 of 24 to 64 bytes")


def _parse_server(url: str) -> urllib.parse.SplitResult:
    with contextlib.suppress(ValueError):
        server = urllib.parse.urlsplit(url.strip().rstrip("/"))
        if server.scheme in ("http", "https") and server.hostname and server.port != 0 and server.username is None:
            return server
    raise Error("client.invalid", "a server is written http://HOST:PORT or https://HOST:PORT")


def _endpoint(place: Place) -> Object:
    if isinstance(place, os.PathLike):
        raise TypeError("a place is a URL; for a path on the service's machine, pass path.as_uri()")
    return {"url": place} if isinstance(place, str) else place


def _delays() -> Iterator[float]:
    delay = 0.02
    while True:
        yield delay
        delay = min(delay * 1.5, 2)


@contextlib.contextmanager
def _open_seekable(content: bytes | os.PathLike[str] | IO[bytes]) -> Iterator[IO[bytes]]:
    """Open content so that it can be read again. A pipe is copied to a temporary file."""
    if isinstance(content, str | io.TextIOBase):
        raise TypeError("content must be bytes, a pathlib.Path or a file in binary mode")
    if isinstance(content, bytes | bytearray | memoryview):
        yield io.BytesIO(content)
    elif isinstance(content, os.PathLike):
        with open(content, "rb") as file, _open_seekable(file) as seekable:
            yield seekable
    elif content.seekable():
        yield content
    else:
        with tempfile.TemporaryFile() as copy:
            shutil.copyfileobj(content, copy)
            copy.seek(0)
            yield copy


def _digest(file: IO[bytes]) -> tuple[str, int]:
    """Return the SHA-256 and the size of the rest of a file."""
    sha256 = hashlib.sha256()
    size = 0
    while block := file.read(_BLOCK_SIZE):
        sha256.update(block)
        size += len(block)
    return sha256.hexdigest(), size


def _blocks(file: IO[bytes], size: int) -> Iterator[bytes]:
    while size > 0:
        try:
            block = file.read(min(size, _BLOCK_SIZE))
        except OSError as error:  # it would be taken for a network error
            raise Error("file.unreadable", str(error)) from error
        if not block:
            raise Error("source.changed", "the file was truncated while it was being sent")
        size -= len(block)
        yield block


@contextlib.contextmanager
def _network_errors(host: str) -> Iterator[None]:
    try:
        yield
    except (OSError, http.client.HTTPException) as error:
        disconnected = isinstance(error, ssl.SSLEOFError | ssl.SSLZeroReturnError | ssl.SSLSyscallError)
        retryable = disconnected or not isinstance(error, ssl.SSLError)
        raise Error("server.unreachable", f"{host}: {error}", retryable=retryable) from error


def _read_exactly(response: http.client.HTTPResponse, size: int) -> bytes:
    data = response.read(size)
    if len(data) < size:
        raise http.client.IncompleteRead(data)
    return data


def _parse(body: bytes) -> Object:
    with contextlib.suppress(ValueError):
        value = json.loads(body)
        if isinstance(value, dict):
            return value
    raise Error("server.incompatible", "the body is not a JSON object; check that the server is godwit")


def _check_status(response: http.client.HTTPResponse) -> None:
    if response.status in (200, 202):
        return
    try:
        failure = json.loads(response.read(_BLOCK_SIZE))
    except ValueError:
        failure = None
    raise _refusal(response.status, failure)


def _refusal(status: int, failure: Any) -> Error:
    """Convert an error response, which may come from a proxy."""
    with contextlib.suppress(LookupError, TypeError):
        detail = failure["details"][0]["debug"]
        return Error(detail["code"], detail.get("message", ""), detail.get("field", ""), detail.get("retryable", False))
    if status == 413:
        return Error("request.too_large", "a proxy has refused the body with status 413; raise its size limit")
    if status in _RETRY_STATUSES:
        return Error("server.unreachable", f"the response has status {status}", retryable=True)
    return Error("server.incompatible", f"the response has status {status}; check that the server is godwit")


def _failure(subject: str, result: Object) -> Failed:
    status = result["status"]
    if status == "CANCELED":
        return Failed("transfer.canceled", f"{subject} was canceled", result)
    if status == "NEEDS_APPROVAL":
        return Failed("sync.needs_approval", f"{subject} waits for the approval of its deletions", result)
    if status == "IDLE":
        return Failed("state.conflict", f"{subject} has no such run", result)
    if error := result.get("error"):
        return Failed(error["code"], f"{subject}: {error.get('message', '')}", result)
    return Failed("transfer.some_failed", f"{subject}: some files have failed", result)
