"""Serves a folder on loopback. Arguments: port, host key, authorized keys, folder."""

import asyncio
import sys

import asyncssh


async def serve(port: str, host_key: str, authorized_keys: str, folder: str) -> None:
    await asyncssh.listen(
        "127.0.0.1",
        int(port),
        reuse_address=True,  # an earlier test may have left the port in TIME_WAIT
        config=None,
        gss_host=None,
        server_host_keys=[host_key],
        authorized_client_keys=authorized_keys,
        sftp_factory=lambda channel: asyncssh.SFTPServer(channel, chroot=folder),
    )
    await asyncio.Event().wait()


asyncio.run(serve(*sys.argv[1:]))
