"""The review lists the values that each possible move changes."""

import json
from unittest.mock import patch

import pytest

import clusckpt
from clusckpt.design.coverage import failover
from clusckpt.files.designs.cluster_file import dump_cluster
from clusckpt.importers.node_registries import node_of_file
from clusckpt_spec.formats.review import FailoverChange
from clusckpt_spec.readings import READINGS
from tests.support.commands import run
from tests.support.design.coverage import cases
from tests.support.design.coverage.cases import (
    DRIFT,
    advice_ids,
    cluster,
    reg_file,
    resource,
    review_json,
)

ACME = r"SOFTWARE\Acme"
APP = resource("App", "G", needs=[ACME])


@pytest.fixture
def files(tmp_path):
    """Return a function that writes a design and one export per keyword."""

    def write(design, **exports):
        path = tmp_path / "design.json"
        path.write_text(dump_cluster(design), encoding="utf-8")
        return [path, *(reg_file(tmp_path / f"{name}.reg", keys) for name, keys in exports.items())]

    return write


def changes(review):
    """Return the changed values of each move."""
    return {
        (move.group, move.source, move.target): [
            (c.key, c.value, c.now, c.then) for c in move.changes
        ]
        for move in review.failovers
    }


def test_an_uncovered_value_changes():
    """B has no checkpoint, so it starts with the other node's login mode."""
    review = clusckpt.review(cases.NO_CHECKPOINTS, *DRIFT)
    (move,) = review.failovers

    assert (move.group, move.source, move.target) == ("SQL Server (B)", "NODE2", "NODE1")
    assert move.changes == (
        FailoverChange(
            "SQL Server (B)", cases.SETTINGS_OF_B, "LoginMode", "REG_DWORD 2", "REG_DWORD 1"
        ),
    )
    assert (review.status, review.unreadable, move.unknown) == (1, (), ())


@pytest.mark.parametrize("exports", [DRIFT, DRIFT[:1], DRIFT[1:]])
def test_a_stale_passive_node_is_no_finding(exports):
    """The restore replaces the stale value, whichever nodes were exported."""
    review = clusckpt.review(cases.HEALTHY, *exports, fail_on="advice")

    assert changes(review) == {("SQL Server (B)", "NODE2", "NODE1"): []}
    assert (review.status, review.advice, review.unreadable) == (0, (), ())


@pytest.mark.parametrize("reading", READINGS)
def test_every_reading_shows_an_uncovered_change(reading):
    """No reading of the documents moves a key that the group does not checkpoint."""
    review = clusckpt.review(cases.OTHER_GROUP, *DRIFT, reading=reading)

    assert changes(review)["SQL Server (B)", "NODE2", "NODE1"]


def test_another_group_restores_over_the_application():
    """A's move restores its old copy of B's key on B's node."""
    review = clusckpt.review(cases.OTHER_GROUP, *DRIFT)

    assert changes(review)["SQL Server (A)", "NODE1", "NODE2"] == [
        (cases.SETTINGS_OF_B, "LoginMode", "REG_DWORD 2", "REG_DWORD 1")
    ]


def test_only_the_uncovered_part_of_a_key_changes(files):
    """Added keys and removed values count; the case of a key does not."""
    design = cluster(resource("App", "G", rf"{ACME}\Kept", needs=[ACME]))
    old = {ACME: {"Gone": "x"}, rf"{ACME}\Kept": {"Mode": "new"}}
    new = {ACME.upper(): {}, rf"{ACME}\Kept": {"Mode": "stale"}, rf"{ACME}\Extra": {}}

    assert changes(clusckpt.review(files(design, N1=old, N2=new))) == {
        ("G", "N1", "N2"): [
            (ACME, "Gone", 'REG_SZ "x"', "no such value"),
            (rf"{ACME}\Extra", "", "no such key", "present"),
        ]
    }


def test_moves_follow_possible_owners(files):
    """If the owner is unknown, every possible owner is a source."""
    app = resource("App", "G", needs=[ACME], possible_owners=("N1", "N3"))
    exports = {f"N{number}": {ACME: {"Mode": number}} for number in (1, 2, 3)}
    known, unknown = (
        cluster(app, nodes=tuple(exports), owners={"G": owner}) for owner in ("N3", None)
    )

    assert list(changes(clusckpt.review(files(known, **exports)))) == [("G", "N3", "N1")]
    assert list(changes(clusckpt.review(files(unknown, **exports)))) == [
        ("G", "N1", "N3"),
        ("G", "N3", "N1"),
    ]


def review_beside_known_gap(paths):
    """A needed key without a checkpoint fails the review, which would hide the status 3."""
    assert {own.id for own in clusckpt.review(paths).advice if own.is_loss} <= {
        "missing-checkpoint"
    }
    return clusckpt.review(paths, fail_on="never")


@pytest.mark.parametrize(
    ("app", "exports", "reason"),
    [
        (APP, {}, "on N2: no export contains it"),
        (APP, {"N2-a": {ACME: {}}, "N2-b": {ACME: {"X": 1}}}, "two exports of this node disagree"),
        (
            resource("App", "G", needs=[ACME], not_known=("registry_checkpoints",)),
            {"N2": {ACME: {}}},
            "may be incomplete",
        ),
    ],
)
def test_unknown_is_neither_a_finding_nor_a_pass(files, app, exports, reason):
    """Missing, partial and conflicting exports give exit status 3."""
    paths = files(cluster(app), N1={ACME: {"Mode": 1}}, **exports)
    review = review_beside_known_gap(paths)
    (move,) = review.failovers

    assert (review.status, move.changes) == (3, ())
    assert reason in move.unknown[0]


@pytest.mark.parametrize("nodes", [("N1", "N2"), ("N1",)])
@pytest.mark.parametrize(
    "app", [resource("App", "G", rf"{ACME}\Typo"), resource("App", "G", needs=[rf"{ACME}\Typo"])]
)
def test_a_key_on_no_node_is_not_compared(files, app, nodes):
    """Exports of the parent show that the checkpointed or needed key does not exist."""
    review = review_beside_known_gap(files(cluster(app), **{node: {ACME: {}} for node in nodes}))
    (move,) = review.failovers

    assert (review.status, move.compared) == (3, ())
    assert move.unknown[-1] == rf"{ACME}\Typo was found on no node, so it is not compared"


def test_an_export_of_a_subkey_is_compared_as_far_as_it_goes(files):
    """The subkey's change is reported, and the rest of the needed key is unknown."""
    part = rf"{ACME}\Part"
    exports = {"N1": {ACME: {"Mode": 1}, part: {"Port": 1}}, "N2": {part: {"Port": 2}}}
    (move,) = clusckpt.review(files(cluster(APP), **exports)).failovers

    assert [change.value for change in move.changes] == ["Port"]
    assert move.unknown == (f"{ACME} on N2: no export contains it",)


def test_exported_key_that_is_not_required_is_mentioned(files):
    """The review says how to have such a key compared."""
    review = clusckpt.review(
        files(cluster(resource("App", "G")), N1={ACME: {"A": 1}}, N2={ACME: {}})
    )

    assert (review.advice, review.failovers) == ((), ())
    assert f"No resource is known to need {ACME}" in review.assumptions[1]
    assert "N1.reg is from N1, N2.reg is from N2" in review.assumptions[0]


def test_a_file_without_a_node_name_is_reported(files):
    """The message lists the node names to use."""
    (unread,) = clusckpt.review(files(cluster(APP), settings={ACME: {}})).unreadable

    assert 'name the file after exactly one of "N1"' in unread.reason


@pytest.mark.parametrize(
    ("path", "node"),
    [
        ("node1.REG", "NODE1"),
        ("sql_Node10_2026-05-01.reg", "NODE10"),
        ("NODE1.corp.example.reg", "NODE1"),
        ("Node 1 (2).reg", "NODE1"),
        (r"C:\NODE10\node1\sql.reg", "NODE1"),
        ("NODE10/NODE1.reg", "NODE1"),
        ("dr-node1.reg", "DR-NODE1.corp.example"),
        ("NODE100.reg", None),
        ("NODE1/NODE1 vs NODE10.reg", None),
    ],
)
def test_node_is_inferred_from_file_path(path, node):
    """Names match as whole words, the file name before the folder."""
    assert node_of_file(path, ["NODE1", "NODE10", "DR-NODE1.corp.example"]) == node


def test_equal_nodes_share_one_run_with_many_roots(files):
    """Sixteen nodes and 64 roots cost one run of the model."""
    roots = [rf"{ACME}\K{number}" for number in range(64)]
    nodes = tuple(f"N{number}" for number in range(1, 17))
    exports = {node: {key: {"Mode": node == "N1"} for key in (ACME, *roots)} for node in nodes}
    design = cluster(resource("App", "G", *roots, needs=[ACME]), nodes=nodes)
    with patch.object(failover, "run_move", wraps=failover.run_move) as run_move:
        review = clusckpt.review(files(design, **exports))

    assert [len(move.changes) for move in review.failovers] == [1] * 15
    assert run_move.call_count == 1


@pytest.mark.parametrize("form", ["text", "json", "markdown", "sarif", "html"])
def test_every_format_shows_the_change(form):
    """Each format has the value, both contents and the missing checkpoint."""
    done = run("review", cases.NO_CHECKPOINTS, *DRIFT, "--format", form, "--fail-on", "advice")
    text = " ".join(done.stdout.split())

    assert done.returncode == 1
    assert all(
        part in text
        for part in ("LoginMode", "REG_DWORD 2", "REG_DWORD 1", "No checkpoint in the group")
    )


@pytest.mark.parametrize("form", ["text", "json", "markdown", "sarif", "html"])
def test_pseudonyms_hide_names_and_contents(form, tmp_path):
    """Neither the report nor the mapping file contains a value's contents."""
    key = cases.SETTINGS_OF_B
    exports = [
        reg_file(tmp_path / f"{node}.reg", {key: {}, rf"{key}\Payroll": {"Passphrase": secret}})
        for node, secret in (("NODE1", "hunter2"), ("NODE2", "swordfish"))
    ]
    names = tmp_path / "names.json"
    text = run(
        "review", cases.NO_CHECKPOINTS, *exports, "--stand-ins", names, "--format", form
    ).stdout

    assert "hidden value" in " ".join(text.split())
    for private in ("hunter2", "swordfish", "Passphrase", "Payroll", "NODE1", "MSSQL15.B"):
        assert private not in text
    assert "hunter2" not in names.read_text(encoding="utf-8")


def test_pseudonyms_keep_a_stale_node_harmless(tmp_path):
    """Pseudonyms for keys in exports match those in the design."""
    document = review_json(cases.HEALTHY, *DRIFT, "--stand-ins", tmp_path / "names.json")

    assert (advice_ids(document), len(document["failovers"])) == ([], 1)


def test_damaged_hashes_are_refused(tmp_path):
    """The error names the property."""
    path = tmp_path / "design.json"
    path.write_text(json.dumps(json.loads(cases.HEALTHY.read_bytes()) | {"RegistryHashes": [{}]}))
    done = run("review", path)

    assert done.returncode == 2
    assert "damaged RegistryHashes" in done.stderr


def test_a_name_that_is_not_valid_unicode_is_unreadable(files, tmp_path):
    """The registry allows lone surrogates in names."""
    paths = files(cluster(APP), N1={ACME: {"~": 1}}, N2={ACME: {}})
    paths[1].write_bytes(paths[1].read_bytes().replace(b"~\x00", b"\x00\xd8"))

    done = run("review", *paths, "--stand-ins", tmp_path / "names")

    assert done.returncode == 3
