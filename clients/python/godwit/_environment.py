"""Reads the connection settings from the environment variables of the godwit command."""

import os
import pathlib
import ssl

from ._errors import Error


def servers() -> str:
    """Return the server URLs, separated by commas."""
    if urls := os.environ.get("GODWIT_SERVER"):
        return urls
    raise Error("client.invalid", "no server: set GODWIT_SERVER, or pass a URL to Client")


def token() -> pathlib.Path | str | None:
    """Return the API token or its file."""
    if path := os.environ.get("GODWIT_API_TOKEN_FILE"):
        return pathlib.Path(path).absolute()
    return os.environ.get("GODWIT_TOKEN") or _in_keys_dir("token")


def ssl_context() -> ssl.SSLContext | None:
    """Return a context with the CA and the client certificate, or None if neither is set."""
    ca = os.environ.get("GODWIT_TLS_CA") or _in_keys_dir("ca.pem")
    cert = os.environ.get("GODWIT_TLS_CERT") or _in_keys_dir("client.pem") or _in_keys_dir("node.pem")
    key = os.environ.get("GODWIT_TLS_KEY") or _in_keys_dir("client.key") or _in_keys_dir("node.key")
    if (folder := os.environ.get("GODWIT_KEYS_DIR")) and not (cert and key):
        raise Error("client.invalid", f"GODWIT_KEYS_DIR: cannot find client.pem and client.key in {folder}")
    if bool(cert) != bool(key):
        raise Error("client.invalid", "GODWIT_TLS_CERT and GODWIT_TLS_KEY must be set together")
    if not ca and not cert:
        return None
    try:
        context = ssl.create_default_context(cafile=ca)
        if cert:
            context.load_cert_chain(cert, key)
    except OSError as error:
        files = ", ".join(str(file) for file in (ca, cert, key) if file)
        raise Error("client.invalid", f"cannot load TLS files {files}: {error}") from error
    return context


def _in_keys_dir(name: str) -> pathlib.Path | None:
    folder = os.environ.get("GODWIT_KEYS_DIR", "")
    path = pathlib.Path(folder, name)
    return path.absolute() if folder and os.path.exists(path) else None
