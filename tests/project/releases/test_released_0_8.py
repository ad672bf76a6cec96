"""Programs and stored files from version 0.8.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import json
import runpy
import subprocess
import sys
from pathlib import Path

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

FILES = RELEASED / "0.8.0"
COPIERS = runpy.run_path(str(FILES / "copiers.py"))
Mine, WithoutSubkeys = COPIERS["Mine"], COPIERS["WithoutSubkeys"]
KEY = "Software\\Acme"


@in_folder
@pytest.mark.parametrize(
    ("stored", "logs"),
    [
        ("check.json", ["header", "N1", "N2"]),
        ("check-instances.json", ["trace-instances", "trace-start"]),
    ],
)
def test_logs_of_loggers_and_instances_keep_their_fields(stored, logs):
    paths = [f"0.8.0/{name}.jsonl" for name in logs]
    now = as_json(clusckpt.check(*paths, reading="windows-observed", strict=True))
    (then,) = documents(FILES / stored)
    prose = PROSE | {"advice"}
    if stored == "check-instances.json":
        # Before 0.15.0, a write of another value during the start hid that the restore was tested.
        basis = then["traces"][1]["rests_on"]
        restore = "CKPT-KB-RESTORE-AT-ONLINE", "CKPT-RESTORE-BEFORE-ONLINE"
        basis["rules"] = sorted((*basis["rules"], *restore))

    assert has_all(without_prose(now, prose), without_prose(then, prose))


@in_folder
def test_a_review_names_the_collision_that_preferred_owners_avoid():
    status = run("clusckpt review 0.8.0/cluster.yaml --fail N1 --format json --output now.json")
    (now,), (then,) = documents(Path("now.json")), documents(FILES / "review.json")

    assert status == 1
    assert has_all(by_fingerprint(now["findings"]), by_fingerprint(then["findings"]))
    assert has_all(now["failures"], then["failures"])


@in_folder
def test_a_repair_by_owners_names_the_node_that_a_group_moves_to():
    run("clusckpt review 0.8.0/owners.yaml --repair owners --format json --output now.json")
    (now,), (then,) = documents(Path("now.json")), documents(FILES / "review-owners.json")

    assert has_all(by_fingerprint(now["findings"]), by_fingerprint(then["findings"]))
    for report in now, then:
        (finding,) = report["findings"]
        (moved,) = (change for change in finding["repair"]["owners"] if "owner" in change)
        assert moved["owner"] in moved["after"]


@in_folder
def test_a_query_names_the_nodes_and_resources_of_a_design():
    status = run(
        "clusckpt prove --invariant 0.8.0/questions.py --design 0.8.0/cluster.yaml"
        " --counterexamples found --format json --output now.json"
    )
    ((now,),), ((then,),) = documents(Path("now.json")), documents(FILES / "queries.json")

    assert status == 1
    assert has_all(now, {name: then[name] for name in ("name", "reading", "verdict", "trace")})
    assert [name for name in then if type(now.get(name)) is not type(then[name])] == []


def test_the_reference_cluster_is_used_as_it_was():
    cluster = clusckpt.ReferenceCluster(
        nodes=["N0", "N1"], resources={"A0": [KEY], "A1": [KEY]}, owners={"A1": "N1"}
    )
    for number in 0, 1:
        cluster.online(f"A{number}")
        cluster.set_value(f"N{number}", KEY, "data", number)
    cluster.crash("N1")
    with pytest.raises(clusckpt.CallRefused):
        cluster.delete_resource("A0")

    assert (cluster.state("A1"), cluster.owner("A1")) == ("Online", "N0")
    assert cluster.read_key("N0", KEY) == {"data": 1}
    assert cluster.checkpoints("A0") == [KEY]
    assert cluster.stored_copy("A0", KEY) == {KEY: {"data": 1}}
    assert cluster.snapshot.owner_of("A1") == "N0"
    assert clusckpt.check(cluster.trace, reading="mscs-page").passed


def test_a_memory_copier_conforms_with_a_function_as_an_exclusion():
    asked = []

    def excludes(key, name, value):
        asked.append((key, name, value))
        return isinstance(value, str)

    report = clusckpt.conform(Mine, budget=5, exclude=["unknown-types", excludes])

    assert report.passed
    assert "unknown-types" in report.excluded_inputs
    assert not report.without_subkeys
    assert asked


def test_a_stored_regression_test_fails_until_the_class_is_fixed(
    checkpoint_oracle, checkpoint_cluster
):
    (report,) = documents(FILES / "conformance.json")
    (finding,) = report["findings"]
    names = {"WithoutSubkeys": Mine}
    exec("\n".join(finding["regression_test"]), names)  # noqa: S102 - a stored file
    names["test_regression"](checkpoint_oracle, checkpoint_cluster)
    names["WithoutSubkeys"] = WithoutSubkeys

    with checkpoint_oracle.breaks(finding["rule"]):
        names["test_regression"](checkpoint_oracle, checkpoint_cluster)


def test_watch_returns_the_object_and_records_create_key(checkpoint_oracle):
    system = checkpoint_oracle.watch(Mine)
    system.online("SQL")
    system.create_key("N1", f"{KEY}\\Empty")
    system.move("G", "N2")
    now = [json.loads(line) for line in checkpoint_oracle.text().splitlines()]

    assert type(system) is Mine
    assert system.list_subkeys("N2", KEY) == ["Empty"]
    assert has_all(now, documents(FILES / "trace-watched.jsonl"))


def test_a_copier_answers_list_subkeys_as_an_adapter():
    requests = documents(FILES / "adapter.jsonl")[::2]
    done = subprocess.run(  # noqa: S603
        [sys.executable, FILES / "copiers.py"],
        input="".join(f"{json.dumps(request)}\n" for request in requests),
        capture_output=True,
        encoding="utf-8",
        check=True,
    )
    first, *now = map(json.loads, done.stdout.splitlines())
    before, *then = documents(FILES / "adapter.jsonl")[1::2]

    assert set(first["result"]["calls"]) >= set(before["result"]["calls"])
    assert has_all(now, then)
