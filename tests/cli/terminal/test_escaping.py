"""Control characters from files and arguments are escaped before they reach a terminal."""

import json
from io import StringIO
from pathlib import Path

import pytest
from rich.console import Console

from clusckpt.cli.output import write_json, write_verbatim
from tests.support.commands import run

HOSTILE = '[red]x[/red] \x9b31m\u202e<b>&amp;|`"'
SHOWN = '[red]x[/red] \\u009b31m\\u202e<b>&amp;|`"'
KEY = f"Software\\{HOSTILE}".replace("\x9b", "")  # a design rejects it in a key


def design() -> dict[str, object]:
    """Two resources that share a key, all with hostile names."""
    nodes = [f"N{at} {HOSTILE}" for at in (1, 2)]
    return {
        "format": "clusckpt-cluster/1",
        "name": HOSTILE,
        "nodes": nodes,
        "groups": [{"name": f"G{at} {HOSTILE}", "owner": nodes[at]} for at in (0, 1)],
        "resources": [
            {
                "name": f"R{at} {HOSTILE}",
                "group": f"G{at} {HOSTILE}",
                "possible_owners": nodes,
                "registry_checkpoints": [{"key": KEY}],
            }
            for at in (0, 1)
        ],
    }


def trace() -> str:
    """A trace in which a resource is moved and does not get its data."""
    node, other = f"N1 {HOSTILE}", f"N2 {HOSTILE}"
    seen = {"states": {f"R0 {HOSTILE}": "Online"}, "registry": {other: {KEY: {HOSTILE: "other"}}}}
    lines = [
        {
            "format": "clusckpt-trace/1",
            "cluster": design(),
            "registry": {node: {KEY: {HOSTILE: HOSTILE}}},
        },
        {"call": "OnlineClusterResource", "resource": f"R0 {HOSTILE}", "returned": 0},
        {"call": "MoveClusterGroup", "group": f"G0 {HOSTILE}", "node": other, "observed": seen},
    ]
    return "".join(f"{json.dumps(line)}\n" for line in lines)


@pytest.mark.long(keep=["*-2", "*-0", "command0-1", "command3-1"])
@pytest.mark.parametrize(
    ("command", "status"),
    [
        (["review", "a [red].json", "--witness", "--fail", f"N1 {HOSTILE}"], 1),
        (["review", "--fleet", ".", "--jobs", "1", "--glob", "*.json"], 1),
        (["check", "a [red].jsonl", "--reading", "all"], 1),
        (["check", "a [red].jsonl", "--slice", HOSTILE], 1),
        (["explain", HOSTILE, "--setting", HOSTILE, "--then", "start", "--online", "no"], 0),
        (["export", "a [red].jsonl", "--to", "trace", "--output", HOSTILE], 2),
        (["conform", "--", HOSTILE], 2),
        (["vectors", "--output", HOSTILE], 0),
        (["rules", HOSTILE], 2),
        (["check", HOSTILE], 2),
        (["check", f"--{HOSTILE}"], 2),
        ([f"--{HOSTILE}"], 2),
        ([HOSTILE], 2),
    ],
)
def test_text_output_is_printable_and_keeps_markup_literal(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    command: list[str],
    status: int,
) -> None:
    """Control characters are escaped, and Rich markup is not interpreted."""
    monkeypatch.chdir(tmp_path)
    Path("a [red].json").write_text(json.dumps(design()), encoding="utf-8")
    Path("a [red].jsonl").write_text(trace(), encoding="utf-8")
    ended = run(*command)
    told = ended.stdout + ended.stderr

    assert (ended.returncode, told.replace("\n", "").isprintable()) == (status, True)
    assert "[red]" in told


class Terminal(StringIO):
    """A terminal that keeps what it gets."""

    def isatty(self) -> bool:
        """Return True, as a terminal does."""
        return True


@pytest.mark.parametrize(("file", "shown"), [(StringIO(), HOSTILE), (Terminal(), SHOWN)])
def test_verbatim_output_is_escaped_only_on_a_terminal(file: StringIO, shown: str) -> None:
    """JSON decodes to the same value in both cases."""
    console = Console(file=file)
    write_json(console, {"name": HOSTILE})
    written = file.getvalue()
    write_verbatim(console, f"\ufeff{HOSTILE}")

    assert json.loads(written) == {"name": HOSTILE}
    assert file.getvalue().removeprefix(written).removeprefix("\ufeff") == shown
