"""Names in files must be unique, valid and defined in the cluster."""

from clusckpt.files.keys.key_checks import KnownNames, duplicate_faults, invalid_name_faults
from clusckpt.files.syntax.locations import Fault, LocatedFault
from tests.support.messages import assert_facts


def of_nodes(names: list[str]) -> list[tuple[tuple[str | int, ...], str]]:
    """Pair names with their locations in a list of nodes."""
    return [(("nodes", place), name) for place, name in enumerate(names)]


def test_duplicate_name_is_reported_with_the_first() -> None:
    fault = Fault(
        'duplicate node "n1" (first defined as "N1")',
        "each node at most once; names are case-insensitive (CKPT-NAMES-CASELESS)",
        "remove or rename one of the two",
    )
    expected: list[LocatedFault] = [(("nodes", 2), fault)]

    assert list(duplicate_faults("node", of_nodes(["N1", "N2", "n1"]))) == expected
    assert list(duplicate_faults("node", of_nodes(["N1", "N2"]))) == []


def test_empty_names_and_control_characters_are_rejected() -> None:
    found = list(invalid_name_faults("node", of_nodes(["N1", "", "N\n2", "N\x7f"])))

    assert [location for location, _ in found] == [("nodes", 1), ("nodes", 2), ("nodes", 3)]
    assert found[1][1] == Fault(
        r'invalid node name "N\u000a2"',
        "a non-empty name without control characters",
        "correct the node name",
    )


def test_only_known_names_are_accepted() -> None:
    known = KnownNames("node", ["N1", "Größe"])

    assert "n1" in known
    assert "GRÖßE" in known
    assert "N2" not in known
    assert list(known.unknown(of_nodes(["n1"]))) == []
    faults = list(known.unknown(of_nodes(["N12", "X"])))
    assert [(location, fault.came) for location, fault in faults] == [
        (("nodes", 0), 'unknown node "N12"'),
        (("nodes", 1), 'unknown node "X"'),
    ]
    similar, unrelated = (fault for _, fault in faults)
    assert similar.allowed == unrelated.allowed
    assert_facts(similar.allowed, "node", ': "N1", "Größe"')
    assert similar.advice == 'did you mean "N1"?'
    assert_facts(unrelated.advice, "correct the name", "add the node")
