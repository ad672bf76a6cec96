"""`--stand-ins` with an existing mapping file, and with input that it cannot hide."""

import json
from pathlib import Path

import pytest

from clusckpt.design.advice.definitions import example_design
from clusckpt.files.designs.cluster_file import dump_cluster
from tests.support.cli.private_inputs import SQL
from tests.support.commands import run
from tests.support.messages import assert_facts

EXAMPLES = Path(__file__).parents[3] / "docs" / "examples"
LOST = EXAMPLES / "lost-change.jsonl"


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def with_mapping(names, *command):
    mapping = {"format": "clusckpt-stand-ins/1", **names}
    Path("names.json").write_text(json.dumps(mapping), encoding="utf-8")
    return run(*command, "--stand-ins", "names.json")


def design(*keys, **fields):
    Path("design.json").write_text(dump_cluster(example_design(*keys, **fields)), encoding="utf-8")
    return "design.json"


@pytest.mark.parametrize(("subkey", "status"), [("MSSQLServer", 0), ("Replication", 2)])
def test_an_old_pseudonym_is_refused_only_if_it_changes_the_result(subkey, status):
    """Early releases hid the name by which a resource without a type is known as an instance."""
    path = design(rf"{SQL}\MSSQL15.FIN\{subkey}", type="", instances=("SQL Server (FIN)",))

    done = with_mapping({"resources": {"SQL Server (FIN)": "Resource7"}}, "review", path)

    assert done.returncode == status
    assert ("use a new file" in done.stderr) if status else ("Resource7" in done.stdout)


@pytest.mark.parametrize(
    ("keys", "status"),
    [
        ({"Acme": "Key1", "Other": "key1"}, 2),
        ({"Acme": "Key1", "ACME": "Key2"}, 2),
        ({"Acme": "Key1", "Absent": "Key1"}, 0),
        ({"Acme": "Key2"}, 0),
    ],
    ids=["joins", "splits", "joins other names", "has a gap"],
)
def test_a_mapping_must_neither_join_nor_split_the_names_of_the_input(keys, status):
    path = design(r"Software\Acme", r"Software\Other", r"Software\ACME\Port")

    done = with_mapping({"keys": keys}, "export", path, "--to", "cluster")

    assert (done.returncode, "use a new file" in done.stderr) == (status, bool(status))


@pytest.mark.parametrize("form", ["text", "json", "junit", "html"])
def test_an_unreadable_trace_hides_neither_a_violation_nor_its_own_place(form):
    header = LOST.read_text("utf-8").splitlines()[0]
    line = '{"call": "NodeCrash", "node": "Secret"}'
    Path("secret.jsonl").write_text(f"{header}\n{line}\n", encoding="utf-8")

    done = with_mapping({}, "check", LOST, "secret.jsonl", "--format", form)

    assert done.returncode == 2
    assert_facts(done.stdout, "file1", "CKPT-")
    assert "file2" in done.stdout
    assert "secret" not in done.stdout.lower()
    assert_facts(done.stderr, "secret.jsonl:2", "without --stand-ins")
    assert "Secret" not in done.stderr


@pytest.mark.parametrize(
    ("command", "method", "mutant"),
    [
        (("check", LOST), "_content", lambda *_: 1),
        (("review", EXAMPLES / "cluster.yaml"), "key", lambda _, key: rf"Software\K{len(key)}"),
    ],
    ids=["check", "review"],
)
def test_pseudonyms_that_would_change_the_status_are_refused(command, method, mutant, monkeypatch):
    monkeypatch.setattr(f"clusckpt.files.pseudonyms.Pseudonyms.{method}", mutant)

    done = with_mapping({}, *command)

    assert (done.returncode, done.stdout) == (2, "")
    assert "without --stand-ins" in done.stderr


def test_a_mapping_in_the_reviewed_folder_is_not_input():
    design(r"Software\Acme")

    assert with_mapping({}, "review", ".").returncode == 0
