"""The files that people copy run on older versions of Python than clusckpt does."""

import subprocess

from clusckpt_spec.formats.events import OnlineClusterResource
from tests.support.commands import run
from tests.support.suite.programs import older_python
from tests.support.suite.selection import REPOSITORY
from tests.support.testkit.examples.clusters import LOOK, START, write
from tests.support.testkit.examples.session import Session

APPLICATION = r"""
from cluster_log import Logger

KEY = "Software\\App"
tree = {KEY: {"Port": 1}}
for node in ("N1", "N2"):
    log = Logger(node, node + ".jsonl", {"G": {"App": [KEY]}}, read_tree=lambda root: tree)
    if node == "N1":
        log.write_header("header.jsonl", ["N1", "N2"], capture_delay=30, skew=0)
    with log.running("App"):
        with log.call("RegSetValueEx", key=KEY, name="Port", value=node):
            tree[KEY]["Port"] = node
"""


def test_the_exported_logger_runs_on_python_3_9(tmp_path):
    run("export", "--to", "logger", "--output", tmp_path / "cluster_log.py")
    command = [older_python("3.9"), "-W", "error", "-c", APPLICATION]
    subprocess.run(command, cwd=tmp_path, check=True)  # noqa: S603 - our own program
    logs = [tmp_path / f"{name}.jsonl" for name in ("header", "N1", "N2")]

    assert run("check", *logs).returncode == 0


def test_the_small_cluster_runs_on_python_3_11():
    folder = REPOSITORY / "tools/clusckpt/data/examples/small_cluster"
    python = older_python("3.11")
    parse = "import ast, sys\nfor path in sys.argv[1:]: ast.parse(open(path, 'rb').read())"
    subprocess.run([python, "-c", parse, *folder.glob("*.py")], check=True)  # noqa: S603 - ours
    with Session([python, "-B", folder / "adapter.py"]) as session:
        session.reset(START, LOOK)

        assert [session.do(OnlineClusterResource("SQL")), session.do(write(2))] == [0, 0]
