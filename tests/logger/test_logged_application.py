"""Plain `clusckpt check` passes an application on a correct cluster, and none of five faults.

The application has two processes, a service and a worker, which use the exported Python logger.
A folder is the registry of a node: a key is a subfolder, and a value is a file. The test plays the
cluster, and sets the clock of the processes, so that nothing waits.
"""

import json
import shutil
import subprocess
from contextlib import ExitStack, contextmanager

import pytest

from tests.support.checking.logging_application import PLAIN_PYTHON, export_logger
from tests.support.commands import run

pytestmark = pytest.mark.usefixtures("no_slices")

PROCESS = r"""
import json, sys, time
from contextlib import nullcontext
from pathlib import Path
from cluster_log import Logger

KEY = "Software\\Litware"
node, role, offset = sys.argv[1], sys.argv[2], float(sys.argv[3])
real_time = time.time
time.time = lambda: real_time() + offset
root = Path(node)


def read_tree(key):
    return {
        "\\".join((key, *folder.relative_to(root).parts)): {
            file.name: int(file.read_text()) for file in folder.iterdir() if file.is_file()
        }
        for folder in root.glob("**/")
    }


def set_value(subkey, name, value):
    with log.call("RegSetValueEx", key=f"{KEY}\\{subkey}".rstrip("\\"), name=name, value=value):
        (root / subkey / name).write_text(str(value))


def create_key(subkey):
    with log.call("RegCreateKeyEx", key=f"{KEY}\\{subkey}"):
        (root / subkey).mkdir(exist_ok=True)


def delete_value(name):
    with log.call("RegDeleteValue", key=KEY, name=name):
        (root / name).unlink()


log = Logger(node, f"{node}-{role}.jsonl", {"FAX": {"Fax": [KEY]}}, read_tree)
if role == "installer":
    log.write_header("header.jsonl", ["N1", "N2"], capture_delay=30, skew=0.5)
with log.running("Fax") if role == "service" else nullcontext():
    print(flush=True)
    for line in sys.stdin:
        offset, code = json.loads(line)
        exec(code)
        print(flush=True)
"""


class Cluster:
    """Captures and restores the application's key, with at most one fault."""

    def __init__(self, folder, fault):
        """Install the application on N1."""
        self.folder, self.fault, self.clock = folder, fault, 0
        export_logger(folder / "cluster_log.py")
        (folder / "N1").mkdir()
        (folder / "N1" / "Lines").write_text("1")
        self.copy("N1", "quorum")
        with self.process("N1", "installer"):
            pass

    @contextmanager
    def process(self, node, role):
        """Start a process. The end of its input makes it stop in order."""
        command = [*PLAIN_PYTHON, "-c", PROCESS, node, role, str(self.clock)]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        with subprocess.Popen(command, cwd=self.folder, **pipes) as process:  # noqa: S603 - our own code
            assert process.stdout.readline() == "\n"
            yield process

    @contextmanager
    def online(self, node):
        """Restore the key on a node and run both processes. Save it, unless they were killed."""
        self.clock += 10
        if not (self.fault == "stale copy at a failback" and (self.folder / node).exists()):
            self.copy("quorum", node, merges=self.fault == "merging restore")
        with ExitStack() as stack:
            self.processes = [
                stack.enter_context(self.process(node, role)) for role in ("service", "worker")
            ]
            yield
        if self.processes[0].returncode == 0 and self.fault != "no save at a stop":
            self.copy(node, "quorum")

    def send(self, service="", worker=""):
        """Let both processes run some code at the same time."""
        self.clock += 2
        for process, code in zip(self.processes, (service, worker), strict=True):
            print(json.dumps([self.clock, code]), file=process.stdin, flush=True)
        assert [process.stdout.readline() for process in self.processes] == ["\n", "\n"]

    def outlive_the_capture_delay(self, node):
        """Let a minute pass, in which the key is captured, and log a read."""
        if self.fault != "dead capture":
            self.copy(node, "quorum")
        self.clock += 60
        self.send("log.read('Fax')")

    def kill(self):
        """Kill both processes."""
        for process in self.processes:
            process.kill()

    def copy(self, source, target, *, merges=False):
        """Copy the key from a node to the quorum, or back."""
        if not merges and (self.folder / target).exists():
            shutil.rmtree(self.folder / target)
        ignore = shutil.ignore_patterns("Queue") if self.fault == "lost subkey" else None
        shutil.copytree(
            self.folder / source, self.folder / target, ignore=ignore, dirs_exist_ok=True
        )


def move_fail_back_and_kill(cluster, writes):
    """Run the same schedule whatever the fault is."""
    numbers = iter(range(2, 10_000))

    def work():
        cluster.send(worker="create_key('Queue')")
        for _, number in zip(range(writes), numbers, strict=False):
            cluster.send(
                f"set_value('', 'Lines', {number})", f"set_value('Queue', 'Job', {number})"
            )

    with cluster.online("N1"):
        cluster.send("set_value('', 'Draft', 1)")
        work()
        cluster.outlive_the_capture_delay("N1")
        work()
    with cluster.online("N2"):
        cluster.send("delete_value('Draft')")
        work()
    with cluster.online("N1"):
        work()
        cluster.outlive_the_capture_delay("N1")
        cluster.kill()
    with cluster.online("N2"):
        work()


FAULTS = {
    "no save at a stop": ("N2", 1),
    "lost subkey": ("N2", 1),
    "stale copy at a failback": ("N1", 2),
    "merging restore": ("N1", 2),
    "dead capture": ("N2", 2),
}
"""The start that first shows each fault: its node, and which start on that node it is."""


def check(folder, fault, writes):
    move_fail_back_and_kill(Cluster(folder, fault), writes)
    return run("check", *sorted(folder.glob("*.jsonl")))


@pytest.mark.long(keep=["1"])
@pytest.mark.parametrize("writes", [1, 10])
def test_a_correct_cluster_passes(writes, tmp_path):
    result = check(tmp_path, None, writes)

    assert (result.returncode, result.stdout.split()[0]) == (0, "conforms"), result.stdout


@pytest.mark.long(keep=["no save at a stop-1"])
@pytest.mark.parametrize("writes", [1, 10])
@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_violates_at_the_first_start_that_shows_it(fault, writes, tmp_path):
    result = check(tmp_path, fault, writes)

    node, count = FAULTS[fault]
    log = tmp_path / f"{node}-service.jsonl"
    lines = enumerate(log.read_text().splitlines(), start=1)
    starts = [number for number, line in lines if json.loads(line)["call"] == "Started"]
    headline = result.stdout.splitlines()[0]
    assert (result.returncode, headline.split()[0]) == (1, "violates"), result.stdout
    assert f"{log.name}:{starts[count - 1]} " in headline
