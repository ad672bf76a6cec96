"""The committed prediction and evidence tables can be loaded, and match the oracle's results."""

from typing import Any

import pytest

from clusckpt.oracle import VerdictKind
from clusckpt.testkit.predictions import bundled_names, predictions
from clusckpt.testkit.predictions.__main__ import dump_table
from clusckpt.testkit.predictions.verdicts import (
    EVIDENCE_FILE,
    PREDICTIONS_FILE,
    compute_evidence,
    compute_predictions,
    data_file,
)
from clusckpt_spec.ambiguities import AMBIGUITIES
from clusckpt_spec.readings import READINGS


def _committed(file: str) -> str:
    return data_file(file).read_text(encoding="utf-8")


def test_the_predictions_are_current() -> None:
    """The committed verdicts are those of the oracle: python -m clusckpt.testkit.predictions."""
    assert _committed(PREDICTIONS_FILE) == dump_table(compute_predictions())


@pytest.fixture(scope="module")
def evidence() -> dict[str, Any]:
    """The table of choices, regenerated."""
    return compute_evidence()


def test_the_evidence_is_current(evidence: dict[str, Any]) -> None:
    """The committed evidence is that of the oracle: python -m clusckpt.testkit.predictions."""
    assert _committed(EVIDENCE_FILE) == dump_table(evidence)


def test_every_trace_has_a_verdict_under_every_reading() -> None:
    """Every verdict other than conforms has a rule and a line."""
    assert [(one.trace, one.reading) for one in predictions()] == [
        (trace, reading) for trace in bundled_names() for reading in READINGS
    ]
    for one in predictions():
        violates = one.verdict is VerdictKind.VIOLATES
        assert violates == (one.violated is not None) == (one.line is not None)
        assert one.violated is None or one.violated in one.tests


def test_every_ambiguity_has_evidence_or_is_listed_as_silent(evidence: dict[str, Any]) -> None:
    """Each ambiguity is in one of the two lists, with all its choices."""
    spoken = evidence["ambiguities"]

    assert sorted([*spoken, *evidence["silent"]]) == sorted(AMBIGUITIES)
    for ambiguity, entry in spoken.items():
        names = [choice.name for choice in AMBIGUITIES[ambiguity].choices]
        assert list(entry["choices"]) == names


@pytest.mark.long(
    keep=[
        "A5-nothing-captured-*",
        "A27-fatal-kb278464-files-deleted",
        "A1-immediate-rc09-save-tried-again",
        "A29-like-online-suhde2009-failed-state",
    ]
)
@pytest.mark.parametrize(
    ("ambiguity", "refuted", "trace"),
    [
        ("A1", "immediate", "rc09-save-tried-again"),
        ("A4", "at-first-online", "sqldbadiaries2010-forced-copy"),
        ("A5", "nothing-captured", "sqldbadiaries2010-forced-copy"),
        ("A9", "case-sensitive", "rc15-cleanup-in-order"),
        ("A25", "fatal", "kb188674-started-outside"),
        ("A27", "fatal", "kb278464-files-deleted"),
        ("A29", "like-online", "suhde2009-failed-state"),
        ("A31", "eager", "sqldbadiaries2010-forced-copy"),
    ],
)
def test_field_report_refutes_one_choice_and_supports_another(
    ambiguity: str, refuted: str, trace: str, evidence: dict[str, Any]
) -> None:
    choices = evidence["ambiguities"][ambiguity]["choices"]
    supporting = {name for name, said in choices.items() if trace in _traces(said["supported"])}

    assert trace in _traces(choices[refuted]["refuted"])
    assert supporting
    assert refuted not in supporting


def _traces(entries: list[dict[str, Any]]) -> list[str]:
    return [entry["trace"] for entry in entries]


def test_inferred_outcomes_are_marked(evidence: dict[str, Any]) -> None:
    said = evidence["ambiguities"]["A1"]["choices"]["immediate"]["refuted"]

    assert {entry["trace"]: entry["outcome"] for entry in said} == {
        "crash-before-the-timer": "inferred",
        "rc09-save-tried-again": "reported",
    }
