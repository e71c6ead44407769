"""The errors that callers see."""

from typing import Any

Object = dict[str, Any]
"""A JSON object of the API."""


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


def failure(subject: str, result: Object) -> Failed:
    """Return the error for work that has ended without success."""
    status = result["status"]
    if status == "CANCELED":
        return Failed("transfer.canceled", f"{subject} was canceled", result)
    if status == "NEEDS_APPROVAL":
        return Failed("sync.needs_approval", f"{subject} waits for the approval of its deletions", result)
    if status == "IDLE":
        return Failed("state.conflict", f"{subject} has no such run", result)
    member = result.get("memberError")
    if error := result.get("error"):
        detail = f" ({member['message']})" if member else ""
        return Failed(error["code"], f"{subject}: {error.get('message', '')}{detail}", result)
    cause = (member or result.get("attention") or {}).get("message", "some files have failed")
    return Failed("transfer.some_failed", f"{subject}: {cause}", result)
