"""Every format rejects names that are too long for the registry."""

import json
from pathlib import Path
from typing import Any

import pytest
from typer import BadParameter

from clusckpt.cli.explain import parse_key_option
from clusckpt.files.designs.cluster_file import load_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt.files.reading_file import load_reading
from clusckpt.files.traces.trace_file import load_trace

LONGEST, TOO_LONG = "k" * 255, "k" * 256
COUNTED_TWICE = "\N{MUSICAL SYMBOL G CLEF}" * 128
SAID = '" (256 characters)'
ALLOWED = "at most 255 characters between two backslashes (SysInfo/registry-element-size-limits)"
ADD = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"


def cluster(key: str) -> dict[str, Any]:
    """A design with a checkpoint."""
    resource = {"name": "R", "group": "G", "registry_checkpoints": [{"key": key}]}
    groups = [{"name": "G", "owner": "N1"}]
    return {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1"],
        "groups": groups,
        "resources": [resource],
    }


def trace(header: dict[str, Any], line: dict[str, Any]) -> str:
    """A trace of one event."""
    first = {"format": "clusckpt-trace/1", "cluster": cluster("Software")} | header
    return f"{json.dumps(first)}\n{json.dumps({'node': 'N1', 'key': 'Software'} | line)}\n"


def written(place: str, key: str) -> str:
    """A file that has a key somewhere."""
    opened = {"call": "RegOpenKeyEx"}
    control = {"call": "ClusterResourceControl", "resource": "R", "code": ADD, "input": key}
    return {
        "design": json.dumps(cluster(key)),
        "start": trace({"registry": {"N1": {key: {}}}}, opened),
        "event": trace({}, opened | {"key": key}),
        "observed": trace({}, opened | {"observed": {"registry": {"N1": {key: None}}}}),
        "code": f"{trace({}, {}).splitlines()[0]}\n{json.dumps(control)}\n",
    }[place]


@pytest.mark.parametrize("place", ["design", "start", "event", "observed", "code"])
def test_key_component_is_limited_to_255_characters(tmp_path: Path, place: str) -> None:
    """The length is counted as the registry counts it."""
    path = tmp_path / "file.json"
    load = load_cluster if place == "design" else load_trace
    path.write_text(written(place, f"Software\\{LONGEST}\\{LONGEST}"), encoding="utf-8")
    load(path)
    for part, said in ((TOO_LONG, SAID), (COUNTED_TWICE, "overlong key component")):
        path.write_text(written(place, f"Software\\{part}"), encoding="utf-8")
        with pytest.raises(UnusableInput) as refusal:
            load(path)

        assert said in refusal.value.came
        assert refusal.value.allowed == ALLOWED
        assert refusal.value.advice.startswith("use the key name as it appears in the registry")


def test_overlong_key_in_option_is_rejected() -> None:
    """The limit also applies to command-line options."""
    with pytest.raises(BadParameter, match=r"overlong key component .*256 characters\)"):
        parse_key_option(TOO_LONG)


def test_overlong_key_in_reading_file_is_rejected(tmp_path: Path) -> None:
    """The limit also applies to `exclude-keys`."""
    path = tmp_path / "ours.toml"
    path.write_text(
        'format = "clusckpt-reading/1"\nname = "ours"\nsummary = "Ours."\nbase = "vcs-regrep"\n'
        f"reasons = {{exclude-keys = 'main.cf'}}\nproduct = {{exclude-keys = ['{TOO_LONG}']}}\n"
    )
    with pytest.raises(UnusableInput, match=r"overlong key component .*256 characters\)"):
        load_reading(path)


@pytest.mark.parametrize("call", ["RegSetValueEx", "RegDeleteValue"])
def test_value_name_is_limited_to_16383_characters(tmp_path: Path, call: str) -> None:
    """The limit applies to written and to observed values."""
    path = tmp_path / "file.jsonl"
    value = {"value": 1} if call == "RegSetValueEx" else {}
    for name, seen in (("v" * 16_384, "v"), ("v", "v" * 16_384), ("v" * 16_383, "v" * 16_383)):
        observed = {"registry": {"N1": {"Software": {seen: None}}}}
        path.write_text(trace({}, {"call": call, "name": name, "observed": observed} | value))
        if len(name) == len(seen):
            load_trace(path)
            continue
        with pytest.raises(UnusableInput) as refusal:
            load_trace(path)

        assert refusal.value.came.startswith("overlong value name")
        assert "(16384 characters)" in refusal.value.came
        assert refusal.value.allowed == (
            "at most 16383 characters (SysInfo/registry-element-size-limits)"
        )
