"""Text and JSON reports show all results, and escape text from the input."""

import io

import pytest
from rich.console import Console

from clusckpt.design.review import (
    Review,
    ReviewInput,
    Unreadable,
    document_of,
    review_design,
    show_review,
)
from clusckpt.design.review.missing_input import LIST_OWNERS
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource, View

BOTH = ("N1", "N2")
KEY = r"Software\X"

WHOLE = r"""Review of Example: fails; 1 finding, 1 resource without key collision

Finding 1: A and B share a key
  can lose data now (fingerprint eeb70a28f6aa)
  key           checkpointed by       common nodes
  Software\X\Y  A (as Software\X); B  N1, N2
  Data is lost
    when A or B comes online on N1 or N2 while the other is online there, for example
    after a move or failover of GA or GB
  Repair (fewest changes, checked by reviewing the changed design):
  resource  before          after
  B         "Software\X\Y"  "Software\X (B)\Y"
    Impact
      First back up the cluster database: the only good data may be in a stored copy or
      a container.
      Offline during the repair: B.
      You must configure the application of B to use the new names. If there is no
      setting for that, this repair does not work.
      Changing possible owners is not an alternative: the resources cannot be kept on
      separate nodes while each group keeps at least 2 possible owners for failover.
  To see a run that loses data: clusckpt review --witness 'a b.yaml'

Assumptions
  The input does not show which node owns "GA", "GB". Each may be on any of its possible
  owners, so its collisions count as able to lose data now.

To accept a finding that is harmless, add its entry to the list `accepted` of a
--baseline:
- {fingerprint: "eeb70a28f6aa", severity: now, reason: WHY, until: "YYYY-MM-DD"}

No key collision
  C

Rules"""

WITNESS = r"""  Witness: B overwrites the data of A in Software\X
  step  call                                 status         what changed
  1     OnlineClusterResource(resource="A")  ERROR_SUCCESS  A: Offline -> Online
  2     OnlineClusterResource(resource="B")  ERROR_SUCCESS  B: Offline -> Online
  3     RegSetValueEx(node="N1",             ERROR_SUCCESS  key on N1: (not set) -> A
        key="Software\X", name="LeftBy",                    stored copy of A: (not set)
        value="A")                                          -> A
  4     RegSetValueEx(node="N2",             ERROR_SUCCESS  key on N2: (not set) -> B
        key="Software\X", name="LeftBy",                    stored copy of B: (not set)
        value="B")                                          -> B
  5     MoveClusterGroup(group="GB",         ERROR_SUCCESS  owner of GB: N2 -> N1
        node="N1")                                          key on N1: A -> B
                                                            stored copy of A: A -> B
  At step 5, restoring Software\X for B on N1 overwrote the data of A, which was online
  there; step 5 also captured the wrong data into the stored copy of A. The run starts
  with GB on N2 and GA on N1, because the input gives no owner. LeftBy is an example
  value to which each resource writes its own name."""

OPEN = r"""Review of Example: undecided; 1 pair undecided, 1 part unreadable
A and B share Software\X, so they collide unless possible owners keep them apart.

Undecided
  A and B at Software\X: the possible owners of "B" are unknown

  # Run on a cluster node, then review the file it writes, or the command and its output:
  OWNERS
  # Or generate a read-only script that collects everything:
  clusckpt export --to script --output Export-ClusterDesign.ps1

Could not be read
  t.txt:7: the Name is cut off: A Cut...""".replace("OWNERS", LIST_OWNERS)


MANY_FREE = """Review of Example: passes; 21 resources without key collision

No key collision
  R0
  R1
  R2
  and 18 more; use --format json to list all

For the complete lists, run: clusckpt review --format json 'a b.yaml'"""

CROWD = r"""Review of Example: fails; 1 finding

Finding 1: 25 resources share a key
  can lose data now (fingerprint 15a287e517d4)
  Software\X
  node  current resources
  N1    I0, I4, I8, I12, I16, I20, I24
"""

CROWD_FAILS = """If nodes fail
  failed nodes  group moves               collisions
  N1            7 groups to N2, N3 or N4  some of 25 resources on N2, N3 or N4
"""

CHAIN = ((KEY,), (rf"{KEY}\B",), (rf"{KEY}\C",))
"""Keys of which the first holds the others, which do not meet."""


def resource(name: str, *keys: str, view: View = "native", known: bool = True) -> Resource:
    """A resource in a group of its own."""
    return Resource(
        name,
        f"G{name}",
        possible_owners=BOTH if known else None,
        registry_checkpoints=tuple(RegistryCheckpoint(key, view) for key in keys),
    )


def reviewed(*resources: Resource, unreadable: tuple[Unreadable, ...] = ()) -> Review:
    """The review of a design that one file describes."""
    groups = tuple(Group(one.group) for one in resources)
    cluster = Cluster("clusckpt-cluster/1", BOTH, groups, resources, "Example")
    return review_design(ReviewInput(cluster, ("a b.yaml",), unreadable))


def shown(review: Review, *, witness: bool = False, width: int = 88) -> str:
    """Return the output on a console without colours."""
    stream = io.StringIO()
    document = document_of(review, with_witnesses=witness)
    show_review(Console(file=stream, width=width, soft_wrap=True), document)
    return stream.getvalue()


def unfilled(text: str) -> str:
    """Return a text without trailing spaces on its lines."""
    return "\n".join(line.rstrip() for line in text.rstrip("\n").split("\n"))


def test_text_has_every_part_of_a_finding() -> None:
    review = reviewed(resource("A", KEY), resource("B", r"Software\X\Y"), resource("C"))

    text = unfilled(shown(review))

    assert text.startswith(WHOLE)
    assert 'CKPT-INSTANCES: "Multiple resource instances on different nodes' in text


def test_witness_is_printed_as_a_table_of_steps() -> None:
    """The table shows each event, status and change, with a description of the loss."""
    text = shown(reviewed(resource("A", KEY), resource("B", KEY)), witness=True)

    assert WITNESS in unfilled(text)


def test_undecided_and_unreadable_items_have_next_steps() -> None:
    unreadable = (Unreadable("t.txt", 7, "A    Cut...", "the Name is cut off"),)
    text = shown(
        reviewed(resource("A", KEY), resource("B", KEY, known=False), unreadable=unreadable)
    )

    assert unfilled(text) == OPEN


def test_long_lists_are_truncated_with_a_count() -> None:
    """A long list shows some entries, the total and the command that prints the rest."""
    resources = [resource(f"R{place}") for place in range(21)]

    assert "R19" in shown(reviewed(*resources[:20]))
    assert "--format json" not in shown(reviewed(*resources[:20]))
    assert unfilled(shown(reviewed(*resources))) == MANY_FREE


def test_only_the_first_findings_are_printed_in_full() -> None:
    """Further findings get one line each, and the rest are counted."""
    pairs = [resource(f"{name}{place}", rf"S\{place}") for place in range(30) for name in "AB"]
    few, many = (shown(reviewed(*some)) for some in (pairs[:20], pairs))

    assert few.count("Repair (fewest changes, ") == 10
    assert "More findings" not in few
    assert many.count("Repair (fewest changes, ") == 3
    assert "can lose data now: A3 and B3 share S\\3\n" in many
    assert "and 7 more; use --format json to list all" in many


def test_many_resources_are_listed_in_natural_order() -> None:
    """A finding about many resources shows their nodes, in natural sort order."""
    nodes = ("N1", "N2", "N3", "N4")
    resources = tuple(
        Resource(f"I{at}", f"G{at}", "", "", nodes, (), (RegistryCheckpoint(KEY),))
        for at in range(25)
    )
    groups = tuple(Group(one.group, nodes[at % 4]) for at, one in enumerate(resources))
    cluster = Cluster("clusckpt-cluster/1", nodes, groups, resources, "Example")
    review = review_design(ReviewInput(cluster, ("a b.yaml",)))

    assert unfilled(shown(review)).startswith(CROWD)
    assert CROWD_FAILS in unfilled(shown(review))
    assert len(shown(review, witness=True).splitlines()) < 70


def test_trigger_is_one_sentence_if_all_resources_meet() -> None:
    """Otherwise, there is one sentence for each pair."""
    meeting = reviewed(*(resource(name, KEY) for name in "ABCD"))
    apart = reviewed(*(resource(name, *keys) for name, keys in zip("ABC", CHAIN, strict=True)))

    assert (
        "    when A, B, C or D comes online on N1 or N2 while another of them is online there\n"
    ) in unfilled(shown(meeting))
    assert shown(apart).count("while the other is online there") == 2


@pytest.mark.parametrize(
    "name", ["[red]A[/red]", "[/]", ":smile:", "A\u202eB", "A\x1b[31mB", "[link=http://x]A", "\\["]
)
def test_markup_is_literal_and_unprintables_are_escaped(name: str) -> None:
    below = "\\".join([KEY, name.replace("\\", "")])
    review = reviewed(resource(name, KEY), resource(f"{name}2", below))
    text = shown(review, witness=True)
    printed = name.replace("\u202e", "\\u202e").replace("\x1b", "\\u001b")

    assert printed in text
    assert "\x1b" not in text
    assert "\u202e" not in text


def test_long_names_wrap_on_a_narrow_console() -> None:
    """No character of the name is lost."""
    long = "L" * 200
    text = shown(reviewed(resource("A", rf"S\{long}"), resource("B", rf"S\{long}")), width=60)

    assert "…" not in text
    assert text.count("L") >= 3 * 200


def test_refused_rename_gets_reason_and_alternatives() -> None:
    text = shown(reviewed(resource("A", "Software"), resource("B", KEY)), width=200)

    assert "No repair: Software of B cannot be renamed: many programs keep their keys" in text
    assert "    Alternatives\n      Possible owners: give GA and GB separate nodes, so that" in text


def test_32bit_view_is_named() -> None:
    """A key of the 32-bit view is shown as it was added, with its view."""
    review = reviewed(resource("A", KEY, view="32"), resource("B", r"Software\Wow6432Node\X"))

    assert "A (as Software\\X (32-bit view))" in shown(review)
