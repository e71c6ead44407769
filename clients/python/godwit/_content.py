"""Reads the content of an upload: once for its checksum, and again for each attempt to send it."""

import collections
import contextlib
import gzip
import hashlib
import http.client
import io
import os
import tempfile
import weakref
from collections.abc import Iterator
from typing import IO, Any, Protocol

from ._errors import Error

_BLOCK_SIZE = 1 << 20


class Readable(Protocol):
    """A binary file. It needs no other method."""

    def read(self, size: int, /) -> bytes: ...


class Content:
    """The rest of a seekable file, with its size in bytes and its SHA-256."""

    def __init__(self, file: IO[bytes]) -> None:
        self._file = file
        self._start = file.tell()
        self.sha256 = hashlib.sha256()
        self.size = 0
        while block := file.read(_BLOCK_SIZE):
            self.sha256.update(block)
            self.size += len(block)

    def blocks(self) -> Iterator[bytes]:
        """Yield the content from its start."""
        remaining = self.size
        try:
            self._file.seek(self._start)
            while remaining > 0:
                block = self._file.read(min(remaining, _BLOCK_SIZE))
                if not block:
                    raise Error("source.changed", "the file was truncated while it was being sent")
                remaining -= len(block)
                yield block
        except OSError as error:  # it would be taken for a network error
            raise Error("file.unreadable", str(error)) from error


class _StreamSet:
    """A weak set. Of the objects that do not support that, it keeps the latest."""

    def __init__(self) -> None:
        self._weak: weakref.WeakSet[object] = weakref.WeakSet()
        self._strong: collections.deque[object] = collections.deque(maxlen=64)

    def add(self, stream: object) -> None:
        try:
            self._weak.add(stream)
        except TypeError:
            self._strong.append(stream)

    def __contains__(self, stream: object) -> bool:
        with contextlib.suppress(TypeError):
            if stream in self._weak:
                return True
        return stream in self._strong.copy()


# A repeated upload of these streams would replace the destination with nothing, or with the unread rest.
_fully_read = _StreamSet()
_partly_read = _StreamSet()
_CONSUMED = "cannot upload a stream that was already read; open it again, or pass bytes or a pathlib.Path"


@contextlib.contextmanager
def open_content(source: bytes | os.PathLike[str] | Readable) -> Iterator[Content]:
    """Open the argument of an upload. A file that cannot be read twice is copied to a temporary file."""
    if isinstance(source, str | io.TextIOBase):
        raise TypeError("content must be bytes, a pathlib.Path or a file in binary mode")
    with contextlib.ExitStack() as stack:
        file: Any = source
        if isinstance(source, bytes | bytearray | memoryview):
            file = io.BytesIO(source)
        elif isinstance(source, os.PathLike):
            file = stack.enter_context(open(source, "rb"))
        start = _position(file)
        stack.enter_context(_rewound_on_error(file, start))
        if not _can_rewind(file):
            copy = stack.enter_context(tempfile.TemporaryFile())
            _copy_once(file, start, copy)
            if copy.tell() > 0:
                _fully_read.add(source)
            elif start == 0 and source in _fully_read:
                raise ValueError(_CONSUMED)
            copy.seek(0)
            file = copy
        content = Content(file)
        if start > 0 and content.size == 0:
            raise ValueError("the file is positioned at its end; call seek(0) before the upload")
        yield content


@contextlib.contextmanager
def _rewound_on_error(file: IO[bytes], start: int) -> Iterator[None]:
    """Without this, a second call with the same file would upload only what the first has left unread."""
    try:
        yield
    except BaseException:
        _rewind(file, start)
        raise


def _rewind(file: IO[bytes], start: int) -> bool:
    try:
        file.seek(start)
    except Exception:  # each kind of file that cannot seek has its own error
        return False
    return True


def _position(file: IO[bytes]) -> int:
    try:
        return file.tell()
    except (AttributeError, OSError):
        return 0


def _can_rewind(file: IO[bytes]) -> bool:
    if isinstance(file, gzip.GzipFile):  # it claims to be seekable even if it reads from a pipe
        return False
    try:
        return file.seekable()
    except AttributeError:
        return False


def _copy_once(file: IO[bytes], start: int, copy: IO[bytes]) -> None:
    """Copy a stream, unless its beginning is known to be lost."""
    if file in _partly_read or _is_consumed_response(file):
        raise ValueError(_CONSUMED)
    try:
        _copy_whole(file, copy)
    except BaseException:
        if not _rewind(file, start):
            _partly_read.add(file)
        raise


def _is_consumed_response(file: object) -> bool:
    return isinstance(file, http.client.HTTPResponse) and file.isclosed() and file.getheader("Content-Length") != "0"


def _copy_whole(file: Readable, copy: IO[bytes]) -> None:
    try:
        while block := file.read(_BLOCK_SIZE):
            copy.write(block)
        # A response that has broken off ends like a complete one, apart from its remaining length.
        if isinstance(file, http.client.HTTPResponse) and file.length:
            raise http.client.IncompleteRead(b"", file.length)
    except http.client.IncompleteRead as error:
        raise Error("size.short", "the response being uploaded ended unexpectedly") from error
