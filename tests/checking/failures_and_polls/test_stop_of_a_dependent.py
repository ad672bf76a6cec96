"""Stopping a resource stops its dependents, and not the resources that it depends on."""

from tests.support.commands import run, unwrapped
from tests.support.samples import TEST_DATA

LOG = TEST_DATA / "traces/dependent-resources/provider-restarts.jsonl"


def test_the_stop_of_a_dependent_does_not_explain_a_restart_of_its_provider():
    done = run("check", LOG)

    assert done.returncode == 3  # Its only write is lost.
    assert "A is taken to have failed on N1" in unwrapped(done.stdout)
