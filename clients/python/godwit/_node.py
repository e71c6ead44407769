"""Sends requests to one node, and reads its responses."""

import base64
import contextlib
import dataclasses
import datetime
import http.client
import json
import math
import socket
import ssl
import struct
import urllib.parse
import uuid
from collections.abc import Generator, Iterator, Mapping
from typing import Any

from ._content import Content
from ._errors import Error, Object, from_api

_FRAME_HEADER = struct.Struct(">BI")
_END_OF_STREAM = 2
_STREAM_TYPE = "application/connect+json"
_MAX_ERROR_SIZE = 1 << 20
_MIN_SPOOL_RATE = 1 << 20  # bytes per second at which a proxy is assumed to pass a buffered body to the node
_RETRY_STATUSES = (408, 429, 500, 502, 503, 504, *range(520, 531))


@dataclasses.dataclass
class Node:
    """A node, with the settings of one attempt. timeout is how many seconds the node may be silent."""

    url: urllib.parse.SplitResult
    headers: Mapping[str, str]
    ssl_context: ssl.SSLContext | None
    timeout: float

    def post(self, method: str, request: Object, delay: float = 0) -> Object:
        """Call a method without a stream. Its response may take delay seconds longer than the timeout."""
        headers = {"Content-Type": "application/json"}
        body = _encode(request)
        delay += len(body) // _MIN_SPOOL_RATE  # a large request may wait on the node for other large requests
        with self._request("POST", f"/godwit.v1.{method}", body, headers, delay) as response:
            return parse(response.read())

    def stream(self, method: str, request: Object) -> Generator[bytes, None, None]:
        """Yield the messages of a Connect stream. Raise Error if the stream fails or breaks off."""
        body = _encode(request)
        frame = _FRAME_HEADER.pack(0, len(body)) + body
        with self._request("POST", f"/godwit.v1.{method}", frame, {"Content-Type": _STREAM_TYPE}) as response:
            if response.headers.get_content_type() != _STREAM_TYPE:
                raise _refusal(response.status, None)
            while True:
                flags, length = _FRAME_HEADER.unpack(_read_exactly(response, _FRAME_HEADER.size))
                message = _read_exactly(response, length)
                if flags & _END_OF_STREAM:
                    break
                yield message
            if error := parse(message).get("error"):
                raise _refusal(response.status, error)

    def first_message(self, method: str, request: Object) -> Object:
        """Return the first message of a Connect stream."""
        with contextlib.closing(self.stream(method, request)) as messages:
            return parse(next(messages, b""))

    def put(self, id: str, content: Content) -> Object:
        """Send the content of a transfer."""
        headers = {
            "Content-Type": "application/octet-stream",
            "Content-Length": str(content.size),
            "Content-Digest": f"sha-256=:{base64.b64encode(content.sha256.digest()).decode()}:",
        }
        # A proxy that buffers requests is silent until the node has the whole body.
        delay = content.size / _MIN_SPOOL_RATE
        with self._request("PUT", f"/v1/transfers/{id}/content", content.blocks(), headers, delay) as response:
            return parse(response.read())

    @contextlib.contextmanager
    def _request(
        self, verb: str, path: str, body: bytes | Iterator[bytes], headers: Mapping[str, str], delay: float = 0
    ) -> Iterator[http.client.HTTPResponse]:
        """Send one request. Its response may take delay seconds longer than the timeout."""
        with _network_errors(self.url.netloc), contextlib.closing(self._connection()) as connection:
            connection.connect()
            # A node that refuses a request stops reading it, and the response has the reason.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                connection.request(verb, self.url.path + path, body, {**self.headers, **headers})
            if delay == math.inf:  # only the system can then notice that the node's machine is gone
                connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            connection.sock.settimeout(None if delay == math.inf else self.timeout + delay)
            with connection.getresponse() as response:
                _check_status(response)
                yield response

    def _connection(self) -> http.client.HTTPConnection:
        if self.url.scheme == "https":
            return http.client.HTTPSConnection(self.url.netloc, timeout=self.timeout, context=self.ssl_context)
        return http.client.HTTPConnection(self.url.netloc, timeout=self.timeout)


def parse(body: bytes) -> Object:
    """Decode a JSON object."""
    with contextlib.suppress(ValueError):
        value = json.loads(body)
        if isinstance(value, dict):
            return value
    raise Error("server.incompatible", "response is not a JSON object; check that the server is godwit")


def _encode(request: Object) -> bytes:
    return json.dumps(request, default=_as_text).encode()


def _as_text(value: object) -> str:
    """Convert a value that JSON lacks. A time without a zone is local time, as elsewhere in Python."""
    if isinstance(value, uuid.UUID):
        return str(value)
    if isinstance(value, datetime.datetime):
        return value.astimezone(datetime.timezone.utc).isoformat()
    if isinstance(value, datetime.timedelta):
        return f"{value.total_seconds():.6f}s"
    raise TypeError(f"a request cannot contain a {type(value).__name__}")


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


def _check_status(response: http.client.HTTPResponse) -> None:
    if response.status in (200, 202):
        return
    text = response.read(_MAX_ERROR_SIZE)
    try:
        body = json.loads(text)
    except ValueError:
        body = None
    if body is None and (response.status == 431 or (response.status == 400 and b"too large" in text.lower())):
        raise Error("request.too_large", "API token is too large for the server or its proxy; raise the header limit")
    raise _refusal(response.status, body)


def _refusal(status: int, body: Any) -> Error:
    """Convert an error response, which may come from a proxy."""
    with contextlib.suppress(LookupError, TypeError):
        return from_api(body["details"][0]["debug"])
    if status == 413:
        return Error("request.too_large", "a proxy rejected the request with status 413; raise its size limit")
    if status in _RETRY_STATUSES:
        return Error("server.unreachable", f"server responded with status {status}", retryable=True)
    if status in (401, 403, 407):
        return Error("server.incompatible", f"a proxy rejected the request with status {status}; check its credentials")
    if status == 415:
        return Error("server.incompatible", "call() cannot read a stream; use ls() or sync_report()")
    advice = "check the method name, the server URL and any proxy routes"
    return Error("server.incompatible", f"unexpected response with status {status}; {advice}")
