"""Declares the arguments of a transfer, and converts them to fields of the API."""

import datetime
import os
import pathlib
import uuid
from collections.abc import Mapping, Sequence
from typing import Any, Literal, TypedDict

from ._errors import Object

Place = str | os.PathLike[str] | Object
"""A URL, REMOTE:PATH, a pathlib.Path on the service's machine, or an Endpoint object of the API."""

ID = str | uuid.UUID
Headers = Mapping[str, str] | Sequence[Mapping[str, str]]
Duration = datetime.timedelta | str


class FetchOptions(TypedDict, total=False):
    """The fields of the API's Transfer that fetch accepts."""

    checksums: Mapping[str, str]
    connections: int
    cost_policy: str
    digest: str
    expected_size: int
    group: str
    headers: Headers
    ignore_size: bool
    labels: Mapping[str, str]
    limit_rate: int
    limit_rate_schedule: str
    max_size: int
    max_time: Duration
    mirrors: Sequence[Object]
    network: Object
    no_metadata: bool
    no_share: bool
    part_size: int
    priority: Literal["LOW", "DEFAULT", "HIGH"]
    remote_time: bool
    retries: int
    retry_for: Duration
    total_rate: str
    total_rate_key: str


class Options(FetchOptions, total=False):
    """The fields of the API's Transfer that download and upload accept. Only type checkers enforce this list."""

    attention_ttl: Duration
    auto_name: bool
    body: str
    body_source: Object
    completion_group: ID
    continue_from: Object
    defer_join: bool
    direction: str
    if_exists: Literal["FAIL", "OVERWRITE", "SKIP"]
    keep_identical: bool
    list_id: str
    list_run: str
    method: str
    name_later: bool
    notifications: Sequence[Object]
    object_headers: Headers
    queue_if_unavailable: bool
    random_access: bool
    recoverable_statuses: Sequence[int]
    refuse_page: bool
    remove_source: bool
    replace_other_url: bool
    resolver: Object
    stable_for: Duration
    start_time: datetime.datetime | str
    upload: Object
    webhook: Object
    window_size: int
    while_attached: bool


def to_fields(options: Mapping[str, Any]) -> Object:
    """Return a copy of options in which header dictionaries are the API's lists."""
    fields = dict(options)
    for key in "headers", "object_headers":
        if isinstance(fields.get(key), Mapping):
            fields[key] = [{"name": name, "value": value} for name, value in fields[key].items()]
    return fields


def to_endpoint(place: Place) -> Object:
    """Return the API's Endpoint for a place."""
    if isinstance(place, os.PathLike):
        return {"url": file_url(place)}
    if isinstance(place, str):
        return {"url": place}
    return place and to_fields(place)  # the upload of a form may have None as its source


def file_url(path: str | os.PathLike[str]) -> str:
    """Return the URL of a path. It ends in a slash if the path does, or if it is an existing folder."""
    absolute = pathlib.Path(os.path.expanduser(path)).absolute()
    if ".." in absolute.parts:  # after a symlink, ".." is the parent of its target
        absolute = absolute.resolve()
    url = absolute.as_uri().removesuffix("/")
    return url + "/" if os.fspath(path).endswith("/") or os.path.isdir(absolute) else url
