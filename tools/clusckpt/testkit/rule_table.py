"""Traceability from each rule to what specifies, implements and tests it (`clusckpt rules`).

`links` lists those targets for each rule. `table` has one cell per rule and reading, with the
properties checked on random runs of the model, the incident traces that conform and test the rule,
and the planted bugs that are tested under the reading.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from functools import cache
from importlib import resources
from typing import Final

import msgspec

from clusckpt.oracle import VerdictKind
from clusckpt.testkit.planted import GALLERY
from clusckpt.testkit.predictions import Prediction, predictions
from clusckpt.testkit.vectors.bundled import committed_manifest
from clusckpt_model.rules import clauses
from clusckpt_spec.incidents import INCIDENTS
from clusckpt_spec.readings import READINGS, Reading
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.record import PENDING, PREMISES, REQUIRED, LinkKind
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import ActionTheorem, Invariant, StepTheorem
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.lists import LISTS


class Column(StrEnum):
    """A kind of test in the coverage table."""

    PROPERTIES = "properties"
    INCIDENTS = "incidents"
    PLANTED_BUGS = "planted bugs"


@dataclass(frozen=True, slots=True)
class Cell:
    """The tests of one rule under one reading.

    `against` lists the traces that violate this rule under the reading. They are evidence against
    the reading, or of a product that broke the rule. `reasons` explains each empty column.
    """

    rule: RuleID
    reading: str
    entries: Mapping[Column, tuple[str, ...]]
    against: tuple[str, ...] = ()
    reasons: Mapping[Column, str] = field(default_factory=dict)

    @property
    def unexplained(self) -> tuple[Column, ...]:
        """The columns that are empty without a reason."""
        return tuple(
            column for column in Column if not self.entries[column] and column not in self.reasons
        )


AGREEMENT: Final = "clusckpt_proofs.agreement.compare"
"""The function that compares each step of the reference model with the transition system."""


def properties() -> Iterator[tuple[str, tuple[RuleID, ...]]]:
    """Yield each check on model runs with its rules: the monitors and the agreement check."""
    yield from _monitors().items()
    yield AGREEMENT, tuple({*action.rules for action in CHECKPOINTS.actions})


@cache
def table() -> tuple[Cell, ...]:
    """Return all cells, ordered by rule."""
    return tuple(_cell(rule, reading) for rule in RuleID for reading in READINGS.values())


def _cell(rule: RuleID, reading: Reading) -> Cell:
    without = why_not_applicable(rule, reading)
    entries: dict[Column, tuple[str, ...]] = dict.fromkeys(Column, ())
    if without is None:
        entries = {
            Column.PROPERTIES: tuple(name for name, rules in properties() if rule in rules),
            Column.INCIDENTS: _conforming_traces(rule, reading),
            Column.PLANTED_BUGS: _bugs(rule, reading),
        }
    empty = [column for column in Column if not entries[column]]
    found = {column: without or _reason(column, rule) for column in empty}
    reasons = {column: reason for column, reason in found.items() if reason is not None}
    against = tuple(
        prediction.trace
        for prediction in predictions()
        if prediction.reading == reading.name and prediction.violated is rule
    )
    return Cell(rule, reading.name, entries, against, reasons)


def why_not_applicable(rule: RuleID, reading: Reading) -> str | None:
    """Return the reason why a rule does not apply under a reading, or None if it applies.

    >>> from clusckpt_spec.readings import KB174070, MSCS_PAGE
    >>> why_not_applicable(RuleID.KB_SAVE_AT_OFFLINE, MSCS_PAGE)
    'the reading has no save at offline (A2)'
    >>> why_not_applicable(RuleID.KB_SAVE_AT_OFFLINE, KB174070) is None
    True
    """
    if rule in PREMISES:
        return "the rule is a premise of the model"
    if rule is RuleID.KB_SAVE_AT_OFFLINE and not reading.saves_at_offline:
        return "the reading has no save at offline (A2)"
    if rule is RuleID.KB_CAPTURE_AT_ADD and not reading.captures_at_add:
        return "the reading does not capture when a checkpoint is added (A4)"
    if rule in _RESTORE_RULES and reading.product.restore_when == "continuous":
        return "the product replicates continuously and has no restore step"
    return None


_RESTORE_RULES = frozenset(
    {
        RuleID.RESTORE_BEFORE_ONLINE,
        RuleID.OFFLINE_OVERWRITTEN,
        RuleID.KB_RESTORE_AT_ONLINE,
        RuleID.INSTANCES,
    }
)

_EQUIVALENT_PAGE_RULE = {
    RuleID.KB_CAPTURE_ONLINE: RuleID.CAPTURE_ONLINE,
    RuleID.KB_RESTORE_AT_ONLINE: RuleID.OFFLINE_OVERWRITTEN,
}


def _conforming_traces(rule: RuleID, reading: Reading) -> tuple[str, ...]:
    return tuple(
        prediction.trace
        for prediction in predictions()
        if prediction.reading == reading.name
        if prediction.verdict is VerdictKind.CONFORMS and is_tested_by(rule, prediction)
    )


def is_tested_by(rule: RuleID, prediction: Prediction) -> bool:
    """Return whether a trace tests a rule, according to the oracle or the incident record.

    If two documents state the same rule, the oracle reports the ID from the "Checkpointing" page.
    """
    record = INCIDENTS.get(prediction.incident or "")
    declared = () if record is None else record.rules
    return _EQUIVALENT_PAGE_RULE.get(rule, rule) in prediction.tests or rule in declared


def _bugs(rule: RuleID, reading: Reading) -> tuple[str, ...]:
    return tuple(bug.name for bug in GALLERY if bug.rule is rule and bug.judged_by == reading)


def _reason(column: Column, rule: RuleID) -> str | None:
    """Return why a column is empty although the rule applies, or None if there is no reason."""
    if column is Column.PLANTED_BUGS:
        judged = sorted({bug.judged_by.name for bug in GALLERY if bug.rule is rule})
        return f"the rule's planted bugs are tested under {', '.join(judged)}" if judged else None
    if column is Column.INCIDENTS:
        if any(is_tested_by(rule, prediction) for prediction in predictions()):
            return "the incident traces that test this rule conform only under other readings"
        return "no published incident involves this rule"
    return None


Links = Mapping[RuleID, Mapping[LinkKind, tuple[str, ...]]]
"""The targets of each kind, by rule."""

TESTS_FILE = "rule-tests.json"
"""The marked tests by rule, as `python -m tests.support.suite.rule_links` writes them."""

MONITORS_FILE = "rule-monitors.json"
"""The rules of each monitor in tests/support/monitors, written by the same command."""


@dataclass(frozen=True, slots=True)
class LinkError:
    """A required link that is missing, or a link that exists but is still listed as pending."""

    rule: RuleID
    kind: LinkKind
    reason: str


@cache
def links() -> Links:
    """Return the links of every rule."""
    found: defaultdict[RuleID, defaultdict[LinkKind, list[str]]]
    found = defaultdict(lambda: defaultdict(list))
    for rule, kind, target in _declared_links():
        found[rule][kind].append(target)
    return {
        rule: {kind: tuple(sorted(set(found[rule][kind]))) for kind in LinkKind} for rule in RuleID
    }


def link_errors() -> Iterator[LinkError]:
    """Yield every missing link that is not listed as pending, and every stale pending entry."""
    for rule, targets in links().items():
        for kind in LinkKind:
            pending = (rule, kind) in PENDING
            if pending and targets[kind]:
                yield LinkError(rule, kind, "it is listed as pending, but the link exists")
            if kind in REQUIRED and not (targets[kind] or pending or rule in PREMISES):
                yield LinkError(rule, kind, "the link is missing, and it is not listed as pending")


def _declared_links() -> Iterator[tuple[RuleID, LinkKind, str]]:
    yield from _specification_links()
    for name, rules in clauses():
        yield from ((rule, LinkKind.MODEL, name) for rule in rules)
    for name, rules in properties():
        yield from ((rule, LinkKind.PROPERTY, name) for rule in rules)
    for incident in INCIDENTS.values():
        yield from ((rule, LinkKind.INCIDENT, incident.id) for rule in incident.rules)
    for bug in GALLERY:
        yield bug.rule, LinkKind.PLANTED_BUG, bug.name
    for name, file in committed_manifest().files.items():
        subject = name.removesuffix(".json")
        for rule_id, cases in file.rules.items():
            yield RuleID(rule_id), LinkKind.VECTOR, f"{subject}: {cases} cases"
    for rule, tests in marked_tests().items():
        yield from ((rule, LinkKind.TEST, test) for test in tests)


def _specification_links() -> Iterator[tuple[RuleID, LinkKind, str]]:
    for specification in (CHECKPOINTS, CALLS, LISTS, CONTAINERS):
        for action in specification.actions:
            yield from ((rule, LinkKind.SYSTEM, f"action {action.name}") for rule in action.rules)
        claims: tuple[Invariant | ActionTheorem | StepTheorem, ...] = (
            *specification.invariants,
            *specification.theorems,
            *specification.step_theorems,
        )
        for claim in claims:
            for rule in claim.rules:
                yield rule, LinkKind.SYSTEM, f"claim {claim.name}"
                yield rule, LinkKind.PROOF, f"{specification.name}/{claim.name}"


def marked_tests() -> Mapping[RuleID, list[str]]:
    """Return the tests that are marked with each rule."""
    return {RuleID(rule): tests for rule, tests in _load(TESTS_FILE).items()}


@cache
def _monitors() -> Mapping[str, tuple[RuleID, ...]]:
    return {name: tuple(map(RuleID, rules)) for name, rules in _load(MONITORS_FILE).items()}


def _load(name: str) -> dict[str, list[str]]:
    content = resources.files("clusckpt").joinpath("data", name).read_bytes()
    return msgspec.json.decode(content, type=dict[str, list[str]])
