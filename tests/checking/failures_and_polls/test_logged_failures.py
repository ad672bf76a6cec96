"""A logged failure excuses only the restore that it names."""

import json
from pathlib import Path

import pytest

import clusckpt
from tests.benchmarks.width import save
from tests.support.samples import TEST_DATA

pytestmark = pytest.mark.usefixtures("no_slices")

SAMPLE = TEST_DATA / "traces/documented-outcomes/other-restore-logged.jsonl"
INCIDENTS = Path(clusckpt.__file__).parent / "data" / "incidents"
OWN, OTHER = "Software\\Acme", "Software\\Other"


def verdicts(path):
    """Return the default verdict, whether it needs an assumption, and the strict verdict."""
    default, strict = (
        clusckpt.check(path, strict=strict, other_readings=False, allow_untested=True).traces[0]
        for strict in (False, True)
    )
    return default.verdict, bool(default.assumptions), strict.verdict


def entry(resource=None, about=None, number=1024):
    """Return a logged event."""
    fields = {"id": number, "resource": resource, "about": about}
    return {name: value for name, value in fields.items() if value}


def test_the_failure_of_another_resource_excuses_nothing():
    assert verdicts(SAMPLE) == ("undecided", True, "violates")


@pytest.mark.long(keep=["*-True-True", "logged3-*"])
@pytest.mark.parametrize("one_resource", [False, True])
@pytest.mark.parametrize(
    ("logged", "unrestored", "is_excused"),
    [
        ([entry("R", OWN)], [OWN], True),
        ([entry("r", OWN.upper())], [OWN], True),
        ([entry("R")], [OWN], True),
        ([entry()], [OWN], True),
        ([entry(), entry(about=OWN)], [OWN, OTHER], True),
        ([], [OWN], False),
        ([entry(about=OTHER)], [OWN], False),
        ([entry("R", OWN)], [OWN, OTHER], False),
        ([entry()], [OWN, OTHER], False),
        ([entry("R", OWN), entry("R", OWN)], [OWN, OTHER], False),
    ],
)
def test_each_failed_restore_needs_an_event(logged, unrestored, is_excused, one_resource, tmp_path):
    header, *lines = map(json.loads, SAMPLE.read_text(encoding="utf-8").splitlines())
    header["registry"] = {
        node: {key: {"v": value} for key in (OWN, OTHER)} for node, value in (("N1", 1), ("N2", 5))
    }
    if one_resource:
        own, other = header["cluster"]["resources"]
        own["registry_checkpoints"] += other.pop("registry_checkpoints")
    registry = {"N2": {key: {"v": 5} for key in unrestored}}
    lines[-1]["observed"] = {"logged": logged, "registry": registry}

    expected = ("conforms", False, "conforms") if is_excused else ("undecided", True, "violates")
    assert verdicts(save(tmp_path / "trace.jsonl", [header, *lines])) == expected


def test_a_logged_restore_belongs_to_the_start_that_the_request_began():
    """The resource had failed, and did not restart by itself before the request."""
    assert verdicts(INCIDENTS / "suhde2009-failed-state.jsonl") == ("conforms", False, "conforms")
