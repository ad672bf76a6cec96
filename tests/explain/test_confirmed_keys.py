"""A changing command names only confirmed keys, and never does what `review` warns against."""

import re
from importlib import resources
from itertools import product
from pathlib import Path

import pytest
from msgspec.structs import replace

from clusckpt.design.advice import ALL_ADVICE, places_of_advice
from clusckpt.design.advice.definitions import example_design
from clusckpt.design.plans import physical_key
from clusckpt.design.review.inputs.review_input import read_design
from clusckpt.explain.objections import NEVER_CHECKPOINTED
from clusckpt.files.designs.cluster_file import dump_cluster
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from tests.support.explain.confirmed_keys import (
    BIRCH,
    BOUND,
    EXPORTS,
    LEDGER,
    SERVICE,
    STOPPED,
    UNLISTED,
    changes,
)
from tests.support.explain.printed_plans import PROVIDER, VIEW, printed
from tests.support.samples import matching

INCIDENTS = Path(str(resources.files("clusckpt").joinpath("data", "incidents")))
DATABASE = r"Cluster\Resources\0a1b\Parameters"
WARNINGS = [advice for advice in ALL_ADVICE if advice.level == "warning"]
HISTORIES = (
    BOUND,
    f"{BOUND} --on-list yes",
    UNLISTED,
    STOPPED,
    "--online no --then reboot --on-list yes",
    "--online yes --then failover --starts yes",
    "--on-owner no --then failover --starts yes",
    "--online yes --then start --recreated yes --starts yes",
    "--online yes --then failover --restore-failed yes --starts yes",
    "--online yes --then other-service --starts yes",
)
KEYS = ("", LEDGER, rf"{LEDGER}\Sub", r"SOFTWARE\Birch", r"Software\Acme", SERVICE, DATABASE)
FILES = ((), (BIRCH,), (VIEW,), (PROVIDER,), (EXPORTS,))
COMBINATIONS = list(product(HISTORIES, KEYS, ("", "Ledger", "Stock", "SQL"), FILES))


def ask(options, key="", service="", files=()):
    """Return the JSON result."""
    paths = (word for path in files for word in ("--file", path))
    return printed(*options.split(), "--key", key, "--service", service, *paths)


def named(answer, parameter):
    """Return the arguments of a parameter that are not placeholders."""
    text = "\n".join(changes(answer)).replace(
        "Checkpoint | Where-Object Name -eq", "Checkpoint -CheckpointName"
    )
    return re.findall(rf"-{parameter} '(?:HKLM:\\)?([^']*)'", text)


def normalized(key):
    """Ignore the case and the view."""
    return key.upper().replace("\\WOW6432NODE", "") + "\\"


def write(folder, design):
    """Return the path of a file with the design."""
    path = folder / "design.json"
    path.write_text(dump_cluster(design), encoding="utf-8")
    return path


def test_the_only_checkpoint_is_not_assumed_to_hold_the_setting():
    """The result asks for the key instead."""
    answer = ask(f"--setting pw {BOUND}", files=[BIRCH])

    assert changes(answer) == []
    assert "Which registry key holds the setting? (--key)" in answer["question"]


def test_a_design_that_lacks_the_key_rules_out_a_restore():
    """The file outranks the assumption that the key is listed."""
    options = "--setting Port --online no --then start --starts yes"
    answer = ask(options, r"HKLM\SOFTWARE\Other", files=[BIRCH])

    assert answer["happened"][0].startswith("No checkpoint covers this key")
    assert (answer["causes"], changes(answer)) == ([], [])


def test_a_group_without_checkpoints_rules_out_a_restore():
    """That holds for any key."""
    answer = ask(STOPPED, "", "Stock", [BIRCH])

    assert answer["happened"][0].startswith("The service's group has no checkpoint")
    assert changes(answer) == []


@pytest.mark.parametrize(("service", "path"), [("Other", BIRCH), ("", EXPORTS / "N1.reg")])
def test_files_that_do_not_describe_the_service_rule_out_nothing(service, path):
    """The checkpoint may be one that they omit."""
    assert ask(STOPPED, r"SOFTWARE\Other", service, [path])["causes"] == ["changed while stopped"]


@pytest.mark.parametrize("key", [DATABASE, f"0.{DATABASE}", "cluster"])
@pytest.mark.parametrize("history", [UNLISTED, STOPPED, f"{STOPPED} --on-list yes"])
def test_the_cluster_database_is_never_checkpointed_or_edited(key, history):
    """That holds whether or not it is on the checkpoint list."""
    answer = ask(f"--setting X {history}", f"HKLM\\{key}")

    assert changes(answer) == []
    assert "Never checkpoint the cluster database, and never edit it" in str(answer)


@pytest.mark.parametrize(
    ("options", "key", "files", "removes"),
    [
        (BOUND, LEDGER, [BIRCH], True),
        (f"{BOUND} --on-list yes", LEDGER, [], True),
        (BOUND, LEDGER, [], False),
        (BOUND, "", [EXPORTS], False),
        (f"{BOUND} --on-list yes", "", [BIRCH], False),
        (f"{BOUND} --on-list yes", r"SOFTWARE\Other", [BIRCH], False),
    ],
)
def test_permanent_removal_needs_a_confirmed_checkpoint(options, key, files, removes):
    """The key must be known, and be listed according to an uncontradicted option or file."""
    assert ("Remove-ClusterCheckpoint" in str(changes(ask(options, key, "", files)))) is removes


def test_a_required_checkpoint_is_not_removed(tmp_path):
    """`review` would report it as missing."""
    design = example_design(LEDGER)
    needy = replace(design.resources[0], required_keys=(RegistryCheckpoint(LEDGER),))
    answer = ask(BOUND, LEDGER, files=[write(tmp_path, replace(design, resources=(needy,)))])

    assert changes(answer) == []
    assert "(missing-checkpoint)" in answer["now"][-1]["text"]


def test_an_unknown_view_is_not_assumed_to_be_32_bit(tmp_path):
    """The checkpoint may or may not cover the key."""
    design = example_design(r"Software\Acme")
    design = replace(design, resources=(replace(design.resources[0], not_known=("view",)),))
    answer = ask(STOPPED, r"Software\Wow6432Node\Acme", "Service", [write(tmp_path, design)])

    assert "<KEY AS IT IS LISTED>" in str(changes(answer))
    assert named(answer, "CheckpointName") == []


@pytest.mark.parametrize("key", [LEDGER, rf"{LEDGER}\Sub"])
def test_no_checkpoint_is_added_that_collides(key):
    """Ledger, in another group, checkpoints an overlapping key."""
    answer = ask(UNLISTED, key, "Stock", [BIRCH])

    assert changes(answer) == []
    assert "collide with that of Ledger" in answer["now"][-1]["text"]


@pytest.mark.long(keep=["23"])
@pytest.mark.parametrize("stride", [23, 11])
def test_changing_commands_name_only_confirmed_keys(stride):
    """Every key in a changing command is the given key, or a listed checkpoint that covers it."""
    checked = set()
    for history, key, service, files in COMBINATIONS[::stride]:
        answer, case = ask(history, key, service, files), (history, key, service, files)
        resources_ = read_design(files).cluster.resources if files else ()
        listed = {normalized(e.key) for r in resources_ for e in r.registry_checkpoints}
        given = {normalized(key)} if key else set()
        covering = {root for root in listed if key and normalized(key).startswith(root)}
        allowed = {"LiteralPath": given, "CheckpointName": covering}
        for parameter, keys in (allowed | {"RegistryCheckpoint": given | covering}).items():
            assert set(map(normalized, named(answer, parameter))) <= keys, case
            checked |= {parameter} if named(answer, parameter) else set()
        assert key or set(named(answer, "ResourceName")) <= {service}, case
        for added in named(answer, "RegistryCheckpoint"):
            assert not places_of_advice(example_design(added), WARNINGS), case

    assert checked == {"LiteralPath", "CheckpointName", "RegistryCheckpoint"}


@pytest.mark.parametrize(
    "advice",
    [advice for advice in WARNINGS if advice.example.resources[0].registry_checkpoints],
    ids=lambda advice: advice.id,
)
def test_checkpoint_with_a_warning_is_neither_added_nor_lost(tmp_path, advice):
    """A repair puts back what it removes, or says why not. It adds only a missing checkpoint."""
    design = advice.example
    (place, *_) = places_of_advice(design)[advice.id]
    resource, key = place.resource, physical_key(place.entry.key, place.entry.view)
    others = tuple(entry for entry in resource.registry_checkpoints if entry != place.entry)
    without = replace(resource, registry_checkpoints=others)
    unlisted = tuple(without if known == resource else known for known in design.resources)
    for history, before in ((STOPPED, design), (UNLISTED, replace(design, resources=unlisted))):
        answer = ask(history, key, resource.name, [write(tmp_path, before)])
        is_missing = history == UNLISTED and advice.id in {"uncovered-key", "sibling-key-missing"}
        removed = named(answer, "CheckpointName")
        if advice in NEVER_CHECKPOINTED and removed:
            assert "Remove the checkpoint permanently, because" in str(answer["now"])
            removed = []

        assert named(answer, "RegistryCheckpoint") == ([key] if is_missing else removed)


@pytest.mark.long(keep=["rc1*"])
@pytest.mark.parametrize("trace", matching(INCIDENTS, "*.jsonl"), ids=lambda path: path.stem)
def test_trace_repair_adds_no_checkpoint_with_a_warning(trace):
    """`check` prints the same repair."""
    answer = printed("It is gone.", "--file", trace)

    for added in {*named(answer, "RegistryCheckpoint")} - {*named(answer, "CheckpointName")}:
        assert not places_of_advice(example_design(added), WARNINGS, whole=False)
    assert "HKLM:\\CLUSTER" not in "".join(changes(answer)).upper()


def test_the_root_key_of_a_service_is_kept_with_a_warning():
    """The repair is for a setting. Whether to remove the checkpoint is left to the user."""
    answer = printed("--file", INCIDENTS / "rc01-service-root-key.jsonl")
    cmdlets = [command.split("| ")[-1].split()[0] for command in changes(answer)]

    assert cmdlets == [
        "Remove-ClusterCheckpoint",
        "Set-ItemProperty",
        "Add-ClusterCheckpoint",
        "Start-ClusterResource",
    ]
    assert "(service-root-key)" in str(answer["now"])


@pytest.mark.parametrize("option", [("--setting", "Port"), ("--key", LEDGER)])
def test_a_trace_confirms_nothing_about_another_setting(option):
    """It loses the value Start of an Exchange service."""
    trace = INCIDENTS / "rc01-service-root-key.jsonl"

    assert "Exchange" not in str(changes(printed(*STOPPED.split(), *option, "--file", trace)))
