#!/usr/bin/env python3
"""Submit downloads to a service, and wait for the signed webhook.

Usage: download.py SERVER FOLDER URL[#SHA256]...

It needs Python 3.9 or later. If the service requires a token, set the variable TOKEN.
It prints one line per download, and exits with 1 if a download has failed.
"""
import base64
import hashlib
import hmac
import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from http.server import BaseHTTPRequestHandler, HTTPServer

if len(sys.argv) < 4:
    sys.exit(__doc__)
server, folder, *urls = sys.argv[1:]


def call(method, body):
    """Call an API method. Exit with godwit's stable error code if the call fails."""
    headers = {"Content-Type": "application/json"}
    if token := os.environ.get("TOKEN"):
        headers["Authorization"] = f"Bearer {token}"
    request = urllib.request.Request(f"{server}/godwit.v1.{method}", json.dumps(body).encode(), headers)
    try:
        with urllib.request.urlopen(request) as response:
            return json.load(response)
    except urllib.error.HTTPError as failure:
        error = json.load(failure)["details"][0]["debug"]
        sys.exit(f"{method}: {error['code']}: {error['message']}")


def verified(secret, headers, body):
    """Report whether a delivery was signed with the secret within the last five minutes."""
    timestamp = headers.get("webhook-timestamp", "")
    if not timestamp.isdecimal() or abs(time.time() - int(timestamp)) > 300:
        return False
    key = base64.b64decode(secret.removeprefix("whsec_"))
    signed = f"{headers.get('webhook-id')}.{timestamp}.".encode() + body
    expected = b"v1," + base64.b64encode(hmac.digest(key, signed, hashlib.sha256))
    return any(hmac.compare_digest(expected, s) for s in headers.get("webhook-signature", "").encode().split())


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        good = verified(self.server.secret, self.headers, body)
        if good:
            self.server.event = json.loads(body)
        self.send_response(204 if good else 401)
        self.end_headers()


receiver = HTTPServer(("127.0.0.1", 0), Receiver)
receiver.event = None
group = f"order-{uuid.uuid4()}"
hook = f"http://127.0.0.1:{receiver.server_port}/done"

# The downloads wait until all have been accepted. If a call is refused, they are canceled.
ids = []
try:
    for argument in urls:
        url, sha256 = urllib.parse.urldefrag(argument)
        name = os.path.basename(urllib.parse.urlsplit(url).path)
        transfer = call("TransferService/CreateTransfer", {"start": False, "transfer": {
            "source": {"url": url},
            "destination": {"url": f"file://{urllib.parse.quote(folder)}/{name}"},
            "checksums": {"sha256": sha256} if sha256 else None,
            "ifExists": "OVERWRITE",
        }})
        ids.append(transfer["id"])

    # With autoEnableAfter the group ends even if this program is killed.
    created = call("CompletionService/CreateCompletionGroup", {"completionGroup": {
        "id": group,
        "webhook": {"url": hook},
        "autoEnableAfter": "600s",
    }})
    # No later call returns the webhook's secret.
    receiver.secret = created["webhook"]["secret"]
    call("CompletionService/AddTransfers", {"id": group, "transfers": ids})
except BaseException:
    if ids:
        call("TransferService/BulkTransfers", {"action": "CANCEL", "ids": ids})
    raise

# Enabling the group starts its downloads.
call("CompletionService/EnableCompletionGroup", {"id": group})

# A receiver that keeps running should remember each webhook-id: an event may arrive more than once.
while receiver.event is None:
    receiver.handle_request()

transfers = receiver.event["data"].get("transfers", [])
for transfer in transfers:
    print(transfer["status"], transfer["destination"]["url"], transfer.get("error", {}).get("code", ""))
sys.exit(any(transfer["status"] != "COMPLETED" for transfer in transfers))
