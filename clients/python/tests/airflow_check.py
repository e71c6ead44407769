"""Runs the example operator under Airflow's API server, scheduler and triggerer, with the Python that has Airflow.

Airflow takes long to start, so all cases share one test.
"""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from unittest import mock

from servers import Cluster, Web, free_addresses, until

HERE = pathlib.Path(__file__).parent


class Airflow:
    """Its only port is that of the API server, on loopback."""

    def __init__(self, home, variables):
        self.home = home
        for folder, file in {"dags": "airflow_dag.py", "plugins": "../../../docs/examples/godwit_airflow.py"}.items():
            (home / folder).mkdir(parents=True)
            shutil.copy(HERE / file, home / folder)
        [address] = free_addresses(1)
        host, port = address.split(":")
        self.url = f"http://{address}"
        self.environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(home),
            "PYTHONPATH": str(HERE.parent),
            "PYTHONDONTWRITEBYTECODE": "1",
            "AIRFLOW_HOME": str(home),
            "AIRFLOW__API__HOST": host,
            "AIRFLOW__API__PORT": port,
            "AIRFLOW__API__BASE_URL": self.url,
            "AIRFLOW__CORE__HOSTNAME_CALLABLE": "socket.gethostname",
            "AIRFLOW__CORE__LOAD_EXAMPLES": "false",
            "AIRFLOW__CORE__DAGS_ARE_PAUSED_AT_CREATION": "false",
            "AIRFLOW__CORE__DAGBAG_IMPORT_TIMEOUT": "300",
            "AIRFLOW__CORE__PARALLELISM": "2",
            "AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS": "true",
            "AIRFLOW__SCHEDULER__TRIGGER_TIMEOUT_CHECK_INTERVAL": "2",
            "AIRFLOW__WORKERS__EXECUTION_API_TIMEOUT": "60",
            **variables,
        }
        self.processes = {}
        self.token = ""

    def spawn(self, *arguments):
        with (self.home / f"{arguments[0]}.log").open("a") as log:
            command = [sys.executable, "-m", "airflow", *arguments]
            options = {"env": self.environment, "cwd": self.home, "start_new_session": True}
            self.processes[arguments[0]] = subprocess.Popen(command, stdout=log, stderr=log, **options)
        return self.processes[arguments[0]]

    def start(self):
        for arguments in ("db", "migrate"), ("dags", "reserialize"):
            if self.spawn(*arguments).wait() != 0:
                raise RuntimeError(f"airflow {' '.join(arguments)} has failed")
        self.spawn("api-server")
        self.spawn("scheduler", "--skip-serve-logs")
        self.start_triggerer()
        self.token = until(self.login)

    def start_triggerer(self):
        self.spawn("triggerer", "--skip-serve-logs")

    def stop_triggerer(self):
        self.processes["triggerer"].terminate()
        self.processes["triggerer"].wait()

    def close(self):
        for process in self.processes.values():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        self.processes.clear()

    def login(self):
        with contextlib.suppress(OSError):
            return self.request("GET", "/auth/token")["access_token"]

    def request(self, method, path, body=None):
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {self.token}"}
        request = urllib.request.Request(self.url + path, body and json.dumps(body).encode(), headers, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.load(response)

    def call(self, method, path, body=None, dag="cases"):
        return self.request(method, f"/api/v2/dags/{dag}{path}", body)

    def print_logs(self):
        for path in sorted(self.home.rglob("*.log")):
            print(f"==== {path}", *path.read_text().splitlines()[-15:], sep="\n")


class OperatorTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.multiple("servers", TIMEOUT=600, PAUSE=1))
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        cluster = Cluster(folder, size=1, tls=True)
        self.addCleanup(cluster.kill)
        cluster.start()
        self.client = cluster.client()
        self.files = cluster.files
        self.web = Web()
        self.addCleanup(self.web.close)
        variables = {
            **cluster.variables(),
            "TEST_SOURCE": self.web.url,
            "TEST_DESTINATION": self.files.as_uri(),
        }
        self.airflow = Airflow(folder / "airflow", variables)
        self.addCleanup(self.airflow.close)

    def transfers(self, task):
        """Return the transfers of a task, oldest first."""
        return [t for t in self.client.transfers() if t["destination"]["url"].endswith("/" + task)]

    def statuses(self, task):
        return [transfer["status"] for transfer in self.transfers(task)]

    def reach(self, task, state, attempt=1, dag="cases"):
        def has_settled():
            instance = self.airflow.call("GET", f"/dagRuns/run/taskInstances/{task}", dag=dag)
            got = instance["state"], instance["try_number"]
            return got if got == (state, attempt) or got[0] in ("success", "failed") else None

        self.assertEqual(until(has_settled), (state, attempt), f"the state and the attempt of the task {task}")

    def clear(self, task):
        request = {"dag_run_id": "run", "task_ids": [task], "dry_run": False, "only_failed": False}
        self.airflow.call("POST", "/clearTaskInstances", request)

    def await_trigger(self, task, dag="cases"):
        """Wait until the triggerer runs the trigger of a task, which it then notes in a log of that task."""
        self.reach(task, "deferred", dag=dag)
        logs = self.airflow.home / f"logs/dag_id={dag}/run_id=run/task_id={task}"
        until(lambda: any("starting" in path.read_text() for path in logs.glob("*.trigger.*")))

    def test_operator(self):
        try:
            self.web.statuses["/refused"] = 404
            self.airflow.start()
            self.airflow.call("POST", "/dagRuns", {"dag_run_id": "run", "logical_date": None})
            self.stop_tasks()
            self.check_stopped_tasks()
            self.check_folder_as_destination()
            self.check_run_marked_as_failed()
            self.check_restart_of_the_triggerer()
            self.check_second_attempts()
            self.check_ctrl_c()
        except BaseException:
            self.airflow.print_logs()
            raise

    def stop_tasks(self):
        self.await_trigger("marked")
        self.airflow.call("PATCH", "/dagRuns/run/taskInstances/marked", {"new_state": "failed"})
        self.await_trigger("cleared_early")
        self.clear("cleared_early")
        self.reach("canceled", "deferred")
        self.client.cancel(self.transfers("canceled")[0]["id"])
        self.reach("cleared", "success")
        (self.files / "cleared").write_text("/damaged")
        self.clear("cleared")

    def check_stopped_tasks(self):
        until(lambda: self.statuses("marked") == ["CANCELED"])
        self.reach("limited", "failed")
        self.assertEqual(self.statuses("limited"), ["CANCELED"])

    def check_folder_as_destination(self):
        path = self.files / "report.csv"
        for task, want in {"monday": path.as_uri(), "tuesday": str(path)}.items():
            self.reach(task, "success")
            result = self.airflow.call("GET", f"/dagRuns/run/taskInstances/{task}/xcomEntries/return_value")
            self.assertEqual(result["value"], want)
        self.assertEqual(path.read_text(), "/tuesday/report.csv")

    def check_run_marked_as_failed(self):
        tasks = [f"many{number}" for number in range(8)]
        self.airflow.call("POST", "/dagRuns", {"dag_run_id": "run", "logical_date": None}, dag="many")
        for task in tasks:
            self.await_trigger(task, dag="many")
        self.airflow.call("PATCH", "/dagRuns/run", {"state": "failed"}, dag="many")
        triggerer = self.airflow.processes["triggerer"]
        until(lambda: triggerer.poll() is not None or all(self.statuses(task) == ["CANCELED"] for task in tasks))
        self.assertIsNone(triggerer.poll())

    def check_ctrl_c(self):
        self.airflow.close()  # the scheduler would also run the task
        self.web.release.clear()
        # A shell starts background jobs with SIGINT ignored, which Airflow would inherit.
        signal.signal(signal.SIGINT, signal.default_int_handler)
        process = self.airflow.spawn("dags", "test", "interrupted")
        until(lambda: process.poll() is not None or "is still" in (self.airflow.home / "dags.log").read_text())
        process.send_signal(signal.SIGINT)
        until(lambda: process.poll() is not None)
        self.assertEqual(self.statuses("interrupted"), ["CANCELED"])

    def check_restart_of_the_triggerer(self):
        for task in "crashed", "canceled", "cleared_early":
            self.reach(task, "deferred", attempt=2)
        self.await_trigger("restarted")
        self.airflow.stop_triggerer()
        self.web.release.set()
        self.airflow.start_triggerer()
        self.reach("restarted", "success")
        self.assertEqual(self.statuses("restarted"), ["COMPLETED"])

    def check_second_attempts(self):
        for task, statuses in {
            "crashed": ["COMPLETED"],
            "canceled": ["CANCELED", "COMPLETED"],
            "cleared_early": ["CANCELED", "COMPLETED"],
            "cleared": ["COMPLETED", "COMPLETED"],
        }.items():
            self.reach(task, "success", attempt=2)
            self.assertEqual(self.statuses(task), statuses, task)
        self.assertEqual((self.files / "cleared").read_text(), "/cleared")
        self.assertEqual([headers["X-Task"] for headers in self.web.downloads["/cleared"]], ["cleared"] * 2)
        self.assertEqual(self.transfers("cleared")[0]["labels"]["team"], "data")

        self.reach("refused", "failed", attempt=2)
        self.assertEqual(self.statuses("refused"), ["FAILED"])
        tokens = [headers["Authorization"] for headers in self.web.downloads["/refused"]]
        self.assertEqual(tokens, ["Bearer 1", "Bearer 2"])


if __name__ == "__main__":
    unittest.main()
