"""The field incidents are complete and linked to rules."""

import json
from importlib import resources

import pytest

from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.incidents import INCIDENT_RECORDS, INCIDENTS, Incident
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RULES, RuleID

HANDED_OVER = [
    "RC01",
    "RC03",
    "RC05",
    "RC07",
    "RC09",
    "RC11",
    "RC13",
    "RC15",
    "RC17",
    "RC19",
    "RC21",
]
ORACLE = json.loads(
    resources.files("clusckpt.data").joinpath("evidence.json").read_text(encoding="utf-8")
)["ambiguities"]
"""What the oracle says of the bundled traces."""
WITHOUT_OUTCOME = {"RC15", "RC17", "RC19", "RC21"}


def sentences(text: str) -> int:
    """How many sentences a text has, counted by their ends."""
    return sum(word.endswith((".", ";")) for word in text.split())


def test_every_incident_has_one_record() -> None:
    assert [record.id for record in INCIDENT_RECORDS] == HANDED_OVER
    assert list(INCIDENTS.items()) == [(record.id, record) for record in INCIDENT_RECORDS]


@pytest.mark.parametrize("record", INCIDENT_RECORDS, ids=HANDED_OVER)
def test_rules_exist(record: Incident) -> None:
    assert record.rules
    assert len(set(record.rules)) == len(record.rules)
    assert set(record.rules) <= set(RULES)


@pytest.mark.parametrize("record", INCIDENT_RECORDS, ids=HANDED_OVER)
def test_record_text_is_well_formed(record: Incident) -> None:
    """The description has one to three sentences, and no text is empty or padded."""
    texts = (record.title, record.source, record.story, record.prediction, record.observed)

    assert 1 <= sentences(record.story) <= 3
    assert [text for text in texts if not text or text != " ".join(text.split())] == []


def test_sentence_counter_counts_periods_and_semicolons() -> None:
    assert sentences("One is here. Another follows; a third ends it.") == 3


@pytest.mark.parametrize("record", INCIDENT_RECORDS, ids=HANDED_OVER)
def test_unreported_outcome_is_marked(record: Incident) -> None:
    admitted = record.observed.startswith("No outcome is reported")

    assert admitted == (record.id in WITHOUT_OUTCOME)


def test_sources_are_citations() -> None:
    """A source names a publication, not a file of ours."""
    assert [
        record.id
        for record in INCIDENT_RECORDS
        if "/" in record.source or record.source.endswith((".txt", ".jsonl"))
    ] == []


def test_main_checkpointing_rules_have_incidents() -> None:
    """Microsoft's rules on capture, overwriting, restore and instances each have incidents."""
    met = {identifier for record in INCIDENT_RECORDS for identifier in record.rules}

    assert {
        RuleID.CAPTURE_ONLINE,
        RuleID.OFFLINE_OVERWRITTEN,
        RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.INSTANCES,
    } <= met


@pytest.mark.parametrize("record", INCIDENT_RECORDS, ids=HANDED_OVER)
def test_evidence_refers_to_existing_choices(record: Incident) -> None:
    """The evidence of an incident names existing choices, at most one per ambiguity."""
    known = [
        (ambiguity, choice)
        for ambiguity, choice in record.evidence
        if choice in {offered.name for offered in AMBIGUITIES[ambiguity].choices}
    ]

    assert tuple(known) == record.evidence
    assert len(dict(known)) == len(known)


def test_windows_observed_matches_incident_evidence() -> None:
    supported = dict(pair for record in INCIDENT_RECORDS for pair in record.evidence)

    assert supported == {ambiguity: WINDOWS_OBSERVED[ambiguity] for ambiguity in supported}
    assert supported == {
        AmbiguityID.A1: "eventual",
        AmbiguityID.A4: "at-add",
        AmbiguityID.A9: "case-insensitive",
        AmbiguityID.A23: "allowed",
        AmbiguityID.A25: "logged-and-survived",
    }


def refuted(ambiguity: AmbiguityID, choice: str) -> set[str]:
    """Return the incidents whose traces refute a choice, according to the oracle."""
    choices = ORACLE[ambiguity]["choices"] if ambiguity in ORACLE else {}
    against = choices.get(choice, {}).get("refuted", [])
    return {one["trace"].partition("-")[0].upper() for one in against}


def test_evidence_agrees_with_the_oracle() -> None:
    """No incident supports a choice that its trace refutes.

    If the trace of an incident refutes all choices but one, the incident supports that choice.
    """
    contradicted = []
    missing = []
    for record in INCIDENT_RECORDS:
        for ambiguity, entry in AMBIGUITIES.items():
            names = [choice.name for choice in entry.choices]
            left = [name for name in names if record.id not in refuted(ambiguity, name)]
            said = dict(record.evidence).get(ambiguity)
            contradicted += [(record.id, ambiguity)] if said and said not in left else []
            missing += [(record.id, ambiguity)] if len(left) == 1 and said is None else []

    assert contradicted == []
    assert missing == []


def test_register_cannot_be_changed() -> None:
    with pytest.raises(TypeError, match="does not support item assignment"):
        INCIDENTS["RC01"] = INCIDENTS["RC03"]  # type: ignore[index]
