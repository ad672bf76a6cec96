"""Check a trace that `conform` saved with the rules that `conform` applied to it.

The header of such a trace has a `conform` field. Any other trace is checked strictly.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from clusckpt.oracle.evidence import with_choice
from clusckpt.oracle.followers import follower_for
from clusckpt.oracle.judgement import WINDOWS_READINGS, Judgement, for_products, judge
from clusckpt_model.rules import Rulebook, rulebook
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.readings import Reading


def tolerant_rulebook(reading: Reading) -> Rulebook:
    """Return a reading's rulebook, relaxed to allow whatever no document forbids."""
    return replace(rulebook(for_products(reading)), of_product=True)


def rulebook_for(header: Header, reading: Reading) -> Rulebook:
    """Return the rulebook with which a reading applies to the trace that has this header."""
    if header.conform is None:
        return rulebook(reading)
    chosen = reading
    for own_choice in header.conform.own_choices.get(reading.name, ()):
        ambiguity, choice = own_choice.split()
        chosen = with_choice(chosen, AmbiguityID(ambiguity), choice)
    return tolerant_rulebook(replace(chosen, name=reading.name))


def judge_as_saved(
    header: Header,
    lines: Iterable[TraceLine],
    readings: Sequence[Reading],
    deciding: Sequence[Reading] = WINDOWS_READINGS,
    *,
    keep_going: bool = True,
) -> Judgement:
    """Like `judge`, but apply the header's `conform` field. The lines are read once per reading."""
    if header.conform is None:
        return judge(header, lines, readings, deciding, keep_going=keep_going)
    reports = {
        reading.name: follower_for(
            header, rulebook_for(header, reading), keep_going=keep_going
        ).follow_all(lines)
        for reading in readings
    }
    return Judgement(
        reports, tuple(reading.name for reading in deciding if reading.name in reports)
    )


def tolerance_notes(header: Header, reading: str) -> list[str]:
    """Return notes that say how the header relaxes a reading, if it does."""
    if header.conform is None:
        return []
    notes = ["saved by clusckpt conform, so behaviour that no document forbids is allowed"]
    for own_choice in header.conform.own_choices.get(reading, ()):
        name, choice = own_choice.split()
        question = AMBIGUITIES[AmbiguityID(name)].question
        notes.append(f'{name} is open: {question} The implementation\'s choice is "{choice}"')
    return notes
