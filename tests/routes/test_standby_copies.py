"""The open choice A31 allows a standby copy, but none that overwrites a running instance."""

import json

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.pytest_plugin import SmallCluster
from clusckpt_spec.formats.trace import Trace
from tests.support.testkit.conformance.adapters import adapter_command

OUTER, INNER, APART = "Software\\App", "Software\\App\\Db", "Software\\App2"
ROOTS = {
    "equal": (OUTER, OUTER),
    "inside the other": (INNER, OUTER),
    "around the other": (OUTER, INNER),
    "apart": (OUTER, APART),
}
"""The root of A, which writes on N1, and that of B, whose owner is N2."""

FORMS = ["in order", "timed"]


def verdict(folder, roots, form, *, b_runs=True, seen=2, choice="A31 eager", reading=None):
    """Check a trace in which A writes 2 on N1, and N2 then shows `seen`."""
    own, other = ROOTS[roots]
    tree = {key: {"v": 1} for key in (OUTER, INNER, APART)}
    cluster = SmallCluster(
        resources={"A": [own], "B": [other]},
        groups={"B": "H"},
        owners={"H": "N2"},
        registry={"N1": tree, "N2": tree},
    )
    header = json.loads(dump_trace(Trace(cluster.header, ())))
    if choice:
        header["conform"] = {"own_choices": {"windows-observed": [choice]}}
    starts = ["B", "A"] if b_runs else ["A"]
    lines = [
        *({"call": "OnlineClusterResource", "resource": name, "returned": 0} for name in starts),
        {"call": "RegSetValueEx", "node": "N1", "key": INNER, "name": "v", "value": 2},
        {"call": "CaptureDelayPasses"},
        {"call": "Observe", "observed": {"registry": {"N2": {INNER: {"v": seen}}}}},
    ]
    if form == "timed":
        lines = [line | {"at": 10 * n, "done": 10 * n + 1} for n, line in enumerate(lines)]
    path = folder / "trace.jsonl"
    path.write_text("\n".join(map(json.dumps, [header, *lines])), "utf-8")
    report = clusckpt.check(path, reading=reading, strict=True, other_readings=False)
    return report.traces[0].verdict


@pytest.mark.long(keep=["apart-*", "*-timed"])
@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("roots", ROOTS)
def test_a_copy_reaches_a_running_instance_only_if_the_roots_are_apart(tmp_path, roots, form):
    assert verdict(tmp_path, roots, form) == ("conforms" if roots == "apart" else "violates")


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("roots", ROOTS)
def test_a_copy_may_reach_a_node_whose_instance_is_offline(tmp_path, roots, form):
    assert verdict(tmp_path, roots, form, b_runs=False) == "conforms"


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("roots", ROOTS)
def test_a_running_instance_may_keep_its_data(tmp_path, roots, form):
    assert verdict(tmp_path, roots, form, seen=1) != "violates"


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("roots", ["equal", "inside the other"])
def test_a_reading_that_chooses_a31_itself_may_overwrite_an_instance(tmp_path, roots, form):
    reading = tmp_path / "eager.toml"
    reading.write_text(
        'format = "clusckpt-reading/1"\nname = "eager"\nsummary = "Sends each copy."\n'
        'base = "windows-observed"\nchoices.A31 = "eager"\nreasons.A31 = "Our product does."\n'
    )

    assert verdict(tmp_path, roots, form, choice="", reading=reading) == "conforms"


@pytest.mark.long(keep=["into-other-instance*"])
@pytest.mark.parametrize(
    ("name", "status"), [("into-other-instance", 1), ("push-everywhere", 1), ("warm-standby", 0)]
)
def test_conform_passes_only_the_adapter_that_spares_running_instances(name, status):
    assert clusckpt.conform(adapter_command(name), budget=10, shrink=False).status == status
