"""The code of the Pacemaker example runs, with a mock in place of the cluster."""

import os
import subprocess
import sys

import pytest

from tests.support.project.documents import DOCS

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the example needs Linux")

EXAMPLE = DOCS / "examples" / "pacemaker"
PROGRAM = '''
import sys
from pathlib import Path
from types import SimpleNamespace

from adapter import Adapter
from cluster import Cluster
from lab import NODES

status = """<result><resources>
<resource id="A" role="Started" failed="false"/><resource id="B" role="Started" failed="true"/>
<resource id="C" role="Stopped" failed="false"/><resource id="D" role="Stopping" failed="false"/>
</resources></result>"""
lab = SimpleNamespace(
    folder=Path(sys.argv[1]), pid=bool, running_nodes=lambda: NODES, run_on=lambda *_, **__: status
)
for node in NODES:
    (lab.folder / node).mkdir()
adapter = Adapter(Cluster(lab), "correct")
adapter.handle("RegSetValueEx", {"node": NODES[0], "key": "App", "name": "v", "value": 7})
seen = adapter.observe(states="ABCD", registry={node: {"APP": ["V"]} for node in NODES})
print(*seen["states"].values(), *seen["registry"].values())
adapter.handle("RegCreateKeyEx", {"node": NODES[0], "key": r"App\\a/b\\c"})
print(adapter.handle("list_subkeys", {"node": NODES[0], "key": "app"}))
'''


def test_adapter_reports_states_and_values(tmp_path):
    command = [sys.executable, "-B", "-c", PROGRAM, tmp_path]
    output = subprocess.check_output(command, cwd=EXAMPLE, encoding="utf-8")  # noqa: S603

    assert (
        output == "Online Failed Offline OfflinePending {'APP': {'V': 7}} {'APP': None}\n['a/b']\n"
    )


@pytest.mark.parametrize(("process", "status"), [("running", 0), ("gone", 1), ("stopped", 7)])
def test_monitor_tells_a_failure_from_a_stop(process, status, tmp_path):
    script = (EXAMPLE / "ocf" / "Application").read_text(encoding="utf-8")
    if process != "stopped":
        # Linux has no process ID above 2 ** 22.
        number = os.getpid() if process == "running" else 2**22 + 1
        (tmp_path / "pid").write_text(str(number), encoding="utf-8")
    command = ["/bin/sh", "-c", script.replace("/run/application.pid", "pid"), "agent", "monitor"]

    assert subprocess.run(command, cwd=tmp_path, check=False).returncode == status  # noqa: S603
