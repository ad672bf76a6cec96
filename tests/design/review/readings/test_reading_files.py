"""A review uses a setting of a reading file, or says that it does not."""

from dataclasses import replace

import pytest

import clusckpt
from clusckpt_spec.ambiguities import AMBIGUITIES
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED
from tests.support.model.choice_histories import ACME, reading_with

NODES = ("N1", "N2")
SUBKEY = f"{ACME}\\Sub"
SETTINGS = [
    *(f"{name} {choice.name}" for name, entry in AMBIGUITIES.items() for choice in entry.choices),
    *("exclude-keys", "ignore-subkeys", "most-checkpoints", "restore-same-node"),
]


def design(*roots, required=()):
    resources = [
        Resource(
            name,
            f"G{name}",
            possible_owners=NODES,
            registry_checkpoints=(RegistryCheckpoint(root),),
            required_keys=tuple(map(RegistryCheckpoint, required)),
        )
        for name, root in zip("AB", roots, strict=False)
    ]
    groups = [Group(r.group, node) for r, node in zip(resources, NODES, strict=False)]
    return Cluster(CLUSTER_FORMAT, NODES, tuple(groups), tuple(resources))


@pytest.mark.long(keep=["*-only", "*-kinds", "*-online", "A37 all-*"])
@pytest.mark.parametrize("setting", SETTINGS)
def test_a_finding_has_a_witness_or_a_note_that_there_is_none(setting):
    report = clusckpt.review(design(ACME, SUBKEY), reading=reading_with(setting), witness=True)

    assert not report.errors
    assert bool(report.findings[0].witness) != ("No witness was found" in str(report))


@pytest.mark.parametrize(
    ("setting", "is_named"), [("A23 refused", True), ("exclude-keys", True), ("A17 success", False)]
)
def test_an_ignored_setting_is_named_if_it_could_change_a_finding(setting, is_named):
    report = clusckpt.review(design(ACME, ACME), reading=reading_with(setting))

    assert any(setting in caution for caution in report.cautions) == is_named


def test_a_built_in_reading_gets_no_such_note():
    for reading in READINGS.values():
        assert not clusckpt.review(design(ACME), reading=reading).cautions


@pytest.mark.parametrize("setting", ["exclude-keys", "ignore-subkeys"])
@pytest.mark.parametrize(("key", "is_missing"), [(SUBKEY, True), (ACME, False)])
def test_a_required_key_that_the_product_leaves_out_lacks_a_checkpoint(setting, key, is_missing):
    def has_warning(reading):
        report = clusckpt.review(design(ACME, required=[key]), reading=reading)
        return "a checkpoint is missing" in str(report)

    assert has_warning(reading_with(setting)) == is_missing
    assert not has_warning(replace(WINDOWS_OBSERVED, name="mine"))
