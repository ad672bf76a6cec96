"""A script may import clusckpt before it starts pytest."""

import subprocess
import sys

SCRIPT = """
import sys, clusckpt, pytest
sys.exit(pytest.main(["-W", "error", "--collect-only", "-p", "no:cacheprovider"]))
"""


def test_pytest_does_not_warn_that_it_cannot_rewrite_the_package(tmp_path):
    (tmp_path / "test_it.py").write_text("def test_it(): pass", encoding="utf-8")
    ended = subprocess.run(  # noqa: S603 - our own script
        [sys.executable, "-c", SCRIPT], cwd=tmp_path, capture_output=True, text=True, check=False
    )

    assert ended.returncode == 0, ended.stdout + ended.stderr
