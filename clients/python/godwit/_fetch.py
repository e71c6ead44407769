"""The steps of Client.fetch. The service decides whether to download, to join a transfer or to keep the file."""

import datetime
import hashlib
import math
import os
import pathlib
import time
import urllib.parse
from typing import TYPE_CHECKING

from ._errors import Error, Object, Timeout, describe
from ._node import Node
from ._options import FetchOptions, file_url, to_fields
from ._service import Service

if TYPE_CHECKING:
    from ._client import Client

# The service never shows the query of a URL, so a label with a hash tells whose request a transfer has served.
_LABEL = "fetch-request"
_MIN_CALL_TIMEOUT = 10  # seconds that the service gets to start a download, however short the timeout
_ALGORITHMS = {32: "md5", 40: "sha1", 64: "sha256", 96: "sha384", 128: "sha512"}


def fetch_request(url: str, path: str | os.PathLike[str], checksum: str | None, options: Object) -> Object:
    """Validate the arguments of fetch, and return the transfer that they describe."""
    if "://" in os.fspath(path):
        raise ValueError("path must be a local path; to copy to a URL, use download()")
    for name, value in options.items():
        if name not in FetchOptions.__annotations__ and (name, value) != ("if_exists", "OVERWRITE"):
            raise TypeError(f"fetch() got an unexpected keyword argument {name!r}")
    fields = to_fields(options)
    if checksum is not None:
        fields["checksums"] = {**fields.get("checksums", {}), **_parse_checksum(checksum)}
    digest = hashlib.sha256(repr((url, fields.get("checksums"))).encode()).hexdigest()
    fields["labels"] = {**fields.get("labels", {}), _LABEL: digest[:24]}
    return {**fields, "source": {"url": url}, "destination": {"url": file_url(path)}, "if_exists": "OVERWRITE"}


def ensure(service: Service, transfer: Object, deadline: float) -> Object:
    """Call EnsureTransfer. It may read a large file, so only the deadline limits the wait for its response."""
    earliest = time.monotonic() + _MIN_CALL_TIMEOUT
    request = {"transfer": transfer, "options": {"detached": deadline < earliest}}

    def attempt(node: Node) -> Object:
        node.post("TeamService/GetCaller", {})  # skips a silent node, which the next call cannot tell from a busy one
        timeout = max(deadline - time.monotonic(), _MIN_CALL_TIMEOUT)
        try:
            return node.post("TransferService/EnsureTransfer", request, delay=timeout - node.timeout)
        except Error as error:
            if error.code == "request.path":
                advice = "upgrade the service to godwit 0.11.0 or later"
                raise Error("node.outdated", f"the node at {node.url.netloc} is too old; {advice}") from error
            if error.retryable and time.monotonic() >= max(deadline, earliest):
                raise Timeout("wait.timeout", "the service has not finished checking the file") from error
            raise

    return service.retry(attempt)


def seconds_until(deadline: float) -> float | None:
    """Return the timeout that ends at deadline, which may be infinite."""
    return None if deadline == math.inf else max(deadline - time.monotonic(), 0)


def was_replaced(client: "Client", result: Object, request: Object) -> bool:
    """Report whether a request for other content took over the transfer, or overwrote its file, during the wait."""
    filters = {"destination": result["destination"]["url"], "statuses": ["COMPLETED"]}
    completed = client.transfers(**filters, order_by="finish_time desc", page_size=10)
    writer = next((t for t in completed if t["id"] == result["id"] or not t.get("skipped")), result)
    return any(t.get("labels", {}).get(_LABEL) != request["labels"][_LABEL] for t in (result, writer))


def local_path(client: "Client", transfer: Object) -> pathlib.Path:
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
