"""The errors that callers see."""

import re
from typing import Any

Object = dict[str, Any]
"""A JSON object of the API."""


class Error(Exception):
    """An error with one of godwit's stable codes.

    reason is a stable word that refines the code, and field is the invalid part of the request. transfer is the ID of
    an unfinished transfer that stands in the way of the request. All three may be empty.
    """

    transfer = ""

    def __init__(self, code: str, message: str, field: str = "", retryable: bool = False, reason: str = "") -> None:
        super().__init__(code, message)
        self.code = code
        self.message = message
        self.field = field
        self.retryable = retryable
        self.reason = reason

    def __str__(self) -> str:
        return ": ".join(filter(None, (self.code, self.field, self.message)))


class Failed(Error):
    """A transfer, a group or a run of a sync has not succeeded. result is its last state."""

    def __init__(self, code: str, message: str, result: Object | None = None, reason: str = "") -> None:
        super().__init__(code, message, reason=reason)
        self.result = result or {}


class Timeout(Error):
    """A wait has reached its timeout. The work continues."""


def failure(subject: str, result: Object) -> Failed:
    """Return the error for work that has ended without success."""
    status = result["status"]
    if status == "CANCELED":
        return Failed("transfer.canceled", f"{subject} was canceled", result)
    if status == "NEEDS_APPROVAL":
        return Failed("sync.needs_approval", f"{subject} needs approval to delete files", result)
    if status == "IDLE":
        return Failed("state.conflict", f"{subject} has no such run", result)
    member = result.get("memberError")
    if error := result.get("error"):
        detail = f" ({member['message']})" if member else ""
        return Failed(error["code"], f"{subject}: {error.get('message', '')}{detail}", result, error.get("reason", ""))
    cause = (member or result.get("attention") or {}).get("message", "some files failed")
    return Failed("transfer.some_failed", f"{subject}: {cause}", result)


def describe(transfer: Object) -> str:
    """Return the ID, source and destination of a transfer, for a message."""
    source = redact((transfer.get("source") or {}).get("url", ""))
    if not source or (transfer.get("upload") or {}).get("stream"):
        source = "upload"
    destination = redact(transfer.get("destinationFile") or (transfer.get("destination") or {}).get("url", ""))
    return f"transfer {transfer['id']} ({source} to {destination})"


def redact(url: str) -> str:
    """Remove the userinfo and the query, which may contain secrets."""
    return url if url.startswith("file:") else re.sub(r"(?<=://)[^/?]*@|\?.*", "", url)


def from_api(error: Object) -> Error:
    """Convert an Error object of the API."""
    details = {name: error[name] for name in ("field", "retryable", "reason") if name in error}
    converted = Error(error["code"], error.get("message", ""), **details)
    converted.transfer = error.get("transfer", "")
    return converted
