"""Verifies the deliveries of webhooks."""

import base64
import contextlib
import hmac
import time
from collections.abc import Mapping

from ._errors import Error, Object
from ._node import parse


def verify_webhook(secret: str, headers: Mapping[str, str], body: bytes, *, tolerance: float = 300) -> Object:
    """Return the event in the raw body of a delivery, if it was signed with the secret within tolerance seconds.

    Otherwise raise Error with the code auth.required. An event may arrive more than once, with the same "id".
    Its content is "data" in every format of a webhook.
    """
    key = _webhook_key(secret)
    values = {name.lower(): value for name, value in headers.items()}
    timestamp = values.get("webhook-timestamp", "")
    signed = f"{values.get('webhook-id', '')}.{timestamp}.".encode(errors="replace") + body
    expected = b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256"))
    signatures = values.get("webhook-signature", "").encode(errors="replace").split()
    if not any(hmac.compare_digest(expected, signature) for signature in signatures):
        raise Error("auth.required", "webhook signature does not match this secret")
    if not timestamp.isdecimal() or abs(time.time() - int(timestamp)) > tolerance:
        raise Error("auth.required", "webhook timestamp is too old, or a clock is wrong")
    content = parse(body)
    if "specversion" in content:
        return content
    # The format BINARY has only the event's data in the body. The header ce-id is not signed, unlike webhook-id.
    attributes = {name.removeprefix("ce-"): value for name, value in values.items() if name.startswith("ce-")}
    if not attributes:  # the request to a resolver
        return content
    return {**attributes, "datacontenttype": "application/json", "id": values["webhook-id"], "data": content}


def _webhook_key(secret: str) -> bytes:
    with contextlib.suppress(ValueError):
        key = base64.b64decode(secret.strip().removeprefix("whsec_"), validate=True)
        if 24 <= len(key) <= 64:
            return key
    raise Error("secret.invalid", "secret must be whsec_ followed by 24 to 64 bytes in Base64")
