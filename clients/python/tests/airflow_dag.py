"""The DAGs of airflow_check.py. Each task is one case, and fetches the path of its name."""

import datetime
import hashlib
import os
import pathlib
import signal

from airflow.sdk import DAG
from godwit_airflow import GodwitOperator


class CrashesOnce(GodwitOperator):
    def defer(self, **arguments):
        if self.running_context["ti"].try_number == 1:
            os.kill(os.getpid(), signal.SIGKILL)
        super().defer(**arguments)


def task(name, folder="/held", operator=GodwitOperator, **arguments):
    source = f"{os.environ['TEST_SOURCE']}{folder}/{name}"
    operator(task_id=name, source=source, destination=f"{os.environ['TEST_DESTINATION']}/{name}", **arguments)


with DAG("cases", default_args={"retry_delay": datetime.timedelta(seconds=1)}):
    task(
        "cleared",
        folder="",
        headers={"X-Task": "{{ ti.task_id }}"},
        checksums={"sha256": hashlib.sha256(b"/cleared").hexdigest()},
        options={"labels": {"team": "data"}},
    )
    task("refused", folder="", headers={"Authorization": "Bearer {{ ti.try_number }}"}, retries=1)
    task("crashed", operator=CrashesOnce, retries=1)
    task("canceled", retries=1)
    task("limited", execution_timeout=datetime.timedelta(seconds=20))
    task("marked")
    task("cleared_early")
    task("restarted")
    source, folder = os.environ["TEST_SOURCE"], os.environ["TEST_DESTINATION"] + "/"
    monday = GodwitOperator(task_id="monday", source=f"{source}/monday/report.csv", destination=folder)
    path = pathlib.Path(folder.removeprefix("file://"))
    monday >> GodwitOperator(task_id="tuesday", source=f"{source}/tuesday/report.csv", destination=path)

with DAG("many"):
    for number in range(8):
        task(f"many{number}")

with DAG("interrupted"):
    task("interrupted")
