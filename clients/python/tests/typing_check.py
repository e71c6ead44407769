"""Checked by mypy --strict, which also fails if a line with "type: ignore" has no error."""

import datetime
import pathlib

import godwit


def accepted(client: godwit.Client, url: str, path: pathlib.Path) -> pathlib.Path:
    options: godwit.Options = {"if_exists": "OVERWRITE", "retry_for": datetime.timedelta(hours=1)}
    client.download(url, path, id="a", retry_failed=True, **options)
    client.download({"url": url}, url, headers=[{"name": "Accept", "value": "text/csv"}], checksums={"md5": "0"})
    client.upload(path, url, object_headers={"Cache-Control": "no-cache"})
    client.wait("a", progress=print)
    return client.fetch(url, "a.csv", "sha256:0", headers={"Accept": "text/csv"})


def rejected(client: godwit.Client, url: str, path: pathlib.Path) -> None:
    client.download(url, path, overwrite=True)  # type: ignore[call-arg]
    client.download(url, path, if_exists="REPLACE")  # type: ignore[arg-type]
    client.download(url, path, headers="Accept: text/csv")  # type: ignore[arg-type]
    client.upload(path, url, if_exist="SKIP")  # type: ignore[call-arg]
    client.fetch(url, path, cheksum="sha256:0")  # type: ignore[call-arg]
    client.fetch(url, path, if_exists="SKIP")  # type: ignore[call-arg]
    client.ls(url, recurse=True)  # type: ignore[call-arg]
