"""Pseudonyms replace the names in designs and traces that are to be shared."""

import json
import re
from pathlib import Path

import msgspec
import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app
from clusckpt.design.review import ReviewOptions, document_of, read_design, review_design
from clusckpt.design.review.inputs.pseudonyms import with_pseudonyms
from clusckpt.design.review.inputs.review_input import ReviewInput
from clusckpt.files.errors import UnusableInput
from clusckpt.files.pseudonyms import Pseudonyms, dump_pseudonyms, load_pseudonyms
from clusckpt.files.traces.trace_file import dump_trace, load_trace, parse_trace
from clusckpt.oracle import replay
from clusckpt_model.rules import MSCS_PAGE_RULES, rulebook
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.readings import READINGS
from tests.support.samples import TEST_DATA, matching

EXPORTS = TEST_DATA / "cluster-output/exports"
INCIDENTS = Path(__file__).parents[2] / "tools" / "clusckpt" / "data" / "incidents"
DESIGNS = [
    *(one for one in matching(EXPORTS, "*") if one.is_dir() and one.name != "as-found"),
    *matching(EXPORTS / "as-found", "[0-9]*"),
]


def _outcome(given: ReviewInput) -> tuple[int, list[tuple[str, int]], list[str]]:
    """Return the result of a review without any names."""
    found = document_of(review_design(given, ReviewOptions(rules=MSCS_PAGE_RULES)))
    kinds = sorted((one.severity, len(one.resources)) for one in found.findings)
    return found.status, kinds, [one.id for one in found.advice]


@pytest.mark.parametrize("design", DESIGNS, ids=lambda one: one.name)
def test_pseudonyms_preserve_review_findings(design: Path) -> None:
    """The findings and advice are the same, and no more is proved collision-free."""
    given = read_design([design])
    changed = with_pseudonyms(given, Pseudonyms())

    assert _outcome(changed) == _outcome(given)
    assert len(review_design(changed).free) <= len(review_design(given).free)


@pytest.mark.long(keep=["rc09-*", "rc15-*", "*-added", "clusrec-copies-made-anew"])
@pytest.mark.parametrize("incident", matching(INCIDENTS, "*.jsonl"), ids=lambda one: one.stem)
def test_pseudonyms_preserve_trace_verdicts(incident: Path) -> None:
    """Under every reading, an incident's trace keeps its verdict, line and rule."""
    trace = load_trace(incident)
    stand_ins = Pseudonyms()
    written = dump_trace(stand_ins.whole_trace(trace, str(incident)))
    changed = parse_trace(written, "changed")
    names = {json.dumps(name) for named in stand_ins.given.values() for name in named}

    assert [name for name in names if name in re.sub('"type":"[^"]*"', "", written)] == []
    for reading in READINGS.values():
        before = replay(trace.header, trace.lines, rulebook(reading))
        after = replay(changed.header, changed.lines, rulebook(reading))
        broken = [(one.rule, one.line) for one in before.violations]
        assert (after.kind, [(one.rule, one.line) for one in after.violations]) == (
            before.kind,
            broken,
        )


def _design(**fields: object) -> Cluster:
    resource = {"name": "SQL Server (PAY)", "group": "G", "id": "", "type": "Contoso Payroll"}
    content = {
        "format": "clusckpt-cluster/1",
        "nodes": ["sql1.contoso.com", "SQL2"],
        "groups": [{"name": "G", "owner": "sql1.contoso.com"}],
        "resources": [resource | fields],
    }
    return msgspec.convert(content, Cluster)


def test_all_names_are_replaced() -> None:
    """Nodes, domains, groups, resources, types, keys, instances and containers are replaced."""
    keys = [
        r"SOFTWARE\Contoso\Payroll",
        r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PAY\Cluster",
        r"SOFTWARE\Microsoft\Microsoft SQL Server\PAY",
        r"SYSTEM\CurrentControlSet\Services\MSSQL$PAY\Parameters",
    ]
    design = _design(
        registry_checkpoints=[{"key": one} for one in keys],
        crypto_checkpoints=[r"1\Contoso CSP\Payroll key"],
    )
    (changed,) = (replaced := Pseudonyms().cluster(design)).resources

    assert (replaced.nodes, changed.name) == (("Node1.domain1.example", "Node2"), "Resource1")
    assert (changed.group, changed.type) == ("Group1", "Type1")
    assert [one.key for one in changed.registry_checkpoints] == [
        r"SOFTWARE\Key1\Key2",
        r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.INSTANCE1\Cluster",
        r"SOFTWARE\Microsoft\Microsoft SQL Server\INSTANCE1",
        r"SYSTEM\CurrentControlSet\Services\MSSQL$INSTANCE1\Parameters",
    ]
    assert changed.crypto_checkpoints == (r"1\Container1\Container2",)


def test_pseudonyms_preserve_case_differences() -> None:
    """Names that differ only in case get pseudonyms that differ only in case."""
    stand_ins = Pseudonyms()
    named = [stand_ins.key(one) for one in ("Acme", "ACME", "Acme", "Other", "acme")]

    assert named == ["Key1", "key1", "Key1", "Key2", "KEy1"]


def test_existing_pseudonym_mapping_is_reused(tmp_path: Path) -> None:
    """The mapping from an earlier report is extended."""
    first, path = Pseudonyms(), tmp_path / "names.json"
    first.node("SQL1"), first.key(r"Software\Acme")
    path.write_text(dump_pseudonyms(first), encoding="utf-8")
    again = load_pseudonyms(path)

    assert json.loads(path.read_text("utf-8"))["nodes"] == {"SQL1": "Node1"}
    assert [again.node("SQL2"), again.node("sql1"), again.key("Acme")] == ["Node2", "node1", "Key1"]


def test_raw_buffers_are_rejected() -> None:
    """Raw bytes contain names, and their length depends on the names."""
    trace = load_trace(INCIDENTS / "knandu-value-follows-move.jsonl")
    event = msgspec.structs.replace
    line = event(trace.lines[0], observed=event(trace.lines[0].observed, bytes_returned=12))

    with pytest.raises(UnusableInput) as refused:
        Pseudonyms().line(line, "t.jsonl")
    assert str(refused.value).startswith(
        "t.jsonl:2: got buffer data that cannot be pseudonymized (bytes_returned); allowed: a "
        "trace without"
    )


def test_commands_share_a_mapping_and_hide_real_names(tmp_path: Path) -> None:
    """`review`, `check` and `export` share one mapping and print no mapped name."""
    names, design = tmp_path / "names.json", EXPORTS / "sql-key-management"
    trace = INCIDENTS / "knandu-value-follows-move.jsonl"
    told = [
        CliRunner().invoke(app, [*command, "--stand-ins", str(names)])
        for command in (
            ["review", str(design), "--format", "json", "--witness"],
            ["export", str(design), "--to", "cluster"],
            ["check", str(trace), "--format", "json"],
        )
    ]
    given = json.loads(names.read_text("utf-8"))

    assert [one.exit_code for one in told] == [1, 0, 0]
    assert given["files"] == {"knandu-value-follows-move.jsonl": "file1"}
    for name in (*given["groups"], *given["files"], "Control-Plane"):
        assert name not in "".join(one.stdout for one in told)


def test_since_option_is_rejected_with_pseudonyms() -> None:
    """An older review has the real names, so it cannot be compared."""
    done = CliRunner().invoke(app, ["review", "x", "--stand-ins", "n", "--since", "y"])

    assert done.exit_code == 2
    assert "--since cannot be used with --stand-ins" in done.stderr


@pytest.mark.parametrize(
    "key",
    [
        r"SOFTWARE\Microsoft\Microsoft SQL Server\NARWHAL",
        r"SOFTWARE\Microsoft\Microsoft SQL Server\NARWHAL\Cluster",
        r"SOFTWARE\Wow6432Node\Microsoft\Microsoft SQL Server\NARWHAL\Setup",
        r"SOFTWARE\Microsoft\Windows NT\CurrentVersion\Perflib\MSSQLFDLauncher$NARWHAL",
        r"SOFTWARE\Microsoft\Microsoft SQL Server\150",
        r"SOFTWARE\Microsoft\Microsoft SQL Server\Instance Names",
    ],
)
def test_only_the_instance_is_hidden_in_a_key_of_sql_server(key: str) -> None:
    names = Pseudonyms()

    assert names.consistently(lambda: names.key(key)) == key.replace("NARWHAL", "INSTANCE1")


@pytest.mark.parametrize(
    "parent",
    [r"Microsoft SQL Server\150", r"Microsoft SQL Server\Instance Names", r"MSMQ\Clustered QMs"],
)
def test_an_unlisted_name_below_the_key_of_microsoft_is_hidden(parent: str) -> None:
    key = rf"SOFTWARE\Microsoft\{parent}"

    assert Pseudonyms().key(rf"{key}\Narwhal") == rf"{key}\Key1"
