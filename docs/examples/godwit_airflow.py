"""A deferrable operator for Airflow 3. Put this file into the plugins folder, where the triggerer can import it.

    GodwitOperator(task_id="fetch", source="https://example.com/{{ ds }}.csv", destination="s3://lake/{{ ds }}.csv")

Workers and the triggerer need the variables that godwit.Client() reads: GODWIT_SERVER and, for a cluster with TLS,
GODWIT_KEYS_DIR.
"""

import asyncio
import contextlib
import hashlib
import os
import urllib.parse
from collections.abc import AsyncIterator
from typing import Any

from airflow.sdk import BaseOperator, Context
from airflow.triggers.base import BaseTrigger, TriggerEvent

import godwit

POLL_SECONDS = 5


class GodwitTrigger(BaseTrigger):
    """Fires when a transfer has ended, and cancels the transfer if its task is stopped."""

    def __init__(self, transfer_id: str) -> None:
        super().__init__()
        self.transfer_id = transfer_id
        self.last_message = ""

    def serialize(self) -> tuple[str, dict[str, Any]]:
        return "godwit_airflow.GodwitTrigger", {"transfer_id": self.transfer_id}

    async def run(self) -> AsyncIterator[TriggerEvent]:
        client = godwit.Client()
        try:
            # If a trigger fires before the scheduler has seen its worker exit, Airflow 3.1 takes the task for
            # killed and fails it. Without this pause, that would happen to small files.
            await asyncio.sleep(POLL_SECONDS)
            while not await asyncio.to_thread(self.has_ended, client):
                await asyncio.sleep(POLL_SECONDS)
        except asyncio.CancelledError:
            # The triggerer repeats the cancellation every second. Interrupting a request to Airflow would leave its
            # response unread on a channel that all triggers share.
            cleanup = asyncio.create_task(self.cancel_if_stopped(client))
            while not cleanup.done():
                with contextlib.suppress(asyncio.CancelledError):
                    await asyncio.shield(cleanup)
            raise
        yield TriggerEvent(self.transfer_id)

    def has_ended(self, client: godwit.Client) -> bool:
        try:
            client.wait(self.transfer_id, timeout=0)
        except godwit.Timeout as pending:
            if pending.message != self.last_message:
                self.log.info("%s", pending.message)
                self.last_message = pending.message
            return False
        except godwit.Failed:
            pass  # the operator raises the error
        return True

    async def cancel_if_stopped(self, client: godwit.Client) -> None:
        # Airflow also cancels a trigger when the triggerer stops. Another triggerer then takes over.
        # Under "airflow dags test", there is no task instance, and the cause is Ctrl-C.
        if self.task_instance is None or not await self.task_is_deferred():
            request = {"id": self.transfer_id, "reason": "the Airflow task was stopped"}
            await asyncio.to_thread(client.call, "TransferService/CancelTransfer", request, idempotent=True)

    async def task_is_deferred(self) -> bool:
        # SUPERVISOR_COMMS does not exist yet when this file is imported.
        from airflow.sdk.execution_time.comms import GetTaskStates
        from airflow.sdk.execution_time.task_runner import SUPERVISOR_COMMS

        ti = self.task_instance
        request = GetTaskStates(dag_id=ti.dag_id, task_ids=[ti.task_id], run_ids=[ti.run_id], map_index=ti.map_index)
        # The channel is not thread-safe: calling get_task_states in a thread can crash the triggerer.
        response = await SUPERVISOR_COMMS.asend(request)
        return "deferred" in response.task_states.get(ti.run_id, {}).values()


class GodwitOperator(BaseOperator):
    """Copies one file, without occupying a worker, and returns its destination, including the file name.

    A retry of the task joins or resumes the transfer of the previous attempt. Clear fetches the file again, so by
    default an existing file is replaced; if_exists may also be "FAIL" or "SKIP". headers are for the source or the
    destination, if only one of them is on a server. checksums is like {"sha256": "HEX"}. options has any other fields
    of a transfer, such as {"limit_rate": 1_000_000}.
    """

    template_fields = ("source", "destination", "headers", "checksums", "options")

    def __init__(
        self,
        *,
        source: godwit.Place,
        destination: godwit.Place,
        if_exists: str = "OVERWRITE",
        headers: dict[str, str] | None = None,
        checksums: dict[str, str] | None = None,
        options: dict[str, Any] | None = None,
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        self.source = source
        self.destination = destination
        self.if_exists = if_exists
        self.headers = headers or {}
        self.checksums = checksums or {}
        self.options = options or {}
        self.running_context: Context | None = None

    def execute(self, context: Context) -> None:
        self.running_context = context
        transfer = self.continue_previous(context)
        if not transfer:
            self.cancel_transfers(context, "the Airflow task has started again")
            transfer = self.submit(context, id=f"airflow-{context['ti'].id}")  # each attempt has its own ti.id
        self.log.info("Waiting for transfer %s", transfer["id"])
        # Airflow applies execution_timeout only to the time in a worker.
        self.defer(trigger=GodwitTrigger(transfer["id"]), method_name="finish", timeout=self.execution_timeout)

    def finish(self, context: Context, event: str) -> godwit.Place:
        transfer = godwit.Client().wait(event)
        url: str = transfer.get("destinationFile") or transfer["destination"]["url"]
        if isinstance(self.destination, os.PathLike):  # XCom cannot store a Path
            return urllib.parse.unquote(url.removeprefix("file://"))
        given = self.destination if isinstance(self.destination, str) else self.destination["url"]
        folder, separator, query = given.partition("?")
        if folder.endswith(("/", ":")):  # the service chose the name; keep the remote or signature of the folder
            given = folder + url.rpartition("/")[2] + separator + query
        return given if isinstance(self.destination, str) else {**self.destination, "url": given}

    def resume_execution(self, next_method: str, next_kwargs: dict[str, Any] | None, context: Context) -> Any:
        try:
            return super().resume_execution(next_method, next_kwargs, context)
        except Exception:  # the time is up or the trigger has failed, and there may be no trigger to cancel
            self.cancel_transfers(context, "the Airflow task has failed")
            raise

    def on_kill(self) -> None:
        if self.running_context:
            self.cancel_transfers(self.running_context, "the Airflow task was stopped")

    def continue_previous(self, context: Context) -> godwit.Object | None:
        """Join or resume the transfer of the previous attempt, if there is one since the last Clear."""
        if context["ti"].try_number == 1:  # a deleted DAG run may have had the same run_id
            return None
        previous = next(godwit.Client().transfers(labels=self.labels_since_clear(context), newest_first=True), None)
        if not previous or previous["status"] == "CANCELED":
            return None
        try:
            # A failed transfer gets the current headers, which may have a renewed token.
            return self.submit(context, id=previous["id"], retry_failed=True, replace=previous["status"] == "FAILED")
        except godwit.Error as error:
            if error.code != "id.conflict":  # the request has changed, or the result is gone
                raise
            return None

    def submit(self, context: Context, **arguments: Any) -> godwit.Object:
        fields = {
            "if_exists": self.if_exists,
            "headers": self.headers,
            "checksums": self.checksums,
            **self.options,
            "labels": {**self.options.get("labels", {}), **self.labels_since_clear(context)},
        }
        client = godwit.Client()
        try:
            return client.download(self.source, self.destination, **fields, **arguments)
        except godwit.Error as error:
            if error.code != "name.collision" or fields["if_exists"] != "OVERWRITE":
                raise
        # The folder has a file of this name from another URL, such as yesterday's report.
        return client.download(self.source, self.destination, **fields, **arguments, replace_other_url=True)

    def cancel_transfers(self, context: Context, reason: str) -> None:
        request = {"action": "CANCEL", "filter": {"labels": self.task_label(context)}, "reason": reason}
        godwit.Client().call("TransferService/BulkTransfers", request, idempotent=True)

    def task_label(self, context: Context) -> dict[str, str]:
        key = repr((self.dag_id, self.task_id, context["run_id"], context["ti"].map_index))
        return {"airflow-task": hashlib.sha256(key.encode()).hexdigest()[:32]}

    def labels_since_clear(self, context: Context) -> dict[str, str]:
        # Clear raises max_tries, and a retry does not.
        return {**self.task_label(context), "airflow-max-tries": str(context["ti"].max_tries)}
