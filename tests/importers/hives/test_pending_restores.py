"""Test the prediction of restores from stored copies, live exports and a cluster database."""

from dataclasses import replace
from pathlib import Path

import pytest

from clusckpt.importers.facts import ExportedKey, Facts, ResourceFacts, Unread
from clusckpt.importers.hives import READERS
from clusckpt.importers.hives.pending_restores import (
    Differences,
    Restore,
    Restores,
    change_rows,
    compare_trees,
    predict_restores,
)
from clusckpt.importers.reader import FileContents
from clusckpt_model.registry import EMPTY_KEY, put_key, value_of
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from tests.support.hives.key_management import FOLDER, key_management_files
from tests.support.samples import matching

SAVED = put_key(EMPTY_KEY, ("New",), EMPTY_KEY.with_value(value_of("Port", 80)))
LIVE = put_key(EMPTY_KEY, ("Old", "Older"), EMPTY_KEY.with_value(value_of("Port", 81)))
CHECKPOINT = ExportedKey(SAVED, resource="id-1", number="00000001", file="id-1/00000001.CPT")
THERE = ExportedKey(LIVE, key=("Software", "Acme"), file="N1.reg")
DATABASE = Facts(
    resources=(
        ResourceFacts(
            "Web",
            "ID-1",
            registry_checkpoints=(RegistryCheckpoint(r"SOFTWARE\Acme"),),
            checkpoint_numbers=("00000001",),
        ),
    )
)


def read(path: Path) -> Facts:
    """Return the facts that the matching reader finds in a file."""
    contents = FileContents(str(path), path.read_bytes())
    [reader] = [reader for reader in READERS if reader.recognises(contents)]
    return reader.read(contents)


def test_committed_files_match_their_generator() -> None:
    found = {
        path.relative_to(FOLDER).as_posix() for path in matching(FOLDER, "**/*") if path.is_file()
    }

    assert found == set(key_management_files())
    for name, content in key_management_files().items():
        assert (FOLDER / name).read_bytes() == content


def test_hive_and_export_agree() -> None:
    """The cluster database gives the same facts as a hive and as a `.reg` file."""
    assert read(FOLDER / "CLUSDB") == read(FOLDER / "cluster.reg")


def test_restore_overwrites_other_instance_in_shared_key() -> None:
    """When B comes online on N1, it replaces A's data in the key that both checkpoint."""
    found = predict_restores(read(path) for path in matching(FOLDER, "**/*") if path.is_file())
    [restore] = found.compared
    shared = r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider"
    vaults = [f'REG_SZ "https://vault-{instance}.example/"' for instance in "ab"]

    assert restore.resource == "SQL Server (B)"
    assert found.uncompared == ()
    assert list(change_rows(restore)) == [
        (rf"{shared}\Keys\MasterB", "", "no such key", "created"),
        (rf"{shared}\Keys\MasterA", "", "there", "deleted"),
        (shared, "Vault", *vaults),
        (rf"{shared}\Keys\MasterA", "Credential", 'REG_SZ "Key of A"', "no such value"),
        (rf"{shared}\Keys\MasterB", "Credential", "no such value", 'REG_SZ "Key of B"'),
    ]


def test_created_and_deleted_keys_are_reported_once() -> None:
    """A created or deleted subtree is reported once, along with each of its values."""
    found = compare_trees(LIVE, SAVED)

    assert (found.created, found.deleted) == ((("New",),), (("Old",),))
    assert [(one.key, one.name) for one in found.values] == [
        (("New",), "Port"),
        (("Old", "Older"), "Port"),
    ]


def test_case_only_differences_are_not_overwrites() -> None:
    other = put_key(EMPTY_KEY, ("NEW",), EMPTY_KEY.with_value(value_of("PORT", 80)))

    assert compare_trees(other, SAVED) == Differences((), (), ())


@pytest.mark.parametrize("root", [("Software", "Acme"), ("SOFTWARE",), ()])
def test_export_of_key_or_ancestor_supplies_live_values(root: tuple[str, ...]) -> None:
    tree = put_key(EMPTY_KEY, ("Software", "Acme")[len(root) :], LIVE)
    found = predict_restores(
        [DATABASE, Facts(keys=(CHECKPOINT, ExportedKey(tree, root, file="N1.reg")))]
    )
    expected = Restore("Web", r"SOFTWARE\Acme", "N1.reg", compare_trees(LIVE, SAVED))

    assert found == Restores((expected,), ())


def test_checkpoint_is_compared_with_every_node() -> None:
    other = replace(THERE, tree=SAVED, file="N2.reg")
    found = predict_restores([DATABASE, Facts(keys=(CHECKPOINT, THERE, other))])

    assert [(one.live, bool(one.differences.values)) for one in found.compared] == [
        ("N1.reg", True),
        ("N2.reg", False),
    ]


def test_restore_creates_missing_key() -> None:
    """If an export of a key above shows that the node has no such key, the restore creates it."""
    above = ExportedKey(EMPTY_KEY, key=("Software",), whole=False)
    [restore] = predict_restores([DATABASE, Facts(keys=(CHECKPOINT, above))]).compared

    assert restore == Restore("Web", r"SOFTWARE\Acme", "", compare_trees(None, SAVED), whole=False)
    assert restore.differences.created == ((),)


@pytest.mark.parametrize(
    ("files", "resource", "key"),
    [
        ([Facts(keys=(CHECKPOINT, THERE))], "id-1", r"Software\Acme"),
        ([Facts(keys=(CHECKPOINT, replace(THERE, key=None)))], "id-1", ""),
        ([DATABASE, Facts(keys=(CHECKPOINT, replace(THERE, key=None)))], "Web", r"SOFTWARE\Acme"),
    ],
)
def test_single_checkpoint_and_key_are_assumed_to_match(
    files: list[Facts], resource: str, key: str
) -> None:
    """One checkpoint and one live key are paired, and the assumption is reported."""
    expected = Restore(resource, key, "N1.reg", compare_trees(LIVE, SAVED), assumed=True)

    assert predict_restores(files) == Restores((expected,), ())


@pytest.mark.parametrize(
    ("files", "reason"),
    [
        (
            [Facts(keys=(CHECKPOINT, THERE, THERE))],
            (
                "the key of this stored copy is unknown, because no cluster database in the input "
                "lists it"
            ),
        ),
        (
            [DATABASE, Facts(keys=(CHECKPOINT, replace(THERE, key=("Software", "Other"))))],
            (
                "the input has no export of this key from a node; run on the node: reg export "
                r"HKLM\SOFTWARE\Acme FILE"
            ),
        ),
    ],
)
def test_unmatched_checkpoint_and_key_are_not_compared(files: list[Facts], reason: str) -> None:
    """A checkpoint is not compared with a possibly different key; both files are reported."""
    unused = Unread(
        None, "N1.reg", "none of the stored copies in the input is for a key in this file"
    )

    assert predict_restores(files) == Restores(
        (), (Unread(None, "id-1/00000001.CPT", reason), unused)
    )
