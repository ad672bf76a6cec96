"""The test vectors: `clusckpt vectors --output vectors` writes them."""

import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from replicator import Replicator

VECTORS = Path(__file__).parent.parent / "vectors"
CALLS: dict[str, Callable[[Replicator, dict[str, Any]], int]] = {
    "RegSetValueEx": lambda shop, event: shop.write(
        event["node"], event["key"], event["name"], event["value"]
    ),
    "OnlineClusterResource": lambda shop, _: shop.start(),
    "OfflineClusterResource": lambda shop, _: shop.stop(),
    "MoveClusterGroup": lambda shop, event: shop.move(event["node"]),
    "CaptureDelayPasses": lambda *_: 0,
}
"""The calls that a replicator has."""


def cases() -> Iterator[Any]:
    """The cases about one service that need no other call, each with its file."""
    for name in ("capture", "restore"):
        file = json.loads((VECTORS / f"{name}.json").read_text(encoding="utf-8"))
        for case in file["cases"]:
            calls = {step["event"]["call"] for step in case["steps"]}
            if (
                case["start"] == "root"
                and "windows-observed" in case["readings"]
                and calls <= set(CALLS)
            ):
                yield pytest.param(file, case, id=case["id"])


def is_seen(shop: Replicator, observed: dict[str, Any]) -> bool:
    """Whether the replicator has the settings of an observation."""
    return all(
        shop.read(machine, key, name) == value
        for machine, keys in observed["registry"].items()
        for key, values in keys.items()
        for name, value in (values or {"v": None}).items()
    )


@pytest.mark.parametrize(("file", "case"), list(cases()))
def test_case(file: dict[str, Any], case: dict[str, Any]) -> None:
    """After each call there is an allowed result that fits; the case goes on if it was chosen."""
    start = file["starts"][case["start"]]
    shop = Replicator(start["cluster"]["resources"][0]["registry_checkpoints"][0]["key"], "N1")
    for machine, keys in start["registry"].items():
        for key, values in keys.items():
            for name, value in values.items():
                shop.write(machine, key, name, value)
    shop.save()
    for step in case["steps"]:
        returned = CALLS[step["event"]["call"]](shop, step["event"])
        fitting = [
            place
            for place, result in enumerate(step["allowed"])
            if returned in result["returned"]
            and is_seen(shop, file["observations"][result["observed"]])
        ]
        assert fitting, (case["title"], step["event"])
        if step["chosen"] not in fitting:
            return
