"""The answer to somebody whose setting came back, vanished, or differs between nodes.

What was told is run on the reference model in every world that there may be. What remains is the
cause. Where several remain, the answer is safe under all of them, with the question that decides.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from clusckpt.design.explain.causes import SAVED_COPIES, SAYINGS, SPOILT, STARTUP_TYPE
from clusckpt.design.explain.diagnosis import RARE, causes_of, hinted, possible
from clusckpt.design.explain.elsewhere import NOTHING_FITS, NOTHING_TOLD, kind_of
from clusckpt.design.explain.instructions import Instruction
from clusckpt.design.explain.kinds import Kind
from clusckpt.design.explain.plans import plan
from clusckpt.design.explain.questions import next_question
from clusckpt.design.explain.story import story
from clusckpt.design.explain.timelines import Cause, Seen
from clusckpt.design.explain.told import Names, Told
from clusckpt.design.explain.understood import understood
from clusckpt.design.explain.worlds import HERE, THERE, Ending
from clusckpt_spec.register import RuleID


class Verdict(StrEnum):
    """What it comes to."""

    CHECKPOINT = "checkpoint"
    """A saved copy, or the lack of one, explains it."""
    NOTHING_WRONG = "nothing wrong"
    """All is as it should be, and will show so."""
    NOT_A_CHECKPOINT = "not a checkpoint"
    """No saved copy can do that; it is more likely to be something else."""
    OPEN = "open"
    """Several causes are possible."""


@dataclass(frozen=True, slots=True)
class Answer:
    """What somebody with a broken service at night needs to know, in this order."""

    verdict: Verdict
    understood: tuple[str, ...]
    happened: tuple[str, ...]
    why: str
    rule: RuleID | None
    good: str
    now: tuple[Instruction, ...]
    avoid: str
    assumed: tuple[str, ...] = ()
    question: str = ""
    causes: tuple[Cause, ...] = ()
    steps: tuple[str, ...] = ()


_AGAINST_RULES: Final = (
    "By the published rules this should not happen. On a Windows cluster the likeliest reason is: "
)
_CHECKPOINT: Final = "a checkpoint (a saved copy of registry keys that the cluster puts back)"


def explain(told: Told) -> Answer:
    """Explain what became of a setting.

    >>> from clusckpt.design.explain.parsing import told_by
    >>> explain(told_by("I set the port while the service was stopped. After the start it was back."
    ... )).causes
    (<Cause.CHANGED_WHILE_STOPPED: 'changed while stopped'>,)
    """
    kind = kind_of(told)
    if kind is not None:
        return _elsewhere(told, kind)
    found = possible(told)
    if not found:
        return _elsewhere(told, NOTHING_FITS if told.lost else NOTHING_TOLD)
    causes = causes_of(found)
    if len(causes) > 1:
        return _several(told, causes, found)
    return _one(told, causes[0], found)


def _one(told: Told, cause: Cause, found: list[Ending]) -> Answer:
    said = SAYINGS[cause]
    if told.broken and cause is Cause.CHANGED_WHILE_STOPPED:
        said = STARTUP_TYPE if told.is_startup_type else SPOILT
    wrong = cause is not Cause.NOT_YET_THERE
    return Answer(
        Verdict.CHECKPOINT if wrong else Verdict.NOTHING_WRONG,
        understood(told),
        (f"{_AGAINST_RULES}{said.happened}" if told.against_rules else said.happened,),
        SAVED_COPIES,
        said.rule,
        said.good or _where(told.names, found),
        plan(cause, told),
        said.avoid,
        _assumed(told, cause),
        said.ask,
        (cause,),
        () if told.against_rules else story(found[0], told.names),
    )


def _several(told: Told, causes: tuple[Cause, ...], found: list[Ending]) -> Answer:
    """An answer that is safe whichever of the causes it is."""
    question = next_question(told)
    return Answer(
        Verdict.OPEN,
        understood(told),
        (
            *_beginning(causes),
            *(f"Perhaps {SAYINGS[one].short}." for one in causes),
            *_beside(told),
        ),
        SAVED_COPIES,
        SAYINGS[causes[0]].rule,
        _where(told.names, found),
        plan(Cause.NOT_LISTED, told),
        SAYINGS[causes[0]].avoid,
        _assumed(told, None),
        question.text if question else SAYINGS[causes[0]].ask,
        causes,
    )


def _beginning(causes: tuple[Cause, ...]) -> Iterator[str]:
    """What all of several causes have in common."""
    safe = "The steps below are safe in each case."
    if set(causes) == {Cause.NOT_LISTED, Cause.NOT_PUT_BACK}:
        yield (
            "The setting does not follow the service: each node keeps its own. If it was carried "
            f"along, it would be the same on every node, right or wrong. {safe}"
        )
    else:
        yield f"What you tell can have several causes. {safe}"


def _beside(told: Told) -> Iterator[str]:
    """What else it may be, beside the causes that were run."""
    if (
        told.running is not False
        and not told.worked
        and not told.back_is_right
        and told.by_hand is None
    ):
        yield f"Perhaps {SAYINGS[Cause.CHANGED_ELSEWHERE].short}."
    if told.lost is not Seen.WRONG:
        yield "Perhaps that node lacks something else: a program, a file, a certificate, a right."


def _elsewhere(told: Told, kind: Kind) -> Answer:
    """What it is, if it is no checkpoint, and because of what."""
    if kind.may_be_one:
        happened = f"This could be {_CHECKPOINT}, or not: {kind.because}. {kind.likely}"
    else:
        happened = f"This does not look like {_CHECKPOINT}, because {kind.because}. {kind.likely}"
    return Answer(
        Verdict.OPEN if kind.may_be_one else Verdict.NOT_A_CHECKPOINT,
        understood(told),
        (happened,),
        "",
        None,
        kind.good,
        kind.now,
        kind.avoid,
        question=kind.ask,
    )


def _where(names: Names, found: list[Ending]) -> str:
    """Where the right value still is, in the worlds that remain."""
    nodes = set.union(*(set(one.nodes) for one in found))
    sure = set.intersection(*(set(one.nodes) for one in found))
    if HERE in nodes:
        doubt = "In" if HERE in sure else "Probably in"
        place = names.changed_on or "the node where it was right last"
        return (
            f"{doubt} the registry of {place}, as long as the service is not started there again."
        )
    if THERE in nodes:
        place = names.changed_on if found[0].world.elsewhere else names.other
        return f"In the registry of {place or 'the other node'}, until the service starts there."
    if any(one.saved for one in found):
        return "In the saved copy of the cluster: the next start writes it into the registry."
    return (
        "Probably nowhere in the cluster, because each start has written the old value again. Save "
        "the key on every node all the same: where the service was not started since, the good "
        "value is still there. Else look in your notes, or in a backup of the system state."
    )


def _assumed(told: Told, cause: Cause | None) -> tuple[str, ...]:
    """What was taken for granted, because nobody said it."""
    found = []
    if not told.names.key:
        found.append("The setting is in the registry of the computer (HKEY_LOCAL_MACHINE).")
    if "cluster" not in told.text.lower() and not told.names.resource:
        found.append("The service runs on a failover cluster of Windows Server.")
    if told.running is None and cause is Cause.CHANGED_WHILE_STOPPED:
        found.append("The service was stopped when the setting was changed.")
    if cause in RARE and cause not in hinted(told):
        found.append("Nothing that you tell points to this cause; it is the only one that is left.")
    if told.running is False and told.broken:
        found.append("You corrected it while the service was stopped, since it does not start.")
    if told.listed is None and cause in {
        Cause.NOT_YET_THERE,
        Cause.CHANGED_WHILE_STOPPED,
        Cause.BOUND,
    }:
        found.append("The key of the setting is on the list of keys that follow the service.")
    return tuple(found)
