"""A deferrable operator for Airflow 3. Put this file into the plugins folder, where the triggerer can import it.

    GodwitOperator(task_id="fetch", source="https://example.com/{{ ds }}.csv", destination="s3://lake/{{ ds }}.csv")

Workers and the triggerer need the variable GODWIT_SERVER, and GODWIT_TOKEN if the service requires a token.
"""

import asyncio
import hashlib
import os
from collections.abc import AsyncIterator
from typing import Any

from airflow.sdk import BaseOperator, Context
from airflow.triggers.base import BaseTrigger, TriggerEvent

import godwit


def connect() -> godwit.Client:
    return godwit.Client(os.environ["GODWIT_SERVER"], token=os.environ.get("GODWIT_TOKEN"))


class GodwitTrigger(BaseTrigger):
    """Fires when a transfer has ended."""

    def __init__(self, transfer_id: str) -> None:
        super().__init__()
        self.transfer_id = transfer_id

    def serialize(self) -> tuple[str, dict[str, Any]]:
        return "godwit_airflow.GodwitTrigger", {"transfer_id": self.transfer_id}

    async def run(self) -> AsyncIterator[TriggerEvent]:
        client = connect()
        while True:
            try:
                await asyncio.to_thread(client.wait, self.transfer_id, timeout=0)
            except godwit.Timeout:
                await asyncio.sleep(5)
                continue
            except godwit.Failed:
                pass  # the operator raises the error
            yield TriggerEvent(self.transfer_id)
            return


class GodwitOperator(BaseOperator):
    """Copies one file, without occupying a worker. A retry of the task resumes the same transfer."""

    template_fields = ("source", "destination")

    def __init__(self, *, source: str, destination: str, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.source = source
        self.destination = destination

    def execute(self, context: Context) -> None:
        key = repr((self.dag_id, self.task_id, context["run_id"], self.source, self.destination))
        transfer_id = "airflow-" + hashlib.sha256(key.encode()).hexdigest()[:32]
        client = connect()
        transfer = client.download(self.source, self.destination, id=transfer_id)
        if transfer["status"] == "FAILED":
            client.call("TransferService/RetryTransfer", {"id": transfer_id})
        self.defer(trigger=GodwitTrigger(transfer_id), method_name="finish")

    def finish(self, context: Context, event: str) -> str:
        connect().wait(event)
        return self.destination
