"""Programs and stored files from version 0.9.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import json
import runpy
from pathlib import Path

import networkx as nx
import pytest

import clusckpt
from tests.support.releases.released import (  # noqa: F401 - a fixture
    PROSE,
    RELEASED,
    as_json,
    by_fingerprint,
    documents,
    folder,
    has_all,
    in_folder,
    run,
    without_prose,
)

FILES = RELEASED / "0.9.0"
KEY = "Software\\Acme"


@in_folder
@pytest.mark.parametrize(
    ("stored", "logs"),
    [
        ("check.json", ["header", "N1", "N2"]),
        ("check-two-lines.json", ["trace-unknown", "trace-lost"]),
        ("check-warnings.json", ["header", "trace-logger", "trace-no-write"]),
    ],
)
def test_calls_in_two_lines_and_warnings_keep_their_fields(stored, logs):
    paths = [f"0.9.0/{name}.jsonl" for name in logs]
    now = as_json(clusckpt.check(*paths, reading="windows-observed", strict=True))
    (then,) = documents(FILES / stored)
    # The kind and the line of a warning are compared, but not its text.
    prose = PROSE - {"warnings"} | {"advice", "told"}
    if stored == "check.json":
        # The application dies on N1. Releases before 0.14.0 took that for an orderly stop.
        then["traces"][0]["rests_on"]["rules"].remove("CKPT-KB-SAVE-AT-OFFLINE")
    if stored == "check-two-lines.json":
        # Releases before 0.15.0 took a write with an unknown result for an undone offline change.
        then["traces"][0]["rests_on"]["rules"].remove("CKPT-OFFLINE-OVERWRITTEN")

    assert has_all(without_prose(now, prose), without_prose(then, prose))


@pytest.mark.parametrize(
    ("stored", "build"),
    [
        ("resource-graph.json", clusckpt.resource_graph),
        ("collision-graph.json", clusckpt.collision_graph),
    ],
)
def test_a_graph_keeps_its_vertices_edges_and_attributes(stored, build):
    exported = json.dumps(nx.node_link_data(build(FILES / "shared-keys.yaml"), edges="edges"))
    now, then = (
        nx.node_link_graph(without_prose(document, {"reason"}), edges="edges")
        for document in (json.loads(exported), *documents(FILES / stored))
    )

    assert type(now) is type(then)
    assert (set(now), len(now.edges)) == (set(then), len(then.edges))
    assert has_all(dict(now.nodes), dict(then.nodes))
    assert has_all(nx.to_dict_of_dicts(now), nx.to_dict_of_dicts(then))


@in_folder
def test_a_group_that_a_disk_limits_gets_a_repair_by_owners():
    run("clusckpt review 0.9.0/cluster.yaml --repair owners --format json --output now.json")
    (now,), (then,) = documents(Path("now.json")), documents(FILES / "review.json")

    assert has_all(by_fingerprint(now["findings"]), by_fingerprint(then["findings"]))
    for report in now, then:
        (finding,) = report["findings"]
        owners = {
            change["resource"]: set(change["after"]) for change in finding["repair"]["owners"]
        }
        assert owners["Payroll"] & owners["Billing"] <= {"N4"}  # The disk cannot run on N4.


@in_folder
def test_the_warning_about_providers_keeps_its_fingerprint():
    status = run("clusckpt review 0.9.0/providers.yaml --format json --output now.json")
    (now,), (then,) = documents(Path("now.json")), documents(FILES / "review-providers.json")
    prose = {"advice", "places", "reason", "source", "title"}

    assert status == 3  # The pass of 0.9.0 was wrong: the two providers share their containers.
    assert has_all(without_prose(now["advice"], prose), without_prose(then["advice"], prose))


@in_folder
def test_the_questions_about_a_design_keep_their_verdicts():
    status = run(
        "clusckpt prove --invariant 0.9.0/questions.py --design 0.9.0/cluster.yaml"
        " --counterexamples found --format json --output now.json"
    )
    (now,), (then,) = documents(Path("now.json")), documents(FILES / "queries.json")
    prose = PROSE | {"assumptions", "formula"}

    assert status == 1
    assert has_all(without_prose(now, prose), without_prose(then, prose))


def test_a_report_counts_the_possible_small_histories():
    copier = runpy.run_path(str(RELEASED / "0.8.0" / "copiers.py"))["Mine"]
    report = clusckpt.conform(copier, budget=1)
    (then,) = documents(FILES / "conformance.json")

    assert report.small_histories == 0
    assert report.possible_histories >= then["possible_histories"] > 0


def test_the_trace_of_the_reference_cluster_has_stored_copies_and_containers():
    box = "1\\\\BOX"
    cluster = clusckpt.ReferenceCluster(resources={"Web": [KEY]}, containers={"Web": [box]})
    cluster.online("Web")
    cluster.set_value("N1", KEY, "Port", 80)
    observed = cluster.trace.lines[-1].observed

    assert observed.stored == {"Web": {KEY: {KEY: {"Port": 80}}}}
    assert observed.containers == {"N1": {box: "N1"}, "N2": {box: "N2"}}
