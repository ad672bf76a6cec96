"""Test which lists in a file count as complete."""

import json

import pytest

from clusckpt.importers.detection import read_contents
from clusckpt.importers.facts import ALL_KINDS, NO_KINDS, Facts, Kinds
from clusckpt.importers.reader import FileContents
from clusckpt_model.state import CheckpointKind
from tests.support.messages import assert_facts

CRYPTO = frozenset({CheckpointKind.CRYPTO})
TABLE = """
Resource  Name                Type  Key
--------  ----                ----  ---
A         software\\x
B         software\\y
"""
RESOURCES = """PS C:\\> Get-ClusterResource

Name  State   OwnerGroup  ResourceType
----  -----   ----------  ------------
A     Online  G           SQL Server
B     Online  H           SQL Server
C     Online  G           IP Address

"""


def read(text: str) -> Facts:
    """Return the facts from the file `a`."""
    return read_contents(FileContents("a", text.encode()))


def whole(facts: Facts) -> dict[str, Kinds]:
    """Return the kinds of checkpoints whose lists are complete, by resource."""
    found: dict[str, Kinds] = {}
    for one in facts.resources:
        found[one.name] = found.get(one.name, facts.whole) | one.whole
    return found


def test_unfiltered_list_is_complete_for_all_resources() -> None:
    """After a command without arguments, a resource that is not listed has no checkpoints."""
    facts = read(f"{RESOURCES}PS C:\\> Get-ClusterCheckpoint\n{TABLE}\nPS C:\\> ")

    assert whole(facts) == {"A": ALL_KINDS, "B": ALL_KINDS, "C": ALL_KINDS}
    assert (facts.every_resource, facts.every_group, facts.nodes) == (True, False, None)
    assert facts.assumed == ()


@pytest.mark.parametrize("asked", ["A, B", "-ResourceName A, B, D"])
def test_list_is_complete_for_named_resources(asked: str) -> None:
    """A list for named resources is complete for them, including one without rows."""
    facts = read(f"{RESOURCES}PS C:\\> Get-ClusterCheckpoint {asked}\n{TABLE}")

    assert facts.whole == NO_KINDS
    assert {name for name, kinds in whole(facts).items() if kinds} == set("ABD") & set(asked)


def test_group_list_is_complete_for_its_resources() -> None:
    command = "Get-ClusterGroup G | Get-ClusterResource | Get-ClusterCheckpoint"
    row_of_b = "B         software\\y\n"
    facts = read(f"{RESOURCES}PS C:\\> {command}\n{TABLE.replace(row_of_b, '')}")

    assert whole(facts) == {"A": ALL_KINDS, "B": NO_KINDS, "C": ALL_KINDS}


@pytest.mark.parametrize(
    ("output", "kinds"),
    [
        ("PS C:\\> Get-ClusterCheckpoint\nPS C:\\> ", ALL_KINDS),
        ("PS C:\\> Get-ClusterCheckpoint -CryptoCheckpoint\n\n\nPS C:\\> cls", CRYPTO),
        ("PS C:\\> Get-ClusterCheckpoint\n", NO_KINDS),
        ("PS C:\\> Get-ClusterCheckpoint | Export-Csv a.csv\nPS C:\\> ", NO_KINDS),
        ("PS C:\\> $all = Get-ClusterCheckpoint\nPS C:\\> ", NO_KINDS),
        ("PS C:\\> Get-ClusterCheckpoint\nThe cluster does not answer.\nPS C:\\> ", NO_KINDS),
        ('PS C:\\> Get-ClusterCheckpoint\n>> TerminatingError(): "x"\nPS C:\\> ', NO_KINDS),
        ('PS>Get-ClusterCheckpoint\nPS>TerminatingError(Get-Cluster): "x"\nPS C:\\> ', NO_KINDS),
        ("PS C:\\> Get-ClusterCheckpoint\nA    B\n---  ---\na    b\n\nPS C:\\> ", NO_KINDS),
        ("Get-ClusterCheckpoint\nPS C:\\> ", NO_KINDS),
    ],
)
def test_empty_output_before_prompt_means_no_checkpoints(output: str, kinds: Kinds) -> None:
    assert read(f"{RESOURCES}{output}").whole == kinds


@pytest.mark.parametrize(
    "text",
    [
        "Get-ClusterCheckpoint : The cluster service is not running.",
        "    + CategoryInfo          : NotSpecified: (:) [], ClusterCmdletException",
        "...",
        "[snip]",
        "^C",
        "*** 12 lines omitted ***",
        "<Ausgabe gekürzt>",
        "C         its row  software\\z is out of line",
    ],
)
def test_error_or_gap_makes_list_incomplete(text: str) -> None:
    """The rows are kept, but the list is not complete."""
    facts = read(f"PS C:\\> Get-ClusterCheckpoint\n{TABLE}\n{text}\nPS C:\\> ")

    assert [one.name for one in facts.resources] == ["A", "B"]
    assert facts.whole == facts.resources[0].whole == NO_KINDS
    assert read(f"PS C:\\> Get-ClusterCheckpoint\n{TABLE}\nThat was it.\n").whole == ALL_KINDS


def test_truncated_row_affects_only_its_resource() -> None:
    """A resource with a truncated checkpoint is kept, and only its list is incomplete."""
    row = "C         Microsoft Enha...         K"
    facts = read(f"PS C:\\> Get-ClusterCheckpoint\n{TABLE}{row}\n")

    assert whole(facts) == {"A": ALL_KINDS, "B": ALL_KINDS, "C": ALL_KINDS - CRYPTO}
    assert facts.whole == ALL_KINDS - CRYPTO
    assert whole(read(f"{TABLE}C...      software\\z\n")) == {"A": CRYPTO, "B": CRYPTO}


def test_list_without_command_is_assumed_complete() -> None:
    several, one = read(TABLE), read(TABLE.replace("B    ", "A    "))
    said = "no command is shown, so these lists are assumed to be complete"

    assert (several.whole, one.whole, whole(one)) == (ALL_KINDS, NO_KINDS, {"A": ALL_KINDS})
    assert several.assumed == (f"a:4: {said}: checkpoints",)
    assert one.assumed == (f'a:4: {said}: checkpoints of "A"',)


def test_export_script_output_is_complete() -> None:
    """An empty list means none in the script's output, but not in other files."""
    design: dict[str, list[object]] = {
        "Nodes": [{"Name": "N1", "State": "Up"}],
        "Groups": [],
        "Resources": [{"Name": "R", "OwnerGroup": "G", "ResourceType": "X"}],
        "Dependencies": [],
        "RegistryCheckpoints": [],
        "CryptoCheckpoints": [],
    }
    facts = read(json.dumps(design))
    other = read(json.dumps(design | {"More": []}))

    assert (facts.nodes, facts.every_group, facts.every_resource) == (("N1",), True, True)
    assert (facts.whole, facts.assumed) == (ALL_KINDS, ())
    assert (other.nodes, other.every_resource, other.whole) == (None, False, NO_KINDS)


def test_wmi_checkpoint_list_is_complete_unless_truncated() -> None:
    """MSCluster_Resource has its checkpoints with it, unless the list is cut off."""
    text = """Name                : {}
OwnerGroup          : G
OwnerNode           : N1
CryptoCheckpoints   : {{}}
RegistryCheckpoints : {}

"""
    keys = r"{SOFTWARE\A, SOFTWARE\B}"
    cut, comma = r"{SOFTWARE\A, SOFTWARE\B...}", r"{SOFTWARE\A, Inc}"
    facts = read("".join(text.format(*one) for one in [("R", keys), ("S", cut), ("T", comma)]))

    assert whole(facts) == {"R": ALL_KINDS, "S": CRYPTO, "T": CRYPTO}
    assert [one.key for r in facts.resources for one in r.registry_checkpoints] == [
        r"SOFTWARE\A",
        r"SOFTWARE\B",
    ]
    assert facts.groups[0].owner == "N1"
    truncated, ambiguous = facts.unread
    assert_facts(
        truncated.reason,
        "RegistryCheckpoints",
        "truncated",
        f'"{cut}"',
        "$FormatEnumerationLimit = -1",
    )
    assert_facts(ambiguous.reason, '"Inc"', "part of the name", "comma")


def test_output_of_two_clusters_is_not_mixed() -> None:
    command = "PS C:\\> Get-ClusterCheckpoint -Cluster"
    facts = read(f"{command} C1.example.com\n{TABLE}\n{command} C2\n{TABLE.replace('x', 'z')}\n")

    assert (facts.cluster, facts.whole) == ("C1", ALL_KINDS)
    assert [one.key for r in facts.resources for one in r.registry_checkpoints] == [
        r"software\x",
        r"software\y",
    ]
    assert {one.reason for one in facts.unread} == {
        'the object belongs to another cluster: "C2" instead of "C1"'
    }


def test_empty_output_of_another_cluster_is_ignored() -> None:
    resources = RESOURCES.replace("Get-ClusterResource", "Get-ClusterResource -Cluster C1")
    silent = "PS C:\\> Get-ClusterCheckpoint -Cluster {}\n\nPS C:\\> "

    assert read(resources + silent.format("C1")).whole == ALL_KINDS
    assert read(resources + silent.format("C2")).whole == NO_KINDS


def test_untruncated_reprint_makes_list_complete() -> None:
    """The truncated row is reported, but a later full listing completes the list."""
    command = "PS C:\\> Get-ClusterCheckpoint"
    cut = TABLE.replace("software\\y", "softwar...")
    first = read(f"{command}\n{cut}")
    both = read(f"{command}\n{cut}\n{command} | ft -AutoSize\n{TABLE}\n")

    assert (len(first.unread), first.whole) == (1, CRYPTO)
    assert (len(both.unread), both.whole) == (1, ALL_KINDS)
