"""Test which lists in a file count as complete."""

import json

import pytest

from clusckpt.core.state import CheckpointKind
from clusckpt.importers.detection import read_contents
from clusckpt.importers.facts import ALL_KINDS, NO_KINDS, Facts, Kinds
from clusckpt.importers.reader import FileContents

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
    """What the file `a` says."""
    return read_contents(FileContents("a", text.encode()))


def whole(facts: Facts) -> dict[str, Kinds]:
    """The kinds of checkpoints that are whole, by resource."""
    found: dict[str, Kinds] = {}
    for one in facts.resources:
        found[one.name] = found.get(one.name, facts.whole) | one.whole
    return found


def test_everything_was_asked_for() -> None:
    """After a command without arguments, a resource that is not listed has no checkpoints."""
    facts = read(f"{RESOURCES}PS C:\\> Get-ClusterCheckpoint\n{TABLE}\nPS C:\\> ")

    assert whole(facts) == {"A": ALL_KINDS, "B": ALL_KINDS, "C": ALL_KINDS}
    assert (facts.every_resource, facts.every_group, facts.nodes) == (True, False, None)
    assert facts.assumed == ()


@pytest.mark.parametrize("asked", ["A, B", "-ResourceName A, B, D"])
def test_some_were_asked_for(asked: str) -> None:
    """A list for named resources is whole for them, also for one that has no row."""
    facts = read(f"{RESOURCES}PS C:\\> Get-ClusterCheckpoint {asked}\n{TABLE}")

    assert facts.whole == NO_KINDS
    assert {name for name, kinds in whole(facts).items() if kinds} == set("ABD") & set(asked)


def test_a_group_was_asked_for() -> None:
    """A list for a group is whole for every resource in it."""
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
def test_empty_output(output: str, kinds: Kinds) -> None:
    """Nothing before the next prompt means none; silence for another reason means nothing."""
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
def test_something_is_missing(text: str) -> None:
    """An error or a gap leaves the rows, but nobody knows what else there is."""
    facts = read(f"PS C:\\> Get-ClusterCheckpoint\n{TABLE}\n{text}\nPS C:\\> ")

    assert [one.name for one in facts.resources] == ["A", "B"]
    assert facts.whole == facts.resources[0].whole == NO_KINDS
    assert read(f"PS C:\\> Get-ClusterCheckpoint\n{TABLE}\nThat was it.\n").whole == ALL_KINDS


def test_rows_that_are_cut_off() -> None:
    """A resource whose checkpoint is cut off is there, and only its own list is not whole."""
    row = "C         Microsoft Enha...         K"
    facts = read(f"PS C:\\> Get-ClusterCheckpoint\n{TABLE}{row}\n")

    assert whole(facts) == {"A": ALL_KINDS, "B": ALL_KINDS, "C": ALL_KINDS - CRYPTO}
    assert facts.whole == ALL_KINDS - CRYPTO
    assert whole(read(f"{TABLE}C...      software\\z\n")) == {"A": CRYPTO, "B": CRYPTO}


def test_without_a_command() -> None:
    """A list of several resources is taken for the whole one, and that is said."""
    several, one = read(TABLE), read(TABLE.replace("B    ", "A    "))
    said = "no command is shown, so these lists are assumed to be complete"

    assert (several.whole, one.whole, whole(one)) == (ALL_KINDS, NO_KINDS, {"A": ALL_KINDS})
    assert several.assumed == (f"a:4: {said}: checkpoints",)
    assert one.assumed == (f'a:4: {said}: checkpoints of "A"',)


def test_what_the_script_collects() -> None:
    """The script lists everything, so what it leaves empty is not there; other files may not."""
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


def test_lists_of_wmi() -> None:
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
    assert [one.reason for one in facts.unread] == [
        (
            f'the RegistryCheckpoints is truncated: "{cut}"; print it after setting '
            "$FormatEnumerationLimit = -1"
        ),
        '"Inc" may be part of the name before the comma',
    ]


def test_two_clusters_in_one_console() -> None:
    """What a command asked of a second cluster is not mixed with what the first has."""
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


def test_silence_of_another_cluster() -> None:
    """That a second cluster has no checkpoints says nothing of the first."""
    resources = RESOURCES.replace("Get-ClusterResource", "Get-ClusterResource -Cluster C1")
    silent = "PS C:\\> Get-ClusterCheckpoint -Cluster {}\n\nPS C:\\> "

    assert read(resources + silent.format("C1")).whole == ALL_KINDS
    assert read(resources + silent.format("C2")).whole == NO_KINDS


def test_printed_again() -> None:
    """A row that is cut off is told, but the list is whole if the next command prints it whole."""
    command = "PS C:\\> Get-ClusterCheckpoint"
    cut = TABLE.replace("software\\y", "softwar...")
    first = read(f"{command}\n{cut}")
    both = read(f"{command}\n{cut}\n{command} | ft -AutoSize\n{TABLE}\n")

    assert (len(first.unread), first.whole) == (1, CRYPTO)
    assert (len(both.unread), both.whole) == (1, ALL_KINDS)
