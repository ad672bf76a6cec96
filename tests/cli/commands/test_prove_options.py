"""`prove` warns about each option that its task does not use."""

from unittest.mock import Mock

import pytest

from tests.support.commands import run


def test_counterexamples_replace_the_proofs_and_their_certificates(tmp_path):
    folders = "--counterexamples", tmp_path / "a", "--certificates", tmp_path / "b"

    done = run("prove", "--reading", "mscs-page", *folders, "--format", "json")

    assert done.returncode == 0
    assert done.stderr == "warning: not used with --counterexamples: --certificates, --format\n"


@pytest.mark.parametrize(
    ("options", "unused"),
    [
        ("--only CKPT-INSTANCES --jobs 1 --summary", ""),
        ("--scope 1 1 1 --steps 0 --timeout 0", "--scope, --steps, --timeout"),
        ("--summary --format json", "--summary"),
        ("--explain x --format json", ""),
        ("--explain x --counterexamples a --certificates b", "--certificates, --counterexamples"),
        ("--counterexamples a --only CKPT-INSTANCES --jobs 1", "--only, --jobs"),
        ("--invariant a.py --counterexamples a --steps 1 --format json", ""),
        ("--invariant a.py --summary --jobs 2", "--summary, --jobs"),
    ],
)
def test_only_unused_options_are_named(options, unused, monkeypatch):
    for task in ("_prove", "_explain", "write_counterexamples", "check_queries"):
        monkeypatch.setattr(f"clusckpt.cli.prove.{task}", Mock(return_value=0))

    done = run("prove", *options.split())

    assert (done.returncode, done.stderr.rpartition(": ")[2].strip()) == (0, unused)
