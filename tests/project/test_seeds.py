"""Property tests draw the same examples in every run, unless random seeds are requested."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

REPOSITORY = Path(__file__).resolve().parents[2]
PROBE = """
import os
from hypothesis import given, settings, strategies as st

if os.environ["IMPORT_MORE"]:
    import clusckpt_model.steps

@given(st.text(), st.randoms(use_true_random=True))
def test_probe(text, random):
    assert settings.default.database is None
    print("drawn", ascii(text), random.random())
"""


def drawn(folder, *options, import_more=""):
    """Return the examples of a property test that runs with our conftest, outside CI."""
    (folder / "test_probe.py").write_text(PROBE, encoding="utf-8")
    environment = {name: os.environ[name] for name in ("PATH", "SYSTEMROOT") if name in os.environ}
    result = subprocess.run(  # noqa: S603 - our own command
        [sys.executable, "-m", "pytest", "-qs", "-p", "tests.conftest", *options],
        cwd=folder,
        env=environment | {"PYTHONPATH": str(REPOSITORY), "IMPORT_MORE": import_more},
        capture_output=True,
        encoding="utf-8",
        check=True,
    )
    examples = [line for line in result.stdout.splitlines() if line.startswith("drawn")]
    assert len(examples) == 100
    return examples


@pytest.mark.long
def test_only_the_random_profile_changes_the_examples(tmp_path):
    """The default examples depend neither on the run nor on the modules that are imported."""
    seeded = drawn(tmp_path)

    assert drawn(tmp_path, import_more="yes") == seeded
    assert drawn(tmp_path, "--hypothesis-profile=random") != seeded
