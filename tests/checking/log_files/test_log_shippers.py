"""`check` reads what PowerShell, a log shipper and earlier set-ups put in a log."""

import json

import jsonschema
import pytest

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt_spec.formats.schemas import committed_schema
from tests.support.messages import assert_facts
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "traces/log-shippers"
HEADER = json.loads((DATA / "signed-dword.jsonl").read_text().partition("\n")[0])
KEY = "Software\\Acme"
SCHEMA = jsonschema.Draft202012Validator(committed_schema("trace-1.schema.json"))


def text_of(*lines, **header):
    return "".join(json.dumps(line) + "\n" for line in (HEADER | header, *lines))


def parsed(*lines, **header):
    return parse_trace(text_of(*lines, **header), "log")


def started(at, node="N1", **values):
    seen = {"registry": {node: {KEY: values}}}
    return {"at": at, "call": "Started", "node": node, "resource": "A", "observed": seen}


def stopped(at):
    return {"at": at, "call": "Stopped", "node": "N1", "resource": "A"}


def write(at, call="RegSetValueEx", **fields):
    return {"at": at, "call": call, "node": "N1", "key": KEY, **fields}


@pytest.fixture
def check(tmp_path):
    def checked(text, check=clusckpt.check):
        (path := tmp_path / "log.jsonl").write_text(text)
        return check(path, strict=True, other_readings=False).traces[0]

    return checked


RESULTS = {
    "failed-delete-hides-lost-write": ["undecided"],  # A write before a stop is lost.
    "observe-with-node": ["undecided"],  # It tests no rule.
    "shipped-twice": ["undecided", "duplicate"],  # Nothing is read after the write.
    "signed-dword": ["undecided"],  # The same.
    "silent-delete-of-missing-value": ["violates", "no target"],
}


@pytest.mark.parametrize("path", matching(DATA, "*"), ids=lambda path: path.stem)
def test_verdict_and_warnings(path, check):
    trace = check(path.read_text())

    assert [trace.verdict, *(warning.kind for warning in trace.warnings)] == RESULTS[path.stem]
    assert all(SCHEMA.is_valid(json.loads(line)) for line in path.read_text().splitlines())


@pytest.mark.parametrize(
    ("name", "status", "verdict"),
    [
        ("failed-delete-hides-lost-write", '"unknown"', "violates"),
        ("silent-delete-of-missing-value", "0", "conforms"),
    ],
)
def test_status_2_gives_the_true_verdict(name, status, verdict, check):
    text = (DATA / f"{name}.jsonl").read_text()

    assert (
        check(text.replace(f'"returned": {status}', '"returned": 2', 1), check_by_the_rules).verdict
        == verdict
    )


@pytest.mark.parametrize("returned", [0, "ERROR_SUCCESS"])
@pytest.mark.parametrize(
    "deletion",
    [write(3, "RegDeleteValue", name="Old"), write(3, "RegDeleteTree", key=f"{KEY}\\Old")],
    ids=["value", "key"],
)
def test_the_report_says_that_nothing_was_there_to_delete(deletion, returned, check):
    lines = started(1), write(2, name="Port", value=2), deletion | {"returned": returned}
    trace = check(text_of(*lines, stopped(4)))
    (warning,), (violation,) = trace.warnings, trace.violations

    assert (warning.line, violation.line, violation.rule) == (4, 4, "CKPT-RESTORE-BEFORE-ONLINE")
    assert_facts(warning.text, "nothing was there to delete", '"returned": 2')


def test_a_second_deletion_after_a_move_can_show_a_wrong_restore(check):
    deletion = write(2, "RegDeleteValue", name="Port", returned=0)
    lines = started(1), deletion, stopped(3), started(4, "N2"), deletion | {"at": 5, "node": "N2"}
    trace = check(text_of(*lines))

    assert [warning.kind for warning in trace.warnings] == ["no target"]
    (violation,) = trace.violations
    assert "CKPT-RESTORE-BEFORE-ONLINE" in {violation.rule, violation.or_else.rule}


def test_a_deletion_that_misses_an_existing_value_has_no_such_warning(check):
    trace = check(text_of(started(1), write(2, "RegDeleteValue", name="Port", returned=2)))

    assert trace.verdict == "violates"
    assert "no target" not in [warning.kind for warning in trace.warnings]


def with_value(value):
    """Return lines with a value in each place. Valid lines come first, to fill the caches."""
    return [
        line
        for data in (1, value, value, value)
        for line in (
            write(1, name="Port", value=data),
            write(1, name="Port", value=data, extra=0),
            started(2, Port=data),
            {"call": "Observe", "observed": {"stored": {"A": {KEY: {KEY: {"Port": data}}}}}},
        )
    ]


@pytest.mark.parametrize(("signed", "dword"), [(-1, 0xFFFFFFFF), (-(2**31), 0x80000000)])
def test_a_signed_dword_is_that_dword_everywhere(signed, dword):
    first, second = ({"registry": {"N1": {KEY: {"Port": value}}}} for value in (signed, dword))

    assert parsed(*with_value(signed), **first) == parsed(*with_value(dword), **second)
    assert all(map(SCHEMA.is_valid, [HEADER | first, *with_value(signed)]))


@pytest.mark.parametrize("value", [-(2**31) - 1, -1.5])
def test_other_negative_numbers_are_rejected(value):
    for line in with_value(value)[-4:]:
        with pytest.raises(UnusableInput, match="invalid value"):
            parsed(*with_value(1), line)
        assert not SCHEMA.is_valid(line)


def test_a_write_that_is_cut_in_a_signed_dword_can_explain_it(check):
    cut = json.dumps(write(2, name="Port", value=-12))[:-2] + "\n"
    text = text_of(started(1, Port=1)) + cut + json.dumps(started(9, "N2", Port=-12))

    assert check(text).verdict == "undecided"


@pytest.mark.parametrize("event", [{"call": "Observe"}, {"call": "Died", "resource": "A"}])
def test_the_node_of_a_line_names_its_clock(event):
    extras = {}, {"node": "N1"}, {"node": "N2"}, {"node": "N2", "clock": "C"}, {"node": None}
    lines = [event | {"at": 1} | extra for extra in extras]

    assert [line.clock for line in parsed(*lines * 3).lines] == [None, "N1", "N2", "C", None] * 3
    assert all(map(SCHEMA.is_valid, lines))
    for node, problem in ("N3", 'unknown node "N3"'), (1, "invalid value 1"):
        with pytest.raises(UnusableInput, match=f"{problem} at node"):
            parsed(*lines, event | {"at": 1, "node": node})


@pytest.mark.parametrize(("node", "verdict"), [("N1", "violates"), ("N2", "conforms")])
def test_skew_does_not_apply_to_a_read_on_the_node_of_the_write(node, verdict, check):
    read = started(3, Port=1) | {"call": "Observe", "node": node}
    del read["resource"]

    lines = started(1), write(2, name="Port", value=2), read

    assert check(text_of(*lines, skew=5), check_by_the_rules).verdict == verdict
