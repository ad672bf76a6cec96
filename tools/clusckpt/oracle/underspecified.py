"""Detect traces that a reading rejects but that the sources do not rule out.

A reading makes one choice wherever the sources disagree or are silent. `OPEN_CHOICES` lists the
other choices that no source forbids. If one of them explains a rejected trace, the verdict is
`unspecified`, and `conform` takes it as the implementation's own choice. A reading that the user
names is applied as it is.
"""

from collections.abc import Container, Iterable, Iterator, Sequence
from contextlib import nullcontext
from dataclasses import replace
from itertools import islice
from types import UnionType
from typing import Final

from msgspec import structs

from clusckpt.oracle.budget import is_out_of_work
from clusckpt.oracle.evidence import with_choice
from clusckpt.oracle.histories.expansion import history_of
from clusckpt.oracle.judgement import Judgement, JudgementKind, OpenChoice
from clusckpt.oracle.ordinary.run import Exceptions, OrdinaryRun
from clusckpt.oracle.passes import binds_every_run, ordinary_report, take_passes
from clusckpt.oracle.saved_by_conform import rulebook_for
from clusckpt.oracle.verdict import RuleBroken, VerdictKind
from clusckpt_model.rules import Part, Rulebook, rulebook
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.formats.trace import ConformSettings, Header, TraceLine
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID

_CODE = ClusterResourceControl
_BACKUP = events.BackupClusterDatabase | events.RestoreClusterDatabase
_FAILURE = events.FailClusterResource | events.NodeCrash
_OWNER_CHANGE = (
    _FAILURE
    | events.MoveClusterGroup
    | events.NodeJoin
    | events.FailoverClusterGroup
    | events.FailbackClusterGroup
)

OPEN_CHOICES: Final[tuple[tuple[AmbiguityID, str, type | UnionType], ...]] = (
    (AmbiguityID.A6, "succeeds-empty", _CODE),
    (AmbiguityID.A8, "normalised", _CODE),
    (AmbiguityID.A8, "stored-as-given", _CODE),
    (AmbiguityID.A10, "native-first-only", _CODE),
    (AmbiguityID.A11, "plain-kind-only", _CODE),
    (AmbiguityID.A20, "same-checkpoint", _CODE),
    (AmbiguityID.A21, "first-two-separators", _CODE),
    (AmbiguityID.A22, "refused", _CODE),
    (AmbiguityID.A33, "kept-until-offline", _CODE),
    (AmbiguityID.A37, "all-may-be-waived", _CODE),
    (AmbiguityID.A41, "listed-without-copy", _CODE),
    (AmbiguityID.A43, "before-2008", _CODE),
    (AmbiguityID.A25, "fatal", events.Hindrance),
    (AmbiguityID.A25, "logged-and-survived", events.Hindrance),
    (AmbiguityID.A26, "all-or-nothing", events.Hindrance),
    (AmbiguityID.A28, "good-copy-kept", events.Hindrance),
    (AmbiguityID.A27, "fatal", events.OnlineClusterResource),
    (AmbiguityID.A30, "at-move", _OWNER_CHANGE),
    (AmbiguityID.A31, "eager", events.RegistryWrite | _CODE),
    (AmbiguityID.A35, "all-cpt", _BACKUP),
    (AmbiguityID.A35, "all-cpr", _BACKUP),
    (AmbiguityID.A39, "monitored", events.CryptGenKey),
    (AmbiguityID.A42, "two-steps", events.DeleteClusterResource),
    (AmbiguityID.A43, "since-2008", _BACKUP),
)
"""Choices that no source rules out, each with the event types without which it cannot show."""

MAX_SEARCH_LINES: Final = 2_000
"""No choice is tried for a violation that comes after this many lines."""


class Unspecified(RuleBroken):
    """The reading does not allow what the system under test did, but no source rules it out."""


def failure_of(judgement: Judgement, broken: RuleID, text: str) -> RuleBroken:
    """Return the exception that fails a test, given the description of the violation."""
    if judgement.kind is not JudgementKind.UNSPECIFIED:
        return RuleBroken(broken, text)
    choices = (
        f"  {found.ambiguity}  {AMBIGUITIES[found.ambiguity].question} Allowed by: {found.choice}"
        for found in judgement.open_choices
    )
    head = "unspecified: the sources do not rule it out"
    return Unspecified(broken, "\n".join((head, *choices, "Without that choice:", text)))


def with_open_choices(
    judgement: Judgement,
    header: Header,
    lines: Iterable[TraceLine],
    readings: Sequence[Reading],
    settled: Container[str] = (),
    minimized: object = None,  # noqa: ARG001
) -> Judgement:
    """Downgrade a violation to unspecified if an open choice explains the trace.

    Args:
        judgement: the result of `judge` for the trace.
        header: the cluster at the start.
        lines: the same lines again.
        readings: the deciding readings. The one that explains the most lines is varied first.
        settled: ambiguities not to vary, because the actual behaviour has been observed.
        minimized: ignored; accepted for compatibility with earlier releases.
    """
    if judgement.kind is not JudgementKind.VIOLATES:
        return judgement
    reports = judgement.reports
    if judgement.deciding_report.explained >= MAX_SEARCH_LINES:
        return replace(judgement, all_tried=False)
    lines = tuple(lines) if isinstance(lines, Iterator) else lines
    lines = history_of(header, lines) or lines
    seen = {type(line.event) for line in islice(lines, MAX_SEARCH_LINES)}
    found, all_tried = list[OpenChoice](), True
    rejecting = [
        (reading, violation.line)
        for reading in readings
        if reading.name in reports and (violation := reports[reading.name].violation)
    ]
    for reading, line in sorted(rejecting, key=lambda pair: -reports[pair[0].name].explained):
        for choice, rules in variants(rulebook_for(header, reading), seen, settled):
            if binds_every_run(OrdinaryRun(header, lines, rules), reports[reading.name]):
                continue
            kind = VerdictKind.UNDECIDED if is_out_of_work() else trial(header, lines, rules, line)
            all_tried &= kind is not VerdictKind.UNDECIDED
            if kind is VerdictKind.CONFORMS:
                found.append(choice)
        if found:
            break
    return replace(judgement, open_choices=tuple(found), all_tried=all_tried)


def variants(
    rules: Rulebook, seen: Iterable[type], settled: Container[str] = ()
) -> Iterator[tuple[OpenChoice, Rulebook]]:
    """Yield each open choice that events of some types can show, and the rulebook that makes it."""
    name = rules.reading.name
    for ambiguity, choice, kinds in OPEN_CHOICES:
        is_open = ambiguity not in settled and rules.reading[ambiguity] != choice
        if is_open and any(issubclass(kind, kinds) for kind in seen):
            other = rulebook(replace(with_choice(rules.reading, ambiguity, choice), name=name))
            yield OpenChoice(name, ambiguity, choice), replace(other, of_product=rules.of_product)


def trial(header: Header, lines: Iterable[TraceLine], rules: Rulebook, line: int) -> VerdictKind:
    """Return whether a variant explains a trace that its reading rejects at a line.

    If the variant's ordinary run rejects a registry tree at that line too, the cluster must not
    also be slow, because a choice and a slow cluster together can excuse a lost write. What is left
    then is a recovery from a logged failure that the trace does not show.
    """
    run = OrdinaryRun(header, lines, rules, Exceptions(failed_restores=True))
    ordinary = ordinary_report(run)
    violation = ordinary.violation
    if ordinary.kind is VerdictKind.CONFORMS:
        return ordinary.kind
    mismatch = violation.mismatch if violation and violation.line == line else None
    if mismatch and mismatch.part is Part.REGISTRY:
        if not any(isinstance(step.event, _FAILURE) for step in islice(lines, MAX_SEARCH_LINES)):
            return ordinary.kind
        run = replace(run, header=structs.replace(header, conform=ConformSettings(settled=True)))
    return take_passes(run, lambda _: nullcontext()).report.kind


def count_checkpoints(header: Header, lines: Iterable[TraceLine] = ()) -> int:
    """Count the checkpoints at the start of a trace, and those that its control codes name."""
    named = {
        (line.event.resource, line.event.input)
        for line in lines
        if isinstance(line.event, ClusterResourceControl)
    }
    return len(named) + sum(
        len(resource.registry_checkpoints) + len(resource.crypto_checkpoints)
        for resource in header.cluster.resources
    )
