"""What files add to what somebody tells: names, lists, events, and both values."""

from pathlib import Path

from clusckpt.core.registry import EMPTY_KEY, value_of
from clusckpt.design.explain.evidence import comparisons, seen_in_logs, with_files
from clusckpt.design.explain.timelines import Seen
from clusckpt.design.explain.told import Names, Then, Told
from clusckpt.design.review.inputs import design_of
from clusckpt.importers.facts import ExportedKey, Facts, Sighting, SightingKind
from clusckpt.importers.reading import read_facts

TWO_INSTANCES = """\
format: clusckpt-cluster/1
nodes: [N1, N2]
groups: [{name: Web, owner: N2}, {name: Mail, owner: N1}]
resources:
  - {name: Web Shop, group: Web, registry_checkpoints: [{key: Software\\Shop}]}
  - {name: Mail Relay, group: Mail, registry_checkpoints: [{key: Software\\Relay}]}
"""


def design(tmp_path: Path) -> Facts:
    """What the file of a small cluster says."""
    path = tmp_path / "cluster.yaml"
    path.write_text(TWO_INSTANCES, encoding="utf-8")
    return read_facts(path)


def test_names_of_the_resource_that_is_told(tmp_path: Path) -> None:
    """A resource that the text names is found, with its group, its key and the nodes."""
    told = Told("The web shop forgot its port", lost=Seen.WRONG, then=Then.FAILOVER)
    found = with_files(told, design_of({"cluster.yaml": design(tmp_path)}))

    assert found.names == Names(
        resource="Web Shop", root="Software\\Shop", group="Web", changed_on="N1", other="N2"
    )
    assert found.listed is True


def test_a_key_that_is_not_listed(tmp_path: Path) -> None:
    """Where every list is known, a key that is in none of them is not listed."""
    names = Names(key="Software\\Other", resource="Web Shop")
    found = with_files(Told(names=names), design_of({"cluster.yaml": design(tmp_path)}))

    assert found.listed is False


def test_what_is_not_clear_stays_open(tmp_path: Path) -> None:
    """If nothing says which resource is meant, no name is guessed."""
    found = with_files(Told("The port is wrong"), design_of({"cluster.yaml": design(tmp_path)}))

    assert found.names == Names()
    assert found.listed is None


def test_two_exports_are_compared() -> None:
    """Exports of one key from two nodes show the values that differ."""
    one, other = (EMPTY_KEY.with_value(value_of("Port", port)) for port in (1, 2))
    key = ("Software", "Acme")
    files = [Facts(keys=(ExportedKey(tree, key, file=name),)) for tree, name in
             ((one, "N1.reg"), (other, "N2.reg"))]  # fmt: skip
    (found,) = comparisons(files)

    assert found.titles == ("in N1.reg", "in N2.reg")
    assert found.rows == (("Software\\Acme", "Port", "REG_DWORD 1", "REG_DWORD 2"),)


def test_events_point_to_the_cause() -> None:
    """A restore that failed is told, and nobody is advised to save old settings over good ones."""
    seen = Sighting(SightingKind.NOT_RESTORED, node="N2", resource="Shop", about="Software\\Shop")
    found = with_files(Told(), design_of({"events.xml": Facts(sightings=(seen,))}))
    (sentence,) = seen_in_logs([Facts(sightings=(seen,))])

    assert (found.lost, found.not_put_back) == (Seen.WRONG, True)
    assert "correct the settings while the resource is online" in sentence


def test_events_of_something_else_are_left_out() -> None:
    """An event that cannot have to do with what is told changes nothing."""
    seen = Sighting(SightingKind.NOT_RESTORED, node="N2", about="Software\\Shop")
    told = Told(running=False, then=Then.START, lost=Seen.WRONG)

    assert with_files(told, design_of({"events.xml": Facts(sightings=(seen,))})) == told
