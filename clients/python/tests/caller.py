"""Submits 50 downloads and an upload as one group, and waits. With the mode "stall" it stops during the upload."""

import io
import signal
import sys

from servers import SECRET, TIMEOUT

import godwit

CONTENT = bytes(range(256)) * 2048  # nginx refuses more than 1 MiB by default


class StallingFile(io.BytesIO):
    """Stalls in the middle of the second reading; the first one computes the checksum."""

    total = 0

    def read(self, size):
        if self.total >= 1.5 * len(CONTENT):
            print("stalled", flush=True)
            signal.pause()
        block = super().read(min(size, 65536))
        self.total += len(block)
        return block


def main(mode, servers, token, web, folder):
    client = godwit.Client(servers, token=token)
    client.create_group("batch", webhook={"url": f"{web}/events", "secret": SECRET})
    for i in range(50):
        client.download(f"{web}/held/{i}", f"{folder}/{i}", id=f"batch-{i}", completion_group="batch")
        if i == 25:
            content = StallingFile(CONTENT) if mode == "stall" else CONTENT
            client.upload(content, f"{folder}/upload", id="batch-upload", completion_group="batch")
    client.enable_group("batch")
    print("submitted", flush=True)
    client.wait_group("batch", timeout=TIMEOUT)


if __name__ == "__main__":
    main(*sys.argv[1:])
