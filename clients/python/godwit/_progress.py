"""Reports the state of a transfer during a wait."""

import logging
from collections.abc import Callable

from ._errors import Object, describe

Progress = Callable[[Object], object]
"""A callback that receives the current state of a transfer."""

FINISHED = ("COMPLETED", "FAILED", "CANCELED")

_log = logging.getLogger("godwit")


class Reporter:
    """Passes each state to a callback and, unless it is quiet, logs each new cause of a delay."""

    def __init__(self, progress: Progress | None, quiet: bool) -> None:
        self._progress = progress
        self._quiet = quiet
        self._logged = ""

    def report(self, transfer: Object) -> str:
        """Report a state, and return the message for a timeout in that state."""
        if self._progress:
            self._progress(transfer)
        message = f"{describe(transfer)} is still {transfer['status']}"
        error = transfer.get("attention")
        if transfer["status"] != "RUNNING" or transfer.get("stalled"):  # otherwise its error is no delay
            error = error or transfer.get("error")
        cause = error["code"] if error else transfer.get("waitReason")
        if not cause or transfer["status"] in FINISHED:
            return message
        message += f": {error.get('message', '')} [{cause}]" if error else f": {cause}"
        if cause != self._logged and not self._quiet:
            _log.warning("godwit: %s", message)
            self._logged = cause
        return message
