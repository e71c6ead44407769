"""Chooses the node for a request, and repeats requests that have failed."""

import contextlib
import logging
import math
import os
import pathlib
import ssl
import time
import urllib.parse
from collections.abc import Callable, Generator, Iterator, Sequence
from typing import TypeVar

from ._errors import Error, Object, Timeout
from ._node import Node

Token = str | os.PathLike[str] | Callable[[], str]
"""A token, the path of a file that contains it, or a function that returns it."""

MAX_DELAY = 2  # seconds between two attempts or polls

_T = TypeVar("_T")
_MIN_NODE_TIMEOUT = 5  # seconds that a node gets to respond, however short the wait
_log = logging.getLogger("godwit")


class Service:
    """The nodes of a service. The arguments are those of Client."""

    def __init__(
        self,
        servers: str | Sequence[str],
        token: Token | None,
        namespace: str | None,
        ssl_context: ssl.SSLContext | None,
        retry_for: float,
        socket_timeout: float,
    ) -> None:
        urls = servers.split(",") if isinstance(servers, str) else servers
        self._urls = [_parse_server(url) for url in urls]
        if not self._urls:
            raise Error("client.invalid", "at least one server URL is required")
        if token and not callable(token):
            _read_token(token)  # a wrong path fails now, and not after all retries
        self._token = token
        self._namespace = namespace
        self._ssl_context = ssl_context
        self._retry_for = retry_for
        self._socket_timeout = socket_timeout
        self._current = 0
        self._has_responded = False

    def retry(self, attempt: Callable[[Node], _T], idempotent: bool = True) -> _T:
        """Try the nodes in turn until one responds, or until retry_for seconds after the first failure."""

        def repeatable(error: Error) -> bool:
            return error.retryable and (idempotent or isinstance(error.__cause__, ConnectionRefusedError))

        first_attempt = time.monotonic()
        deadline = math.inf
        attempts = 0
        delays = _delays()
        while True:
            for index in self._order():
                try:
                    return self._ask(index, attempt, math.inf, first_attempt if attempts else None)
                except Error as error:
                    attempts += 1
                    deadline = min(deadline, time.monotonic() + self._retry_for)
                    expired = attempts >= len(self._urls) and time.monotonic() >= deadline
                    if expired or not repeatable(error):
                        raise
            time.sleep(next(delays))

    def try_briefly(self, attempt: Callable[[Node], object]) -> None:
        """Try each node at most once, and ignore a failure."""
        with contextlib.suppress(Error):
            self._ask_any(attempt, 0)

    def poll(
        self,
        look: Callable[[Node], Object],
        ends: Sequence[str],
        timeout: float | None,
        report: Callable[[Object], str] = lambda state: f"the status is still {state['status']}",
        max_delay: float = MAX_DELAY,
        watch: Callable[[Node], Generator[bytes, None, None]] | None = None,
    ) -> Object:
        """Return the first state whose status is in ends. Raise Timeout after timeout seconds.

        report receives each state, and returns the message for Timeout. watch opens a stream that finishes when the
        job does, which ends the pause between two looks early.
        """
        started = time.monotonic()
        deadline = math.inf if timeout is None else started + timeout
        delays = _delays(max_delay)
        warned = False
        while True:
            outage = None
            try:
                state = self._ask_any(look, deadline - time.monotonic())
            except Error as error:
                # Without this limit, a wait with the URL of another server would never end.
                never_godwit = not (self._has_responded or error.retryable) and timeout is None
                if not _is_outage(error) or (never_godwit and time.monotonic() >= started + self._retry_for):
                    raise
                outage = error
                reason = str(error)
            else:
                reason = report(state)
                if state["status"] in ends:
                    return state
            remaining = deadline - time.monotonic()
            if remaining <= 0:
                raise Timeout("wait.timeout", reason) from outage
            if outage and not warned:
                _log.warning("godwit: waiting for the service: %s", outage)
            warned = outage is not None
            pause = min(next(delays), remaining)
            paused = time.monotonic()
            # A watch can overrun its time by as much again.
            if watch and not outage and remaining > 2 * max_delay and self._watch(watch, max_delay):
                watch = None  # if the job has not ended after all, only polling keeps this loop from spinning
            else:
                time.sleep(max(paused + pause - time.monotonic(), 0))

    def _watch(self, watch: Callable[[Node], Generator[bytes, None, None]], seconds: float) -> bool:
        """Report whether a stream finishes within about that time. A failure is left for the next look to find."""
        deadline = time.monotonic() + seconds
        with contextlib.suppress(Error):
            node = Node(self._urls[self._current], self._headers(), self._ssl_context, seconds)
            with contextlib.closing(watch(node)) as messages:
                return all(time.monotonic() < deadline for _ in messages)
        return False

    def _ask_any(self, attempt: Callable[[Node], _T], seconds: float) -> _T:
        """Try each node at most once. The nodes share the time, so that a silent one cannot use it up."""
        timeout = max(seconds / len(self._urls), _MIN_NODE_TIMEOUT)
        *others, last = self._order()
        for index in others:
            try:
                return self._ask(index, attempt, timeout)
            except Error as error:
                if not _is_outage(error):
                    raise
        return self._ask(last, attempt, timeout)

    def _order(self) -> list[int]:
        first = self._current
        return [(first + i) % len(self._urls) for i in range(len(self._urls))]

    def _ask(self, index: int, attempt: Callable[[Node], _T], timeout: float, first_attempt: float | None = None) -> _T:
        """Make one attempt. After a failure, the next call begins with the next node."""
        headers = self._headers()
        if first_attempt is not None:
            # A transfer that has completed since then is not refused if a consumer has already taken its result.
            headers["Godwit-Retry-Age"] = str(int((time.monotonic() - first_attempt) * 1000))
        try:
            result = attempt(Node(self._urls[index], headers, self._ssl_context, min(timeout, self._socket_timeout)))
        except Error:
            self._current = (index + 1) % len(self._urls)
            raise
        self._current = index
        self._has_responded = True
        return result

    def _headers(self) -> dict[str, str]:
        headers = {}
        if self._token:
            headers["Authorization"] = f"Bearer {_read_token(self._token)}"
        if self._namespace:
            headers["Godwit-Namespace"] = self._namespace
        return headers


def _is_outage(error: Error) -> bool:
    """A proxy without a working node may respond with any status, or with a page."""
    return error.retryable or error.code == "server.incompatible"


def _read_token(source: Token) -> str:
    if isinstance(source, os.PathLike):
        token = _read_token_file(pathlib.Path(source))
    else:
        token = source() if callable(source) else source
    if not token.strip().isprintable():
        raise Error("client.invalid", "token must be a single line of text")
    return token.strip()


def _read_token_file(path: pathlib.Path) -> str:
    """Its errors are retryable, because a file may be missing or empty while it is being renewed."""
    try:
        token = path.read_text()
    except OSError as error:
        raise Error("client.invalid", f"cannot read the token: {error}", retryable=True) from error
    if not token.strip():
        raise Error("client.invalid", f"the token file {path} is empty", retryable=True)
    return token


def _parse_server(url: str) -> urllib.parse.SplitResult:
    with contextlib.suppress(ValueError):
        server = urllib.parse.urlsplit(url.strip().rstrip("/"))
        if server.scheme in ("http", "https") and server.hostname and server.port != 0 and server.username is None:
            return server
    raise Error("client.invalid", "invalid server URL: expected http://HOST:PORT or https://HOST:PORT")


def _delays(limit: float = MAX_DELAY) -> Iterator[float]:
    delay = 0.02
    while True:
        yield delay
        delay = min(delay * 1.5, limit)
