#!/usr/bin/env python3
"""Submit downloads to a service, and wait for the signed webhook.

Usage: download.py SERVER FOLDER URL[#SHA256]...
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

# The response contains the webhook's secret. No later call returns the secret.
created = call("CompletionService/CreateCompletionGroup", {"completionGroup": {"id": group, "webhook": {"url": hook}}})
receiver.secret = created["webhook"]["secret"]

for argument in urls:
    url, sha256 = urllib.parse.urldefrag(argument)
    name = os.path.basename(urllib.parse.urlsplit(url).path)
    call("TransferService/CreateTransfer", {"transfer": {
        "source": {"url": url},
        "destination": {"url": f"file://{urllib.parse.quote(folder)}/{name}"},
        "checksums": {"sha256": sha256} if sha256 else None,
        "ifExists": "OVERWRITE",
        "completionGroup": group,
    }})

# The webhook is not called until the group is enabled.
call("CompletionService/EnableCompletionGroup", {"id": group})

while receiver.event is None:
    receiver.handle_request()

transfers = receiver.event["data"].get("transfers", [])
for transfer in transfers:
    print(transfer["status"], transfer["destination"]["url"], transfer.get("error", {}).get("code", ""))
sys.exit(any(transfer["status"] != "COMPLETED" for transfer in transfers))
