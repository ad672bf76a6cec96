"""The hive prefix is removed from keys wherever a user can write one."""

import json
from pathlib import Path

import pytest

from clusckpt.files.designs.cluster_file import parse_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt.files.reading_file import load_reading
from clusckpt.files.syntax.locations import FileLine
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.testkit.systems.small_cluster import SmallCluster
from clusckpt_spec.formats.events import ClusterResourceControl, LoseStoredCopy, RegSetValueEx
from clusckpt_spec.formats.trace import LoggedEvent

HIVES = ["HKLM\\", "HKLM:\\", "HKEY_LOCAL_MACHINE\\", "hklm:\\"]
KEY = "Software\\Acme"


def cluster(key: str) -> dict[str, object]:
    """A design with one checkpoint."""
    owned = {"name": "SQL", "group": "G", "registry_checkpoints": [{"key": key}]}
    groups = [{"name": "G"}]
    return {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1"],
        "groups": groups,
        "resources": [owned],
    }


def trace(key: str, *lines: dict[str, object]) -> str:
    """The text of a trace that begins with a value under a key."""
    registry = {"N1": {key: {"Port": 1}}}
    header = {"format": "clusckpt-trace/1", "cluster": cluster(key), "registry": registry}
    return "\n".join(json.dumps(one) for one in (header, *lines))


@pytest.mark.parametrize("hive", HIVES)
def test_prefix_is_removed_in_designs_and_fixtures(hive: str) -> None:
    """Checkpoint keys in designs and test clusters are relative to the hive."""
    (owned,) = parse_cluster(cluster(hive + KEY), FileLine("a.json")).resources
    header = SmallCluster(resources={"SQL": (hive + KEY,)}).header

    assert [one.key for one in owned.registry_checkpoints] == [KEY]
    assert header.cluster.resources[0].registry_checkpoints == owned.registry_checkpoints
    assert header.registry == {"N1": {KEY: {"Port": 1}}}


@pytest.mark.parametrize("hive", HIVES)
def test_prefix_is_removed_in_traces(hive: str) -> None:
    """The prefix is removed in the header, in events and in observations."""
    written = {"call": "RegSetValueEx", "node": "N1", "key": hive + KEY, "name": "v", "value": 1}
    lost = {"call": "LoseStoredCopy", "resource": "SQL", "checkpoint": hive + KEY}
    seen = {
        "registry": {"N1": {hive + KEY: {"v": 1}}},
        "stored": {"SQL": {hive + KEY: {hive + KEY: {"v": 1}}}},
        "logged": [{"id": 1024, "resource": "SQL", "about": hive + KEY}],
    }
    read = parse_trace(trace(hive + KEY, written, lost | {"observed": seen}), "a trace")
    observed = read.lines[1].observed

    assert read.header.registry == {"N1": {KEY: {"Port": 1}}}
    assert [one.event for one in read.lines] == [
        RegSetValueEx("N1", KEY, "v", 1),
        LoseStoredCopy("SQL", KEY),
    ]
    assert observed is not None
    assert observed.registry == {"N1": {KEY: {"v": 1}}}
    assert observed.stored == {"SQL": {KEY: {KEY: {"v": 1}}}}
    assert observed.logged == (LoggedEvent(1024, "SQL", KEY),)


def test_prefix_is_kept_in_control_code_input_and_output() -> None:
    sent = {"call": "ClusterResourceControl", "resource": "SQL", "code": 1, "input": "HKLM\\A"}
    seen = {"checkpoints": {"SQL": ["HKLM\\A"]}}
    (line,) = parse_trace(trace(KEY, sent | {"observed": seen}), "a trace").lines

    assert line.event == ClusterResourceControl("SQL", 1, "HKLM\\A")
    assert line.observed is not None
    assert line.observed.checkpoints == {"SQL": ("HKLM\\A",)}


def test_key_with_and_without_prefix_is_a_duplicate() -> None:
    """If a tree has both spellings, the second is rejected so that no value is lost."""
    seen = {"registry": {"N1": {KEY: {"v": 1}, f"HKLM\\{KEY}": {"v": 2}}}}
    crash = {"call": "NodeCrash", "node": "N1", "observed": seen}
    with pytest.raises(UnusableInput) as refused:
        parse_trace(trace(KEY, crash), "a trace")

    assert refused.value.came.startswith(
        r'duplicate key "HKLM\Software\Acme" (an alias of "Software\Acme")'
    )


def test_prefix_is_removed_in_reading_files(tmp_path: Path) -> None:
    """The excluded keys of a product are relative to the hive."""
    path = tmp_path / "ours.toml"
    path.write_text(
        'format = "clusckpt-reading/1"\nname = "ours"\nsummary = "Ours."\nbase = "vcs-regrep"\n'
        "[reasons]\nexclude-keys = 'Seen.'\n[product]\n"
        "exclude-keys = ['HKLM:\\Software\\Acme']\n",
        encoding="utf-8",
    )

    assert load_reading(path).product.exclude_keys == (KEY,)
