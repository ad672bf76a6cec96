"""A trace gets the answer that a person would get who tells the same."""

from importlib import resources
from pathlib import Path

import pytest

from clusckpt.design.explain.answers import Answer
from clusckpt.design.explain.traces import explain_trace
from clusckpt.files.trace_file import load_trace, parse_trace

INCIDENTS = Path(str(resources.files("clusckpt").joinpath("data", "incidents")))


@pytest.mark.parametrize(
    ("name", "cause"),
    [
        ("rc03-optimizer-edits-lost", "changed while stopped"),
        ("kb912397-setting-comes-back", "changed while stopped"),
        ("rc11-login-mode-flips", "not put back"),
        ("crash-before-the-timer", "not saved yet"),
        ("rc17-shared-provider-key", "shared"),
    ],
)
def test_lost_settings(name: str, cause: str) -> None:
    """The setting that was lost is found, and why."""
    trace = load_trace(INCIDENTS / f"{name}.jsonl")
    answer = explain_trace(trace.header, trace.lines)

    assert answer is not None
    assert [one.value for one in answer.causes] == [cause]


@pytest.mark.parametrize("name", ["kb912397-removed-and-added", "rc05-checkpoint-added"])
def test_nothing_lost(name: str) -> None:
    """Where every setting is as it was written last, there is nothing to explain."""
    trace = load_trace(INCIDENTS / f"{name}.jsonl")

    assert explain_trace(trace.header, trace.lines) is None


HEADER = (
    '{"format": "clusckpt-trace/1", "cluster": {"format": "clusckpt-cluster/1", "nodes": '
    '["N1", "N2"], "groups": [{"name": "G", "owner": "N1"}], "resources": [{"name": "App", '
    '"group": "G", "registry_checkpoints": [{"key": "Software\\\\Acme"}]}]}, '
    '"registry": {"N1": {"Software\\\\Acme": {"Port": 1}}}}'
)


def test_names_are_those_of_the_trace() -> None:
    """The commands name the resource, the key and the nodes of the trace."""
    lines = (
        HEADER,
        (
            '{"call": "RegSetValueEx", "node": "N1", "key": "Software\\\\Acme", '
            '"name": "Port", "value": 2}'
        ),
        '{"call": "OnlineClusterResource", "resource": "App"}',
    )
    trace = parse_trace("\n".join(lines), "a trace")
    answer = explain_trace(trace.header, trace.lines)
    commands = [command for one in answer.now for command in one.commands] if answer else []

    assert "reg export 'HKLM\\Software\\Acme' \"$HOME\\$env:COMPUTERNAME.reg\"" in commands
    assert "Move-ClusterGroup -Name 'G' -Node 'N2'" in commands


def _answer(*lines: str) -> Answer | None:
    online = '{"call": "OnlineClusterResource", "resource": "App", "returned": 0}'
    trace = parse_trace("\n".join((HEADER, online, *lines)), "a trace")
    return explain_trace(trace.header, trace.lines)


def test_a_write_on_another_node() -> None:
    """It is lost when the resource comes there, and not before; the run is told step by step."""
    write = (
        '{"call": "RegSetValueEx", "node": "N2", "key": "Software\\\\Acme", '
        '"name": "Port", "value": 2}'
    )
    answer = _answer(write, '{"call": "MoveClusterGroup", "group": "G", "returned": 0}')

    assert _answer(write, '{"call": "OfflineClusterResource", "resource": "App"}') is None
    assert answer is not None
    assert answer.steps == (
        (
            "On N2 the setting gets the good value, while the service runs on N1. "
            "The cluster has not saved it."
        ),
        "The cluster starts the service on N2, which now has the unwanted value.",
    )


def test_a_resource_that_is_deleted_loses_no_setting() -> None:
    """What the node has stays there."""
    calls = ("OfflineClusterResource", "DeleteClusterResource")

    assert (
        _answer(*(f'{{"call": "{one}", "resource": "App", "returned": 0}}' for one in calls))
        is None
    )


@pytest.mark.parametrize(
    ("name", "causes"),
    [("02-altered-change-lost", ["made anew"]), ("type-lost", None), ("no-grandchildren", None)],
)
def test_no_failed_restore_is_told_where_a_tree_arrived(
    name: str, causes: list[str] | None
) -> None:
    """An old tree speaks for a capture that did not happen, a damaged one for no known mishap."""
    trace = load_trace(Path(__file__).parents[2] / "data" / "incidents" / f"{name}.jsonl")
    answer = explain_trace(trace.header, trace.lines)

    assert (answer and [one.value for one in answer.causes]) == causes
